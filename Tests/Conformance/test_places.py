"""`member-agent exec --processes`, the channel to its programs, and their clusters (docs/reference/exec.md,
docs/reference/channel.md)."""

import json
import os
import signal
import socket
import subprocess
from pathlib import Path

import pytest

import shards
from places import BOT, CHANNEL
from planes import agent_binary, clean_environment
from waiting import eventually, throughout


def test_clusters_keep_their_numbers(host):
    node = host.node_with(3)
    places = host.run(BOT, "--processes", "auto")
    names = [f"shard-{shard}" for shard in range(3)]
    eventually("each is in the view", lambda: sorted(host.guilds().values()) == [10, 11, 12], within=30)
    numbers = eventually("each has a number", lambda: len(found := node.numbers()) == 3 and found)
    assert sorted(numbers) == sorted(places.programs()) == names
    assert sorted(numbers.values()) == [("asia", 1), ("asia", 2), ("asia", 3)]
    host.wait_room(3)

    os.kill(places.programs()[names[1]], signal.SIGKILL)
    places.wait_said(f"[{names[1]}] runs as", 2)
    eventually("the view has its restart and its memory", within=40, probe=lambda: any(
        (extra := it["extra"] or {}).get("restarts") == 1 and extra["memory_mib"] > 1 for it in shards.board(node).values()))
    eventually("the history names it", lambda: f"asia #{numbers[names[1]][1]}" in shards.operate(node, "events").stdout)
    assert places.stop() == 0
    eventually("the shards are given back", lambda: not shards.board(node))

    again = host.run(BOT, "--processes", "5")
    again.wait_said("runs as", 3)
    host.wait_up()
    assert node.numbers() == numbers
    eventually("there is no problem", lambda: node.native("/v1/overview")["problems"] == [])


@pytest.mark.long
def test_killed_programs_keep_their_indexes_beside_free_ones(host):
    host.node_with(8)
    places = host.run(CHANNEL + "print('has index', index)\nconnect()\ntime.sleep(600)", "--processes", "auto")
    places.wait_said("runs as", 8)
    host.wait_room(8)
    for count, process in enumerate(places.programs().values(), 9):
        os.kill(process, signal.SIGKILL)
        places.wait_said("runs as", count)
    assert len({line for line in places.said().splitlines() if "has index" in line}) == 8


def test_a_cluster_that_cannot_start_is_down_and_named(host):
    node, broken = host.node_with(2), host.directory / "broken"
    flaw = f"import os, time\nif os.path.exists({str(broken)!r}): time.sleep(2); exit(1)"
    places = host.run(flaw + BOT, "--processes", "auto")
    eventually("both have told their guilds", lambda: sorted(host.guilds().values()) == [10, 11], within=30)
    name = f"asia #{node.numbers()['shard-1'][1]} (11 guilds) keeps failing"
    broken.touch()
    os.kill(places.programs()["shard-1"], signal.SIGKILL)
    eventually("doctor names it", lambda: name in shards.operate(node, "doctor").stdout, within=40, every=0.5)
    throughout("no attempt hides that", seconds=10, probe=lambda: list(host.guilds()) == ["shard-0"] and [
        it["kind"] for it in node.native("/v1/overview")["problems"] if it["severity"] == "down"] == ["bot down"])


def test_a_program_inherits_no_connection_of_its_neighbour(host):
    host.node_with(2)
    places = host.run(CHANNEL + """
calls = socket.socket(socket.AF_UNIX)
calls.connect(os.environ["ROLLCALL_CHANNEL"])
calls.sendall(b'{"type":"calls"}\\n')
assert b"welcome" in calls.recv(100)
connect()
time.sleep(600)""", "--processes", "2")
    places.wait_said("runs as", 2)
    os.kill(min(places.programs().values()), signal.SIGKILL)
    places.wait_said("runs as", 3)
    connections = {f"socket:[{line.split()[9]}]" for line in Path("/proc/net/tcp").read_text().splitlines()[1:]}
    for process in places.programs().values():
        assert not connections & {os.readlink(each) for each in Path(f"/proc/{process}/fd").iterdir()}


