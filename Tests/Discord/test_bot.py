"""The example bot follows docs/reference/writing-a-client.md, whatever happens to its sidecar. A bot that does not is noticed."""

from __future__ import annotations

import shutil
import time
from math import inf
from pathlib import Path

import pytest

import judge
import shards
from fakes import DISCORD_BOT, PACKAGE
from goals import goal
from stage import Stage
from waiting import eventually

MAX_SECONDS = 8
LATE = 0.5
"""The seconds that closing a connection may take here."""


@pytest.fixture
def world(own, tmp_path):
    return own(Stage(tmp_path, shard_count=1, fake={"heartbeat_ms": 20_000}, max_seconds=MAX_SECONDS, lease_grace=1))


@pytest.mark.goals
@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_bot_without_its_sidecar_runs_until_its_promise_ends(world, fault):
    world.add_bot()
    world.wait_lives(1)
    began = time.monotonic()
    eventually("a beat was answered", lambda: shards.board(world.mesh.nodes[0])[0]["guild_count"] == 0)
    getattr(world.mesh.nodes[0], fault)()
    lost = time.monotonic()
    [life] = eventually("it closed", lambda: [life for life in judge.lives(world.fake.events()) if life.end < inf],
                        within=MAX_SECONDS + 2)
    assert life.end >= began + MAX_SECONDS - 5 - LATE  # the last beat is 5 s old at most
    goal("seconds until it closed", life.end - lost, at_most=MAX_SECONDS + LATE)
    assert [event["code"] for event in world.fake.events() if event["event"] == "close"] == [1000]


@pytest.mark.goals
def test_a_bot_closes_and_connects_again_after_404(world):
    world.add_bot(ROLLCALL_INSTANCE="asia-0")
    world.wait_lives(1)
    # The bot beats at once after READY. If that beat met the grant below, it would win the shard back before the answer.
    eventually("it has reported its connection",
               lambda: world.mesh.nodes[0].native("/v1/shards")["applications"][0]["states"]["connected"] == 1)
    # Another process with the same instance name takes the shard. It never identifies.
    assert shards.connect(world.mesh.nodes[0], "asia-0").status_code == 200
    taken = time.monotonic()
    eventually("it closed", lambda: not world.fake.live(), within=5 + LATE)
    former, again = world.wait_lives(2)
    assert again.session != former.session
    goal("seconds until it closed", former.end - taken, at_most=5 + LATE)
    assert judge.wasted(world.fake.events()) == [] and judge.identifies(world.fake.events()) == 2


def test_a_bot_that_is_stopped_frees_its_shard_at_once(world):
    bot = world.add_bot()
    world.wait_lives(1)
    assert bot.terminate() == 0
    taken = shards.take(world.mesh.nodes[0], within=3)
    assert taken["shard_id"] == 0
    assert [event["code"] for event in world.fake.events() if event["event"] == "close"] == [1000]


def test_a_bot_whose_sessions_discord_ends_waits_before_each_identify(world):
    world.add_bot()
    for count in (1, 2, 3):
        world.wait_lives(count)
        world.fake.control("op9", shard=0)
    world.wait_lives(4)
    assert judge.smallest_distance(world.fake.events()) >= 5
    assert judge.wasted(world.fake.events()) == []
    assert judge.overlap_ms(world.fake.events()) == 0


def changed(directory, *changes: tuple[str, str]):
    """A copy of the example bot and of its package, with some changes of their code."""
    program = Path(shutil.copy(DISCORD_BOT, directory / "changed_bot.py"))
    package = shutil.copytree(PACKAGE, directory / PACKAGE.name, ignore=shutil.ignore_patterns("__pycache__"))
    # Python finds this copy of the package first, because it is beside the program.
    for one, other in changes:
        texts = {path: path.read_text() for path in [program, *package.glob("*.py")]}
        assert sum(text.count(one) for text in texts.values()) == 1, one
        for path, text in texts.items():
            path.write_text(text.replace(one, other))
    return program


def test_a_bot_that_was_paused_beyond_its_promise_handles_no_late_events(world, tmp_path):
    bot = world.add_bot(program=changed(tmp_path, ("    async def on_ready", """\
    async def on_socket_event_type(self, event):
        print("handled", event, flush=True)

    async def on_ready""")))
    world.wait_lives(1)
    world.fake.control("say", shard=0, times=3)
    eventually("it handles events", lambda: bot.tail().count("handled FAKE") == 3)
    bot.pause()
    paused = time.monotonic()
    eventually("its promise is over", lambda: time.monotonic() - paused > MAX_SECONDS + 0.5, within=MAX_SECONDS + 2)
    world.fake.control("say", shard=0, times=50)
    bot.resume()
    eventually("it closed", lambda: judge.lives(world.fake.events())[0].end < inf)
    world.wait_lives(2)
    assert bot.tail(1000).count("handled FAKE") == 3


def test_a_204_that_is_read_after_the_promise_does_not_bring_the_shard_back(world, tmp_path):
    # The bot is blocked between a beat and its answer until its promise is over. Then it first handles its events.
    bot = world.add_bot(program=changed(
        tmp_path, ("import logging\nimport math\n", "import logging\nimport math\nimport time\n"),
        ("\n        if answer.status == 204:\n", f"""
        is_regular = seconds_left < {MAX_SECONDS * 0.7}  # Not the early beat that reports the connection
        if is_regular and math.isfinite(latency or math.inf) and not os.environ.get("WAS_BLOCKED"):  # It has identified.
            os.environ["WAS_BLOCKED"] = "once"
            print("is blocked", flush=True)
            time.sleep({MAX_SECONDS * 0.8})
            await asyncio.sleep(0.2)
        if answer.status == 204:
""")))
    eventually("it is blocked", lambda: "is blocked" in bot.tail(), within=30)
    world.fake.control("say", shard=0, times=1)
    # It has stopped using its shard, so it has to connect again.
    former, again = world.wait_lives(2)
    assert former.end <= again.begin


def test_the_judge_notices_a_bot_that_ignores_404(world, tmp_path):
    deaf = changed(
        tmp_path, ("return self.ends_at - now()", "return 4"), ("elif answer.status in (401, 404):", "elif False:"))
    world.add_bot(program=deaf)
    world.wait_lives(1)
    assert judge.overlap_ms(world.fake.events()) == 0
    # The sidecar is paused for longer than the promise, so the session ends.
    world.mesh.nodes[0].pause()
    paused = time.monotonic()
    eventually("its promise is over", lambda: time.monotonic() - paused > MAX_SECONDS + 1, within=MAX_SECONDS + 2)
    world.mesh.nodes[0].resume()
    world.add_bot()
    world.wait_lives(2)
    assert judge.overlap_ms(world.fake.events()) == inf
    assert len(judge.wasted(world.fake.events())) == 1
