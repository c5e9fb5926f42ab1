"""Real bots while the number of shards changes. No guild may have two bots, or none for longer than its shard moves."""

from __future__ import annotations

import time

import pytest

import judge
import shards
from stage import Stage
from waiting import eventually

pytestmark = pytest.mark.goals

SWITCH_SECONDS_MAX = 20.0
"""Two shards of a group have to identify one after the other, and a bot logs in to Discord 5 s before."""
TAKEOVER_SECONDS_MAX = 20.0
"""Another voter takes over after 6 s. It waits for the turns to identify that the former coordinator promised, at most two of
a bucket, each of 8.25 s. Mostly both happen while the bots log in, and the whole gap is 26 s."""


def resize(world: Stage, count: int) -> float:
    """Runs `member-agent resize`. Returns when."""
    at = time.monotonic()
    said = shards.resize(world.mesh.nodes[1], count)
    assert said.returncode == 0, said.stderr
    return at


def wait_first_move(world: Stage) -> None:
    eventually("the first shards have moved", lambda: any(
        life.shards == 8 for life in judge.lives(world.fake.events())), within=60, every=0.1)


@pytest.fixture
def world(own, tmp_path):
    return own(Stage(tmp_path, 3, shard_count=4, fake={"max_concurrency": 4}, max_seconds=15, lease_grace=2))


@pytest.mark.long
def test_a_pool_grows_from_four_to_eight_shards_and_back(world):
    world.add_bots(4)
    world.wait_pool(4, within=60)
    world.add_bots(4)
    began = resize(world, 8)
    world.wait_pool(8, within=120)
    world.check(began, SWITCH_SECONDS_MAX)
    began = resize(world, 4)
    world.wait_pool(4, within=120)
    world.check(began, SWITCH_SECONDS_MAX)


@pytest.mark.long
def test_a_resize_goes_on_when_the_coordinator_dies(world):
    world.add_bots(8)
    world.wait_pool(4, within=60)
    began = resize(world, 8)
    wait_first_move(world)
    coordinator = world.coordinator()
    coordinator.kill()
    time.sleep(2)
    coordinator.start()
    world.wait_pool(8, within=180)
    world.check(began, SWITCH_SECONDS_MAX + TAKEOVER_SECONDS_MAX)


@pytest.mark.long
def test_a_resize_goes_on_when_a_host_dies(world):
    world.add_bots(12)
    world.wait_pool(4, within=60)
    began = resize(world, 8)
    wait_first_move(world)
    world.kill_host(next(i for i, node in enumerate(world.mesh.nodes) if node is not world.coordinator()))
    # The shards of its bots are free when their promises and the grace are over.
    world.wait_pool(8, within=180)
    world.check(began, SWITCH_SECONDS_MAX + 17)