def test_two_commands_do_not_share_a_name(host):
    host.node_with(1)
    host.run(BOT, "--processes", "2").wait_said("runs as")
    second = host.run(BOT, "--processes", "2")
    assert second.process.wait(30) == 1 and "--instance of its own" in second.said()


def test_a_cluster_whose_shards_are_gone_is_retired(host):
    node = host.node_with(2, heartbeat_interval=2)
    host.run(BOT, "--processes", "2")
    eventually("both are in the view", lambda: len(host.guilds()) == 2, within=30)
    assert shards.operate(node, "resize", "1").returncode == 0
    eventually("one is retired", lambda: node.native("/v1/fleet?name=asia")["retired"] == ["shard-1"], within=40)
    eventually("the other is up", lambda: host.guilds() == {"shard-0": 10}, within=40)
    throughout("it stays so", lambda: host.guilds() == {"shard-0": 10}, seconds=8)
    assert [it for it in node.native("/v1/overview")["problems"] if it["severity"] != "notice"] == []


@pytest.mark.parametrize("require_lease", [False, True])
def test_a_bot_that_reports_itself_takes_its_cluster_over(host, require_lease):
    node = host.node_with(1, heartbeat_interval=1, ttl_factor=10, **({"require_lease": True} if require_lease else {}))
    places = host.run(CHANNEL + "connect()\nprint('as', os.environ['ARGUS_FLEET_ID'])\ntime.sleep(600)", "--processes", "1")
    name = "shard-0"
    places.wait_said(f"as {name}")
    eventually("exec reports", lambda: host.guilds() == {name: 10}, within=30)
    lease = node.register(name, "asia", version="0.4.2").json()["lease"]
    own = {"metrics": {"guilds": {"samples": [{"name": "discord_guilds", "labels": {}, "value": 99}]}}}
    assert node.beat(name, own, lease=lease).ok
    eventually("its own figures count", lambda: host.guilds() == {name: 99})
    throughout("exec leaves them alone", lambda: host.guilds() == {name: 99}, seconds=3)
    assert node.numbers() == {name: ("asia", 1)}


def test_one_program_with_argus_under_an_unknown_name_gets_no_second_cluster(host):
    node = host.node_with(2)
    host.run(CHANNEL + "connect(has_argus=True)\ntime.sleep(600)")
    host.run(BOT, ROLLCALL_INSTANCE=f"{host.name}-plain")
    host.wait_up()
    eventually("the other one is in the view", node.clusters)
    throughout("it is alone there", lambda: list(node.clusters()) == [f"{host.name}-plain"], seconds=3)


def test_output_has_whole_lines_with_the_name_of_their_cluster(host):
    host.node_with(2)
    program = ("import os, sys\nfor n in range(2000):\n  os.write(1, b'line '); os.write(1, b'%d\\n' % n)\n"
               "print('index', os.environ['SHARD_ID'], end='', file=sys.stderr)")
    places = host.run(program, "--processes", "2")
    assert places.process.wait(30) == 0
    for index in range(2):
        prefix = f"[shard-{index}] "
        own = [line.removeprefix(prefix) for line in places.said().splitlines() if line.startswith(prefix)]
        assert [line for line in own if line != f"index {index}"] == [f"line {n}" for n in range(2000)] and len(own) == 2001


def test_restart_always_starts_a_program_again_that_ends_with_0(host):
    host.node_with(1)
    places = host.run("print('ran')", "--processes", "1", "--restart", "always")
    places.wait_said("] ran", 2)
    assert places.stop() == 0


def test_a_killed_guard_takes_only_its_own_program_along(host):
    host.node_with(2)
    places = host.run(BOT, "--processes", "2")
    places.wait_said("runs as", 2)
    (name, first), (other, second) = places.programs().items()
    os.kill(int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(first)])), signal.SIGKILL)
    places.wait_said(f"[{name}] runs as", 2)
    os.kill(second, 0)
    assert places.programs()[other] == second and not os.path.exists(f"/proc/{first}")


def test_only_one_process_of_a_program_gets_its_shards(host):
    host.node_with(1)
    second = CHANNEL + "send('hello')\nprint('second:', read()['type'], repr(lines.readline()))"
    child = f"import subprocess\nsubprocess.run([sys.executable, '-c', {second!r}])"
    places = host.run(CHANNEL + f"connect()\n{child}\ntime.sleep(600)")
    places.wait_said("second: refused ''")
    host.wait_up()


