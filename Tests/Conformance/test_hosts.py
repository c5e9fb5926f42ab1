"""Trouble on a node's own host: a blocked log, a slow disk, damaged state, and a service manager that restarts it."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from planes import ROOT, agent_binary, clean_environment
from waiting import eventually


def command(node, *words: str) -> str:
    done = subprocess.run([agent_binary(), *words, "--state-dir", node.state_dir], capture_output=True, text=True,
                          timeout=60, env=clean_environment())
    return " ".join((done.stdout + done.stderr).split())


def metric(node, name: str) -> float:
    return float(re.findall(rf"^rollcall_{name} (.+)$", node.get("/metrics").text, re.MULTILINE)[0])


def number(node, identity: str) -> int:
    return eventually(f"{identity} has a number", lambda: node.register(identity, "asia").json()["number"], within=30)


def lose_log(node) -> None:
    (node.state_dir / "state.sqlite-wal").write_bytes(b"")


def assert_refused(node) -> None:
    assert node.launch().process.wait(60) == 1
    assert "went back in time" in node.tail(1)


@pytest.mark.parametrize("reader_ends", [False, True])
def test_a_node_starts_works_and_stops_with_a_full_log_pipe(new_mesh, reader_ends):
    node = new_mesh().add(start=False)
    read, write = os.pipe2(os.O_NONBLOCK)
    with open(read, "rb") as reader, open(write, "wb") as writer:
        assert os.write(write, bytes(4 << 20)) < 4 << 20
        os.set_blocking(write, True)
        node.process = subprocess.Popen(node.command(), env=node.environment(), stdin=subprocess.DEVNULL, stderr=writer)
        node.wait_ready()
        assert [number(node, identity) for identity in "ab"] == [1, 2]
        assert metric(node, "log_dropped_lines_total") == 0
        if reader_ends:
            reader.close()
            eventually("lost lines are counted", lambda: metric(node, "log_dropped_lines_total") > 0)
        assert node.terminate(within=30)[0] == 0


def test_doctor_names_a_slow_and_a_hung_disk(new_mesh, tmp_path):
    library, delay = tmp_path / "slow_disk.so", tmp_path / "delay"
    subprocess.run(["clang", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("slow_disk.c")], check=True)
    node = new_mesh().add(start=False)
    node.prefix = ["env", f"LD_PRELOAD={library}", f"FSYNC_DELAY_FILE={delay}"]
    node.start()
    delay.write_text("250")
    eventually("it is slow", lambda: "The disk of node node-0 is slow" in command(node, "doctor"), within=30, every=0.5)
    assert metric(node, "disk_write_seconds_total") >= 0.5 and metric(node, "disk_writes_total") >= 3
    delay.write_text("1000000")
    eventually("it hangs", lambda: "The disk of node node-0 hangs" in command(node, "doctor"), every=0.5)
    assert metric(node, "disk_pending_seconds") >= 5
    assert node.get("/healthz").status_code == 200
    delay.unlink()
    eventually("it has recovered", lambda: "The disk" not in command(node, "doctor"), every=0.5)


def test_a_clean_stop_leaves_nothing_in_the_write_ahead_log(new_mesh):
    node = new_mesh().add()
    assert number(node, "a") == 1
    node.terminate()
    lose_log(node)
    assert number(node.start(), "b") == 2


@pytest.mark.parametrize("remedy", ["backup", "older state"])
def test_a_database_that_went_back_in_time_is_refused(new_mesh, tmp_path, remedy):
    node = new_mesh().add()
    number(node, "a")
    node.terminate()
    shutil.copytree(node.state_dir, tmp_path / "backup")
    number(node.start(), "b")
    node.kill()
    lose_log(node)
    for _ in range(2):
        assert_refused(node)
    if remedy == "backup":
        shutil.rmtree(node.state_dir)
        shutil.copytree(tmp_path / "backup", node.state_dir)
    else:
        (node.state_dir / "state.sqlite-mark").unlink()
    assert node.start().numbers() == {"a": ("asia", 1)}


def test_a_second_host_saves_the_numbers_of_a_damaged_voter(new_mesh):
    mesh = new_mesh()
    voter = mesh.add()
    number(voter, "a")
    voter.terminate()
    number(voter.start(), "b")
    other = mesh.add()
    mesh.wait_whole()
    voter.kill()
    lose_log(voter)
    assert_refused(voter)
    other.terminate()
    assert "Done" in command(other, "recover-voters", "--yes")
    other.start()
    shutil.rmtree(voter.state_dir)
    voter.join = [other.gossip]
    assert number(voter.start(), "c") == 3


def test_only_a_leave_keeps_the_packaged_unit_from_starting(new_mesh):
    unit = (ROOT / "packaging/systemd/rollcall.service").read_text().splitlines()
    assert {"Restart=on-failure", "ConditionPathExists=!%S/%N/left"} <= set(unit)
    node = new_mesh().grow(2).nodes[1]
    command(node, "leave")
    assert node.process.wait(60) == 0
    assert (node.state_dir / "left").exists()
    node.start().terminate()
    assert not (node.state_dir / "left").exists()
