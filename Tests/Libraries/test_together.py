"""Calls, the leader, the totals and the global limit, with real libraries (docs/bots/calls.md, docs/bots/rest-limits.md)."""

from __future__ import annotations

import itertools
import os
import shutil
import signal
import subprocess
import time

import pytest
import shards
from crew import PACKAGE, Crew
from goals import goal
from library_pool import LIBRARY_BOTS, PYTHON_LIBRARIES, TOKEN, interpreter
from planes import agent_binary
from waiting import eventually

long = pytest.mark.long
MAIN = ["discord.py", "discord.js", PACKAGE]
ALL = [*PYTHON_LIBRARIES, "discord.js", PACKAGE]


def marked(libraries: list[str], short: tuple[str, ...] = ()) -> list:
    return [each if each in short else pytest.param(each, marks=long) for each in libraries]


@pytest.fixture
def new_crew(own, tmp_path):
    numbers = itertools.count()
    return lambda *arguments, **settings: own(Crew(tmp_path / str(next(numbers)), *arguments, **settings))


@pytest.mark.parametrize("library", marked(ALL, short=("discord.py", "discord.js")))
def test_processes_on_three_hosts_work_together_and_notice_a_ban(new_crew, library):
    crew = new_crew(library, 3, 3)
    for host in range(3):
        crew.start(host, ROLLCALL_REST_LIMIT="50")
    everyone = crew.wait_all(3)
    assert [each["guilds"] for each in everyone] == [4, 4, 4]
    eventually("each process reaches all", lambda: all(
        crew.value("relay", {"name": "who"}, shard=shard) == everyone for shard in range(3)))
    assert crew.value("relay", {"name": "who", "guild": str(5 << 22)}) == everyone[2]
    assert crew.value("relay", {"name": "fail", "shard": 1}) == ["failed", []]
    assert crew.value("relay", {"name": "other"}) == ["no_handler", []]
    assert crew.value("crowd", 200) == 200, "a handler's calls do not count among the 128 of its process"
    for mistake in ({"guild": None}, {"shard": None}):
        assert crew.value("relay", {"name": "who"} | mistake) == ["invalid", []]
    if library not in (PACKAGE, "hikari"):  # Those bots print nothing at their library's ready event.
        eventually("all have had that event", lambda: len(crew.said("Leads:")) >= 3)
        assert sorted(crew.said("Leads:")) == ["False", "False", "True"]
    assert "on purpose" in crew.ask("fail", shard=2)["results"][0]["message"]
    eventually("the totals are complete", lambda: crew.value("totals", shard=2) == [12, 3, True], within=20)
    eventually("the job has run twice", lambda: [what for _, _, what in crew.job_log()].count("end") >= 2)
    assert {pid for _, pid, _ in crew.job_log()} == {everyone[0]["pid"]}

    def is_banned() -> bool:
        return "REST API has banned a host" in shards.operate(crew.mesh.nodes[0], "doctor").stdout
    crew.fake.control("set", json={"invalid_limit": 0})
    crew.fake.control("send", kind="message", guild=1)
    eventually("doctor names the ban", is_banned, within=30, every=0.5)
    crew.fake.control("set", json={"invalid_limit": 10_000})
    crew.fake.control("send", kind="message", guild=1)
    eventually("the ban is over", lambda: not is_banned(), within=30, every=0.5)

    os.kill(everyone[0]["pid"], signal.SIGTERM if library == PACKAGE else signal.SIGKILL)
    eventually("shard 0 is missing", lambda: crew.value("relay", {"name": "who"}, shard=1) == ["missing", [0]])
    assert crew.value("totals", shard=1)[:2] == [12, 3]


@pytest.mark.goals
@long
@pytest.mark.parametrize("library", MAIN)
def test_a_job_never_runs_twice_at_once(new_crew, library):
    crew = new_crew(library, 3, 2)
    for host in range(3):
        crew.start(host, 2)
    asked, ends, phases = crew.mesh.nodes[2], {}, []
    for _ in range(10):
        leader = crew.wait_all(2, within=120)[0]["pid"]
        eventually("it has run the job", lambda leader=leader: crew.job_log()[-1][1:] == (leader, "begin"))
        os.kill(leader, signal.SIGKILL)
        ends[leader] = time.time()
        if library == PACKAGE:
            crew.start(len(ends) % 3)
    resize = ["resize", "4", "--live"] if library == PACKAGE else ["resize", "4"]
    for name, command, count in [("failovers", ["restart", "--all"], 2), ("restart", resize, 2), ("resize", [], 4)]:
        leader = crew.wait_all(count, within=120)[0]["pid"]
        eventually("it has run the job", lambda leader=leader: crew.job_log()[-1][1:] == (leader, "end"))
        phases.append((name, time.time()))
        if command:
            eventually("the bot is up", lambda: asked.native("/v1/overview")["bots"] == "up", within=30)
            done = subprocess.run([agent_binary(), *command, "--state-dir", asked.state_dir], capture_output=True,
                                  text=True, timeout=400)
            assert done.returncode == 0, done.stdout + done.stderr

    log = crew.job_log()
    begins = [at for at, _, what in log if what == "begin"]
    # A process that is slow to begin a round can do so in the second of the next one.
    goal("rounds that shared their second", len(begins) - len({int(at) for at in begins}), at_most=0)
    assert len(begins) <= begins[-1] - begins[0] + 2
    for (at, pid, what), (next_at, next_pid, _) in itertools.pairwise(log):
        assert pid == next_pid or what != "begin" or ends.get(pid, at + 0.5) < next_at, (at, pid, next_pid)
    terms = [pid for pid, _ in itertools.groupby(pid for _, pid, _ in log)]
    assert len(terms) >= 11 and (library == PACKAGE or len(terms) == len(set(terms)))
    gaps = [(second, round(second - first)) for first, second in itertools.pairwise(begins) if second - first > 1.5]
    for (_, start), (name, end) in itertools.pairwise([("", 0), *phases]):
        print(f"{library}: gaps in {name}: {[gap for at, gap in gaps if start < at <= end]}")


