"""Lifelines, short leases, several sidecars, and the first turn under `exec` (docs/concepts/failover.md)."""

from __future__ import annotations

import os
import signal
import socket

import pytest
import requests

import shards
import test_exec
from waiting import eventually, throughout

start = test_exec.start

# No lease ends by itself during a test, unless it is a short one.
POOL = {"max_shards": 1, "max_seconds": 600, "shard_secret": shards.SECRET}


def connect(node, **headers):
    return requests.get(f"{node.url}/connect", headers=shards.HEADERS | {"Rollcall-Identify": "ask"} | headers, timeout=10)


def take(node, **headers):
    return eventually("a shard is free", lambda: connect(node, **headers), within=40, every=0.2)


def tie(answer, change=lambda ticket: ticket):
    ticket, address = answer.headers["Rollcall-Lifeline"].split(" ", 1)
    lifeline = socket.socket(socket.AF_UNIX)
    lifeline.settimeout(20)
    lifeline.connect("\0" + address[1:] if address.startswith("@") else address)
    lifeline.sendall(change(ticket).encode() + b"\n")
    return lifeline


def stays_taken(node):
    throughout("the shard stays taken", lambda: connect(node).status_code != 200, seconds=1)


@pytest.mark.parametrize("has_path", [False, True])
def test_only_the_end_of_a_lifeline_at_the_bot_frees_its_shard(new_mesh, tmp_path_factory, has_path):
    path = {"lifeline_socket": tmp_path_factory.mktemp("run") / "a b"} if has_path else {}
    node = new_mesh(**POOL | path).add()
    tie(take(node)).close()
    granted = take(node)
    for change in (lambda ticket: "x" + ticket, lambda ticket: ticket * 9, lambda ticket: ""):
        with tie(granted, change) as refused:
            assert refused.recv(1) == b""
    with tie(granted) as lifeline:
        stays_taken(node)
        assert node.terminate()[0] == 0
        assert lifeline.recv(1) == b""
    node.start()
    renewed = eventually("the session goes on", lambda: shards.beat(node, granted.json()["session_id"]), within=30)
    tie(renewed).close()
    take(node)


def test_a_file_in_place_of_the_socket_is_kept_and_named(new_mesh, tmp_path_factory):
    path = tmp_path_factory.mktemp("run") / "file"
    path.write_text("mine")
    mesh = new_mesh(**POOL | {"lifeline_socket": path})
    assert "Rollcall-Lifeline" not in take(mesh.add()).headers
    assert path.read_text() == "mine" and "--lifeline-socket" in mesh.logs()


def test_a_spare_follows_a_killed_exec_also_after_a_restart_of_the_node(new_mesh, start):
    node = new_mesh(**POOL).add()
    first = start(node)
    eventually("it runs", first.runs, within=30)
    # The guard and the program are older than the lifeline to the restarted node.
    node.terminate()
    node.start()
    beats = set()
    eventually("it beats again", lambda: beats.add(shards.board(node)[0]["last_beat"]) or len(beats - {None}) > 1, within=40)
    stays_taken(node)
    second = start(node)
    first.process.kill()
    eventually("the spare runs", second.runs, within=40)
    assert first.last() < min(float(line[3]) for line in second.lines())


def test_a_process_that_outlives_exec_and_its_guard_keeps_the_shard(new_mesh, start):
    node = new_mesh(**POOL).add()
    program = start(node, 'sleep 600 & echo $! >"$LOG"; wait')
    survivor = int(eventually("it runs", program.log.read_text, within=30))
    try:
        guard = program.guard()
        program.process.send_signal(signal.SIGSTOP)
        os.waitpid(program.process.pid, os.WUNTRACED)
        os.kill(guard, signal.SIGKILL)
        program.process.kill()
        stays_taken(node)
    finally:
        os.kill(survivor, signal.SIGKILL)
    take(node)


