"""The history, actions and retired clusters, with real nodes (docs/reference/history.md, docs/reference/actions.md)."""

import json
import subprocess

import pytest
import requests

import shards
import test_exec
from planes import agent_binary, clean_environment
from waiting import eventually

start = test_exec.start
POOL = {"max_shards": 1, "shard_secret": shards.SECRET}


def events(node, *flags):
    done = shards.operate(node, "events", "--json", *flags)
    assert (done.returncode, done.stderr) == (0, "")
    return [json.loads(line) for line in done.stdout.splitlines()]


def outages(node):
    return [(it["id"], it["cause"], it["state"]) for it in events(node, "--shard", "0") if it["kind"] == "outage"]


def connect(node, cluster):
    headers = shards.HEADERS | {"Rollcall-Identify": "ask", "Rollcall-Cluster": cluster}
    return requests.get(f"{node.url}/connect", headers=headers, timeout=10)


def take(node, cluster="bot"):
    return eventually("a shard", lambda: connect(node, cluster), within=20).json()["session_id"]


def test_an_outage_is_followed_and_outlives_all_nodes_and_a_damaged_file(new_mesh, tmp_path):
    mesh = new_mesh(**POOL).grow(4)
    session = take(mesh.nodes[0])

    def reports(state, **more):
        return shards.beat(mesh.nodes[0], session, gateway_state=state, **more).status_code == 204
    reports("connected")
    printed = tmp_path / "printed"
    with printed.open("w") as output, subprocess.Popen(
            [agent_binary(), "events", "--follow", "--shard", "0", "--state-dir", mesh.nodes[3].state_dir],
            env=clean_environment(), stdout=output) as following:
        try:
            eventually("it is ongoing", within=20, every=0.5, probe=lambda: reports("disconnected", close_code=4000)
                       and "disconnected from Discord (close code 4000). Still offline" in printed.read_text())
            eventually("it is over", within=20, every=0.5,
                       probe=lambda: reports("connected") and "4000). Over at" in printed.read_text())
        finally:
            following.kill()
    [outage] = [it for it in outages(mesh.nodes[3]) if it[1] == "disconnected"]
    mesh.everywhere("it is known", lambda node: reports("connected") and outage in outages(node))
    for node in mesh.nodes:
        assert node.terminate()[0] == 0
    (mesh.nodes[0].state_dir / "history.sqlite").write_bytes(b"damaged" * 1000)
    mesh.launch()
    mesh.everywhere("it is still known", lambda node: outage in outages(node), within=30)
    assert (mesh.nodes[0].state_dir / "history.sqlite.damaged").read_bytes() == b"damaged" * 1000
    mesh.everywhere("the new starts are known", lambda node: sum(it.get("change") == "started" for it in events(node)) == 8)


def test_times_are_read_as_people_write_them(new_mesh):
    node = new_mesh(**POOL).add()
    [started] = eventually("its start is recorded", lambda: [it for it in events(node) if it.get("change") == "started"])
    for since in ("12h", "1h30m", "2 days", "1.5D", "2020-02-29", "2020-01-01 22:00", "2020-01-01T22:00:05+01:00",
                  started["at"]):
        assert started in events(node, "--since", since), since
    assert events(node, "--since", "2d", "--until", "1d") == []
    for since in ("12", "yesterday", "2021-02-29", "2020-01-01T25:00", "1e9h", "2999-01-01"):
        done = shards.operate(node, "events", "--since", since)
        assert done.returncode == 2 and "--since must be" in done.stderr, since


@pytest.mark.parametrize("path", ["/v1/shards/default/restart?all=true", "/v1/evacuate", "/v1/undrain", "/v1/action/cancel"])
def test_no_token_of_a_viewer_or_a_bot_acts(new_mesh, path):
    node = new_mesh(**POOL | {"ingest_token": "of-a-bot"}).add()
    tokens = (node.token, "of-a-bot", shards.SECRET)
    assert [node.post(path, None, token=token).status_code for token in tokens] == [403, 401, 401]


