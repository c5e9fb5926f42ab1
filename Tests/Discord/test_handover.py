"""Restarts that cost no identify: a bot takes over the session that the former one left at Discord."""

from __future__ import annotations

import time
from collections import Counter

import pytest

import judge
import shards
from fakes import PROGRAMS, handled
from stage import Stage
from waiting import eventually
from world import HOSTS, World

BOTS = 10
GUILDS = 40
EVENTS_A_SECOND = 200


@pytest.fixture
def stage(own, tmp_path):
    return own(Stage(tmp_path, shard_count=1, fake={"guilds": 3, "heartbeat_ms": 20_000}))


def test_a_bot_that_took_over_a_session_still_reports_its_guild_count(stage):
    def guilds() -> int:
        return shards.board(stage.mesh.nodes[0])[0]["guild_count"]
    first = stage.add_bot(ROLLCALL_HANDOVER="1")
    eventually("the first bot knows its guilds", lambda: guilds() == 3, within=20)
    assert first.terminate() == 0
    stage.add_bot(ROLLCALL_HANDOVER="1")
    eventually("it resumed", lambda: any(e["event"] == "resumed" for e in stage.fake.events()), within=20)
    eventually("the next bot knows them, too", lambda: guilds() == 3, within=20)
    assert judge.identifies(stage.fake.events()) == 1


def test_a_bot_identifies_if_discord_has_ended_the_session(stage):
    first = stage.add_bot(ROLLCALL_HANDOVER="1")
    stage.wait_lives(1)
    assert first.terminate() == 0
    stage.fake.control("forget")
    stage.add_bot(ROLLCALL_HANDOVER="1")
    stage.wait_lives(2)
    assert judge.identifies(stage.fake.events()) == 2 and judge.wasted(stage.fake.events()) == []


@pytest.mark.long
def test_a_rolling_restart_costs_no_identify_and_loses_no_event(own, tmp_path):
    """Ten bots on five hosts are restarted one after the other, under 200 messages a second."""
    world = own(World(tmp_path, max_seconds=30, lease_grace=5, shards=BOTS, guilds=GUILDS))
    world.program = PROGRAMS / "counting_bot.py"
    world.build()
    for host in range(BOTS - len(world.bots)):
        world.new_bot_on(host)
    for bot in world.bots:
        bot.environment |= {"ROLLCALL_HANDOVER": "1", "HANDLED": str(tmp_path / f"handled-{bot.name}")}
        bot.start()
    eventually("all shards have bots", lambda: len(world.fake.live()) == BOTS, within=90, every=0.5)
    # A bot that has not read READY yet has no session to hand over.
    eventually("all bots are ready", lambda: all("Ready, with" in bot.log.read_text() for bot in world.bots))
    sessions = world.sessions()
    world.fake.control("talk", rate=EVENTS_A_SECOND)
    begin = time.monotonic()

    def wait_messages() -> None:
        since = time.monotonic()
        eventually("users write", lambda: len(world.fake.events(since)) > EVENTS_A_SECOND, every=0.2)
    for bot in world.bots:
        wait_messages()
        assert bot.terminate() == 0
        bot.start()
        eventually(f"{bot.name} is back", lambda: world.sessions() == sessions, within=30, every=0.1)
    seconds = time.monotonic() - begin
    wait_messages()
    world.fake.control("talk", rate=0)

    sent = [event for event in world.fake.events() if event["event"] == "message"]
    assert len(sent) > EVENTS_A_SECOND * BOTS and all(event["sessions"] == 1 for event in sent)
    wanted = Counter(event["id"] for event in sent)
    eventually("each message was handled", lambda: handled(tmp_path).keys() >= wanted.keys(), within=10)
    assert handled(tmp_path) == wanted, "some were handled twice"
    assert world.verdict() == {"overlap_ms": 0, "wasted": 0, "closer_than_5_s": 0, "identifies": BOTS}
    print(f"{len(sent)} messages, {HOSTS} hosts, {BOTS} restarts in {seconds:.0f} s")