def test_only_bots_that_ask_get_a_short_lease_and_it_lapses_until_a_spare_comes(new_mesh):
    node = new_mesh(**POOL | {"max_shards": 3, "failover": "fast"}).add()
    # The first request may come before the new mesh has its feature level.
    back, gone = (take(node, **{"Rollcall-Lease": "short"}) for _ in range(2))
    plain = take(node)
    assert [(it.headers["Rollcall-Run-Seconds"], it.headers.get("Rollcall-Hold-Seconds")) for it in (plain, back, gone)] == [
        ("600", None), ("10", "50"), ("10", "50")]
    stays_taken(node)
    eventually("the short ones have lapsed", lambda: list(shards.board(node)) == [plain.json()["shard_id"]], within=15)
    assert shards.beat(node, back.json()["session_id"]).headers["Rollcall-Run-Seconds"] == "10"
    assert take(node).json()["shard_id"] == gone.json()["shard_id"]
    shards.says(shards.beat(node, gone.json()["session_id"]), 404)


def test_a_node_without_fast_failover_gives_no_short_lease(new_mesh):
    headers = take(new_mesh(**POOL).add(), **{"Rollcall-Lease": "short"}).headers
    assert headers["Rollcall-Run-Seconds"] == "600" and "Rollcall-Hold-Seconds" not in headers


def test_exec_outlives_its_sidecar_and_returns_to_it(new_mesh, start):
    mesh = new_mesh(**POOL).grow(2)
    voter, own = mesh.nodes
    program = start(voter, 'echo started >>"$LOG"; exec sleep 600', ROLLCALL_URL=f"{own.url}/, {voter.host}:{voter.port}\r")

    def holder():
        [pool] = voter.native("/v1/shards")["applications"]
        return pool["rows"][0][pool["columns"].index("holder")]

    def beats_at(node):
        eventually(f"it beats at {node.name}", lambda: holder() == node.name, within=40)
    eventually("the program runs", program.log.read_text, within=40)
    beats_at(own)
    own.kill()
    beats_at(voter)
    own.start()
    beats_at(own)
    assert program.log.read_text() == "started\n"


def test_the_first_identify_uses_the_turn_of_exec_and_the_second_waits(new_mesh, start):
    node = new_mesh(**POOL).add()
    program = start(node, """
        for turn in 1 2; do ROLLCALL_FIRST_IDENTIFY=1 member-agent identify 0 && date +%s.%N >>"$LOG"; done
        exec sleep 600""")
    eventually("it has both turns", lambda: len(program.log.read_text().split()) == 2, within=60)
    first, second = map(float, program.log.read_text().split())
    assert second - first >= 5

    def left():
        return node.native("/v1/shards")["applications"][0]["identify"]["left"]
    eventually("two identifies are counted", lambda: left() == 998)
    throughout("and no third", lambda: left() == 998, seconds=2)


def test_a_cluster_is_given_back_if_its_exec_hangs_up_before_the_grant(new_mesh):
    node = new_mesh(**POOL).add()
    # A `HostMessage` with one claim: for one shard, at a host with room for one process.
    claim = bytes([10, *[0] * 16, *[7] * 8, 1, 1, 0, 0, 0, 0])
    body = bytes([1, 1, len(claim)]) + claim + bytes(4)
    head = f"POST /beat HTTP/1.1\r\nAuthorization: {shards.SECRET}\r\nContent-Type: application/vnd.rollcall.host\r\n"

    def is_granted():
        host, port = node.url.removeprefix("http://").split(":")
        with socket.create_connection((host, int(port)), timeout=10) as connection:
            # The request and the end of the input arrive in one segment.
            connection.sendall(f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body, socket.MSG_MORE)
            connection.shutdown(socket.SHUT_WR)
            return b" @rollcall" in connection.makefile("rb").read()

    eventually("the answer offers a lifeline", is_granted, within=30)
    take(node)
