"""Real bots of each library. Most tests run one bot of each Python library in the same pool."""

from __future__ import annotations

import signal
import time

import judge
import pytest
from library_pool import PYTHON_LIBRARIES, TOKEN, Pool
from waiting import eventually, throughout

long = pytest.mark.long
each_language = pytest.mark.parametrize("libraries", [
    pytest.param(PYTHON_LIBRARIES, id="python"), pytest.param(["discord.js"], id="discord.js")])
plain_and_sharded = pytest.mark.parametrize("shards", [1, 2])


@pytest.fixture
def start(new_pool, libraries):
    """Starts a bot of each library. Each shard has its own bucket."""
    def start_all(shards: int = 1, **options) -> Pool:
        pool = new_pool(len(libraries) * shards, len(libraries) * shards)
        for started, library in enumerate(libraries, 1):
            pool.start(library, shards=shards, **options)
            if shards > 1:  # Processes that ask at once could share the shards unevenly, and restart.
                pool.wait_lives((started - 1) * shards + 1)
        return pool
    return start_all


def send_back_in_line(pool: Pool) -> None:
    """Ends all sessions. Until a bot reads op 9, its former connection looks like one that waits for a turn."""
    former = {life.connection for life in pool.live()}
    pool.end_sessions()
    eventually("the former connections are closed",
               lambda: former <= {event["connection"] for event in pool.fake.events() if event["event"] == "close"})
    pool.wait_in_line()


@each_language
@pytest.mark.parametrize("shards", [1, pytest.param(2, marks=long)])
def test_bots_run_their_shards_report_disconnects_and_wait_for_turns(start, shards):
    pool = start(shards)
    pool.check_answers(identifies=pool.shard_count)

    pool.fake.control("stall")
    pool.fake.control("drop", code=4000)
    pool.wait_state("disconnected", 4000)
    pool.fake.control("proceed")
    pool.check_answers(identifies=pool.shard_count)

    with pool.no_turns():
        send_back_in_line(pool)
        throughout("no identify without a turn", lambda: pool.identifies() == pool.shard_count, seconds=3)
    pool.check_answers(identifies=2 * pool.shard_count)
    assert pool.count("gateway_bot") == pool.count("limited") == 0

    pool.fake.control("reset_token", token="another")
    pool.wait_logged("is disconnected with close code 4004")


@long
@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_five_bots_identify_five_times_whenever_discord_ends_their_sessions(new_pool, library):
    pool = new_pool(5, 1)
    with pool.timed(f"{library}, start"):
        for _ in range(5):
            pool.start(library)
        pool.check_answers(identifies=5)
    for identifies in (10, 15):
        with pool.timed(f"{library}, op 9"):
            pool.end_sessions()
            pool.check_answers(identifies)


@long
@each_language
@plain_and_sharded
def test_a_wait_outlasts_the_timeouts_of_the_libraries_and_a_lost_connection(start, shards):
    pool = start(shards)
    pool.wait_ready()
    with pool.no_turns():
        send_back_in_line(pool)
        since = time.monotonic()
        throughout("no identify and no close", lambda: pool.fake.events(since) == [], seconds=190, every=1)
        pool.fake.control("drop", code=4000)
        pool.wait_in_line()
    pool.check_answers(identifies=2 * pool.shard_count)


@long
@each_language
def test_the_first_identify_can_wait(start, tmp_path):
    pool = start(wrapper=("sh", "-c", 'echo Held; until [ -e "$0" ]; do sleep 0.2; done; exec "$@"', str(tmp_path / "go")))
    pool.wait_logged("Held")
    with pool.no_turns():
        (tmp_path / "go").touch()
        throughout("no identify and no close", seconds=65, every=1,
                   probe=lambda: not any(event["event"] in ("identify", "close") for event in pool.fake.events()))
    pool.check_answers(identifies=pool.shard_count)


@long
@each_language
def test_a_blocked_event_loop_is_reported_and_does_not_use_its_expired_turn(start):
    pool = start()
    pool.wait_ready()
    pool.fake.control("set", json={"heartbeat_ms": 120_000})
    with pool.no_turns():
        send_back_in_line(pool)
        throughout("all ask for a turn", lambda: pool.identifies() == pool.shard_count, seconds=2)
        (pool.directory / "block").touch()
        pool.signal_programs(signal.SIGUSR2)
        pool.wait_logged("Blocked")
    pool.wait_state("silent")
    throughout("the turns expire unused", lambda: pool.identifies() == pool.shard_count, seconds=1)
    (pool.directory / "block").unlink()
    pool.wait_logged("missed its turn")
    pool.check_answers(identifies=2 * pool.shard_count)


@long
@each_language
def test_a_wrong_token_is_reported_as_4004(start):
    pool = start(DISCORD_TOKEN=f"{TOKEN}-wrong")
    pool.wait_logged("is disconnected with close code 4004")
    assert pool.count("identify") == 0


@long
@each_language
@plain_and_sharded
def test_bots_come_back_after_the_gateway_was_unreachable(start, shards):
    pool = start(shards)
    pool.wait_ready()
    pool.fake.control("refuse")
    throughout("exec runs on", lambda: all(bot.process.poll() is None for bot in pool.bots), seconds=8)
    pool.fake.control("admit")
    pool.wait_ready()
    assert judge.wasted(pool.fake.events()) == []


@long
@each_language
@plain_and_sharded
def test_a_bot_that_closes_itself_ends_exec(start, shards):
    pool = start(shards)
    pool.wait_ready()
    pool.signal_programs(signal.SIGHUP)
    assert [bot.process.wait(60) for bot in pool.bots] == [0] * len(pool.bots)
