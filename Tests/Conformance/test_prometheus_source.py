"""Prometheus supplies the values of the view, and pushed ones fill the gaps (docs/reference/prometheus.md)."""

import base64
import contextlib
import json
import ssl
import subprocess
import threading
import time

import pytest
import requests
import trustme
from prometheus_client import generate_latest

import shards
from bots import SampleBot
from mesh import Mesh
from planes import free_port
from services import serving, vector
from waiting import eventually

BOT = {"cluster": "bot"}
CLOCK = threading.Lock()
"""A sample bot patches the clock of the whole process while it runs."""


def exposition(bot):
    with CLOCK, bot.clock.running():
        return generate_latest(bot.adapter.registry)


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def world(tmp_path, stack):
    return stack.enter_context(contextlib.closing(Mesh(tmp_path / "mesh", {"ttl_factor": 600})))


def page(node, identity="bot"):
    return node.native(f"/v1/cluster?identity={identity}")


def wait_guilds(world, count):
    world.same_everywhere("the guilds are right", lambda node: node.clusters()["bot"]["metrics"]["guilds"], count, within=30)


def wait_doctor(node, text):
    eventually(f"doctor says {text}", lambda: text in shards.operate(node, "doctor").stdout, within=40)


def test_all_nodes_show_what_a_real_prometheus_has_scraped(world, stack, tmp_path):
    """`twice` is in both jobs, `static` only in one that adds no label, and `odd` has another identity."""
    address = f"127.0.0.1:{free_port()}"
    world.settings["namespace"] = "shop"
    world.grow(3)
    home = world.add(settings={"no_vote": True})
    world.add(settings={"prometheus_url": f"http://{address}/"})
    targets = {}
    for name in ("twice", "static", "odd"):
        bot = SampleBot(name, shards=3, commands=2, namespace="shop")
        bot.work(600, 200, error_share=0.5, ratelimits=1)
        bot.shard_closes(1)
        targets[name] = (bot, f"127.0.0.1:{stack.enter_context(serving(lambda _, bot=bot: (200, exposition(bot))))}")
    world.wait_whole()
    for identity in ("twice", "static", "even"):
        home.register(identity, scrape_target=targets["twice"][1] if identity == "twice" else "")
        home.beat(identity)
    discovery = {"url": f"{home.url}/api/fleet/targets", "refresh_interval": "1s",
                 "authorization": {"type": "Bearer", "credentials": home.token}}
    (tmp_path / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [
        {"job_name": "found", "http_sd_configs": [discovery]},
        {"job_name": "static", "static_configs": [{"targets": [target for _, target in targets.values()]}]}]}))
    stack.callback(stack.enter_context(subprocess.Popen(
        ["prometheus", f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data",
         f"--web.listen-address={address}", "--log.level=error"])).kill)

    def ask(query):
        answer = requests.get(f"http://{address}/api/v1/query", {"query": query}, timeout=5).json()
        return float(answer["data"]["result"][0]["value"][1])

    eventually("Prometheus runs", lambda: page(home, "static")["from_prometheus"], within=60)
    eventually("all targets are scraped", lambda: ask("count(rate(shop_guilds[5m])) or vector(0)") == 4, within=60)
    for bot, _ in targets.values():
        with CLOCK:
            bot.work(60, 300, error_share=0.2, ratelimits=5)

    def agrees(node, name):
        of = f'{{job="static",instance="{targets[name][1]}"}}'

        def rate(metric):
            return f"sum(rate(shop_{metric}_total{of}[5m]))"
        expected = {key: ask(query) for key, query in {
            "guilds": f"shop_guilds{of}", "cached_users": f"shop_cached_users{of}", "shards_up": f"sum(shop_shard_up{of})",
            "uptime_seconds": f"shop_uptime_seconds{of}", "latency_seconds": f"max(shop_shard_latency_seconds{of})",
            "interactions_rate": rate("interactions"), "ratelimits_rate": rate("ratelimits"),
            "error_rate": f"{rate('command_errors')} / ({rate('app_commands')} + {rate('commands')})",
            "duration_p95_seconds":
                f"histogram_quantile(0.95, sum by (le) (rate(shop_app_command_duration_seconds_bucket{of}[5m])))"}.items()}
        shown = page(node, name)
        assert all(expected.values()) and shown["cluster"]["metrics"] == pytest.approx(expected, rel=0.02)
        assert [shard["status"] for shard in shown["cluster"]["shards"]] == ["up", "down", "up"]
        return set(shown["from_prometheus"]) == set(expected)

    world.everywhere("the values agree", lambda node: agrees(node, "twice") and agrees(node, "static"), within=90)
    assert len(page(home, "even")["cluster"]["unreported"]) == 9
    [row] = [line for line in shards.operate(home, "view").stdout.splitlines() if " even " in line]
    assert "0.0 ms" not in row and "%" not in row
    eventually("it is a warning", lambda: ("prometheus", "warning") in
               [(problem["kind"], problem["severity"]) for problem in home.native("/v1/overview")["problems"]])
    wait_doctor(home, "not shown: odd.")


