"""Keeps a bot's `shards`, readiness and cache in line with the connections that come and go under it."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from discord.gateway import DiscordWebSocket

from .connection import Connection, Role
from .duplicates import Duplicates
from .events import Event
from .members import MemberRequests
from .voice import Voices

if TYPE_CHECKING:
    from .client import Client


class MixedCount(int):
    """The number of shards in discord.py's cache while the connections have several.

    `Guild.shard_id` divides by it. No one number would give each guild the shard that runs it, so `shard_of` does.
    """

    shard_of: Callable[[int], int | None]

    def __rmod__(self, number: int) -> int:
        shard_id = self.shard_of(number << 22)
        return number % int(self) if shard_id is None else shard_id


class ShardTable:
    """All connections of the process."""

    def __init__(self, bot: Client) -> None:
        self.bot = bot
        self.logged_in = asyncio.Event()
        self.duplicates = Duplicates()
        self.members = MemberRequests(bot, self.connections_of)
        self.voices = Voices(bot)
        self.is_muted = False
        """While set, the bot dispatches nothing, so that an event only updates the cache."""
        self._connections: list[Connection] = []
        self._owes_ready = False

    def add(self, connection: Connection) -> None:
        self._connections.append(connection)
        self.publish()

    def remove(self, connection: Connection) -> None:
        """Also forgets the guilds that no other connection keeps up to date."""
        if connection not in self._connections:
            return
        self._connections.remove(connection)
        state = self.bot._connection
        for guild in list(state.guilds):
            if connection.covers(guild.id) and not any(other.covers(guild.id) for other in self._connections):
                state._remove_guild(guild)
        if state._messages is not None:
            kept = (each for each in state._messages if each.guild is None or state._get_guild(each.guild.id))
            state._messages = deque(kept, maxlen=state.max_messages)
        self.cancel_member_requests(connection)
        self.voices.forget(connection)
        self.publish()

    def cancel_member_requests(self, connection: Connection) -> None:
        """An ended session answers none, and discord.py would never ask for those guilds again."""
        self.members.cancel(lambda guild_id: connection.covers(guild_id) and not self.is_shared(connection, guild_id))

    def is_shared(self, connection: Connection, guild_id: int | None) -> bool:
        """Whether another connection of this process gets the guild's events, too."""
        return any(other.shard_count != connection.shard_count and other.covers(guild_id) for other in self._connections)

    def connections_of(self, guild_id: int) -> list[Connection]:
        """First those that handle the guild's events, and of these the one that will last."""
        ranks = {Role.ACTIVE: 0, Role.RETIRING: 1}
        return sorted((each for each in self._connections if each.covers(guild_id)),
                      key=lambda each: (ranks.get(each.role, 2), -each.shard_count))

    def websocket(self, guild_id: int) -> DiscordWebSocket:
        for connection in self.connections_of(guild_id):
            if connection.ws is not None:
                return connection.ws
        raise KeyError(f"This process has no connection for guild {guild_id}")

    def publish(self) -> None:
        """Updates the bot after a connection has changed its role or its socket."""
        bot: Any = self.bot
        leading = [each for each in self._connections if each.role in (Role.ACTIVE, Role.STANDBY)]
        active = [each for each in leading if each.role is Role.ACTIVE]
        bot.leases = tuple(each.lease for each in sorted(leading, key=lambda each: each.id))
        bot.shard_ids = bot._connection.shard_ids = [lease.shard_id for lease in bot.leases]
        if leading:
            bot.lease = bot.leases[0]
            bot.shard_count = bot._connection.shard_count = min(each.shard_count for each in active or leading)
            if any(each.shard_count != bot.shard_count for each in self._connections):
                bot._connection.shard_count = mixed = MixedCount(bot.shard_count)
                mixed.shard_of = lambda guild_id: next((each.id for each in self.connections_of(guild_id)), None)
        retiring = [each for each in self._connections if each.role is Role.RETIRING]
        bot._AutoShardedClient__shards = {each.id: each for each in retiring + active if each.ws is not None}
        if not active:
            bot._ready.clear()
        elif self._owes_ready and all(each.is_ready for each in active):
            self._owes_ready = False
            bot._handle_ready()
            bot.dispatch("ready")

    def announce(self, name: str, *arguments: object) -> None:
        """Dispatches an event about a connection. `ready` follows `shard_ready` once no shard is still starting."""
        self.bot.dispatch(name, *arguments)
        if name == "shard_ready":
            self._owes_ready = True
            self.publish()

    def deliver(self, event: Event, *, is_muted: bool = False) -> None:
        """Lets discord.py update its cache, and start the bot's handlers."""
        self.is_muted = is_muted
        try:
            if event.raw is not None:
                self.bot.dispatch("socket_raw_receive", event.raw)
            self.bot.dispatch("socket_event_type", event.name)
            if parse := self.bot._connection.parsers.get(event.name):
                parse(event.data)
        finally:
            self.is_muted = False
