"""Measures the view with 5,000 clusters, and with 10,000 shards: the first picture, updates, the bytes to a viewer, and
slow readers.

A real node in a release build and a headless Chromium run on this machine. 5,000 clusters send a heartbeat every 15 s,
or 2,500 clusters with 10,000 shards, whose sessions also send a beat every 15 s.
It exits with 1 if a limit is missed.
"""

from __future__ import annotations

import argparse
import http.client
import json
import os
import re
import socket
import statistics
import sys
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

from crowd import Crowd
from mesh import Mesh
from pages import CHROMIUM
from playwright.sync_api import Browser, expect, sync_playwright
from sessions import Sessions
from waiting import eventually

FLEETS = {"asia": 0.4, "europe": 0.3, "us-east": 0.2, "us-west": 0.06, "brazil": 0.04}
INTERVAL = 15.0
FIRST_MAX, UPDATE_MAX, STREAM_MAX = 1_000.0, 50.0, 20_000.0
"""The limits: milliseconds until the first picture, milliseconds of script for an update, and bytes a second."""

WATCH = """
new MutationObserver((_, observer) => {
  if (!document.querySelector("main h1")) return;
  observer.disconnect();
  requestAnimationFrame(() => requestAnimationFrame(() => { window.firstDrawn = performance.now(); }));
}).observe(document, { childList: true, subtree: true });
window.updates = 0;
document.addEventListener("DOMContentLoaded", () => new MutationObserver(() => { window.updates += 1; })
  .observe(document.documentElement, { attributeFilter: ["data-drawn"] }));
"""
"""Runs in the page. Records when the first picture with data was painted, and counts the updates."""

missed: list[str] = []


def judge(name: str, value: float, limit: float, unit: str) -> str:
    if value > limit:
        missed.append(name)
    return f"{value:,.0f} {unit} (goal {limit:,.0f}{'' if value <= limit else ', MISSED'})"


def first_picture(browser: Browser, node, place: str, runs: int) -> list[float]:
    """Milliseconds from the request for the page to its first picture, each time in a new browser context."""
    taken = []
    for _ in range(runs):
        context = browser.new_context(viewport={"width": 1280, "height": 900})
        # With the cookie of an earlier visit there is no redirect, which would take time as well.
        context.add_cookies([{"name": "rollcall_token", "value": node.token, "url": node.url}])
        page = context.new_page()
        page.add_init_script(WATCH)
        page.goto(f"{node.url}/{place}")
        # The page's security policy forbids `eval` in the page, so the test asks from outside.
        taken.append(eventually("the first picture", lambda page=page: page.evaluate("window.firstDrawn"), within=20))
        context.close()
    return taken


def updates(browser: Browser, node, place: str, seconds: float) -> dict[str, float]:
    """Measures an open page: the milliseconds of script for an update, and the bytes a second."""
    context = browser.new_context(viewport={"width": 1280, "height": 900})
    context.add_cookies([{"name": "rollcall_token", "value": node.token, "url": node.url}])
    page = context.new_page()
    page.add_init_script(WATCH)
    page.goto(f"{node.url}/{place}")
    expect(page.locator("#freshness")).to_contain_text("live from", timeout=20_000)
    page.wait_for_timeout(6_000)  # The first answers are complete documents, and do not count.
    session = context.new_cdp_session(page)
    session.send("Performance.enable")
    session.send("Network.enable")
    received = [0]
    session.on("Network.dataReceived", lambda it: received.__setitem__(0, received[0] + (
        it["encodedDataLength"] or it["dataLength"])))

    def now() -> dict[str, float]:
        return {it["name"]: it["value"] for it in session.send("Performance.getMetrics")["metrics"]}
    before, drawn, begun = now(), page.evaluate("window.updates"), time.monotonic()
    page.wait_for_timeout(seconds * 1_000)
    after, drawn = now(), page.evaluate("window.updates") - drawn
    elapsed = time.monotonic() - begun
    context.close()
    each = {name: (after[name] - before[name]) * 1_000 / max(1, drawn)
            for name in ("ScriptDuration", "LayoutDuration", "RecalcStyleDuration", "TaskDuration")}
    return each | {"drawn": drawn, "bytes": received[0] / elapsed, "heap": after["JSHeapUsedSize"] / 1e6}


def stream_bytes(node, query: str, seconds: float) -> float:
    """The bytes a second of `/v1/events` alone."""
    connection = http.client.HTTPConnection(node.host, node.port, timeout=1)
    connection.request("GET", f"/v1/events{query}", headers={"Authorization": f"Bearer {node.token}"})
    answer = connection.getresponse()
    total, end = 0, time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        try:
            connection.sock and connection.sock.settimeout(max(0.05, left))
            total += len(answer.read1(65_536))
        except TimeoutError:
            break
    connection.close()
    return total / seconds


def resident(node) -> float:
    """The resident memory of the node in MB."""
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+)", status).group(1)) / 1_000


def ask(node, times: int = 40) -> float:
    """The median time for an overview, in milliseconds."""
    taken = []
    for _ in range(times):
        begun = time.monotonic()
        assert node.get("/v1/overview").status_code == 200
        taken.append((time.monotonic() - begun) * 1_000)
    return statistics.median(taken)


def oldest_event(node) -> str:
    """The id of an event with up to 8,000 later ones."""
    answer = node.get("/v1/events?kinds=picture", stream=True)
    hint = next(line for line in answer.iter_lines() if line.startswith(b"data: "))
    answer.close()
    run, newest = json.loads(hint[6:])["newest_event"].split("-")
    return f"{run}-{max(0, int(newest) - 8_000)}"


