"""Membership: joining, leaving, dying and returning, and the native API."""

from __future__ import annotations

import ipaddress
import re

import pytest
import requests
from prometheus_client.parser import text_string_to_metric_families

from planes import TOKEN, Node, free_port
from waiting import eventually, throughout

RFC3339 = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z\Z")


def test_a_new_node_soon_shows_all_numbers(mesh):
    answered = {f"a-{i}": ("asia", mesh.nodes[i % 3].register(f"a-{i}", "asia").json()["number"]) for i in range(20)}
    mesh.same_everywhere("twenty numbers", lambda node: node.numbers(), answered)
    newcomer = mesh.add()
    eventually("it shows all of them", lambda: newcomer.numbers() == answered, within=5)
    mesh.wait_whole()


def test_nodes_started_in_any_order_find_each_other(new_mesh):
    mesh = new_mesh()
    nodes = [mesh.add(start=False, settings={}) for _ in range(3)]
    every = [n.gossip for n in nodes]
    for node in nodes:
        node.join = [seed for seed in every if seed != node.gossip]
        node.arguments += ["--bootstrap-expect", "3"]
    for node in reversed(nodes):
        node.launch()
    mesh.wait_whole(nodes)
    mesh.wait_voters(3)
    assert sorted(n.register(f"a-{i}", "asia").json()["number"] for i, n in enumerate(nodes)) == [1, 2, 3]


def test_a_seed_that_is_not_there_yet_is_tried_again(new_mesh):
    mesh = new_mesh()
    late = mesh.add("late", start=False)
    early = Node("early", mesh.directory / "early", mesh.settings, key_file=mesh.key_file, join=[late.gossip])
    mesh.nodes.append(early)
    early.launch()
    late.start()
    mesh.wait_whole([late, early])


def test_some_seeds_of_a_node_may_be_dead(mesh):
    mesh.add(join=[f"127.0.0.1:{free_port()},127.0.0.1:{free_port()}", mesh.nodes[1].gossip])
    mesh.wait_whole()


def test_a_seed_may_be_a_host_name(mesh):
    mesh.add(join=[f"localhost:{mesh.nodes[0].gossip_port}", f"no-such-host.invalid:{free_port()}"])
    mesh.wait_whole()


def test_nodes_can_use_ipv6(new_mesh):
    import socket
    try:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as probe:
            probe.bind(("::1", 0))
    except OSError:
        pytest.skip("no IPv6 loopback here")
    mesh = new_mesh()
    for _ in range(2):
        node = mesh.add(start=False)
        node.gossip_host = "[::1]"
        node.join = [mesh.nodes[0].gossip] if node is not mesh.nodes[0] else []
        node.start()
    mesh.wait_whole()
    addresses = [m["address"].rpartition(":") for m in node.native("/v1/members")]
    assert {ipaddress.ip_address(host.strip("[]")) for host, _, _ in addresses} == {ipaddress.ip_address("::1")}
    assert {int(port) for _, _, port in addresses} == {n.gossip_port for n in mesh.nodes}


def test_a_node_with_another_group_key_never_joins(mesh, new_mesh):
    stranger = Node("stranger", mesh.directory / "stranger", mesh.settings, key_file=new_mesh().key_file,
                    join=[node.gossip for node in mesh.nodes])
    try:
        stranger.launch()
        before = {node.name: sum(node.dropped().values()) for node in mesh.nodes}
        eventually("its datagrams are dropped", lambda: all(
            sum(node.dropped().values()) > before[node.name] for node in mesh.nodes))
        throughout("no node knows it", lambda: all("stranger" not in node.members() for node in mesh.nodes), seconds=3)
        assert set(stranger.members()) == {"stranger"}
    finally:
        stranger.close()


def test_a_killed_node_is_dead_until_it_returns(mesh):
    victim = mesh.nodes[1]
    before = next(m for m in mesh.nodes[0].native("/v1/members") if m["name"] == victim.name)
    victim.kill()
    mesh.same_everywhere("it is dead", lambda node: node.members()[victim.name], "dead", within=30)
    victim.start()
    mesh.same_everywhere("it is alive", lambda node: node.members()[victim.name], "alive", within=30)
    after = next(m for m in mesh.nodes[0].native("/v1/members") if m["name"] == victim.name)
    assert after["node_id"] == before["node_id"]
    assert after["incarnation"] > before["incarnation"]


def test_a_paused_node_is_called_dead_and_then_refutes_it(mesh):
    victim = mesh.nodes[2]
    victim.pause()
    others = mesh.nodes[:2]
    mesh.everywhere("it is dead", lambda node: node.members()[victim.name] == "dead", within=30, nodes=others)
    victim.resume()
    mesh.same_everywhere("it is alive", lambda node: node.members()[victim.name], "alive", within=30)
    mesh.wait_whole()


