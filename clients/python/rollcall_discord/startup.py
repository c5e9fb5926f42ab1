"""Loads the guilds that Discord sends after READY.

discord.py's own code for this assumes a fixed list of shards, and would empty guilds that another connection still serves.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

import discord

from .connection import Connection, Role
from .events import Event
from .shard_table import ShardTable
from .sidecar import log


class Startup:
    """The start of one session. `announce` dispatches an event to the bot, when and if the connection's role allows it."""

    def __init__(self, table: ShardTable, connection: Connection, ready: Event, announce: Callable[..., None],
                 on_loaded: Callable[[], None]) -> None:
        self._table, self._connection, self._announce, self._on_loaded = table, connection, announce, on_loaded
        self._state: Any = table.bot._connection
        self._missing = {int(guild["id"]) for guild in ready.data["guilds"]}
        self._without_members: dict[int, discord.Guild] = {}
        self._answers: dict[int, asyncio.Future[Any]] = {}
        self.unannounced: dict[int, discord.Guild] = {}
        """The guilds whose `guild_available` waits for their members."""
        self._progress = asyncio.Event()
        connection.is_ready, connection.guild_count = False, len(self._missing)
        table.cancel_member_requests(connection)
        user: Any = table.bot.user
        user._update(ready.data["user"])
        self._state._users[user.id] = user
        for guild in ready.data["guilds"]:
            if self._state._get_guild(int(guild["id"])) is None:
                self._state._add_guild_from_data(guild)
        self._announce_received(ready)
        announce("connect")
        announce("shard_connect", connection.id)
        self.task = asyncio.create_task(self._finish())

    def load(self, event: Event) -> bool:
        """Loads a guild that READY has listed. Returns False for any other event."""
        if event.name != "GUILD_CREATE" or (guild_id := event.guild_id) is None or guild_id not in self._missing:
            return False
        self._missing.remove(guild_id)
        self._progress.set()
        self._announce_received(event)
        known = self._state._get_guild(guild_id)
        is_served = self._connection.role is not Role.ACTIVE and self._table.is_shared(self._connection, guild_id)
        if event.data.get("unavailable"):
            return True
        is_new = not (is_served and known and not known.unavailable)
        guild = self._state._add_guild_from_data(event.data) if is_new else known
        # Also a guild that is served: its other connection may end before it has asked for the members.
        if self._state._guild_needs_chunking(guild):
            self._without_members[guild_id] = guild
            if is_new:
                self.unannounced[guild_id] = guild
        elif is_new:
            self._announce("guild_available", guild)
        return True

    def incomplete_guilds(self) -> set[int]:
        """Those that have not arrived, or whose members have not."""
        return self._missing | {guild.id for guild in self._without_members.values() if self._lacks_members(guild)}

    def _lacks_members(self, guild: discord.Guild) -> bool:
        answer = self._answers.get(guild.id)
        return not (answer and answer.done()) and self._state._get_guild(guild.id) is not None and not guild.chunked

    def _announce_received(self, event: Event) -> None:
        if event.raw is not None:
            self._announce("socket_raw_receive", event.raw)
        self._announce("socket_event_type", event.name)

    async def _finish(self) -> None:
        await self._wait_for_guilds()
        if self._state._messages:
            self._state._update_message_references()
        self._on_loaded()
        guilds = list(self._without_members.values())
        for guild in guilds:
            if self._lacks_members(guild):
                self._answers[guild.id] = await self._table.members.request(guild, self._connection)
        for guild in guilds:
            if guild.id in self._answers and not await self._table.members.wait(guild, self._answers.pop(guild.id)):
                log.warning("Shard %d did not get the members of guild %d in time", self._connection.id, guild.id)
            del self._without_members[guild.id]
            if self.unannounced.pop(guild.id, None):
                self._announce("guild_available", guild)
        self._connection.is_ready = True
        self._connection.lease._changed.set()  # A restart or a resize waits for this beat.
        self._announce("shard_ready", self._connection.id)

    async def _wait_for_guilds(self) -> None:
        """A guild in an outage comes much later, as an ordinary event."""
        while count := len(self._missing):
            self._progress.clear()
            timer = asyncio.get_running_loop().call_later(self._state.guild_ready_timeout, self._progress.set)
            await self._progress.wait()
            timer.cancel()
            if len(self._missing) == count and not self._connection.lease.is_over():
                self._missing.clear()
