"""Real bots under `member-agent start` and `exec --processes`."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import time
from collections import Counter

import judge
import pytest
import requests
import shards
from fakes import Fake
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from planes import agent_binary, free_port
from stage import Stage, under_exec
from waiting import eventually, throughout

long, basic = pytest.mark.long, pytest.mark.basic
MAIN = [pytest.param(library, marks=basic) for library in ("discord.py", "discord.js")]


def all_answer(fake: Fake, guilds: int) -> None:
    """Writes in every guild, and expects one answer each."""
    since = time.monotonic()
    for guild in range(guilds):
        fake.control("send", kind="message", guild=guild)
    sent = Counter(str(event["id"]) for event in fake.events(since) if event["event"] == "message")
    assert len(sent) == guilds
    eventually("each is answered once", lambda: sent == Counter(
        event["content"] for event in fake.events(since) if event["event"] == "reply"), within=20)


class Start(Stage):
    """`member-agent start`, with nothing but the token and the addresses of this test."""

    def __init__(self, directory, library: str, count: int) -> None:
        command = [str(agent_binary()), "start", "--region", "asia", "--", *bot_command(library)]
        super().__init__(directory, 0, fake={"shards": count, "guilds": 2 * count, "max_concurrency": count, "token": TOKEN,
                                             "strict": True, "heartbeat_ms": 2000, "global_limit": 1000, "latency_ms": 5})
        self.url = f"http://127.0.0.1:{free_port()}"
        self.bot = self.new_bot(
            None, name="start", command=command, ROLLCALL_STATE_DIR=str(directory / "state"),
            ROLLCALL_DISCORD_URL=f"{self.fake.url}/api/v10", ROLLCALL_HTTP=self.url.removeprefix("http://"),
            ROLLCALL_GOSSIP="127.0.0.1:0", ROLLCALL_READ_LIMIT="0", **ADAPTER_VARIABLES)

    def clusters(self) -> dict[str, dict]:
        fleets = requests.get(f"{self.url}/api/fleet/view", timeout=5).json()["fleets"]
        return {f"{fleet['name']} #{it['number']}": it for fleet in fleets for it in fleet["clusters"]}

    def programs(self) -> list[int]:
        """The ids of the processes that became ready, in that order."""
        return [int(pid) for pid in re.findall(r"Process (\d+) is ready", self.bot.log.read_text())]

    def operate(self, *words: str) -> str:
        done = subprocess.run([agent_binary(), *words], env=self.bot.environment, capture_output=True, text=True,
                              timeout=300)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def wait_said(self, text: str, count: int = 1) -> None:
        eventually(f"it says {text!r}", lambda: self.bot.log.read_text().count(text) >= count, within=90, every=0.2)


@pytest.fixture
def start(own, tmp_path):
    return lambda library, count: own(Start(tmp_path, library, count))


@pytest.mark.parametrize(("library", "count"), [
    ("discord.py", 2), *(pytest.param(library, 8, marks=long) for library in ("discord.py", "discord.js")),
    *(pytest.param(library, 1, marks=long) for library in PYTHON_LIBRARIES[1:])])
def test_one_command_runs_a_sharded_bot_twice_with_the_same_names(start, library, count):
    host, identities = start(library, count), []
    for run in (1, 2):
        host.bot.start()
        host.wait_said(f"The view: {host.url}/", run)
        host.wait_said(" is connected", run * count)

        def has_figures() -> bool:
            metrics = [it["metrics"] for it in host.clusters().values()]
            return len(metrics) == count and all(it["guilds"] == 2 and it["latency_seconds"] > 0 for it in metrics)
        eventually("each process is in the view with its guilds and its latency", has_figures, within=60, every=0.5)
        all_answer(host.fake, 2 * count)
        assert requests.get(f"{host.url}/v1/status", timeout=5).json()["without_majority"] == "witness"
        identities.append({name: it["identity"] for name, it in host.clusters().items()})
        assert host.bot.terminate() == 0
    assert "no majority" not in host.bot.log.read_text()
    assert identities[0] == identities[1] and set(identities[0]) == {f"asia #{n + 1}" for n in range(count)}
    events = host.fake.events()
    assert judge.overlap_ms(events) == 0 and judge.wasted(events) == []
    with pytest.raises(requests.ConnectionError):
        host.clusters()


@pytest.mark.parametrize("library", [*MAIN, *PYTHON_LIBRARIES[1:]])
def test_a_bot_starts_crashes_is_deployed_and_stops(start, library):
    host = start(library, 1)
    host.fake.control("set", json={"heartbeat_ms": 41_250, "route_limit": 1000})
    host.bot.start()
    host.wait_said("is ready, with 2 guilds")
    all_answer(host.fake, 2)

    os.kill(host.programs()[0], signal.SIGKILL)
    host.wait_said("is ready, with 2 guilds", 2)
    all_answer(host.fake, 2)
    assert judge.overlap_ms(host.fake.events()) == 0

    eventually("a standby can take over", within=30, every=0.5,
               probe=lambda: "Standbys would take over" in host.operate("restart", "--all", "--dry-run"))
    host.fake.control("talk", rate=10)
    host.operate("restart", "--all", "--soak", "1s")
    host.wait_pool(1, within=30)
    host.fake.control("talk", rate=0)

    def count(kind: str, field: str) -> Counter[str]:
        return Counter(str(event[field]) for event in host.fake.events() if event["event"] == kind)
    eventually("no message is lost", lambda: count("reply", "content") >= count("message", "id"), within=20)
    all_answer(host.fake, 2)

    assert host.bot.terminate(60) == 0
    eventually("no session is left", lambda: not host.live())
    events = host.fake.events()
    _, former, standby = judge.lives(events)
    assert standby.begin < former.end < standby.end
    assert count("reply", "content") == count("message", "id")
    assert judge.identifies(events) == 3 and judge.smallest_distance(events) >= 5
    assert [event["by"] for event in events if event["event"] == "close"] == ["bot"] * 3
    assert [os.path.exists(f"/proc/{pid}") for pid in host.programs()] == [False] * 3


@pytest.mark.parametrize("library", MAIN)
def test_another_host_takes_over_when_one_of_three_dies(own, tmp_path, library):
    command = bot_command(library)
    stage = own(Stage(tmp_path, 0, shard_count=1, bootstrap_expect=3, failover="fast", without_majority="witness",
                      fake={"shards": 1, "guilds": 2, "token": TOKEN, "strict": True}))
    for _ in range(3):
        stage.mesh.add(start=False).profile = "lan"
    stage.mesh.launch()
    stage.mesh.wait_voters(3)
    for index, node in enumerate(stage.mesh.nodes):
        stage.add_bot(node, name=f"host{index}", prefix=under_exec("--processes", "auto", "--instance", f"host{index}"),
                      command=command, **ADAPTER_VARIABLES)

    def wait_ready(hosts: set[int]) -> int:
        """Returns the one of these hosts that runs the shard."""
        [host] = eventually("a process is ready", within=60, every=0.2,
                            probe=lambda: [it for it in hosts if "is ready, with 2 guilds" in stage.bots[it].tail(200)])
        all_answer(stage.fake, 2)
        eventually("the view shows it", lambda: stage.pool()["rows"][0][2] == stage.mesh.nodes[host].name, within=30)
        return host
    dead = wait_ready({0, 1, 2})
    stage.kill_host(dead)
    wait_ready({0, 1, 2} - {dead})
    assert judge.identifies(events := stage.fake.events()) == 2 and judge.overlap_ms(events) == 0


@long
def test_a_wrong_token_ends_start_before_any_program(start):
    host = start("discord.py", 1)
    host.bot.environment["DISCORD_TOKEN"] = "wrong"
    assert host.bot.start().process.wait(60) == 1
    assert "Check DISCORD_TOKEN" in host.bot.tail() and "Started" not in host.bot.tail()


@long
def test_start_outlives_its_node_and_takes_it_along_when_killed(start):
    host = start("discord.py", 1)
    host.bot.start()
    host.wait_said(" is connected")
    guard = subprocess.check_output(["pgrep", "-P", str(host.bot.process.pid), "-f", "exe run$"], text=True).strip()
    os.kill(int(subprocess.check_output(["pgrep", "-P", guard])), signal.SIGKILL)
    host.wait_said("The node ended")
    eventually("the node is back", host.clusters, within=30)
    all_answer(host.fake, 2)
    assert judge.identifies(host.fake.events()) == 1
    host.bot.kill()
    eventually("nothing is left", lambda: not os.path.exists(f"/proc/{guard}/exe") and not host.fake.live())
    host.bot.start()
    eventually("it has its shard again long before the former lease ends", host.fake.live, within=15)


@long
@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_three_hosts_lose_one_and_double_their_shards_twice(own, tmp_path, library):
    command = bot_command(library)
    stage = own(Stage(tmp_path, 3, shard_count=3, max_concurrency=3,
                      fake={"shards": 3, "guilds": 24, "max_concurrency": 3, "token": TOKEN, "global_limit": 1000}))
    for index, node in enumerate(stage.mesh.nodes):
        stage.add_bot(node, name=f"host{index}", prefix=under_exec("--processes", "auto", "--instance", f"host{index}"),
                      command=command, **ADAPTER_VARIABLES)
    asked = stage.mesh.nodes[2]

    def settle(count: int) -> list[int]:
        stage.wait_pool(count, within=240)
        eventually("the bot is up", lambda: asked.native("/v1/overview")["bots"] == "up", within=60)
        all_answer(stage.fake, 24)
        held = re.findall(r"connected .* node-(\d)", shards.operate(asked, "shards").stdout)
        return [held.count(str(host)) for host in range(3)]
    assert settle(3) == [1, 1, 1]
    died_at = time.monotonic()
    stage.kill_host(0)
    eventually("its shard is dark", lambda: len(stage.live()) == 2)
    assert sorted(settle(3)) == [0, 1, 2]
    print(f"{library}: all answer {time.monotonic() - died_at:.0f} s after the death of a host")
    stage.start_host(0)
    stage.mesh.wait_whole()
    for count in (6, 12):
        since = time.monotonic()
        resized = shards.operate(asked, "resize", str(count))
        assert resized.returncode == 0, resized.stderr
        loads = settle(count)
        gap = max(judge.longest_gap(stage.fake.events(), guild, since, time.monotonic()) for guild in range(24))
        print(f"{library}: {count} shards as {loads}, longest gap {gap:.1f} s")
        assert max(loads) - min(loads) <= 2
        eventually("the resize is over", lambda: not asked.native("/v1/shards")["applications"][0]["resize"])
    eventually("no problem is left", lambda: shards.operate(asked, "doctor").returncode == 0, within=30)
    assert judge.overlap_ms(stage.fake.events()) == 0 and judge.wasted(stage.fake.events()) == []


@long
def test_a_destroyed_client_of_discord_js_is_not_up(new_pool):
    pool = new_pool(1, 1)
    pool.start("discord.js", STAY="1")
    pool.wait_ready()
    pool.signal_programs(signal.SIGHUP)
    pool.wait_logged("is disconnected")
    eventually("the node has the beat", lambda: pool.pool()["shard_states"][0]["state"] == "disconnected", within=2)
    eventually("the bot is not up", lambda: pool.node.native("/v1/overview")["bots"] != "up", within=2)


@long
@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES[:4], "discord.js"])
def test_the_second_child_of_a_manager_gets_no_shard(new_pool, library):
    pool = new_pool(1, 1)
    pool.start(library, wrapper=("sh", "-c", '"$@" & "$@" & wait', "sh"))
    pool.wait_logged("Another process of this program runs its shards")
    pool.check_answers(identifies=1)


@long
@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_a_shard_is_starting_until_its_library_is_ready(new_pool, library):
    """discord.py has a readiness for each shard. The others wait for the second one, which has no turn yet."""
    pool = new_pool(2, 1)
    pool.start(library, shards=2)
    pool.wait_lives(1)
    throughout("no shard is connected", lambda: "is connected" not in pool.bots[0].tail(),
               seconds=1 if library == "discord.py" else 4)
    pool.check_answers(identifies=2)
