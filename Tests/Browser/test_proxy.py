"""The view behind nginx under a path prefix, configured as the manual says."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

import pytest
from planes import ROOT, free_port
from playwright.sync_api import expect
from waiting import eventually


@pytest.fixture
def proxy(new_mesh, tmp_path):
    node = new_mesh(trusted_proxy="127.0.0.1").add()
    snippet = (ROOT / "docs/operating/reverse-proxy.md").read_text().split("```nginx")[1].split("```")[0]
    port = free_port()
    temporary = "".join(f"{it}_temp_path {it};" for it in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (tmp_path / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
        http {{ access_log off; {temporary}
            server {{ listen 127.0.0.1:{port}; {snippet.replace("http://127.0.0.1:9190", node.url)} }} }}""")
    nginx = subprocess.Popen(["/usr/sbin/nginx", "-p", tmp_path, "-c", "nginx.conf"])
    try:
        url = f"http://127.0.0.1:{port}/rollcall"
        eventually("nginx answers", lambda: node.session.get(f"{url}/healthz", timeout=5))
        yield SimpleNamespace(url=url, token=node.token, node=node)
    finally:
        nginx.kill()
        nginx.wait()


def test_sign_in_cookie_and_events_stay_under_the_prefix(proxy, open_view):
    asked, events = [], []

    def listen(view):
        view.page.on("request", lambda request: asked.append(request.url))
        tools = view.page.context.new_cdp_session(view.page)
        tools.on("Network.eventSourceMessageReceived", lambda event: events.append(event["eventName"]))
        tools.send("Network.enable")

    assert proxy.node.register("first", "asia").ok
    view = open_view(proxy, "#/fleet/asia", token=None, before=listen)
    page = view.page
    page.goto(f"{proxy.url}/?token=wrong#/fleet/asia")
    expect(page.get_by_role("alert")).to_contain_text("not the viewer token")
    page.get_by_label("Viewer token").fill(proxy.token)
    page.get_by_role("button", name="Sign in").click()
    expect(view.heading).to_contain_text("asia")
    expect(page).to_have_url(f"{proxy.url}/#/fleet/asia")
    assert [(it["path"], it["httpOnly"]) for it in page.context.cookies()] == [("/rollcall", True)]

    events.clear()
    assert page.request.post(f"{proxy.url}/fleet/register?token={proxy.token}", data={"identity": "b", "fleet": "asia"}).ok
    view.follow("asia #2")
    expect(view.heading).to_contain_text("asia #2")
    # Playwright delivers events only during a call, such as title().
    eventually("an event passes nginx", lambda: page.title() and "picture" in events)

    page.goto(f"{proxy.url}#/network")
    view.sees(proxy.node.name)
    page.goto(f"{proxy.url}/#/shards")
    view.sees(f"{proxy.url}/connect")
    page.context.clear_cookies()
    assert proxy.node.register("third", "asia").ok
    expect(page.get_by_label("Viewer token")).to_be_visible()
    assert [url for url in asked if not url.startswith((proxy.url, "data:"))] == []


def test_the_cookie_is_secure_if_the_proxy_has_https(calm):
    node = calm.nodes[0]
    answer = node.get(f"/?token={node.token}", headers={"X-Forwarded-Proto": "https"}, allow_redirects=False)
    assert answer.headers["Set-Cookie"].endswith("; Secure")
