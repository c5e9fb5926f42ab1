"""Calls between processes at real nodes (docs/bots/calls.md)."""

import json
import re
import socket
import subprocess
import threading
import time
from pathlib import Path

import pytest
import requests

import shards
from lines import Line
from mesh import Mesh
from planes import agent_binary, clean_environment
from waiting import eventually

OTHER = "the-secret-of-another-application"


@pytest.fixture
def mesh(tmp_path):
    made = Mesh(tmp_path, {"shard_secret": shards.SECRET, "max_shards": 3, "max_concurrency": 3, "max_seconds": 600,
                           "application": f"other={OTHER}"})
    yield made
    made.close()


def bots(mesh):
    """One at each node, once every node reaches all."""
    lines = [Line(node).take_shard() for node in mesh.nodes]
    for line in lines:
        eventually("all answer", lambda line=line: line.call("who")["complete"])
    return lines


def call(node, *words, secret=shards.SECRET, text=None):
    return subprocess.run([agent_binary(), "call", *words], capture_output=True, text=True, timeout=60, input=text,
                          env=clean_environment({"ROLLCALL_URL": node.url, "SECRET_KEY": secret}))


def totals(node):
    return requests.get(f"{node.url}/totals", headers=shards.HEADERS, timeout=10).json()


def test_calls_reach_every_host_and_name_what_is_missing(mesh):
    first, second, third = bots(mesh.grow(3))
    assert first.call("who")["results"] == [
        {"process": f"p{shard}", "node": f"node-{shard}", "shards": [shard], "value": shard} for shard in range(3)]
    assert third.call("who", guild=str(4 << 22))["results"][0]["value"] == 1
    large = "x" * ((1 << 20) - 2)
    assert [each["value"] for each in second.call("echo", args=large)["results"]] == [large] * 3
    assert second.call("echo", args=large + "x")["error"] == "too_large"
    assert first.call("never", shard=2, timeout=0.2)["results"][0]["error"] == "timeout"

    done = call(second.node, "echo", "-", "--shard", "2", text='\ufeff{\n "a": "é"\r\n}\n')
    assert (done.returncode, json.loads(done.stdout)["results"][0]["value"]) == (0, {"a": "é"})
    for words, said in [(("echo", "text"), "one JSON value"), (("who", "--shard", "3"), "no such shard")]:
        assert said in call(second.node, *words).stderr
    for mistake in ({"guild_id": "1"}, {"guild": None}):
        answer = requests.post(f"{first.node.url}/call", json={"name": "who"} | mistake, headers=shards.HEADERS, timeout=10)
        assert answer.status_code == 400
    assert "refuses the secret" in call(second.node, "who", secret="wrong").stderr

    runs = [len(line.runs) for line in (first, second, third)]
    assert json.loads(call(first.node, "who", secret=OTHER).stdout)["results"] == []
    assert Line(second.node, OTHER).call("who", shard=1)["missing"] == [1]
    assert [len(line.runs) for line in (first, second, third)] == runs

    first.send(type="call", id=2, name="never", shard=2, timeout=50)
    eventually("the call has arrived", lambda: third.runs.count("never") == 2)
    third.node.kill()
    assert first.answers.get(timeout=30)["results"][0]["error"] == "lost"
    done = eventually("the shard is missing", lambda: '"missing":[2]' in (done := call(first.node, "who")).stdout and done)
    assert done.returncode == 1 and [each["value"] for each in json.loads(done.stdout)["results"]] == [0, 1]


def test_totals_outlive_a_shard_and_the_coordinator(mesh):
    mesh.settings["bootstrap_expect"] = 3
    lines = bots(mesh.grow(3))
    mesh.wait_voters(3)

    def beat_and_count(node):
        for line in lines:
            shards.beat(line.node, line.session, guild_count=10, gateway_state="connected")
        return totals(node)
    whole = {"complete": True, "guilds": 30, "shards": 3, "running_shards": 3}
    mesh.same_everywhere("all are counted", beat_and_count, whole)
    time.sleep(3)  # The register is written each second.
    coordinator = mesh.nodes[0].native("/v1/shards")["applications"][0]["coordinator"]
    lines.remove(lost := next(line for line in lines if line.node.name == coordinator))
    lost.node.kill()
    eventually("another node coordinates", within=30, probe=lambda: all(
        shards.beat(line.node, line.session, guild_count=10, gateway_state="connected").ok for line in lines))
    mesh.same_everywhere("it does not dip", beat_and_count, whole | {"complete": False, "running_shards": 2})


def test_doctor_names_a_host_whose_port_is_closed(mesh):
    mesh.grow(2)
    closed = mesh.add(start=False)
    with socket.socket() as blocker:
        blocker.bind((closed.host, closed.gossip_port))
        closed.start()
        mesh.wait_whole()
        first, _, _ = [Line(node).take_shard() for node in mesh.nodes]
        assert "cannot listen for TCP" in closed.tail()
        assert "Calls" not in shards.operate(first.node, "doctor").stdout
        eventually("one is unreachable", lambda: [each.get("error") for each in first.call("who")["results"]] == [
            None, None, "unreachable"])
        mesh.everywhere("doctor names it", within=30, probe=lambda node: "Calls do not reach the bots of node node-2"
                        in shards.operate(node, "doctor").stdout)
    closed.terminate()
    closed.start()
    mesh.everywhere("it is repaired", lambda node: "Calls" not in shards.operate(node, "doctor").stdout)


def test_a_flood_of_calls_refuses_no_beat_and_takes_bounded_memory(mesh):
    mesh.settings["max_shards"] = 2
    first, second = bots(mesh.grow(2))
    is_over = threading.Event()

    def flood(name, size):
        line = Line(first.node)
        while not is_over.is_set():
            line.send(type="call", id=1, name=name, args="x" * size, timeout=2)
            while not line.answers.empty():
                line.answers.get()
        line.close()
    floods = [threading.Thread(target=flood, args=each) for each in [("echo", 500_000), ("never", 500_000), ("echo", 10)]]
    for thread in floods:
        thread.start()
    try:
        eventually("the flood arrives", lambda: len(second.runs) > 10)
        for _ in range(25):
            assert [shards.beat(line.node, line.session).status_code for line in (first, second)] == [204, 204]
            time.sleep(0.2)
    finally:
        is_over.set()
        for thread in floods:
            thread.join()
    peaks = [int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) >> 10
             for node in mesh.nodes]
    print("peak MiB", peaks, "runs", len(second.runs))
    assert max(peaks) < 400
    eventually("calls work again", lambda: Line(first.node).call("who")["complete"], within=20)


@pytest.mark.long
def test_calls_go_on_after_a_new_group_key_and_a_restart(mesh):
    mesh.settings["bootstrap_expect"] = 3
    first, second, _ = bots(mesh.grow(3))
    mesh.wait_voters(3)
    assert subprocess.run([agent_binary(), "rotate-key", "--state-dir", first.node.state_dir], timeout=180,
                          env=clean_environment()).returncode == 0
    eventually("all answer", lambda: first.call("who")["complete"])
    second.node.terminate()
    second.node.start()
    Line(second.node).send(type="serve", shards=[[1, 3]])
    eventually("all answer again", lambda: first.call("who")["complete"])
