"""What operators are told about a bot under `exec --processes` (docs/reference/problems.md)."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
from collections.abc import Callable
from typing import Any

import networks
import pytest
import shards
from library_pool import ADAPTERS, interpreter
from mesh import Mesh
from places import BOT, CHANNEL, SETTINGS, Places
from planes import ROOT, Node, free_port
from test_openapi import check
from waiting import eventually, throughout
from webhook import Webhook

long = pytest.mark.long

WITNESS = {"without_majority": "witness", "failover": "fast"}
RUNS_ON = "Without a majority, the bot runs on"
SIGNING_BOT = CHANNEL + '''
import signal
signal.signal(signal.SIGUSR1, lambda *_: send("doubled", shard=shard))
send("hello", gate=True, steps=True, ages=True, signs=True)
send("identify", shard=shard)
for order in map(json.loads, lines):
    if order["type"] == "clock":
        send("clock", time=int(time.time() * 1000))
    elif order["type"] == "turn":
        while not os.path.exists(os.environ.get("CONNECT_AFTER", "/")): time.sleep(0.1)
        send("state", shard=shard, state="connected")
        send("loading", guilds=0)
        send("figures", shards=[{"id": shard, "guilds": 10, "latency": 0.25}])
        print("runs as", os.getpid(), flush=True)
'''
"""Connects once the file CONNECT_AFTER exists, has 10 guilds, and gives way on SIGUSR1."""
WITHOUT_LOGIN = {
    "discord.py": ["-c", "import discord, rollcall_adapters, time\n"
                         "rollcall_adapters.attach(discord.Client(intents=discord.Intents.none())); time.sleep(600)"],
    "discord.js": ["-e", f"require('{ROOT}/clients/discord.js').attach(new (require('discord.js').Client)({{intents: []}}));"
                         "setTimeout(() => {}, 600_000)"]}


class Exec(Places):
    def close(self) -> None:
        self.process.send_signal(signal.SIGINT)  # Without a handover.
        self.process.wait(60)

    def logs(self) -> str:
        return self.said()[-3000:]

    def kill(self) -> None:
        self.process.kill()
        for pid in self.programs().values():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


Run = Callable[..., Exec]
NewNodes = Callable[..., list[Node]]


@pytest.fixture
def run(own: Callable[[Exec], Exec]) -> Run:
    def start(node: Node, processes: int, *flags: str, program: str = SIGNING_BOT, **variables: str) -> Exec:
        return own(Exec(node, node.directory / "exec.log", program, f"--processes={processes}", *flags, prefix=node.prefix,
                        ROLLCALL_INSTANCE=f"host-{node.port}", no_proxy="*", **variables))
    return start


@pytest.fixture
def new_nodes(new_mesh: Callable[..., Mesh]) -> NewNodes:
    def start(count: int, **settings: Any) -> list[Node]:
        mesh = new_mesh(**SETTINGS, bootstrap_expect=count, ttl_factor=60, **settings).grow(count)
        mesh.wait_voters(count)
        return mesh.nodes
    return start


def read(node: Node, target: str) -> Any:
    """An answer that contradicts docs/openapi.yaml fails the test, even within `eventually`."""
    answer = node.get(target)
    try:
        check(f"GET {target.partition('?')[0]}", answer)
    except AssertionError as error:
        pytest.fail(str(error))
    return answer.json()


def check_documents(node: Node) -> None:
    for target in ("overview", "status", "shards", "history", "fleets", "fleet?name=asia", "cluster?identity=shard-0"):
        read(node, f"/v1/{target}")


def pool(node: Node) -> Any:
    return read(node, "/v1/shards")["applications"][0]


def phases(node: Node) -> list[str]:
    return [it["phase"] for it in sorted(pool(node)["clusters"], key=lambda it: it["shards"])]


def wait_phases(node: Node, *expected: str) -> None:
    def agrees() -> bool:
        assert phases(node) == list(expected)
        return True
    eventually(f"{node.name} shows {expected}", agrees, within=30, every=0.5)


def said(node: Node, command: str) -> str:
    return " ".join(shards.operate(node, command).stdout.split())


def events(node: Node) -> list[str]:
    return re.findall(r"^\d{4}-\d\d-\d\d .*", shards.operate(node, "events").stdout, re.MULTILINE)


def problems(node: Node) -> list[dict[str, Any]]:
    def plain(phrase: list[Any]) -> str:
        return "".join(part if isinstance(part, str) else part["text"] for part in phrase)
    return [it | {"what": plain(it["what"]), "consequences": list(map(plain, it["consequences"]))}
            for it in read(node, "/v1/overview")["problems"]]


def alarms(node: Node) -> list[tuple[str, str]]:
    return [(it["kind"], it["action"]) for it in problems(node) if it["severity"] != "notice"]


def wait_problem(node: Node, kind: str, text: str = "") -> dict[str, Any]:
    def find() -> dict[str, Any]:
        listed = problems(node)
        found = [it for it in listed if it["kind"] == kind and text in str(it)]
        assert found, str(listed)
        assert found[0]["what"] in said(node, "doctor")
        return found[0]
    problem = eventually(f"doctor has {kind} {text}", find, within=45, every=1)
    check_documents(node)
    return problem


def wait_history(node: Node) -> None:
    def is_complete() -> bool:
        records = read(node, "/v1/history")["events"]
        return any("story" in it for it in records) and all(it.get("state") != "ongoing" for it in records)
    eventually("the history has stories, and no open outage", is_complete, within=30, every=1)


@long
@pytest.mark.parametrize("has_room", [True, False])
def test_a_dead_host_is_told_once(own: Callable[[Webhook], Webhook], new_nodes: NewNodes, run: Run, has_room: bool) -> None:
    webhook = own(Webhook())
    node, _, lost = new_nodes(3, max_shards=3, webhook_url=f"http://127.0.0.1:{webhook.port}/", **WITNESS)
    victim, slow = run(lost, 2), node.directory / "slow"
    victim.wait_said("runs as", 2)
    run(node, 4 if has_room else 1,
        program=f"import os, time\nwhile os.path.exists({str(slow)!r}): time.sleep(0.2)" + SIGNING_BOT)
    wait_phases(node, "up", "up", "up")
    wait_history(node)
    throughout("the start raises no alarm", lambda: not alarms(node), seconds=15, every=3)
    before, told = events(node), len(webhook.notices)

    slow.touch()
    lost.kill()
    victim.kill()
    action, phase = ("wait", "moving") if has_room else ("now", "down")
    fate = "moving to node-0" if has_room else "down: no other host has room"
    problem = wait_problem(node, "node dead", f"(20 guilds) are {fate}")
    assert problem["what"] == "node-2 stopped answering"
    assert re.fullmatch(rf"asia #\d and #\d \(20 guilds\) are {fate}", *problem["consequences"])
    assert phases(node) == [phase, phase, "up"]
    eventually("the webhook is told", lambda: webhook.told(problem["what"]), within=30)
    if not has_room:
        eventually("the metric keeps both", within=30, every=1, probe=lambda: {"bot down", "node dead"} <= set(
            re.findall(r'^rollcall_problem\{kind="(.*?)".* 1$', node.get("/metrics").text, re.MULTILINE)))

    def is_alone() -> bool:
        assert alarms(node) == [("node dead", action)], str(problems(node))
        return True
    throughout("it stays one problem", is_alone, seconds=30, every=0.5)
    listed = json.loads(shards.operate(node, "doctor", "--json").stdout)["problems"]
    assert [(it["what"], it["action"]) for it in listed] == [(problem["what"], action)]
    if has_room:
        slow.unlink()
        wait_phases(node, "up", "up", "up")
        wait_history(node)
        assert alarms(node) == [("node dead", "soon")]
    check_documents(node)
    notices = [it for it in webhook.notices[told:] if not it["is_over"]]
    assert {(it["kind"], it["subject"]) for it in notices} == {("node dead", "node-2")} and notices[0]["action"] == action
    lines = events(node)[len(before):]
    print(*before, "Then:", *lines, *notices, sep="\n")
    story = r"asia #\d and #\d were offline: node node-2 was down" + (r"\. They moved to node-0" if has_room else "")
    assert len(lines) <= 3 and len(re.findall(story, "\n".join(lines))) == 1


def test_a_first_start_never_goes_down(new_nodes: NewNodes, run: Run) -> None:
    [node] = new_nodes(1, max_shards=2)
    go = node.directory / "go"
    run(node, 2, CONNECT_AFTER=str(go))
    wait_phases(node, "starting", "starting")
    throughout("both are starting", lambda: phases(node) == ["starting"] * 2 and not alarms(node), seconds=4, every=1)
    assert "down" not in said(node, "shards") + said(node, "view")
    assert read(node, "/v1/fleet?name=asia")["phases"] == {"shard-0": "starting", "shard-1": "starting"}
    check_documents(node)
    go.touch()
    wait_phases(node, "up", "up")
    wait_history(node)
    assert not re.search("down|offline", said(node, "events"))
    assert "went down" not in str(read(node, "/v1/history"))


@long
def test_a_host_whose_trial_fails_cannot_start(new_nodes: NewNodes, run: Run) -> None:
    node, other, _ = new_nodes(3, max_shards=1)
    run(node, 1)
    wait_phases(node, "up")
    go = other.directory / "go"
    broken = run(other, 1, f"--ready-http=127.0.0.1:{free_port()}",
                 program=f"import os, time\nwhile not os.path.exists({str(go)!r}): time.sleep(0.2)\nexit('a bad image')")
    assert eventually("the trial runs", lambda: pool(node)["standby_processes"], within=30, every=0.5) == [
        {"node": "node-1", "first_shard": 0, "last_shard": 0, "ready": False, "trial": True}]
    assert not alarms(node)
    go.touch()
    assert wait_problem(node, "cannot start")["what"] == "node-1 cannot run the bot"
    assert alarms(node) == [("cannot start", "soon")] and phases(node) == ["up"]
    assert [it["node"] for it in pool(node)["hosts"] if it.get("cannot_start")] == ["node-1"]
    broken.stop()
    run(other, 1, f"--ready-http=127.0.0.1:{free_port()}").wait_said("runs as")
    eventually("a working program ends it", lambda: not alarms(node), within=30, every=1)


@long
@pytest.mark.parametrize("library", WITHOUT_LOGIN)
def test_a_new_bot_that_attaches_but_never_logs_in_is_a_problem(new_nodes: NewNodes, run: Run, library: str) -> None:
    command = [interpreter(library), *WITHOUT_LOGIN[library]]
    [node] = new_nodes(1, max_shards=1)
    run(node, 1, program=f"import os; os.execv({command[0]!r}, {command!r})", PYTHONPATH=str(ADAPTERS))
    assert wait_problem(node, "shard starting")["what"] == "asia #1 has not logged in"
    assert alarms(node) == [("shard starting", "now")]
    assert read(node, "/v1/overview")["bots"] == "down" and shards.operate(node, "doctor").returncode == 1


@long
def test_an_empty_host_with_another_version_is_a_notice(new_nodes: NewNodes, run: Run) -> None:
    node, outdated, current = new_nodes(3, max_shards=1)
    run(node, 1, program=BOT, ROLLCALL_VERSION="v2")
    wait_phases(node, "up")
    variables = outdated.directory / "bot.env"
    variables.write_text("ROLLCALL_VERSION=v1\n")
    run(current, 1, program=BOT, ROLLCALL_VERSION="v2")
    run(outdated, 1, f"--env-file={variables}", program=BOT)
    problem = wait_problem(node, "versions")
    assert (problem["severity"], problem["action"]) == ("notice", "none")
    assert problem["what"] == "The code at node-1 is not v2, which the clusters run"
    assert pool(node)["deployed_version"] == "v2" and shards.operate(node, "doctor").returncode == 0
    variables.write_text("ROLLCALL_VERSION=v2\n")
    eventually("an update ends it", lambda: "versions" not in [it["kind"] for it in problems(node)], within=30, every=1)


def run_one_on_each(nodes: list[Node], run: Run) -> list[Exec]:
    """Each node gets the shard of its index, and has no further room."""
    hosts = []
    for node in nodes:
        hosts.append(run(node, 1))
        hosts[-1].wait_said("runs as")
    wait_phases(nodes[0], *["up"] * len(nodes))
    eventually("all have signs", lambda: RUNS_ON in said(nodes[0], "doctor"), within=30, every=1)
    throughout("each lease has a beat", lambda: set(phases(nodes[0])) == {"up"}, seconds=5, every=1)
    return hosts


@long
@pytest.mark.skipif(not networks.available(), reason="needs root and network namespaces")
def test_a_cut_off_node_knows_only_its_own_cluster(new_cut_network: Callable[..., networks.CutMesh], run: Run) -> None:
    mesh = new_cut_network(3, bootstrap_expect=3, max_shards=3, **SETTINGS, **WITNESS)
    mesh.launch()
    mesh.wait_voters(3)
    node, host = mesh.nodes[0], run_one_on_each(mesh.nodes, run)[0]
    mesh.cut(0)
    wait_phases(node, "up", "unknown", "unknown")
    throughout("that outlasts the lease", lambda: phases(node) == ["up", "unknown", "unknown"], seconds=20, every=0.5)
    assert wait_problem(node, "no majority")["what"].startswith("node-0 is cut off, or other hosts are down")
    assert alarms(node) == [("no majority", "now")]
    for command in ("shards", "view"):
        assert sorted(re.findall(r"#\d (up|down|unknown)", said(node, command))) == ["unknown", "unknown", "up"]
    os.kill(host.programs()["shard-0"], signal.SIGUSR1)
    wait_phases(node, "unknown", "unknown", "unknown")
    throughout("it stays unknown", lambda: phases(node) == ["unknown"] * 3, seconds=10, every=0.5)
    check_documents(node)
    assert host.stop() == 0 and "The handover has not ended" not in host.said()


@long
def test_a_client_without_signs_gets_no_shard_until_the_unreachable_node_is_forgotten(new_nodes: NewNodes, run: Run) -> None:
    node, _, lost = nodes = new_nodes(3, max_shards=3, **WITNESS)
    victim = run_one_on_each(nodes, run)[2]
    lost.kill()
    victim.kill()
    eventually("its shard is free", lambda: pool(node)["states"]["free"] == 1, within=40, every=1)
    throughout("it is refused", lambda: shards.says(shards.connect(node), 401, shards.NONE_FREE), seconds=10, every=0.5)
    check("GET /connect", shards.connect(node))
    forgotten = shards.operate(node, "forget", lost.name)
    assert forgotten.returncode == 0, forgotten.stderr
    assert shards.take(node)["shard_id"] == 2