def test_no_member_is_suspected_in_a_healthy_mesh(mesh):
    throughout("all are alive", lambda: all(set(node.members().values()) == {"alive"} for node in mesh.nodes),
               seconds=5)


def test_a_node_leaves_on_sigterm(mesh):
    leaver = mesh.nodes[1]
    code, _ = leaver.terminate(30)
    assert code == 0, leaver.tail()
    mesh.same_everywhere("it left", lambda node: node.members()[leaver.name], "left")


def test_a_node_leaves_on_sigint(mesh):
    import signal
    leaver = mesh.nodes[2]
    leaver.process.send_signal(signal.SIGINT)
    assert leaver.process.wait(30) == 0
    mesh.same_everywhere("it left", lambda node: node.members()[leaver.name], "left")


def test_a_node_stops_on_sigterm_despite_open_connections_and_dead_peers(mesh):
    import socket
    node = mesh.nodes[0]
    idle = [socket.create_connection((node.host, node.port)) for _ in range(10)]
    for connection in idle[:5]:
        connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n")
    for other in mesh.nodes[1:]:
        other.kill()
    code, _ = node.terminate()
    assert code == 0, node.tail()
    for connection in idle:
        connection.close()


def test_a_node_that_left_returns_when_it_is_started_again(mesh):
    node = mesh.nodes[1]
    node.terminate()
    mesh.same_everywhere("it left", lambda n: n.members()[node.name], "left")
    node.start()
    mesh.same_everywhere("it is back", lambda n: n.members()[node.name], "alive")


def test_the_clusters_of_a_node_that_left_are_down(new_mesh):
    mesh = new_mesh(heartbeat_interval=60).grow(3)
    mesh.nodes[2].register("asia-0", "asia")
    mesh.everywhere("it is known", lambda node: "asia-0" in node.clusters())
    mesh.nodes[2].terminate()
    mesh.same_everywhere("it is down because its home left", lambda node: (
        node.names()["asia-0"], node.full_clusters()["asia-0"]["down_reason"]), ("asia #1 down", "left"))


def test_a_node_leaves_on_post_leave(mesh):
    leaver = mesh.nodes[2]
    assert leaver.request("POST", "/v1/leave").status_code == 204
    assert leaver.process.wait(10) == 0
    mesh.same_everywhere("it left", lambda node: node.members()[leaver.name], "left")


def test_a_dead_member_can_be_forgotten_and_a_living_one_cannot(mesh):
    a, b, c = mesh.nodes
    refused = a.request("POST", f"/v1/members/{b.name}/forget")
    assert 400 <= refused.status_code < 500 and "detail" in refused.json()
    missing = a.request("POST", "/v1/members/nobody/forget")
    assert missing.status_code == 404 and "detail" in missing.json()
    c.kill()
    mesh.same_everywhere("it is dead", lambda node: node.members()[c.name], "dead", within=30)
    assert a.request("POST", f"/v1/members/{c.name}/forget").status_code == 204
    mesh.everywhere("it is gone", lambda node: c.name not in node.members())
    throughout("it stays gone", lambda: all(c.name not in n.members() for n in (a, b)), seconds=3)
    c.start()
    mesh.everywhere("it may return by itself", lambda n: n.members().get(c.name) == "alive", within=30)


# The native API

def test_status_has_the_documented_fields(mesh):
    node = mesh.nodes[1]
    status = node.status()
    assert set(status) >= {"name", "node_id", "version", "region", "started_at", "members", "epoch", "voters",
                           "has_majority", "lineage", "map", "traffic"}
    assert status["name"] == node.name
    assert RFC3339.match(status["started_at"])
    assert status["members"] == {"alive": 3, "suspect": 0, "dead": 0, "left": 0}
    assert status["has_majority"] is True
    assert set(status["map"]) >= {"entries", "fingerprint"}
    assert set(status["traffic"]) >= {"sent_bytes", "received_bytes", "dropped"}
    sent = status["traffic"]["sent_bytes"]
    assert sent > 0 and status["traffic"]["received_bytes"] > 0
    eventually("it goes on sending", lambda: node.status()["traffic"]["sent_bytes"] > sent)


def test_all_nodes_list_the_same_members(mesh):
    ids = [node.status()["node_id"] for node in mesh.nodes]
    assert len(set(ids)) == 3
    for node in mesh.nodes:
        members = {m["name"]: m for m in node.native("/v1/members")}
        assert set(members) == {n.name for n in mesh.nodes}
        for other, node_id in zip(mesh.nodes, ids):
            member = members[other.name]
            assert set(member) >= {"name", "node_id", "address", "http", "region", "state", "incarnation", "voter",
                                   "since", "rtt_seconds"}
            assert member["node_id"] == node_id
            assert member["address"] == other.gossip
            assert str(other.port) in member["http"]
            assert RFC3339.match(member["since"])
            assert isinstance(member["voter"], bool) and isinstance(member["incarnation"], int)


