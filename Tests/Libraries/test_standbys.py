"""Planned moves cost no event, with real libraries (docs/operating/deploying.md)."""

from __future__ import annotations

import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from library_pool import PYTHON_LIBRARIES
from moving import MEMBERS, Moving
from waiting import eventually

long = pytest.mark.long
MAIN = ["discord.py", "discord.js"]


@pytest.fixture
def new_bots(own, tmp_path):
    def make(*arguments, **settings) -> Moving:
        bots = own(Moving(tmp_path / "bots", *arguments, **settings))
        bots.wait_calm(bots.count)
        return bots
    return make


def check_exact(bots: Moving) -> None:
    print(bots.library, tally := bots.tally())
    assert tally.events > 100 and (tally.lost, tally.doubled) == (0, 0)
    assert (tally.reactions_lost, tally.reactions_doubled) == (0, 0)


@pytest.mark.parametrize("library", MAIN)
def test_broken_versions_touch_no_shard_and_a_good_one_takes_over(new_bots, library, tmp_path):
    bots = new_bots(library, 1, 2, 2)
    bots.talk(20, "mixed")
    (broken := tmp_path / "broken").write_text("this is ( no program")
    for version in ({"program": broken}, {"prefix": "CRASH=1"}):
        bots.deploy(**version)
        said = bots.command("restart", "--shard", "0", code=1)
        assert "will stop" not in said, said.partition("because")[2]
        assert re.search(r"The standby for \S+ #\d+ has ended before it was ready, and the former bot runs on", said)
    assert not bots.noted("leaving") and bots.mesh.nodes[0].native("/v1/overview")["bots"] == "up"
    bots.deploy()
    assert "Standbys will take over without a gap" in bots.command("restart", "--shard", "0", "--soak", "1s")
    assert bots.noted("started") == ["active", "standby", "standby"] and len(bots.noted("leaving")) == 1
    assert bots.value("standby") is False
    bots.wait_calm(2)
    bots.check_members()
    check_exact(bots)


@long
@pytest.mark.parametrize("library", PYTHON_LIBRARIES[1:])
def test_a_restart_and_a_doubling_cost_no_message(new_bots, library):
    bots = new_bots(library, 1, 2, 2)
    bots.talk(10)
    assert "Standbys will take over" in bots.command("restart", "--all")
    assert "will stop" not in (output := bots.command("resize", "4", "--live", "--wait"))
    progress = re.findall(r"\[(\d)/4\]", output)
    assert progress and progress == sorted(progress)
    bots.wait_calm(4)
    assert len(bots.noted("members")) == 3
    bots.check_members()
    check_exact(bots)


@long
@pytest.mark.parametrize("library", MAIN)
def test_two_uneven_steps_cost_no_event(new_bots, library):
    bots = new_bots(library, 1, 4, 3)
    bots.talk(20, "mixed")
    for count in (6, 7):
        assert "will stop" not in bots.command("resize", str(count), "--live", "--wait")
    bots.wait_calm(7)
    assert bots.noted("started") == ["active"] * 2 + ["standby"] * 5
    check_exact(bots)


@long
def test_without_room_the_commands_say_so_and_stop_the_bots(new_bots):
    bots = new_bots("discord.py", 1, 2, 2, processes="1")
    reason = "stop before the next one starts, because the hosts have no room for standbys"
    assert f"would {reason}" in bots.command("restart", "--all", "--dry-run")
    assert f"will {reason}" in bots.command("restart", "--all")
    assert "because standbys are turned off" in bots.command("restart", "--all", "--no-standby")
    assert "No move to a host with room" in bots.command("rebalance")
    assert bots.noted("started") == ["active"] * 3


@long
@pytest.mark.parametrize("library", MAIN)
def test_events_are_held_while_a_short_lease_lapses(new_bots, library):
    # Beside the only voter, no lease would lapse.
    bots = new_bots(library, 3, 2, 2, processes="1", failover="fast")
    bots.talk(10)
    for _ in range(2):
        for node in bots.mesh.nodes:
            node.process.send_signal(signal.SIGSTOP)
        time.sleep(11)
        lapsed = time.monotonic()
        time.sleep(9)
        assert not [event for event in bots.fake.events(lapsed) if event["event"] == "reply"]
        for node in bots.mesh.nodes:
            node.process.send_signal(signal.SIGCONT)
        eventually("it answers again", lambda since=lapsed: any(
            event["event"] == "reply" for event in bots.fake.events(since)), within=20)
    check_exact(bots)
    assert bots.noted("started") == ["active"]


@long
@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
def test_guilds_that_join_while_a_standby_loads_get_their_members(new_bots, library):
    bots = new_bots(library, 1, 1, 1)
    # The old process has asked for all members, so Discord makes the standby wait for them.
    with ThreadPoolExecutor() as threads:
        restart, guilds = threads.submit(bots.command, "restart", "--all", "--soak", "1s"), 8
        while guilds < 40 and not wait([restart], timeout=3).done:
            bots.fake.control("join")
            guilds += 1
        assert "Standbys will take over" in restart.result() and guilds < 40
    eventually("each guild has its members", within=70, every=1,
               probe=lambda: sum(count >= MEMBERS for count in bots.value("members")) == guilds)
