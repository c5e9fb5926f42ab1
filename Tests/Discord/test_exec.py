"""`member-agent exec --shards` runs discord.py bots with several shards each. Discord's pace is kept."""

from __future__ import annotations

import pytest

import judge
from fakes import DISCORD_BOT, BotProcess
from shards import SECRET
from stage import Stage, under_exec


@pytest.fixture
def world(own, tmp_path):
    return own(Stage(tmp_path, shard_count=6, fake={"shards": 6, "max_concurrency": 2}, max_concurrency=2))


def start(world: Stage, shard_count: int) -> BotProcess:
    """Starts the example bot with `shard_count` shards."""
    node = world.mesh.nodes[0]
    return world.new_bot(None, DISCORD_BOT.parent / "sharded_bot.py", prefix=under_exec(f"--shards={shard_count}"),
                         ROLLCALL_HTTP=f"{node.host}:{node.port}", SECRET_KEY=SECRET).start()


@pytest.mark.parametrize("shard_count", [3, pytest.param(1, marks=pytest.mark.long)])
def test_bots_identify_in_their_turn_also_when_discord_ends_all_sessions(world, shard_count):
    for _ in range(6 // shard_count):
        start(world, shard_count)
    world.wait_pool(6, within=90)
    for shard in range(6):
        world.fake.control("op9", shard=shard)
    world.wait_lives(12, within=90)
    world.wait_pool(6, within=10)
    events = world.fake.events()
    assert judge.identifies(events) == 12 and judge.wasted(events) == []
    assert judge.smallest_distance(events) >= 5
    assert judge.overlap_ms(events) == 0
