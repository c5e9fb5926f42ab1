"""`member-agent logs` (docs/operating/troubleshooting.md)."""

import os
import re
import signal

import pytest
import shards
from follower import Follower
from places import BOT, CHANNEL
from planes import Node
from waiting import eventually


def logs_with(text: str, node: Node, *arguments: str, code: int = 0) -> str:
    def read() -> str:
        done = shards.operate(node, "logs", *arguments)
        assert done.returncode == code and text in done.stdout + done.stderr, done
        return done.stdout + done.stderr
    return eventually(f"logs shows {text!r}", read, within=40, every=0.3)


def test_only_an_operator_reads_the_masked_output_at_another_node(host):
    home = host.node_with(2, read_token="guest")
    other = host.grow(1).nodes[1]
    greeting = r'print("\x1b[31mhello", shard, os.environ["DB_PASSWORD"], "\x1b[2J\té\r"); connect()'
    places = host.run(CHANNEL + greeting + "\ntime.sleep(600)", "--processes", "2", DB_PASSWORD="hunter2")
    places.wait_said("runs as", 2)
    eventually("both have numbers", lambda: len(other.clusters()) == 2, within=30)
    names = {identity: f"{fleet} #{number}" for identity, (fleet, number) in other.numbers().items()}
    said = logs_with("hello", other)
    for shard in range(2):
        assert f"[{names[f'shard-{shard}']} {home.name}] hello {shard} *** \ufffd[2J\té\n" in said
    for choice in (names["shard-1"], "shard-1", "--shard=1", f"--guild={3 << 22}"):
        assert "hello 0" not in logs_with("hello 1", other, choice)
    assert logs_with("runs as", other, "--lines=1").count("\n") == 1
    logs_with("no such cluster", other, "nowhere", code=1)
    logs_with("no such shard", other, "--shard=2", code=1)
    for token, status in ((None, 401), (shards.SECRET, 401), ("guest", 403)):
        assert other.post("/v1/logs", {}, token=token).status_code == status
    assert other.post("/call", {"name": "logs", "args": {}}, headers=shards.HEADERS).json()["results"] == []


@pytest.mark.long
def test_the_output_outlasts_crashes_a_stop_and_a_restart_of_the_node(host, own, tmp_path):
    node = host.node_with(1)
    follower = own(Follower(node, tmp_path / "followed"))
    places = host.run("import os; raise SystemExit(f'broken {os.getpid()}')", "--processes", "1")
    follower.wait_said("ended with exit code 1")
    node.terminate()
    follower.wait_said("member-agent: ")
    node.start()
    places.wait_said("] broken", places.said().count("] broken") + 1, within=120)
    eventually("it is stopped", lambda: shards.operate(node, "stop", "--yes").returncode == 0, within=60)
    crashes = re.findall(r"broken \d+", places.said())
    logs_with(crashes[-1], node, "shard-0")
    follower.wait_said(crashes[-1])
    assert re.findall(r"broken \d+", follower.said()) == crashes


@pytest.mark.long
def test_an_exec_that_hangs_or_keeps_no_output_is_named(host):
    node = host.node_with(2)
    places = host.run(BOT, "--processes", "1")
    logs_with("runs as", node)
    places.process.send_signal(signal.SIGSTOP)
    try:
        logs_with(f"`exec` {host.name}: No answer", node, code=1)
    finally:
        places.process.send_signal(signal.SIGCONT)
    host.run(BOT, ROLLCALL_INSTANCE="single")
    assert "runs as" in logs_with("without --processes", node, code=1)


@pytest.mark.long
def test_a_flood_and_a_stuck_reader_harm_neither_the_bot_nor_other_lines(host, own, tmp_path):
    node = host.node_with(2)
    stuck = own(Follower(node, tmp_path / "stuck", is_stuck=True))
    follower = own(Follower(node, tmp_path / "followed"))
    places = host.run(CHANNEL + """
import signal
signal.signal(signal.SIGUSR1, lambda *_: print(*(f"flood {n} {'x' * 100}" for n in range(200_000)), sep="\\n"))
connect()
time.sleep(600)""", "--processes", "2")
    places.wait_said("runs as", 2)
    follower.wait_said("runs as")
    programs = places.programs()
    os.kill(programs["shard-1"], signal.SIGUSR1)
    follower.wait_said("flood 199999")
    assert "lines were skipped" in follower.said()
    assert logs_with(f"runs as {programs['shard-0']}", node, "--lines=100000").count("\n") < 2_000
    assert places.said().count("] flood") == 200_000 and places.programs() == programs
    stuck.process.stdout.close()
    stuck.process.wait(30)
