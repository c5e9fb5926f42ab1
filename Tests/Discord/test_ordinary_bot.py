"""An ordinary discord.py bot lives once in its process, whatever happens to its shards."""

from __future__ import annotations

import os
import signal
import time

import pytest

import judge
import shards
from ordinary_stage import OrdinaryStage, printed
from waiting import eventually, throughout


@pytest.fixture
def world(own, request, tmp_path):
    return own(OrdinaryStage(tmp_path, **getattr(request, "param", {})))


def staged(**settings):
    return pytest.mark.parametrize("world", [settings], indirect=True, ids=["staged"])


def resize(world: OrdinaryStage, count: int) -> None:
    node = world.mesh.nodes[0]
    said = shards.resize(node, count, "--live")
    assert said.returncode == 0, said.stderr
    world.wait_pool(count, within=90)
    eventually("the resize ends", lambda: node.native("/v1/shards")["applications"][0]["resize"] is None, within=45)


@staged(shard_count=2, fake={"members": 3})
def test_a_process_runs_several_shards_and_close_ends_it(world):
    bot = world.add(ROLLCALL_SHARDS_PER_PROCESS="3", ROLLCALL_INSTANCE="one")
    eventually("it has all guilds and members", lambda: printed(bot, "on_ready")[-1] == "8 24")
    for guild, kind in enumerate(["direct_message", "message", "message", "interaction"]):
        world.send_command("private" if guild == 0 else "ping", guild, kind)
    world.check_answers()
    world.check_one_life(bot)
    eventually("each shard reports its own guilds",
               lambda: [shard["guild_count"] for shard in shards.board(world.mesh.nodes[0]).values()] == [4, 4])
    world.send_command("shutdown")
    assert bot.process.wait(30) == 0 and "Traceback" not in bot.tail(1000)
    assert {shards.take(world.mesh.nodes[0], within=3)["shard_id"] for _ in range(2)} == {0, 1}
    assert [event["code"] for event in world.events("close")] == [1000, 1000]


@staged(fake={"guilds": 1000})
def test_a_handover_fetches_only_the_guilds_that_events_need(world):
    bot = world.hand_over(world.wait_ready(world.add(ROLLCALL_HANDOVER="1")))
    for guild, kind in [(1, "message"), (1, "message"), (2, "thread_message"), (3, "interaction")]:
        world.send_command("ping", guild, kind)
    world.check_answers()
    world.check_one_life(bot)
    assert sorted(event["guild"] for event in world.events("guild_read")) == [1] * 3 + [2] * 4 + [3] * 3
    assert len(world.events("identify")) == 1


@staged(fake={"guild_status": 400})
def test_a_bot_that_cannot_fetch_a_guild_identifies_and_then_handles_its_events(world):
    bot = world.hand_over(world.wait_ready(world.add(ROLLCALL_HANDOVER="1")))
    with world.arriving_together(bot):
        world.send_command("private")
        since = time.monotonic()
        world.send_command("ping")
    world.check_answers(since)
    assert printed(bot, "failed") == ["PrivateMessageOnly"] and len(world.answers()) == 1
    assert len(world.events("identify")) == 2 and judge.overlap_ms(world.fake.events()) == 0


@pytest.mark.long
def test_a_spare_replaces_a_killed_bot_whose_forked_worker_lives_on(world):
    bot = world.wait_ready(world.add())
    for _ in range(2):
        spare, since = world.add(), time.monotonic()
        assert printed(spare, "setup_hook") and not printed(spare, "on_ready")
        world.send_command("fork")
        world.check_answers(since)
        assert printed(bot, "worker") == ["without a lease"] * 2
        eventually("the next identify is allowed", lambda: time.monotonic() > world.events("identify")[-1]["at"] + 6)
        assert world.live() and not printed(spare, "on_ready"), "the worker's end has stopped the bot"
        killed_at = time.monotonic()
        bot.process.kill()
        try:
            eventually("the spare is ready long before the lease expires", lambda spare=spare: printed(spare, "on_ready"))
            world.send_command()
            world.check_answers(since)
        finally:
            os.killpg(bot.process.pid, signal.SIGKILL)
        print(f"kill -9 to the first answer: {world.events('reply')[-1]['at'] - killed_at:.2f} s")
        bot = spare
    assert judge.overlap_ms(world.fake.events()) == 0


