"""Lapses, lifelines and several sidecars. The bot runs in the test's process, and its sidecar is scripted."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import gc
import uuid

import discord
import pytest
import rollcall_discord
import yarl
from discord.gateway import DiscordWebSocket
from rollcall_discord import Sidecar, addresses, draining, inbox, now

from fakes import TOKEN
from test_package import FOR_A_MINUTE, Answers, answer, granted, lease


def in_loop(test):
    @functools.wraps(test)
    def run(**fixtures):
        asyncio.run(asyncio.wait_for(test(**fixtures), 60))
    return run


async def until(probe) -> None:
    while not probe():
        await asyncio.sleep(0.02)


@pytest.fixture
def fake(new_fake, monkeypatch):
    fake = new_fake(guilds=2, heartbeat_ms=41_250)
    monkeypatch.setattr(discord.http.Route, "BASE", f"{fake.url}/api/v10")
    monkeypatch.setattr(DiscordWebSocket, "DEFAULT_GATEWAY", yarl.URL(f"ws://127.0.0.1:{fake.port}/gateway-socket"))
    return fake


class Script(Answers):
    """Grants one short lease, and answers beats with `status`."""

    def __init__(self, handover=None) -> None:
        super().__init__()
        self.status, self.turn_status, self.handover = 204, 200, handover

    async def handle(self, request):
        if request.path != "/connect":
            said = answer({"/beat": self.status, "/identify": self.turn_status}.get(request.path, 200))
        elif self.requests:
            said = answer(401)
        else:
            assert request.headers["Rollcall-Lease"] == "short"
            said = granted(shard_id=0, max_shards=1, handover=self.handover)
            said.headers["Rollcall-Hold-Seconds"] = "50"
        said.headers["Rollcall-Run-Seconds"] = "10"
        self.answers = [said]
        return await super().handle(request)

    async def lapse(self, bot) -> None:
        self.status, count = 503, len(self.requests)
        bot.lease._changed.set()
        await until(lambda: len(self.requests) > count)  # No 204 is under way any more.
        bot.lease.ends_at = now()

    @contextlib.asynccontextmanager
    async def bot(self):
        async with self.open() as opened:
            bot = Bot()
            running = asyncio.create_task(rollcall_discord.start(bot, TOKEN, Sidecar("SECRET", opened.url, hands_over=True)))
            await until(bot.is_ready)
            yield bot
            await bot.close()
            await running


class Bot(rollcall_discord.Client):
    def __init__(self) -> None:
        super().__init__(intents=discord.Intents.default(), enable_debug_events=True)
        self.handled, self.raw_count = [], 0

    async def on_message(self, message) -> None:
        self.handled.append(int(message.content))

    async def on_socket_raw_receive(self, text) -> None:
        self.raw_count += "MESSAGE_CREATE" in text

    async def receive(self, fake, count: int) -> None:
        socket = self._get_websocket(shard_id=0)
        last = socket.sequence + count
        for _ in range(count):
            fake.control("send", kind="message", guild=1)
        await until(lambda: socket.sequence == last)


@in_loop
async def test_a_lapsed_lease_holds_events_and_handles_them_in_order_after_a_renewal(fake, monkeypatch):
    monkeypatch.setattr(inbox, "BATCH_EVENTS", 3)
    async with (script := Script()).bot() as bot:
        for count in (0, 10):
            await script.lapse(bot)
            await bot.receive(fake, 10)
            assert len(bot.handled) == bot.raw_count == count
            script.status = 204
            await until(lambda count=count: len(bot.handled) == count + 10)
    assert bot.handled == list(range(1, 21)) and bot.raw_count == 20
    assert script.requests.count("/identify") == 1 and script.requests[-1] == "/handover"


@pytest.mark.parametrize("end", ["404", "timeout", "overflow", "shutdown"])
@in_loop
async def test_held_events_are_neither_handled_nor_handed_over_if_the_lease_is_not_renewed(fake, monkeypatch, end):
    monkeypatch.setattr(inbox, "HELD_EVENTS_MAX", 5)
    async with (script := Script()).bot() as bot:
        await script.lapse(bot)
        await bot.receive(fake, 6 if end == "overflow" else 5)
        if end == "404":
            script.status = 404
        elif end == "timeout":
            bot.lease.ends_at = now() - 49.9
        elif end == "shutdown":
            await bot.close()
        await until(lambda: "/disconnect" in script.requests and not fake.live())
        assert not (bot.handled or bot.guilds or bot.shards or bot.is_ready())
    assert "/handover" not in script.requests


@in_loop
async def test_a_session_is_not_handed_over_while_an_event_waits_for_its_guild(fake, monkeypatch):
    monkeypatch.setattr(draining, "HANDLER_SECONDS", 0.1)
    async with (first := Script()).bot():
        pass
    fake.control("set", json={"guild_status": 400})
    second = Script(first.bodies[-1])
    second.turn_status = 503
    async with second.bot() as bot:
        await bot.receive(fake, 1)
        await until(lambda: "/identify" in second.requests)
    assert bot.handled == [] and second.requests[-1] == "/disconnect"


@in_loop
async def test_a_spare_with_a_refused_token_reports_it(fake):
    async with (script := Script()).open() as opened:
        with pytest.raises(discord.LoginFailure):
            await rollcall_discord.start(Bot(), "wrong", Sidecar("SECRET", opened.url))
    assert script.bodies[-1]["close_code"] == 4004 and script.requests[-1] == "/disconnect"


@in_loop
async def test_the_set_up_of_a_class_knows_its_shard(fake):
    seen = []

    class Late(Bot):
        async def setup_hook(self) -> None:
            seen.append((self.lease.shard_id, self.shard_ids, self.shard_count))
            await self.close()
    async with Script().open() as opened:
        await rollcall_discord.start(Late, TOKEN, Sidecar("SECRET", opened.url))
    assert seen == [(0, [0], 1)]


@in_loop
async def test_a_late_204_neither_renews_a_lapsed_lease_nor_lets_it_identify():
    async with (late := Answers(answer(204, Rollcall_Run_Seconds="0.05"), after=0.1)).open() as sidecar:
        shard = lease(0)
        shard.hold_seconds = 50
        identifying = asyncio.create_task(sidecar.identify(shard))
        await sidecar.beat(shard)
        assert shard.is_over() and not shard.is_lost() and late.requests == ["/beat"] and not identifying.done()


@pytest.mark.parametrize("opts_in", [True, False])
@in_loop
async def test_each_lifeline_is_opened_once_and_stays_open_until_the_shard_is_given_back(opts_in):
    name, lines = f"test {uuid.uuid4()}", []
    offers = [f"A @{name}", f"A @{name}", f"B @{name}-remote", "nonsense", f"C @{name}", f"A @{name}"]
    beats = Answers(*(answer(204, Rollcall_Lifeline=offer, **FOR_A_MINUTE) for offer in offers))
    server = await asyncio.start_unix_server(lambda *streams: lines.append(streams), "\0" + name)
    async with beats.open() as sidecar:
        sidecar.lifelines, shard = opts_in, lease()
        for _ in offers:
            assert await sidecar.beat(shard)
        gc.collect()
        await sidecar.beat(shard)
        assert [await reader.readline() for reader, _ in lines] == ([b"A\n", b"C\n"] if opts_in else [])
        assert not any(reader.at_eof() for reader, _ in lines)
        await sidecar.disconnect(shard)
        assert not any([await reader.read() for reader, _ in lines])
    server.close()


@in_loop
async def test_beats_move_to_the_next_sidecar_and_return_when_the_first_works(monkeypatch):
    monkeypatch.setattr(addresses, "RETURN_SECONDS", 0)
    home, accepted = Answers(), answer(204, **FOR_A_MINUTE)
    async with home.open() as first, Answers(accepted).open() as second, \
            Sidecar("SECRET", f"{first.url}, {second.url}") as sidecar:
        for _ in range(2):
            home.answers = [answer(503)]
            assert [await sidecar.beat(lease()) for _ in range(3)] == [False, True, True] and sidecar.url == second.url
            home.answers = [accepted]
            while sidecar.url != first.url:
                assert await sidecar.beat(lease())


@in_loop
async def test_a_quoted_secret_still_works_with_a_node_that_expects_the_quotes(monkeypatch):
    class Literal(Answers):
        async def handle(self, request):
            return granted() if request.headers["Authorization"] == '"abc"' else answer(403, Retry_After="0")
    async with Literal().open() as opened:
        monkeypatch.setenv("ROLLCALL_URL", opened.url)
        monkeypatch.setenv("SECRET_KEY", '"abc"')
        async with Sidecar.from_environment() as sidecar:
            assert (await sidecar.connect()).shard_id == 3
