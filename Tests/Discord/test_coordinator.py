"""The coordinator of the shards is drained, paused and killed. No bot on another host loses its session.

The tests share one world and run in this order. Besides the bots, the test holds a session itself. It sends five beats a
second to each node.
"""

from __future__ import annotations

import time
from math import inf

import pytest

import judge
import networks
import shards
from beat_log import BeatLog, longest_outage
from waiting import eventually, throughout
from world import HOSTS, clean, new_world

pytestmark = [pytest.mark.skipif(not networks.available(), reason="needs root, ip and network namespaces"),
              pytest.mark.goals]

STOPPED_SECONDS = 20.0


@pytest.fixture(scope="module")
def world(request, tmp_path_factory):
    # A bot sends a beat at least once in a third of its promise. So it always has 10 of 15 s left, more than an
    # outage takes.
    with new_world(request, tmp_path_factory.mktemp("world"), short=(15, 3), shards=HOSTS + 1) as world:
        for bot in world.bots[:HOSTS]:
            bot.start()
        world.wait_all_live(within=60)
        yield world


@pytest.fixture
def beats(world):
    """Takes the sixth shard, and sends its beats to all nodes."""
    session = shards.take(world.mesh.nodes[0])["session_id"]
    logs = [BeatLog(node, session) for node in world.mesh.nodes]
    yield logs
    for log in logs:
        log.close()
    shards.disconnect(next(node for node in world.mesh.nodes if node.is_running), session)


def outage(beats: list[BeatLog], since: float, *, but: int | None = None) -> float:
    """The longest time since this moment in which a node answered no beat with 204. The node `but` does not count."""
    now = time.monotonic()
    return max(longest_outage(log.answers, since, now) for i, log in enumerate(beats) if i != but)


def assert_never_lost(beats: list[BeatLog]) -> None:
    """Checks that no node answered with 404, because that stops a bot."""
    assert not [status for log in beats for _, status in log.answers if status not in (204, 503, None)]


def test_a_drained_coordinator_hands_over_and_no_session_ends(world, beats):
    before, identifies = world.sessions(), world.verdict()["identifies"]
    coordinator, term = world.coordinator_and_term()
    drained = time.monotonic()
    shards.drain(world.mesh.nodes[coordinator])
    # A session that is not renewed is lost only when its promise ends.
    throughout("the same sessions", lambda: world.sessions() == before, seconds=world.max_seconds)
    world.note("no beat was answered 204 after the coordinator was drained", outage(beats, drained))
    following, next_term = world.coordinator_and_term()
    assert following != coordinator and next_term > term
    assert_never_lost(beats)
    assert world.verdict() == clean(identifies)
    world.restart(coordinator)  # ends the drain
    world.mesh.wait_voters(HOSTS, within=60)


@pytest.mark.long
def test_a_paused_coordinator_does_no_harm_when_it_goes_on(world, beats):
    before, identifies = world.sessions(), world.verdict()["identifies"]
    coordinator, term = world.coordinator_and_term()
    kept = world.sessions_elsewhere(coordinator)

    def others_run() -> bool:
        return kept.items() <= world.sessions().items()
    stopped = time.monotonic()
    world.mesh.nodes[coordinator].pause()
    try:
        throughout("the others run", others_run, seconds=STOPPED_SECONDS)
        following, next_term = world.coordinator_and_term(but=coordinator)
        assert following != coordinator and next_term > term
    finally:
        world.mesh.nodes[coordinator].resume()
    throughout("the others run", others_run, seconds=world.max_seconds)
    world.note("no beat was answered 204 while the coordinator stood still", outage(beats, stopped, but=coordinator))
    world.wait_all_live(within=20)
    # The bot beside it got no answer for 20 s. It ran on only if its promise is longer.
    is_longer = world.max_seconds > STOPPED_SECONDS + 5
    assert (world.sessions() == before) == is_longer
    assert_never_lost(beats)
    assert world.verdict() == clean(identifies + (0 if is_longer else 1))


def test_only_the_shard_on_the_coordinators_host_moves_when_it_dies(world, beats):
    identifies = world.verdict()["identifies"]
    coordinator, term = world.coordinator_and_term()
    kept = world.sessions_elsewhere(coordinator)
    [shard] = world.sessions().keys() - kept.keys()
    world.new_bot_on((coordinator + 1) % HOSTS).start()
    killed = world.kill_host(coordinator)

    def took() -> float:
        return judge.alive_again(world.fake.events(), [shard], killed)[shard]
    eventually("its shard has a bot again", lambda: took() < inf, within=world.takeover_seconds_max, every=0.2)
    world.note("the shard of the coordinator's host had a bot again after", took(), at_most=world.takeover_seconds_max)
    world.note("no beat was answered 204 after the coordinator's host died", outage(beats, killed, but=coordinator))
    following, next_term = world.coordinator_and_term(but=coordinator)
    assert following != coordinator and next_term > term
    # Without renewals the promises of all other bots would have ended by now.
    assert kept.items() <= world.sessions().items()
    assert_never_lost(beats)
    assert world.verdict() == clean(identifies + 1)
