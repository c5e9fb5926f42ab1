"""Real bots notice a silent connection. The test is their `exec`, so that it sees every report and its time."""

import contextlib
import json
import signal
import socket
import subprocess
import tempfile
import threading
import time

import pytest
from channels import accept_channel
from goals import goal
from library_pool import ADAPTER_VARIABLES, GUILDS_A_SHARD, PYTHON_LIBRARIES, TOKEN, bot_command
from planes import clean_environment
from waiting import eventually, throughout

long = pytest.mark.long
pytestmark = pytest.mark.parametrize("libraries", [
    pytest.param(PYTHON_LIBRARIES, id="python"), pytest.param(["discord.js"], id="discord.js")])
BEYOND_THE_PROBE_SECONDS = 11
# These run the echo bot. While the file BLOCK exists, each round of its event loop takes 3 s.
BUSY_PYTHON = """
import os, runpy, selectors, sys, time
select = selectors.DefaultSelector.select
selectors.DefaultSelector.select = lambda *given: (select(*given), time.sleep(3 * os.path.exists(os.environ["BLOCK"])))[0]
del sys.argv[0]
sys.path[0] = os.path.dirname(sys.argv[0])
runpy.run_path(sys.argv[0], run_name="__main__")
"""
BUSY_JS = """
const work = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000);
setInterval(() => fs.existsSync(process.env.BLOCK) && setImmediate(work), 50);
require(process.argv[1]);
"""


class Bot:
    """An echo bot and its channel, which grants every turn."""

    def __init__(self, library, shards, directory, environment, is_busy):
        command = bot_command(library, "sharded" if shards[1:] else "plain")
        if is_busy:
            command[1:1] = ["-e", BUSY_JS] if library == "discord.js" else ["-c", BUSY_PYTHON]
        self.library, self.shards, self.messages = library, shards, []
        self.log = directory / f"{library}.log"
        self.folder = tempfile.TemporaryDirectory()  # The path of a socket must be short.
        self.server = socket.create_server(path := f"{self.folder.name}/channel", family=socket.AF_UNIX)
        environment = environment | {"ROLLCALL_EXEC": "1", "ROLLCALL_CHANNEL": path, "SHARDS": str(shards).replace(" ", "")}
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, env=clean_environment(environment), stdout=log, stderr=log)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError), accept_channel(self.server) as channel:
            for message in map(json.loads, channel.makefile()):
                self.messages.append(message | {"at": time.monotonic()})
                if message["type"] == "hello":
                    channel.sendall(b'{"type":"welcome"}\n')
                elif message["type"] == "identify":
                    turn = message | {"type": "turn", "until": (time.time() + 60) * 1000}
                    channel.sendall(json.dumps(turn).encode() + b"\n")

    def sent(self, kind, since=0):
        return [each for each in self.messages if each["type"] == kind and each["at"] > since]

    def states(self, since):
        return [(each["shard"], each["state"]) for each in self.sent("state", since)]

    def close(self):
        self.process.kill()
        self.process.wait(10)
        self.server.close()
        self.folder.cleanup()


def wait_all(bots, state, since=0, within=30):
    for bot in bots:
        eventually(f"{bot.library} is {state}", within=within,
                   probe=lambda bot=bot: dict(bot.states(since)) == dict.fromkeys(bot.shards, state))


def wait_logged(bots, text):
    eventually(f"all bots say {text!r}", lambda: all(text in bot.log.read_text() for bot in bots))


def count(fake, kind):
    return sum(event["event"] == kind for event in fake.events())


def wait_pings(fake, bots):
    """Until the fake has answered a ping on each connection. A probe relies on pings only after its first pong."""
    eventually("each connection has had a ping", lambda: sum(len(bot.shards) for bot in bots) <= len(
        {event["connection"] for event in fake.events() if event["event"] == "ping"}))


def check_calm(bots, since, seconds=BEYOND_THE_PROBE_SECONDS):
    throughout("all run, and no state changes", seconds=seconds,
               probe=lambda: all(bot.process.poll() is None and not bot.states(since) for bot in bots))


@pytest.fixture
def launch(own, new_fake, tmp_path, libraries):
    def launch_all(shards=1, is_busy=False, **settings):
        count = shards * len(libraries)
        fake = new_fake(strict=True, token=TOKEN, guilds=GUILDS_A_SHARD * count, max_concurrency=count, **settings)
        environment = ADAPTER_VARIABLES | {"FAKE_DISCORD": fake.url, "SHARD_COUNT": str(count), "PYTHONUNBUFFERED": "1",
                                           "BLOCK": str(tmp_path / "block")}
        bots = [own(Bot(library, list(range(index * shards, (index + 1) * shards)), tmp_path, environment, is_busy))
                for index, library in enumerate(libraries)]
        return fake, bots
    return launch_all


@pytest.fixture
def start(launch):
    def start_all(shards=1, **options):
        fake, bots = launch(shards, logs_pings=1, **options)
        wait_all(bots, "connected")
        wait_logged(bots, "is ready")
        wait_pings(fake, bots)
        return fake, bots
    return start_all


