"""Real discord.py bots and sidecars on a network that is cut. Discord's log shows that no shard ever had two bots.

The tests share one world and run in this order. Each begins and ends with a bot on every shard.
"""

from __future__ import annotations

import time
from math import inf

import pytest

import judge
import networks
from waiting import eventually, throughout
from world import HOSTS, clean, new_world

pytestmark = [pytest.mark.skipif(not networks.available(), reason="needs root, ip and network namespaces"),
              pytest.mark.goals]


@pytest.fixture(scope="module")
def world(request, tmp_path_factory):
    with new_world(request, tmp_path_factory.mktemp("world"), short=(12, 3)) as world:
        yield world


def test_five_bots_start_with_one_identify_each(world):
    for bot in world.bots[:HOSTS]:
        bot.start()
    live = world.wait_all_live(within=60)
    assert sorted(world.host_of(life) for life in live.values()) == list(range(HOSTS))
    assert world.verdict() == clean(identifies=5)
    world.bots[HOSTS].start()


def test_restarts_of_agents_cause_no_identify(world):
    before = world.sessions()
    for i in range(HOSTS):
        world.restart(i)
        assert world.sessions() == before
    # A lost session might not show yet. After this time each bot has a new promise, or has stopped.
    throughout("the same sessions", lambda: world.sessions() == before, seconds=world.max_seconds * 0.75)
    assert world.verdict() == clean(identifies=5)


def test_bots_resume_or_identify_again_when_discord_demands_it(world):
    before = world.sessions()
    world.fake.control("op7", shard=0)
    world.fake.control("close", shard=1, code=4000)
    world.fake.control("op9", shard=2)
    eventually("two sessions are resumed and one is new", lambda: {
        shard for shard, session in world.sessions().items() if session != before[shard]} == {2}
        and len(world.sessions()) == HOSTS, within=30)
    assert world.verdict() == clean(identifies=6)


def test_the_larger_side_of_a_partition_takes_over_a_shard(world):
    before = world.wait_all_live(within=10)
    mine = {shard for shard, life in before.items() if world.host_of(life) in (0, 1)}
    assert len(mine) == 2
    cut = time.monotonic()
    world.mesh.split(0, 1)

    def again() -> list[judge.Life]:
        lives = [life for life in judge.lives(world.fake.events()) if life.begin > cut]
        return lives if len(lives) == 1 and lives[0].shard in mine and world.host_of(lives[0]) == HOSTS - 1 else []
    [taken] = eventually("the spare bot has one of the shards", again, within=world.takeover_seconds_max)
    world.note("a shard from the smaller side of a partition had a bot again after", taken.begin - cut,
               at_most=world.takeover_seconds_max)
    assert world.verdict() == clean(identifies=7)
    kept = {shard: life.session for shard, life in before.items() if shard not in mine}
    # The two leases end up to a beat apart, which is longer than this world's grace.
    eventually("the other bot has stopped too", lambda: world.sessions() == kept | {taken.shard: taken.session},
               within=world.max_seconds)

    world.mesh.heal()
    world.wait_all_live(within=world.max_seconds + 20)
    assert world.verdict() == clean(identifies=8)
    world.mesh.wait_whole(within=60)


def test_the_shard_of_a_killed_host_moves_to_another_one(world):
    live = world.wait_all_live(within=10)
    shard, host = next((shard, world.host_of(life)) for shard, life in live.items() if world.host_of(life) in (2, 3))
    killed = world.kill_host(host)
    def took() -> float:
        return judge.alive_again(world.fake.events(), [shard], killed)[shard]
    eventually("the shard has a bot again", lambda: took() < inf, within=world.takeover_seconds_max, every=0.2)
    world.note("the shard of a killed host had a bot again after", took(), at_most=world.takeover_seconds_max)
    assert world.host_of(world.wait_all_live(within=10)[shard]) != host
    assert world.verdict() == clean(identifies=9)