def test_exec_restarts_its_program_and_takes_no_shard_on_a_drained_host(new_mesh, start):
    voter, own = new_mesh(**POOL).grow(2).nodes
    script = 'echo started >>"$LOG"; exec sleep 600'
    program = start(own, script, ROLLCALL_URL=f"{own.url},{voter.url}")
    eventually("it runs", program.log.read_text, within=30)

    def act(*command):
        done = subprocess.run([agent_binary(), *command, "--state-dir", own.state_dir], env=clean_environment(),
                              capture_output=True, text=True, timeout=200)
        assert done.returncode == 0, done.stdout + done.stderr
    act("restart", "--shard", "0")
    assert program.log.read_text() == "started\n" * 2
    spare = start(voter, script)
    act("drain", "--evacuate")
    assert spare.log.read_text() == "started\n" and "drained" in program.errors.read_text()
    rows = {line.split()[0]: line for line in shards.operate(voter, "members").stdout.splitlines() if line}
    assert "alive, drained" in rows[own.name] and rows[own.name].endswith(" -") and rows[voter.name].endswith(" 0")
    act("drain", "--undo")
    spare.process.terminate()
    eventually("it runs again", lambda: program.log.read_text() == "started\n" * 3, within=30)


def test_replaced_clusters_and_stopped_spares_are_retired_and_can_be_forgotten(new_mesh):
    node = new_mesh(**POOL).add()
    eventually("the mesh has its level", lambda: node.status()["mesh_level"] >= 2)
    for identity in ("old", "spare", "new", "crashed"):
        node.register(identity, "asia")
    session = take(node, "old")
    assert connect(node, "spare").status_code == 401
    shards.says(shards.disconnect(node, session), 204)
    session = take(node, "new")

    def only_down(expected):
        node.beat("new")
        shards.beat(node, session, gateway_state="connected")
        clusters = node.full_clusters()
        return {name: it["retired"] for name, it in clusters.items() if it["status"] == "down"} == expected
    eventually("they have stopped", lambda: only_down({"old": True, "spare": True, "crashed": False}))
    assert [node.clusters()[name]["status"] for name in ("old", "spare")] == ["down", "down"]
    metrics = node.get("/metrics").text
    assert 'cluster="crashed"' in metrics and 'cluster="old"' not in metrics

    assert "Nothing has been down for 1h" in shards.operate(node, "forget-cluster", "--down-for", "1h").stdout
    done = shards.operate(node, "forget-cluster", "asia", "nobody", "asia #4")
    assert done.returncode == 1 and "in quotes" in done.stderr and "nobody" in done.stderr
    assert done.stdout == "asia #4 is forgotten.\n"
    eventually("no problem is left",
               lambda: only_down({"old": True, "spare": True}) and shards.operate(node, "doctor").returncode == 0)
    assert "2 retired" in shards.operate(node, "view").stdout
    assert shards.operate(node, "forget-cluster", "asia", "#1").returncode == 0
    assert "spare is forgotten" in shards.operate(node, "forget-cluster", "--down-for", "0s").stdout
    assert node.register("old", "asia").json()["number"] == 1


def test_a_crash_under_exec_is_down_although_exec_waits_as_a_spare(new_mesh, start):
    node = new_mesh(**POOL).add()
    eventually("the mesh has its level", lambda: node.status()["mesh_level"] >= 2)
    node.register("crashed", "asia")
    program = start(node, 'echo started >>"$LOG"; until [ -e "$LOG.crash" ]; do sleep 0.1; done; exit 3',
                    ARGUS_FLEET_ID="crashed")
    eventually("it runs", program.log.read_text, within=30)
    program.log.with_name(program.log.name + ".crash").touch()
    session = take(node, "other")

    def is_settled():
        shards.beat(node, session, gateway_state="connected")
        return "waits as a spare" in program.errors.read_text() and node.full_clusters()["crashed"]["status"] == "down"
    eventually("exec is a spare, and the heartbeats are missed", is_settled, within=30)
    assert node.full_clusters()["crashed"]["retired"] is False


def test_nodes_are_forgotten_by_age(new_mesh):
    first, *others = new_mesh().grow(3).nodes
    for node in others:
        assert shards.operate(node, "leave").returncode == 0
        eventually("it has left", lambda node=node: first.members()[node.name] == "left")
    assert "has not been down for 1h" in shards.operate(first, "forget", "--down-for", "1h", others[0].name).stderr
    assert shards.operate(first, "forget", "--down-for", "soon").returncode == 2
    assert shards.operate(first, "forget", "--down-for", "0s").returncode == 0
    assert list(first.members()) == [first.name]
