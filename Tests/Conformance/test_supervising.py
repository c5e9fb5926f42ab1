"""`member-agent exec` as a process manager: output, signals, sockets, and which bot it runs (docs/reference/exec.md)."""

import json
import os
import signal

import shards
from places import BOT, CHANNEL
from waiting import eventually, throughout


def test_json_stays_whole_and_sockets_stay_out_of_the_temporary_directory(host, tmp_path):
    host.node_with(1)
    program = CHANNEL + """
print(json.dumps({"text": "x" * 300_000, "channel": os.environ["ROLLCALL_CHANNEL"]}))
print({"no": "json"})
connect()
time.sleep(600)"""
    places = host.run(program, "--processes", "1", TMPDIR="/tmp", XDG_STATE_HOME=str(tmp_path.parent))
    places.wait_said("runs as")
    (line,) = (json.loads(it) for it in places.said().splitlines() if it.startswith("{"))
    assert len(line["text"]) == 300_000 and "/rollcall-sockets/" in line["channel"]
    assert "[shard-0] {'no': 'json'}" in places.said()


def test_a_hangup_under_nohup_reaches_no_program(host):
    host.node_with(1)
    former = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        places = host.run(BOT, "--processes", "1")
    finally:
        signal.signal(signal.SIGHUP, former)
    places.wait_said("runs as")
    places.process.send_signal(signal.SIGHUP)
    throughout("the program runs on", lambda: os.path.exists(f"/proc/{places.programs()['shard-0']}"), seconds=1.5)


def test_a_closed_terminal_shuts_the_bot_down_with_its_hook(host, tmp_path):
    node = host.node_with(1)
    window, terminal = os.openpty()
    places = host.run(CHANNEL + """
import signal
signal.signal(signal.SIGTERM, lambda *_: (print("saving\\n" * 20_000), os.mkdir(os.environ["SAVED"]), sys.exit()))
connect()
time.sleep(600)""", "--processes", "1", SAVED=str(tmp_path / "saved"),
                      prefix=["sh", "-c", 'exec setsid -c "$@" <>"$0" >&0 2>&0', os.ttyname(terminal)])
    eventually("its cluster is up", host.guilds, within=30)
    os.close(terminal)
    os.close(window)
    assert places.process.wait(30) == 0 and (tmp_path / "saved").exists()
    eventually("the shard is given back", lambda: not shards.board(node))


def test_a_bot_whose_wrapper_ends_at_once_keeps_its_shard_while_it_stops(host):
    node = host.node_with(1)
    places = host.run(CHANNEL + """
import signal
if os.fork(): time.sleep(600)
signal.signal(signal.SIGTERM, lambda *_: (time.sleep(6), print("has saved", flush=True)))
connect()
time.sleep(600)""", "--processes", "1", "--stop-timeout", "10s")
    places.wait_said("runs as")
    places.process.terminate()
    places.wait_said("has saved")
    assert shards.board(node)
    assert places.process.wait(30) == 0
    eventually("the shard is given back", lambda: not shards.board(node))


def test_another_bot_gets_no_shard_until_the_clusters_are_forgotten(host):
    node = host.node_with(1)
    program = BOT.replace('send("hello")', 'send("hello"); send("bot", id=os.environ["ID"])')
    first = host.run(program, "--processes", "1", ID="123")
    eventually("its cluster is up", host.guilds, within=30)
    first.stop()
    other = host.run(program, "--processes", "1", ID="456")
    assert other.process.wait(30) == 1
    assert "these shards belong to bot 123" in other.said() and "runs as" not in other.said()
    eventually("it is forgotten", lambda: shards.operate(node, "forget-cluster", "shard-0").returncode == 0)
    host.run(program, "--processes", "1", ID="456").wait_said("runs as")
