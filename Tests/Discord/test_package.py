"""The Python package for bots, where the tests with real bots do not reach. The sidecar is a few lines of this file."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
import time
from collections.abc import AsyncIterator
from typing import Any

import discord
import pytest
import rollcall_discord
from aiohttp import web
from aiohttp.test_utils import TestServer
from rollcall_discord import Lease, ShardLost, Sidecar, events, now
from rollcall_discord import sidecar as requests
from rollcall_discord.duplicates import Duplicates

from stage import Stage
from waiting import eventually

SHARD = {"shard_id": 3, "max_shards": 4, "session_id": "S", "sleep_duration": 0}
FOR_A_MINUTE = {"Rollcall-Run-Seconds": "60"}


def answer(status: int, text: str = "", **headers: str) -> web.Response:
    return web.Response(status=status, text=text, headers={name.replace("_", "-"): value for name, value in headers.items()})


def granted(**more: object) -> web.Response:
    return web.json_response(SHARD | more, headers=FOR_A_MINUTE)


class Answers:
    """A sidecar that gives these answers one after the other. Then it repeats the last one."""

    def __init__(self, *answers: web.Response, after: float = 0) -> None:
        self.answers, self.after = list(answers), after
        self.requests: list[str] = []
        self.arrivals: list[float] = []
        self.after_crash: list[str] = []
        self.bodies: list[dict[str, Any]] = []

    async def handle(self, request: web.Request) -> web.Response:
        # Before any `await`, because a subclass sets `answers` for each request.
        said = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        self.requests.append(request.path)
        self.arrivals.append(now())
        if "Rollcall-Crashed" in request.headers:
            self.after_crash.append(request.path)
        if request.can_read_body:
            self.bodies.append(await request.json())
        await asyncio.sleep(self.after)
        return web.Response(status=said.status, body=said.body, headers=said.headers)

    @contextlib.asynccontextmanager
    async def open(self) -> AsyncIterator[Sidecar]:
        application = web.Application()
        application.router.add_route("*", "/{path}", self.handle)
        async with TestServer(application) as server, Sidecar("SECRET", str(server.make_url(""))) as sidecar:
            yield sidecar


def lease(seconds: float = 60) -> Lease:
    return Lease("S", shard_id=3, shard_count=4, identify_at=now(), ends_at=now() + seconds)


def test_a_problem_is_logged_once_with_its_remedy(caplog):
    async def connect() -> Lease:
        wrong = answer(403, "Invalid Token", Retry_After="0.01")
        async with Answers(wrong, wrong, wrong, granted()).open() as sidecar:
            return await sidecar.connect()
    caplog.set_level("INFO", "rollcall")
    assert asyncio.run(connect()).shard_id == 3
    assert caplog.messages == [
        "Rollcall refuses: 403 Invalid Token. Set SECRET_KEY to the shard secret of the sidecars, and restart this bot.",
        "Rollcall accepts requests again", "Got shard 3 of 4"]


def test_a_lease_counts_from_when_the_request_was_sent():
    answers = Answers(granted(), after=0.5)

    async def connect() -> tuple[float, Lease]:
        async with answers.open() as sidecar:
            return now(), await sidecar.connect()
    sent_at, shard = asyncio.run(connect())
    assert sent_at + 60 <= shard.ends_at <= answers.arrivals[0] + 60


@pytest.mark.parametrize(("said", "is_over"), [
    (answer(404), True), (answer(401), True), (answer(403), False), (answer(503, Retry_After="1"), False),
    (answer(503, Retry_After="Thu, 01 Jan 2026 00:00:00 GMT"), False)])
def test_only_404_and_401_end_a_lease_at_once(said, is_over):
    async def beat() -> None:
        async with Answers(said).open() as sidecar:
            shard = lease()
            assert not await sidecar.beat(shard, latency=float("nan"))
            assert shard.is_over() == is_over
    asyncio.run(beat())


def test_beats_say_how_late_the_event_loop_is(monkeypatch):
    monkeypatch.setattr(requests, "BEAT_SECONDS", 0.2)
    monkeypatch.setattr(requests, "DELAY_BEATS", 2)

    async def keep() -> list[float]:
        beats = Answers(answer(204, **FOR_A_MINUTE))
        async with beats.open() as one:
            shard = lease()

            def block(_: str) -> None:
                asyncio.get_running_loop().call_soon(time.sleep, 0.5)
                if len(beats.bodies) == 3:
                    shard.end()
            await one.keep(shard, follow=block)
        return [body["loop_delay"] for body in beats.bodies]
    # A delay counts as one period at most, and moves the average by half.
    assert asyncio.run(asyncio.wait_for(keep(), 30)) == pytest.approx([0, 0.1, 0.15])


@pytest.mark.parametrize(("extra", "first", "sent"), [
    ("long", answer(204, Rollcall_Dropped="extra", **FOR_A_MINUTE), [True]),
    ("long", answer(422, '{"detail": [{"loc": ["body", "extra"]}]}'), [True, False]),
    ({"no JSON"}, answer(204, **FOR_A_MINUTE), [False])])
def test_a_bad_extra_is_logged_and_does_not_cost_the_shard(caplog, extra, first, sent):
    async def beat() -> list[dict[str, Any]]:
        beats = Answers(first, answer(204, **FOR_A_MINUTE))
        async with beats.open() as sidecar:
            assert await sidecar.beat(lease(), guild_count=7, extra=extra)
        return beats.bodies
    bodies = asyncio.run(beat())
    assert ["extra" in body for body in bodies] == sent and bodies[-1]["guild_count"] == 7
    assert caplog.text.count("does not get `extra`") == 1


def test_a_bot_that_waits_for_its_turn_hears_that_its_shard_is_lost():
    async def identify() -> None:
        async with Answers(answer(404, Retry_After="0.01")).open() as sidecar:
            shard = lease()
            waiting = asyncio.create_task(sidecar.identify(shard))
            await sidecar.keep(shard)
            with pytest.raises(ShardLost):
                await waiting
    asyncio.run(asyncio.wait_for(identify(), 10))


class Clock:
    """Replaces the clocks of `events`."""

    seconds = 1_800_000_000.0

    def time(self) -> float:
        return self.seconds

    def message(self, ago: float = 0) -> dict[str, str]:
        """A message that was written so many seconds ago."""
        return {"id": str((int((self.seconds - ago) * 1000) - events.DISCORD_EPOCH) << 22)}


@pytest.fixture
def clock(monkeypatch):
    clock = Clock()
    monkeypatch.setattr(events, "now", clock.time)
    monkeypatch.setattr(events, "time", clock)
    return clock


def test_two_bots_share_the_events_while_the_number_of_shards_changes(clock):
    handled: list[str] = []
    former, following = events.Window(has_begun=True), events.Window(has_begun=False)

    def arrive(name: str, event: str, data: dict[str, str], bots=(former, following)) -> None:
        for bot in bots:
            if bot.contains(bot.stamp(event, data)):
                handled.append(name)

    arrive("before", "MESSAGE_CREATE", clock.message())
    former.end = clock.seconds * 1000 + 10_000
    following.begin = former.end
    clock.seconds += 10.5
    arrive("late", "MESSAGE_CREATE", clock.message(ago=1))
    arrive("quiet", "GUILD_MEMBER_ADD", {})
    arrive("after", "MESSAGE_CREATE", clock.message())
    arrive("busy", "GUILD_MEMBER_ADD", {})
    assert handled == ["before", "late", "quiet", "after", "busy"]


def test_two_connections_of_a_process_handle_each_repetition_of_an_event_once():
    duplicates, event = Duplicates(), events.Event("MESSAGE_REACTION_ADD", {"guild_id": "1"}, 0, 0)

    def admit(source: int, may_handle: bool = True) -> bool:
        return duplicates.admit(event, source, may_handle=may_handle, expects_copy=True)
    assert [admit(2, may_handle=False), admit(1)] == [False, True]
    assert [admit(source) for source in (1, 1, 2, 2, 2, 1)] == [True, True, False, False, True, False]


def test_without_any_message_the_next_bot_soon_handles_all_events(clock):
    bot = events.Window(has_begun=False)
    bot.begin = clock.seconds * 1000 + 10_000
    handled: list[float] = []
    for _ in range(60):
        clock.seconds += 1
        if bot.contains(bot.stamp("GUILD_MEMBER_ADD", {})):
            handled.append(clock.seconds)
    assert handled[0] == 1_800_000_000 + 10 + events.LATE_SECONDS and len(handled) == 36


def test_a_corrected_clock_of_the_host_does_not_move_the_change(clock, monkeypatch):
    bot = events.Window(has_begun=True)
    uptime = Clock()
    monkeypatch.setattr(events, "now", uptime.time)
    bot.stamp("MESSAGE_CREATE", clock.message())
    right = bot.clock()
    clock.seconds += 3600
    assert abs(bot.clock() - right) < 1000


class Bot(rollcall_discord.Bot):
    def __init__(self) -> None:
        super().__init__(command_prefix="!", intents=discord.Intents.none())


class Broken(Bot):
    def __init__(self) -> None:
        raise ZeroDivisionError


@pytest.mark.parametrize(("create_bot", "error"), [
    (Broken, ZeroDivisionError), (lambda: discord.Client(intents=discord.Intents.none()), TypeError)])
def test_a_bot_that_cannot_be_created_takes_no_shard(create_bot, error):
    async def start() -> None:
        answers = Answers(granted())
        async with answers.open() as sidecar:
            with pytest.raises(error):
                await rollcall_discord.start(create_bot, "token", Sidecar("SECRET", sidecar.url))
        assert answers.requests == []
    asyncio.run(start())


@pytest.mark.parametrize("crashes", [True, False])
def test_a_bot_says_whether_it_gives_its_shard_back_after_a_crash(crashes):
    class Brief(Bot):
        async def start(self, token: str, *, reconnect: bool = True) -> None:
            if crashes:
                raise ZeroDivisionError

    async def start() -> None:
        answers = Answers(granted(), answer(204, **FOR_A_MINUTE))
        async with answers.open() as sidecar:
            with pytest.raises(ZeroDivisionError) if crashes else contextlib.nullcontext():
                await rollcall_discord.start(Brief, "token", Sidecar("SECRET", sidecar.url))
        assert "/disconnect" in answers.requests and ("/disconnect" in answers.after_crash) == crashes
    asyncio.run(asyncio.wait_for(start(), 30))


def test_errors_name_the_remedy(monkeypatch):
    for name in ("DISCORD_TOKEN", "SECRET_KEY"):
        monkeypatch.delenv(name, raising=False)
    with pytest.raises(RuntimeError, match="DISCORD_TOKEN is not set"):
        rollcall_discord.run(Bot)
    with pytest.raises(RuntimeError, match="SECRET_KEY is not set"):
        rollcall_discord.run(Bot, "token")
    with pytest.raises(ValueError, match="must begin with http://"):
        Sidecar("SECRET", "ftp://localhost:9190")
    with pytest.raises(TypeError, match="Create your bot with rollcall_discord.Bot"):
        rollcall_discord.run(discord.Client(intents=discord.Intents.none()), "token", Sidecar("SECRET"))
    with pytest.raises(RuntimeError, match="Start it with `rollcall_discord.run`"):
        Bot().run("token")


def test_a_spare_bot_stops_at_sigterm():
    async def stop() -> None:
        answers = Answers(answer(401, "No Shards Available"))
        async with answers.open() as sidecar:
            environment = os.environ | {"SECRET_KEY": "SECRET", "ROLLCALL_URL": sidecar.url, "DISCORD_TOKEN": "token"}
            program = "import discord, rollcall_discord as r; r.run(lambda: r.Client(intents=discord.Intents.none()))"
            bot = await asyncio.create_subprocess_exec(sys.executable, "-c", program, env=environment)
            while not answers.requests:
                await asyncio.sleep(0.05)
            bot.send_signal(signal.SIGTERM)
            assert await bot.wait() == 0
    asyncio.run(asyncio.wait_for(stop(), 30))


def test_a_bot_with_commands(own, tmp_path):
    program = tmp_path / "bot.py"
    program.write_text("""\
import discord, rollcall_discord
from discord.ext import commands

class Bot(rollcall_discord.Bot):
    async def setup_hook(self):
        self.add_command(seven)

@commands.command("7")
async def seven(context):
    print("command", context.message.content, "on shard", context.bot.lease.shard_id, flush=True)

rollcall_discord.run(lambda: Bot("", intents=discord.Intents.default()))
""")
    stage = own(Stage(tmp_path, shard_count=1, fake={"guilds": 1}))
    bot = stage.add_bot(program=program)
    stage.wait_lives(1)
    stage.fake.control("talk", rate=20)
    eventually("the command ran", lambda: "command 7 on shard 0" in bot.tail(1000))
    assert bot.terminate() == 0