@pytest.mark.parametrize("flood", [r"b'{\"type\":\"alive\"}\n' * 1000", r"b'nonsense\n' * 1000", "b' ' * 65536"],
                         ids=["valid", "answers are never read", "endless line"])
def test_a_program_that_floods_its_channel_harms_only_itself(host, flood):
    node = host.node_with(2, max_seconds=8)
    program = CHANNEL + f"connect()\nwhile shard == 0: channel.sendall({flood})\nwhile True: send('alive'); time.sleep(1)"
    places = host.run(program, "--processes", "2")
    places.wait_said("runs as", 2)
    calm = "shard-1"
    process = places.programs()[calm]
    throughout("the other program runs on", lambda: os.path.exists(f"/proc/{process}"), seconds=9)
    assert host.guilds()[calm] >= 10 and f"[{calm}] Shard" not in places.said().split(f"[{calm}] Shard", 1)[1]
    with open(f"/proc/{places.process.pid}/status") as status:
        assert int(next(line for line in status if line.startswith("RssAnon")).split()[1]) < 30_000
    assert node.get("/healthz").ok


def test_exec_feeds_the_watchdog_of_systemd_also_as_a_spare(host):
    node = host.node_with(1)
    shards.take(node)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{host.name}")
        systemd.settimeout(20)
        host.run(BOT, "--processes", "auto", NOTIFY_SOCKET=f"@{host.name}", WATCHDOG_USEC="1000000")
        lines = [line for _ in range(8) for line in systemd.recv(4096).decode().splitlines()]
    assert "READY=1" in lines and lines.count("WATCHDOG=1") >= 5


@pytest.mark.parametrize(("words", "advice"), [
    (["exec", "--processes", "0"], "--processes must be auto, or from 1 to 256"),
    (["exec", "--processes", "auto", "--max-processes", "0"], "--max-processes must be"),
    (["exec", "--max-memory", "2G"], "--max-memory needs --processes"),
    (["start", "--max-shards", "1", "--max-memory", "2"], "--max-memory must be a size with a unit"),
    *((["exec", "--processes", "auto", f"--max-memory={size}"], "--max-memory must be a size with a unit")
      for size in ("500", "0M", "-1G", "1K", "G", "1,5G", "2X", "nanG", "9" * 30 + "T")),
    (["exec", "--restart", "never"], "on-failure or always"),
    (["exec", "--processes", "2", "--health-url", "http://127.0.0.1:1/"], "cannot share one --health-url"),
    (["exec", "--ready-http", "127.0.0.1:9188"], "--ready-http needs --processes"),
    (["exec", "--processes", "1", "--ready-http", "9188"], "--ready-http must be"),
    (["start"], "Set DISCORD_TOKEN")])
def test_mistakes_get_advice(tmp_path, words, advice):
    done = subprocess.run([agent_binary(), *words, "--", "true"], capture_output=True, text=True, timeout=30,
                          env=clean_environment({"ROLLCALL_STATE_DIR": str(tmp_path)}))
    assert done.returncode == 2 and advice in done.stderr, done.stderr


def test_a_line_that_is_no_message_gets_an_error_and_changes_nothing(host):
    host.node_with(1)
    program = "connect()\nsend('state', state='up')\nprint(json.dumps(read()), flush=True)\ntime.sleep(600)"
    places = host.run(CHANNEL + program)
    places.wait_said('"error"')
    assert json.loads(next(line for line in places.said().splitlines() if line.startswith("{")))["message"]
    host.wait_up()


@pytest.mark.long
def test_automatic_room_follows_automatic_growth(host):
    node = host.node_with(2, grow_to=4)
    places = host.run(CHANNEL + "connect()\nsend('figures', shards=[{'id': shard, 'guilds': 4400 // int(os.environ["
                      "'SHARD_COUNT'])}])\ntime.sleep(3600)", "--processes", "auto")
    eventually("the pool has grown", lambda: len(shards.board(node)) == 4, within=700, every=2)
    host.wait_up()
    host.wait_room(4)
    assert len(places.programs()) == 4
