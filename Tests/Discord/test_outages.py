"""Real bots report their connection, and a shard moves only when that can help. The outage benchmark has more faults."""

from __future__ import annotations

from pathlib import Path

import pytest
from rollcall_discord.resizing import CHANGE_SECONDS

import judge
import shards
from drill import Drill
from replies import Replies

MOVE_AFTER = 5


@pytest.fixture
def world(own, tmp_path: Path) -> Drill:
    drill = own(Drill(tmp_path))
    drill.restarts_bots = False
    return drill


def test_a_shard_moves_from_a_refused_bot_to_a_spare_and_back_when_the_spare_hangs(world: Drill) -> None:
    world.start(1, spares=1, nodes=1, move_after=MOVE_AFTER)
    world.talk()
    first = world.holder(0)
    world.refuse(first)
    world.wait("the spare runs the shard", lambda: world.holder(0) is not first)
    world.fake.control("admit")
    world.wait_replies()
    world.set_fault(world.holder(0), "hang")
    world.wait("the first bot runs it again, before the lease could expire", lambda: world.holder(0) is first, 50)
    world.wait_replies()
    world.wait("the bot is up", world.is_up)
    assert (judge.overlap_ms(world.events), world.replies.doubled(), world.identifies()) == (0, 0, 2)


def test_a_fatal_close_code_moves_nothing_and_is_named(world: Drill) -> None:
    world.start(1, spares=1, nodes=1, move_after=MOVE_AFTER)
    world.set_fault(world.holder(0), "linger")
    world.fake.control("close", shard=0, code=4011)
    world.wait("the code is named", lambda: world.names("4011"))
    world.run_for(MOVE_AFTER + 3)
    assert world.pool()["shard_states"] == [{"shard_id": 0, "state": "disconnected", "close_code": 4011}]
    assert not world.is_up() and world.identifies() == 0 and "is lost" not in world.holder(0).tail()


def test_two_live_resizes_in_a_row_lose_no_event(world: Drill) -> None:
    world.start(1, spares=3, nodes=1, guilds=8, concurrency=4)
    world.talk()
    world.resize(2, "--live")
    assert shards.resize(world.node, 4, "--live").returncode == 0
    world.wait("both new shards begin", lambda: sum("of 4 begins" in bot.tail() for bot in world.bots) == 2)
    world.run_for(CHANGE_SECONDS)
    world.wait_replies()
    world.fake.control("talk", rate=0)
    world.wait("each message has a reply", lambda: world.replies.lost() == 0)
    assert (world.replies.doubled(), world.identifies()) == (0, 6)


def test_the_log_shows_dark_guilds_and_lost_and_doubled_messages() -> None:
    replies = Replies()
    for at, event, number in [(0, "message", 1), (5, "message", 2), (7, "reply", 2), (8, "reply", 2), (9, "message", 3)]:
        replies.add({"at": at, "event": event, "guild": 0, "id": number, "content": str(number)})
    assert (replies.lost(), replies.doubled()) == (2, 1)
    assert (replies.dark_seconds(10), replies.longest_dark_seconds(10), replies.longest_dark_seconds(20)) == (1, 7, 11)