def slow_readers(node, count: int) -> str:
    """Opens streams that request all events, but never read them. Measures the node meanwhile."""
    first = oldest_event(node)
    before, quick, open_before = resident(node), ask(node), open_files(node)
    sockets = []
    for _ in range(count):
        it = socket.socket()
        it.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
        it.connect((node.host, node.port))
        it.sendall(f"GET /v1/events?last_event_id={first} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {node.token}\r\n\r\n"
                   .encode())
        sockets.append(it)
    time.sleep(6)  # Events are sent four times a second.
    during, busy = resident(node), ask(node)
    eventually("they are dropped", lambda: open_files(node) < open_before + count / 10, within=60, every=1)
    for it in sockets:
        it.close()
    return (f"{count} readers that never read: the node uses {before:.0f} MB before, {during:.0f} MB with them, "
            f"{resident(node):.0f} MB after; an overview takes {quick:.1f} ms before, {busy:.1f} ms with them; all are dropped")


def open_files(node) -> int:
    """The number of open files, which includes connections. A reader that does not read cannot see that its own ended."""
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks/run view", description=__doc__)
    parser.add_argument("--clusters", type=int, default=5_000)
    parser.add_argument("--shards", type=int, default=10_000)
    parser.add_argument("--only", choices=["clusters", "shards"])
    parser.add_argument("--seconds", type=float, default=40, help="how long each page is measured")
    parser.add_argument("--runs", type=int, default=5, help="how often the first picture is measured")
    chosen = parser.parse_args()
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        if chosen.only != "shards":
            of_clusters(browser, chosen)
        if chosen.only != "clusters":
            of_shards(browser, chosen)
        browser.close()
    print("missed: " + ", ".join(missed) if missed else "No limit was missed.")
    return 1 if missed else 0


def fleets_of(clusters: int) -> dict[str, int]:
    return {name: int(clusters * share) for name, share in FLEETS.items()}


def of_clusters(browser: Browser, chosen: argparse.Namespace) -> None:
    fleets = fleets_of(chosen.clusters)
    with one_node(fleets) as (node, crowd):
        report(browser, node, fleets, crowd, chosen)


def of_shards(browser: Browser, chosen: argparse.Namespace) -> None:
    fleets = fleets_of(chosen.shards // 4)
    with one_node(fleets, max_shards=chosen.shards, max_concurrency=1024) as (node, _):
        sessions = Sessions(node.token, hands=8)
        try:
            begun = time.monotonic()
            # The first bots already send beats while the last ones connect.
            sessions.start(every=INTERVAL)
            sessions.connect([node] * chosen.shards, within=600)
            print(f"{chosen.shards:,} shards with sessions, connected in {time.monotonic() - begun:.0f} s", flush=True)
            watch(browser, node, {f"{chosen.shards:,} shards": "#/shards"}, chosen)
        finally:
            sessions.close()


@contextmanager
def one_node(fleets: dict[str, int], **settings):
    """A node with the clusters of these fleets, which go on sending heartbeats."""
    with tempfile.TemporaryDirectory() as directory:
        mesh = Mesh(Path(directory), {
            "heartbeat_interval": int(INTERVAL), "ttl_factor": 40, "bootstrap_expect": 1} | settings)
        crowd = None
        try:
            node = mesh.add()
            crowd = Crowd([node.url], fleets, token=node.token, hands=16)
            begun = time.monotonic()
            crowd.register(in_order=False)
            crowd.beat()
            print(f"{sum(fleets.values()):,} clusters in {len(fleets)} fleets, registered with a first heartbeat in "
                  f"{time.monotonic() - begun:.0f} s; load {os.getloadavg()[0]:.1f}", flush=True)
            crowd.start(every=INTERVAL)
            yield node, crowd
        finally:
            if crowd:
                crowd.close()
            mesh.close()


def watch(browser: Browser, node, places: dict[str, str], chosen: argparse.Namespace) -> None:
    """Measures the first picture and the updates of each page."""
    for name, place in places.items():
        taken = first_picture(browser, node, place, chosen.runs)
        print(f"first picture, {name}: {judge(f'first picture of {name}', statistics.median(taken), FIRST_MAX, 'ms')}, "
              f"worst {max(taken):,.0f} ms", flush=True)
    for name, place in places.items():
        it = updates(browser, node, place, chosen.seconds)
        print(f"an update, {name}: script {judge(f'update of {name}', it['ScriptDuration'], UPDATE_MAX, 'ms')}, style "
              f"{it['RecalcStyleDuration']:.0f} ms, layout {it['LayoutDuration']:.0f} ms, all tasks {it['TaskDuration']:.0f} ms; "
              f"{it['drawn']:.0f} in {chosen.seconds:.0f} s; heap {it['heap']:.0f} MB", flush=True)
        print(f"to one viewer, {name}: {judge(f'bytes of {name}', it['bytes'], STREAM_MAX, 'bytes/s')}", flush=True)


def report(browser: Browser, node, fleets: dict[str, int], crowd: Crowd, chosen: argparse.Namespace) -> None:
    largest = max(fleets, key=fleets.__getitem__)
    places = {"all fleets": "#/", f"a fleet of {fleets[largest]:,}": f"#/fleet/{largest}",
              "a cluster": f"#/cluster/{crowd.bots[0].identity}"}
    watch(browser, node, places, chosen)
    for name, query in {"the page's hints": "?kinds=picture", "all events": ""}.items():
        print(f"the stream, {name}: {judge(name, stream_bytes(node, query, 20), STREAM_MAX, 'bytes/s')}", flush=True)
    print(slow_readers(node, 200), flush=True)


if __name__ == "__main__":
    sys.exit(main())
