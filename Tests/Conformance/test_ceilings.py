"""The limits of open files and of processes (docs/reference/limits.md)."""

from __future__ import annotations

import os
import resource
import signal
import socket
import subprocess
from contextlib import ExitStack

import pytest

import shards
import test_start_command
from places import BOT, CHANNEL, ExecMesh
from planes import agent_binary, clean_environment
from test_start_command import User
from waiting import eventually

user = test_start_command.user
# It takes as many files of `exec` as an adapter does, for any number of shards.
CLUSTER = CHANNEL.replace('int(os.environ["SHARD_ID"])', "None") + """
import resource
send("hello")
for shard in json.loads(os.environ["SHARDS"]): send("state", shard=shard, state="connected")
calls = socket.socket(socket.AF_UNIX)
calls.connect(os.environ["ROLLCALL_CHANNEL"])
calls.sendall(b'{"type":"calls"}\\n')
print("may open", resource.getrlimit(resource.RLIMIT_NOFILE), "ROLLCALL_START_FILES" in os.environ)
print("runs as", os.getpid())
while lines.readline(): pass
"""


def open_files(pid: int) -> int:
    return len(os.listdir(f"/proc/{pid}/fd"))


@pytest.mark.parametrize(("count", "size", "limit"), [(128, 32, 160), pytest.param(1024, 16, 1024, marks=pytest.mark.long)])
def test_files_grow_with_processes_and_a_killed_exec_frees_all_shards(
        host: ExecMesh, count: int, size: int, limit: int) -> None:
    node = host.node_with(count, max_concurrency=count, max_seconds=600)
    places = host.run(CLUSTER, f"--processes={count // size}", f"--shards={size}",
                      prefix=["prlimit", f"--nofile=64:{limit}"])
    places.wait_said(f"may open (64, {limit}) False", count // size, within=180)
    eventually("all clusters are up", lambda: len(host.guilds()) == count // size, within=60, every=0.5)
    print("open files of exec and the node:", open_files(places.process.pid), open_files(node.process.pid))
    assert open_files(node.process.pid) < count and "open files" not in places.said()
    places.process.kill()
    eventually("the lifelines free all shards", lambda: not shards.board(node), within=60, every=0.2)


def test_a_host_takes_only_the_clusters_that_fit_and_says_what_to_set(host: ExecMesh) -> None:
    node = host.node_with(4)
    places = host.run(BOT, "--processes=auto", prefix=["prlimit", "--nofile=128"])
    places.wait_said("has room for 2. To run them all, raise the hard limit of open files to 4096; or set --shards 4")
    places.wait_said("runs as", 2)
    assert len(shards.board(node)) == 2


def test_without_files_a_start_fails_with_the_cause_and_the_other_programs_go_on(host: ExecMesh) -> None:
    host.node_with(2)
    places = host.run(CLUSTER, "--processes=2")
    places.wait_said("runs as", 2)
    before, pid = places.programs(), places.process.pid
    former = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (16, former[1]))
    os.kill(before["shard-1"], signal.SIGKILL)
    places.wait_said("Cannot start a process. Too many open files. Raise the limit of 16")
    resource.prlimit(pid, resource.RLIMIT_NOFILE, former)
    places.wait_said("runs as", 3, within=60)
    assert places.programs()["shard-0"] == before["shard-0"] and os.path.exists(f"/proc/{before['shard-0']}")


@pytest.mark.long
def test_a_node_without_files_names_the_cause_and_recovers(host: ExecMesh) -> None:
    node = host.node_with(1)
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (64, 64))
    with ExitStack() as connections:
        for _ in range(64):
            connections.enter_context(socket.create_connection((node.host, node.port), timeout=10))
        eventually("it names the cause", lambda: "too many open files" in host.logs(), within=30)
    host.run(BOT, "--processes=1").wait_said("runs as")


@pytest.mark.parametrize(("words", "limit"), [(["run"], 16), (["status"], 8), (["exec", "--", "true"], 64)])
def test_a_limit_that_is_too_low_is_named_at_once(words: list[str], limit: int) -> None:
    done = subprocess.run(["prlimit", f"--nofile={limit}", agent_binary(), *words], capture_output=True, text=True,
                          timeout=30, env=clean_environment())
    assert done.returncode == 1 and f"Raise the limit of {limit} open files" in done.stderr


def test_a_first_start_that_cannot_run_all_shards_says_what_to_set(user: User) -> None:
    for _ in range(2):
        user.start(shards=1024, until="To run them all, set --shards")
        assert user.started[-1].wait(30) == 1 and "Started the program" not in user.log.read_text()


@pytest.mark.long
def test_start_runs_more_than_32_processes(user: User) -> None:
    user.start(shards=40, until="all 40 shards run", ROLLCALL_MAX_CONCURRENCY="64")
