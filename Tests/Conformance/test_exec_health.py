"""`exec` reports its program's connection to Discord, and keeps its rules when a process is paused."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

from mock_sidecar import MockSidecar
from planes import agent_binary, clean_environment
from waiting import eventually, throughout

IDLE = 'echo "$NOTIFY_SOCKET" >socket; exec sleep 1000'


@pytest.fixture
def sidecar():
    sidecar = MockSidecar()
    yield sidecar
    sidecar.close()


@pytest.fixture
def start(sidecar, tmp_path):
    started = []

    def start(script: str, *flags: str) -> subprocess.Popen:
        started.append(subprocess.Popen(
            [agent_binary(), "exec", "--http", sidecar.address, *flags, "--", "sh", "-c", script],
            cwd=tmp_path, env=clean_environment({"AGENT": str(agent_binary())})))
        return started[-1]
    yield start
    for process in started:
        process.send_signal(signal.SIGCONT)
        process.terminate()
        process.wait(30)


def words(file: Path) -> list[str]:
    return eventually(f"the program wrote {file.name}", lambda: file.read_text().split())


def notify(address: str, *lines: str) -> None:
    subprocess.run([agent_binary(), "notify", *lines], env={"NOTIFY_SOCKET": address}, check=True, timeout=30)


def wait_state(sidecar: MockSidecar, state: str, shard: int = 0) -> dict:
    return eventually(f"shard {shard} is {state}",
                      lambda: (beat := sidecar.beats(shard)[-1])["gateway_state"] == state and beat)


def test_beats_carry_what_the_program_reports_and_a_spare_gets_a_head_start(sidecar, start, tmp_path):
    sidecar.free, sidecar.run_seconds = [0, 1], 8
    start(IDLE, "--shards=2", "--watchdog=1")
    [address] = words(tmp_path / "socket")
    count = len(sidecar.beats())
    eventually("a beat while the program runs", lambda: len(sidecar.beats()) > count)
    assert all(beat == {"session_id": "0"} for beat in sidecar.beats())
    notify(address, "READY=1", "X_SHARD=0")
    wait_state(sidecar, "connected")
    wait_state(sidecar, "starting", shard=1)
    notify(address, "X_SHARD=1", "X_DISCONNECTED=4000", "WATCHDOG=1")
    assert wait_state(sidecar, "disconnected", shard=1)["close_code"] == 4000
    assert wait_state(sidecar, "hung", shard=1)["hung_seconds"] >= 3
    assert sidecar.beats()[-1]["gateway_state"] == "connected"
    sidecar.revoked.add(1)
    again = eventually("it asks for a shard again", lambda: sidecar.to("/connect")[2])
    assert again.at - sidecar.to("/disconnect")[1].at >= 5
    assert not Path(address).parent.exists()


def test_the_close_code_of_a_program_that_exits_reaches_the_node(sidecar, start):
    assert start('exec "$AGENT" notify X_DISCONNECTED=4004').wait(30) == 0
    [disconnect] = sidecar.to("/disconnect")
    assert any(call.body.get("close_code") == 4004 and call.at < disconnect.at for call in sidecar.to("/beat"))


def test_a_health_url_gives_every_state(sidecar, start):
    start(IDLE, "--watchdog=1", f"--health-url=http://{sidecar.address}/health")
    eventually("a check failed", lambda: sidecar.to("/health"))
    sidecar.answer = (200, {})
    wait_state(sidecar, "connected")
    assert {beat.get("gateway_state") for beat in sidecar.beats()} - {None} == {"starting", "connected"}
    sidecar.answer = (503, {"close_code": 4014})
    assert wait_state(sidecar, "disconnected")["close_code"] == 4014
    sidecar.answer = None
    wait_state(sidecar, "hung")


def test_a_health_command_runs_in_the_environment_of_the_program(sidecar, start, tmp_path):
    (tmp_path / "up-0").touch()
    start(IDLE, "--health-command", 'test -e "up-$SHARD_ID"')
    wait_state(sidecar, "connected")
    (tmp_path / "up-0").unlink()
    assert "close_code" not in wait_state(sidecar, "disconnected")


def test_a_shard_is_given_back_during_a_back_off(sidecar, start):
    sidecar.on_identify = lambda shards: 503
    process = start(IDLE, "--health-command=true")
    eventually("it waits for its turn", lambda: sidecar.to("/identify"))
    process.terminate()
    assert process.wait(30) == 0 and sidecar.to("/disconnect")
    assert all(beat == {"session_id": "0"} for beat in sidecar.beats())


@pytest.mark.parametrize(("arguments", "text"), [
    ("exec --watchdog=0 -- true", "--watchdog"), ("exec --health-url=8080 -- true", "must be a URL"),
    ("exec --health-url=8080 --health-command=true -- true", "not both"), ("notify READY", "NAME=VALUE"),
    ("notify X_SHARD=undefined", "must be a number"), ("notify READY=1", "NOTIFY_SOCKET")])
def test_wrong_usage_is_explained(sidecar, arguments, text):
    done = subprocess.run([agent_binary(), *arguments.split()], env={"ROLLCALL_HTTP": sidecar.address},
                          capture_output=True, text=True, timeout=30)
    assert done.returncode == 2 and text in done.stderr


def test_a_guard_that_wakes_late_still_kills_leftovers(sidecar, start, tmp_path):
    sidecar.run_seconds = 8  # SIGKILL is due 2 s after SIGTERM.
    process = start("""
        sh -c 'trap "echo $$ $0 >pids" TERM; touch ready; while :; do sleep 0.05; done' $PPID &
        until [ -e ready ]; do sleep 0.05; done""")
    leftover, guard = map(int, words(tmp_path / "pids"))
    os.kill(guard, signal.SIGSTOP)
    time.sleep(2.5)  # the length of the pause
    os.kill(guard, signal.SIGCONT)
    process.wait(30)
    with pytest.raises(ProcessLookupError):
        os.kill(leftover, signal.SIGKILL)


def test_a_permit_that_arrived_during_a_pause_is_not_used(sidecar, start, tmp_path):
    sidecar.on_identify = lambda shards: 503
    process = start(IDLE)

    def pause_and_permit(shards: list[int]) -> int:
        process.send_signal(signal.SIGSTOP)
        # On a busy machine, other threads run on until one of them has handled the signal.
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        sidecar.on_identify = lambda shards: 503
        return 204
    sidecar.on_identify = pause_and_permit
    eventually("it has a permit", lambda: sidecar.on_identify is not pause_and_permit)
    time.sleep(1.5)  # the length of the pause
    process.send_signal(signal.SIGCONT)
    throughout("the program does not start", lambda: not (tmp_path / "socket").exists(), seconds=1)
    sidecar.on_identify = lambda shards: 204
    words(tmp_path / "socket")


def test_a_restart_on_more_shards_needs_a_valid_permit(sidecar, start, tmp_path):
    process = start('echo "$SHARDS" >>starts; trap "echo yes >stopping" TERM; until [ -e exit ]; do sleep 0.05; done',
                    "--shards=2")
    eventually("it runs on one shard", (tmp_path / "starts").exists, within=30)
    sidecar.run_seconds, sidecar.free = 60, [1]
    words(tmp_path / "stopping")
    process.send_signal(signal.SIGSTOP)
    sidecar.on_identify = lambda shards: 503
    (tmp_path / "exit").touch()
    time.sleep(6.5)  # longer than the permit allows for the restart
    process.send_signal(signal.SIGCONT)
    throughout("the program does not start", lambda: words(tmp_path / "starts") == ["[0]"], seconds=1)
    sidecar.on_identify = lambda shards: 204
    assert process.wait(30) == 0 and words(tmp_path / "starts") == ["[0]", "[0,1]"]