@long
@pytest.mark.parametrize("library", ALL)
def test_four_processes_share_one_limit(new_crew, library):
    """`benchmarks/run rest` measures how much of the limit they use."""
    limit, count = 8, 96
    crew = new_crew(library, 3, 4, guilds=48)
    for host, processes in enumerate((2, 1, 1)):
        crew.start(host, processes, ROLLCALL_REST_LIMIT=str(limit))
    crew.wait_all(4)

    def seconds_for_a_burst() -> float:
        since = time.monotonic()
        for number in range(count):
            crew.fake.control("send", kind="message", guild=number % 48)

        def replies() -> list[float]:
            return [event["at"] for event in crew.fake.events(since) if event["event"] == "reply"]
        eventually("all are answered", lambda: len(replies()) == count, within=40, every=0.5)
        return replies()[-1] - since
    seconds_for_a_burst()  # Each process learns its share.
    # If each took the whole limit, a quarter of the time would do.
    assert seconds_for_a_burst() > count / limit / 2


def outcomes_on(crew: Crew, guild: int) -> dict:
    """What this guild's process gets from `client.shard`, once all processes take calls."""
    def tried() -> dict:
        before = crew.said("outcomes")
        crew.fake.control("send", kind="message", guild=guild)
        eventually("it has tried all", lambda: len(crew.said("outcomes")) > len(before), within=30)
        found = crew.said("outcomes")
        for former in before:
            found.remove(former)
        assert isinstance(found[0]["guilds"], list), found
        return found[0]
    return eventually("all processes take calls", tried, within=30, every=0.5)


@long
def test_client_shard_gives_what_it_gives_under_sharding_manager(new_crew):
    def outcomes(crew: Crew) -> dict:
        eventually("all are ready", lambda: len(crew.said("Process")) == 3, within=60)
        return outcomes_on(crew, guild=0)
    managed = new_crew("discord.js", 1, 3)
    managed.new_bot(None, name="manager", DISCORD_TOKEN=TOKEN,
                    command=[interpreter("discord.js"), str(LIBRARY_BOTS / "shard_bot.js"), "manager"]).start()
    crew = new_crew("discord.js", 3, 3)
    for host in range(3):
        crew.start(host, program="shard_bot.js")
        eventually("the first process has called before the others run", lambda: crew.said("early"), within=60)
    expected, found = outcomes(managed), outcomes(crew)
    assert found.pop("cluster") == [0, 3, [0, 1, 2], [2]]
    assert found == expected and found["guilds"] == [4, 4, 4]
    assert crew.said("early")[0] == managed.said("early")[0]
    assert "ShardingInProcess" in crew.said("early")[0]

    assert "not signed" in crew.ask("rollcall:shard", {"text": '{"kind":"fetch","path":"token"}'})["results"][0]["message"]
    crew.fake.control("send", kind="interaction", guild=1)
    eventually("respawnAll has replaced all", lambda: len(set(crew.said("Process"))) == 6, within=120)
    times, order = zip(*((it["at"], it["shard"]) for it in crew.fake.events() if it["event"] == "identify"), strict=True)
    assert sorted(order[:3]) == list(order[3:]) == [0, 1, 2]
    assert times[4] - times[3] >= 15 and times[5] - times[4] >= 5, "each process soaks before the next one starts"


@long
def test_broadcast_eval_is_off_until_the_bot_turns_it_on(new_crew):
    crew = new_crew("discord.js", 1, 3)
    crew.start(0, 1, program="shard_bot.js")
    eventually("the first is ready", lambda: crew.said("Process"), within=30)
    crew.start(0, 2, program="shard_bot.js", NO_EVAL="1")
    eventually("all are ready", lambda: len(crew.said("Process")) == 3, within=60)
    for found in (outcomes_on(crew, guild) for guild in (0, 1)):
        assert found["guilds"] == [4, 4, 4] and "attach(client, { eval: true })" in found["context"]["message"]


def test_an_order_needs_the_key_and_is_carried_out_once():
    node = shutil.which("node") or pytest.skip("needs Node.js")
    assert subprocess.check_output([node, LIBRARY_BOTS / "orders_test.js"], text=True, timeout=60) == "ok\n"