@pytest.mark.long
def test_a_prometheus_that_scrapes_two_meshes_needs_a_selector(world, stack, tmp_path):
    """Each mesh has an `older` and a `larger`, which differ only in that. `twice` is one bot under two addresses."""
    def target(mesh, name, uptime, guilds, hosts=("127.0.0.1",)):
        text = (f'discord_uptime_seconds{{cluster="{name}"}} {uptime}\ndiscord_guilds{{cluster="{name}"}} {guilds}\n'
                'discord_shard_up{shard="0"} 1\n').encode()
        port = stack.enter_context(serving(lambda _: (200, text)))
        return {"targets": [f"{host}:{port}" for host in hosts], "labels": {"mesh": mesh, "cluster": "kubernetes"}}

    targets = [target("ours", "older", 900, 7), target("theirs", "older", 100, 7),
               target("ours", "larger", 100, 7), target("theirs", "larger", 100, 70),
               target("ours", "twice", 100, 7, ("127.0.0.1", "localhost"))]
    (tmp_path / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [
        {"job_name": "bots", "static_configs": targets}]}))
    address = f"127.0.0.1:{free_port()}"
    stack.callback(stack.enter_context(subprocess.Popen(
        ["prometheus", f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data",
         f"--web.listen-address={address}", "--log.level=error"])).kill)
    nodes = []
    for number, selector in enumerate(["job=bots", "mesh=ours", 'mesh=~"("']):
        mesh = stack.enter_context(contextlib.closing(Mesh(tmp_path / f"mesh-{number}", world.settings | {
            "prometheus_url": f"http://{address}", "prometheus_cluster_label": "exported_cluster",
            "prometheus_selector": selector})))
        nodes += mesh.grow(1).nodes
        for name in ("older", "larger", "twice"):
            nodes[-1].register(name)
            nodes[-1].beat(name)
    mixed, selecting, mistyped = nodes

    def guilds(node):
        return {name: cluster["metrics"]["guilds"] for name, cluster in node.clusters().items()}

    wait_doctor(mixed, "Different bots report as larger, older.")
    assert guilds(mixed) == {"older": 0, "larger": 0, "twice": 7}
    eventually("the selector picks our bots", lambda: guilds(selecting) == {"older": 7, "larger": 7, "twice": 7}, within=30)
    assert not [it for it in selecting.native("/v1/overview")["problems"] if it["kind"] == "prometheus"]
    wait_doctor(mistyped, "error parsing regexp")


def test_the_pushed_values_stand_whenever_prometheus_fails(world, stack):
    answers = [vector([(BOT, "7")])]
    hang = threading.Event()

    def answer(request):
        if answers[-1] is None:
            hang.wait(12)
        return (answers[-1] or (504, b"")) if "guilds" in request.path else vector([])

    world.settings["prometheus_url"] = f"http://127.0.0.1:{stack.enter_context(serving(answer))}"
    stack.callback(hang.set)
    home = world.grow(2).nodes[1]
    home.register("bot")
    home.beat("bot", SampleBot("bot", guilds=5, users=6).snapshot())
    for fault, named in [((500, b""), "status 500"), ((200, b"<html>"), "query API"), (vector([(BOT, "NaN")]), ""),
                         (vector([(BOT, "+Inf")]), ""), (vector([(BOT, "7")] * 2), ""),
                         (vector([]), "no fresh discord_uptime_seconds"), (None, "times out")]:
        answers.append(answers[0])
        wait_guilds(world, 7)
        assert home.clusters()["bot"]["metrics"]["cached_users"] == 6
        answers.append(fault)
        wait_guilds(world, 5)
        for node in world.nodes:
            wait_doctor(node, named)
    assert [node.terminate()[0] for node in world.nodes] == [0, 0]


def test_one_node_asks_however_many_read_and_another_takes_over(world, stack):
    paths = []
    port = stack.enter_context(serving(lambda request: paths.append(request.path) or vector([])))
    for name in "abc":
        world.add(name, settings={"prometheus_url": f"http://127.0.0.1:{port}/{name}"})
    world.wait_voters(3)
    first, second, _ = sorted(world.nodes, key=lambda node: node.status()["node_id"])
    for reader in (first, second):
        eventually("only the reader asks",
                   lambda reader=reader: [path[1] for path in paths[-33:]] == [reader.name] * 33, within=40)
        began, count = time.monotonic(), len(paths)
        for _ in range(100):
            second.view()
        assert len(paths) - count <= 11 * (time.monotonic() - began + 2)
        first.kill()


@pytest.mark.parametrize("kind", ["basic", "bearer", "url"])
def test_secrets_certificates_and_the_proxy(world, stack, tmp_path, monkeypatch, kind):
    authority, tls = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("prometheus.test").configure_cert(tls)
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    seen = set()
    (tmp_path / "headers").write_text("X-Scope-OrgID: tenant7\n")
    world.settings["prometheus_headers_file"] = tmp_path / "headers"
    port = stack.enter_context(serving(
        lambda request: seen.add((*request.tunnel, request.headers["Authorization"], request.headers["X-Scope-OrgID"]))
        or (401, b"denied: hush tenant7"), tls))
    monkeypatch.setenv("https_proxy", f"http://me:hush%40@127.0.0.1:{port}")
    monkeypatch.setenv("no_proxy", "other.test")
    (tmp_path / "secret").write_text("user:hush\r\n")
    if kind == "url":
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
        node = world.add(settings={"prometheus_url": "https://user:hush@prometheus.test"})
    else:
        node = world.add(settings={"prometheus_url": "https://prometheus.test", "prometheus_ca_file": tmp_path / "ca.pem",
                                   f"prometheus_{kind}_file": tmp_path / "secret"})
    wait_doctor(node, "status 401: denied")
    proxy, login = ("Basic " + base64.b64encode(text).decode() for text in (b"me:hush@", b"user:hush"))
    assert seen == {("prometheus.test:443", proxy, "Bearer user:hush" if kind == "bearer" else login, "tenant7")}
    shown = node.tail(1000) + node.get("/v1/overview").text
    assert "hush" not in shown and "tenant7" not in shown