@pytest.mark.parametrize("shards", [1, pytest.param(2, marks=long)])
def test_a_silent_shard_is_disconnected_until_something_arrives(start, shards):
    fake, bots = start(shards)
    began = time.monotonic()
    for bot in bots:
        fake.control("say", shard=bot.shards[0])
        fake.control("silence", shard=bot.shards[0])
    eventually("all have noticed", lambda: all(bot.states(began) for bot in bots))
    ended = time.monotonic()
    fake.control("unsilence")
    eventually("all are back", lambda: all(bot.states(ended) for bot in bots))
    for bot in bots:
        assert bot.states(began) == [(bot.shards[0], "disconnected"), (bot.shards[0], "connected")]
        down, up = (each["at"] for each in bot.sent("state", began))
        print(f"{bot.library}: disconnected after {down - began:.1f} s, connected after {up - ended:.2f} s")
        assert began + 6 < down <= ended <= up
    assert not [event for event in fake.events() if event["event"] == "close"]


@long
def test_a_resumed_connection_is_probed(start):
    fake, bots = start(heartbeat_ms=3_600_000)  # So that only the probe can notice the silence.
    since = time.monotonic()
    fake.control("drop", code=4000)
    wait_all(bots, "connected", since)
    check_calm(bots, time.monotonic())
    fake.control("silence")
    wait_all(bots, "disconnected")


@long
@pytest.mark.parametrize("resumes_after_timeout", [0, 1])
def test_the_library_still_replaces_a_connection_that_stays_silent(start, resumes_after_timeout):
    """Some libraries take so long that Discord has closed the connection with 4009."""
    fake, bots = start(resumes_after_timeout=resumes_after_timeout)
    for bot in bots:
        fake.control("silence", shard=bot.shards[0])
    wait_all(bots, "disconnected")
    wait_all(bots, "connected", within=60)
    new_sessions = 0 if resumes_after_timeout else count(fake, "identify") - len(bots)
    assert count(fake, "resumed") + new_sessions == len(bots)


@long
@pytest.mark.parametrize("way", ["blocked", "paused"])
def test_a_bot_that_stands_still_with_an_open_ping_stays_connected(start, tmp_path, way):
    fake, bots = start()
    since = time.monotonic()
    for bot in bots:
        fake.control("say", shard=bot.shards[0])
    fake.control("silence")
    check_calm(bots, since, seconds=3.5)
    (tmp_path / "block").touch()
    for bot in bots:
        bot.process.send_signal(signal.SIGUSR2 if way == "blocked" else signal.SIGSTOP)
    if way == "blocked":
        wait_logged(bots, "Blocked")
    fake.control("unsilence")
    check_calm(bots, since)
    (tmp_path / "block").unlink()
    for bot in bots:
        bot.process.send_signal(signal.SIGCONT)
    check_calm(bots, since)


@long
def test_a_bot_with_a_busy_event_loop_stays_connected(start, tmp_path):
    _, bots = start(is_busy=True)
    (tmp_path / "block").touch()
    check_calm(bots, time.monotonic(), seconds=30)


@long
def test_a_gateway_that_ignores_pings_is_not_taken_for_silent(start):
    _, bots = start(answers_pings=0)
    check_calm(bots, time.monotonic())


@pytest.mark.goals
@long
def test_pings_leave_heartbeats_and_latency_alone(start):
    _, bots = start(heartbeat_ms=10_000, latency_ms=300)
    check_calm(bots, since := time.monotonic(), seconds=25)
    eventually("all have sent figures", lambda: all(bot.sent("figures", since + 12) for bot in bots))
    for bot in bots:
        latencies = [each["shards"][0]["latency"] for each in bot.sent("figures", since + 12)]
        assert latencies and min(latencies) > 0.2, bot.library
        goal(f"{bot.library}: seconds of latency", max(latencies), at_most=1)


@long
@pytest.mark.parametrize("code", [1002, 4001])
def test_a_gateway_that_closes_on_a_ping_does_so_once(launch, code):
    fake, bots = launch(closes_on_ping=code)
    eventually("all have resumed", lambda: count(fake, "resumed") >= len(bots), within=40)
    wait_all(bots, "connected")
    throughout("all run, and no further connection ends", seconds=BEYOND_THE_PROBE_SECONDS,
               probe=lambda: all(bot.process.poll() is None for bot in bots) and count(fake, "resume") == len(bots))
    assert count(fake, "identify") == len(bots)
    wait_logged(bots, f"is ready, with {GUILDS_A_SHARD} guilds")


@long
def test_a_burst_of_commands_after_many_pings_keeps_the_connection(start):
    fake, bots = start(pings_count=1)
    eventually("pings have used up the libraries' reserve", lambda: count(fake, "ping") >= 12 * len(bots), within=60)
    for bot in bots:
        bot.process.send_signal(signal.SIGWINCH)

    def losses():
        return count(fake, "close") + count(fake, "resume")  # Some libraries leave the former socket open.
    eventually("the bursts are over", within=60, every=1,
               probe=lambda: losses() or all("Burst sent" in bot.log.read_text() for bot in bots))
    assert losses() == 0
