"""An `on_ready` that blocks the event loop does not cost the shard, which would run it again."""

from __future__ import annotations

import pytest

import test_ordinary_bot
from fakes import PROGRAMS
from ordinary_stage import printed
from waiting import eventually

world = test_ordinary_bot.world


@pytest.mark.parametrize(("world", "seconds"), [
    pytest.param({"move_after": 5, "fake": {"message_prefix": ""}}, 8, id="beyond move-after"),
    pytest.param({"max_seconds": 20, "fake": {"message_prefix": ""}}, 30, id="beyond the lease", marks=pytest.mark.long),
], indirect=["world"])
def test_it_keeps_its_shard(world, seconds):
    bot = world.wait_ready(world.add_bot(program=PROGRAMS / "indexing_bot.py", BLOCK_SECONDS=str(seconds)))
    world.fake.control("send", kind="message", guild=1)
    eventually("it answers", lambda: world.events("reply"), within=seconds + 30)
    assert len(printed(bot, "on_ready")) == len(world.events("identify")) == 1 and "Gave up" not in bot.tail(1000)
