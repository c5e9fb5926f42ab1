"""How a bot of the package gets its members and says so, and what it sees of a live resize."""

from __future__ import annotations

import asyncio

import pytest
from discord.gateway import DiscordWebSocket
from discord.state import ConnectionState
from rollcall_discord import resizing

import test_short_leases
from scripted import MusicBot, Orders, seen
from test_short_leases import in_loop, until

fake = test_short_leases.fake


@pytest.mark.parametrize("path", ["start", "handover", "chunk"])
@in_loop
async def test_a_refused_request_for_members_is_repeated(fake, monkeypatch, path):
    monkeypatch.setattr(ConnectionState, "_chunk_timeout", lambda *_: 2)  # `on_ready` must wait beyond that.
    fake.control("set", json={"members": 3, "members_window_ms": 3000 if path == "start" else 1000})
    request_chunks, asked = DiscordWebSocket.request_chunks, set()

    async def after_another_bot(self, guild_id, **options) -> None:
        if guild_id not in asked:
            asked.add(guild_id)
            await request_chunks(self, guild_id, query="", limit=0, nonce="another bot")
        await request_chunks(self, guild_id, **options)

    script = Orders()
    if path == "handover":
        async with script.running(MusicBot(members=True, chunk_guilds_at_startup=False), hands_over=True):
            pass
        script = Orders(script.bodies[-1])
    monkeypatch.setattr(DiscordWebSocket, "request_chunks", after_another_bot)
    async with script.running(bot := MusicBot(members=True, chunk_guilds_at_startup=path != "chunk"), hands_over=True):
        if path == "handover":
            fake.control("send", kind="message", guild=1)
            await until(lambda: bot.guilds and bot.guilds[0].chunked)
        elif path == "chunk":
            await bot.get_guild(1 << 22).chunk()
        assert len(bot.get_guild(1 << 22).members) == 3 and seen(fake, "limited")


@in_loop
async def test_beats_count_the_incomplete_guilds_until_the_bot_is_ready(fake, monkeypatch):
    fake.control("set", json={"members": 3, "guilds": 3})
    request_chunks, allowance = DiscordWebSocket.request_chunks, asyncio.Semaphore(0)

    async def limited(self, *args, **options) -> None:
        await allowance.acquire()
        await request_chunks(self, *args, **options)
    monkeypatch.setattr(DiscordWebSocket, "request_chunks", limited)
    async with (script := Orders()).running(bot := MusicBot(members=True), is_ready=False):
        for count in (3, 2, 1):
            await until(lambda count=count: script.order(bot) or script.loading()[-1:] == [count])
            assert not bot.is_ready() and None not in script.loading()
            allowance.release()
        await until(lambda: script.loading()[-1] is None)
        assert bot.is_ready() and all(guild.chunked for guild in bot.guilds)


@in_loop
async def test_members_keep_loading_after_a_resume(fake, monkeypatch):
    fake.control("set", json={"members": 3})
    request_chunks, failures = DiscordWebSocket.request_chunks, [ConnectionResetError()]

    async def interrupted(self, *args, **options) -> None:
        if failures:
            fake.control("op7", shard=0)
            raise failures.pop()
        await request_chunks(self, *args, **options)
    monkeypatch.setattr(DiscordWebSocket, "request_chunks", interrupted)
    async with Orders().running(bot := MusicBot(members=True)):
        assert [len(guild.members) for guild in bot.guilds] == [3, 3] and seen(fake, "resumed")


@pytest.mark.long
@in_loop
async def test_a_prepared_connection_loads_the_members_that_the_former_has_not(fake, monkeypatch):
    fake.control("set", json={"members": 3, "guilds": 4, "identify_window_ms": 0})
    request_chunks, may_load, available = DiscordWebSocket.request_chunks, asyncio.Event(), []

    async def limited(self, *args, **options) -> None:
        await (may_load if self.shard_count == 2 else asyncio.Event()).wait()
        await request_chunks(self, *args, **options)

    class Listening(MusicBot):
        async def on_guild_available(self, guild) -> None:
            available.append((guild.id >> 22, len(guild.members)))

    monkeypatch.setattr(DiscordWebSocket, "request_chunks", limited)
    async with (script := Orders()).running(bot := Listening(members=True), is_ready=False):
        script.order(bot, switch="prepare 2")
        await until(lambda: len(seen(fake, "ready")) == 2)
        count = len(script.bodies)
        await until(lambda: len(script.bodies) > count + 1)
        assert (script.bodies[-1]["ready_for"], script.bodies[-1]["loading_guilds"]) == (0, 4)
        may_load.set()
        await until(lambda: script.bodies[-1]["ready_for"] == 2)
        assert script.loading()[-1] == 2
        script.order(bot, switch="now")
        await until(lambda: bot.is_ready() and script.loading()[-1] is None)
        assert available == [(0, 3), (2, 3)]


@in_loop
async def test_in_a_live_resize_each_guild_has_a_shard_and_new_voice_connections_stay(fake, monkeypatch):
    monkeypatch.setattr(resizing, "CHANGE_SECONDS", 1)
    monkeypatch.setattr(resizing, "LATE_SECONDS", 0)
    fake.control("set", json={"guilds": 4, "identify_window_ms": 0})
    async with (script := Orders()).running(bot := MusicBot()):
        await bot.join(0)
        await bot.join(1)
        script.order(bot, switch="prepare 2")
        await until(lambda: script.bodies[-1]["ready_for"] == 2)
        script.order(bot, switch="now")
        await until(lambda: bot.shard_count == 2)
        assert [bot.get_shard(guild.shard_id).id for guild in bot.guilds] == [0] * 4
        assert {guild.shard_id for guild in bot.guilds} == bot.shards.keys()
        await bot.join(2)
        await until(lambda: len(bot.guilds) == 2)
        assert bot.story == ["left 0", "left 1"] and [voice.channel.guild.id >> 22 for voice in bot.voice_clients] == [2]