@pytest.mark.long
@staged(nodes=3, profile="lan", fake={"guilds": 1000})
def test_it_lives_through_lost_leases_handovers_and_live_resizes(world):
    bot = world.wait_ready(world.add(ROLLCALL_HANDOVER="1", ROLLCALL_INSTANCE="first"))
    world.send_command("menu")
    world.check_answers()
    for times in (2, 3):
        assert shards.connect(world.mesh.nodes[0], "first").status_code == 200  # This ends the bot's lease.
        world.wait_ready(bot, times)
        world.send_command(kind="button")
        world.check_answers()
        world.check_one_life(bot)
    world.fake.control("talk", rate=5)
    for _ in range(2):
        bot = world.hand_over(bot)
        world.send_command(guild=999, kind="interaction")
        throughout("no identify", lambda: len(world.events("identify")) == 3, seconds=20, every=1)
    world.send_command("menu", guild=4)
    spares = [world.add(ROLLCALL_INSTANCE=f"spare-{number}") for number in range(3)]
    for count in (2, 4):
        resize(world, count)
        world.send_command(guild=4, kind="button")
    world.fake.control("talk", rate=0)
    print(world.check_answers(), "commands;", len(world.events("guild_read")), "requests for guilds")
    for each in (bot, *spares):
        world.check_one_life(each)
        assert len(printed(each, "on_ready")) == 1 and printed(each, "stats")[-1].endswith("] 250")
    assert len(world.events("identify")) == 3 + 2 + 4 and world.events("limited") == []


@pytest.mark.long
@pytest.mark.parametrize("kind", ["message", "reaction"])
@staged(shard_count=2, fake={"guilds": 16, "skew_ms": 3000, "members": 3})
def test_a_process_with_several_shards_grows_twice_and_handles_each_event_once(world, kind):
    bot = world.add(ROLLCALL_SHARDS_PER_PROCESS="8")
    world.wait_pool(2, within=30)
    world.fake.control("talk", rate=20, kind=kind)
    for count in (4, 8):
        resize(world, count)
    world.fake.control("talk", rate=0)
    world.check_answers()
    world.check_one_life(bot)
    assert printed(bot, "on_ready")[-1] == "16 48" and len(world.events("identify")) == 2 + 4 + 8


@pytest.mark.long
@staged(fake={"guilds": 1000})
def test_a_bot_identifies_if_more_guilds_are_active_than_it_may_fetch(world):
    bot = world.wait_ready(world.add(ROLLCALL_HANDOVER="1"))
    for identifies in (2, 3):
        bot = world.hand_over(bot)
        with world.arriving_together(bot):
            for guild in range(1, 200):
                world.fake.control("send", kind="reaction", guild=guild)
        world.check_answers()
        assert len(world.events("identify")) == identifies and world.events("limited") == []


@pytest.mark.long
@staged(failover="fast", profile="lan")
def test_a_short_lease_survives_a_blocked_loop(world):
    bot = world.wait_ready(world.add())
    world.add()
    for times in (1, 2):
        world.send_command("block 15")
        eventually("the loop is blocked", lambda times=times: len(printed(bot, "blocked")) == times)
        world.send_command()
        world.check_answers()
    assert len(world.events("identify")) == 1 and "has lapsed" in bot.tail(1000)


@pytest.mark.long
@staged(nodes=3, failover="fast", profile="lan")
def test_a_bot_outlives_its_own_sidecar_and_30_s_without_a_majority(world):
    nodes = world.mesh.nodes
    bot = world.wait_ready(world.add(ROLLCALL_URL=",".join(node.url for node in nodes)))
    world.fake.control("talk", rate=2)
    for lost in [nodes[:1], nodes[:2]] * 2:
        for node in lost:
            node.kill()
        throughout("the bot stays connected", world.live, seconds=30, every=1)
        if len(lost) == 1:
            world.check_answers()
        for node in lost:
            node.start()
        world.mesh.wait_whole()
        world.check_answers()
    assert len(world.events("identify")) == 1 and "has lapsed" in bot.tail(1000)


@pytest.mark.long
def test_it_resumes_after_op_7_and_reconnects_on_request(world):
    bot = world.wait_ready(world.add())
    for times in (2, 3):
        world.fake.control("op7", shard=0)
        world.send_command("reconnect")
        world.wait_ready(bot, times)
    world.check_answers()
    world.check_one_life(bot)
    assert (len(world.events("resumed")), len(world.events("identify"))) == (2, 3)