def test_members_have_their_regions(new_mesh):
    mesh = new_mesh()
    for region in ("asia", "europe"):
        mesh.add(region=region)
    mesh.wait_whole()
    for node in mesh.nodes:
        regions = {m["name"]: m["region"] for m in node.native("/v1/members")}
        assert regions == {"node-0": "asia", "node-1": "europe"}


def test_the_native_view_has_more_than_the_view_of_argus(mesh):
    mesh.nodes[0].register("asia-0", "asia")
    def numbered():
        # The registration may arrive before the number. The cluster is pending for that moment.
        cluster = mesh.nodes[2].full_clusters().get("asia-0")
        return cluster if cluster and cluster["number"] is not None else None
    cluster = eventually("it is shown with its number", numbered)
    assert cluster["number"] == 1 and cluster["status"] == "up" and cluster["down_reason"] is None
    full = mesh.nodes[2].native("/v1/fleets")
    assert set(full) >= {"generated_at", "global", "fleets"}


def test_native_errors_are_json_with_a_detail(agent):
    for answer in (agent.get("/v1/status", token="wrong"), agent.get("/v1/nope"), agent.get("/v1/leave")):
        assert answer.status_code in (401, 404, 405)
        assert answer.headers["Content-Type"].startswith("application/json")
        assert isinstance(answer.json()["detail"], str)


def test_the_metrics_page_is_prometheus_text(mesh):
    answer = mesh.nodes[0].get("/metrics")
    assert answer.status_code == 200 and answer.headers["Content-Type"].startswith("text/plain")
    families = list(text_string_to_metric_families(answer.text))
    assert len(families) > 5
    assert all(family.documentation for family in families)
    assert len({family.name for family in families}) == len(families)


def test_an_unchanged_view_is_not_sent_again(mesh):
    node = mesh.nodes[0]
    node.register("asia-0", "asia")

    def unchanged() -> bool:
        tag = node.get("/api/fleet/view").headers["ETag"]
        again = node.get("/api/fleet/view", headers={"If-None-Match": tag})
        return again.status_code == 304 and again.content == b""
    eventually("304", unchanged)
    tag = node.get("/api/fleet/view").headers["ETag"]
    node.register("asia-1", "asia")
    eventually("it changed", lambda: node.get("/api/fleet/view", headers={"If-None-Match": tag}).status_code == 200)


def test_history_is_recorded_without_readers(new_mesh, stage):
    mesh = new_mesh().grow(2)
    beats = []

    def snapshot() -> dict:
        beats.append({"name": "discord_guilds", "labels": {}, "value": len(beats)})
        return {"metrics": {"f": {"samples": beats[-1:]}}}
    stage.bot(mesh.nodes[0], "asia-0", "asia", snapshot=snapshot)
    eventually("some time passed without readers", lambda: len(beats) > 12, within=30)
    points = mesh.nodes[1].get("/api/fleet/cluster?fleet=asia&number=1").json()["history"]
    assert len(points) >= 3, "history began only with the first reader"
    assert len({point["metrics"]["guilds"] for point in points}) >= 3


def test_the_token_moves_from_the_address_to_a_cookie(agent):
    browser = requests.Session()
    answer = browser.get(f"{agent.url}/?token={TOKEN}", timeout=5)
    assert answer.status_code == 200 and "<html" in answer.text.lower()
    cookies = [r.headers.get("Set-Cookie", "") for r in (*answer.history, answer)]
    cookie = next(c for c in cookies if c)
    assert "HttpOnly" in cookie and "SameSite=Strict" in cookie
    assert "token=" not in answer.url or "replaceState" in answer.text
    assert browser.get(f"{agent.url}/api/fleet/view", timeout=5).status_code == 200
    assert requests.get(f"{agent.url}/", timeout=5).status_code == 401
    assert requests.get(f"{agent.url}/?token=wrong", timeout=5).status_code == 401


def test_the_page_loads_nothing_from_other_hosts(agent):
    page = agent.get("/").text
    for reference in re.findall(r"""(?:src|href)=["']([^"']+)""", page):
        assert not reference.startswith(("http:", "https:", "//")), reference
        if not reference.startswith(("#", "data:", "?")):
            assert agent.get("/" + reference.lstrip("./")).status_code == 200, reference


@pytest.mark.parametrize("path", ["/v1/status", "/v1/members", "/v1/fleets", "/metrics"])
def test_native_routes_need_the_viewer_token(agent, path):
    assert agent.get(path, token=None).status_code == 401
    assert agent.get(path, token="wrong").status_code == 401
    assert agent.get(path).status_code == 200
    assert agent.get(f"{path}?token={TOKEN}", token=None).status_code == 200
