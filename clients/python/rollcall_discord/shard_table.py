"""Keeps a bot's `shards`, readiness and cache in line with the connections that come and go under it."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import TYPE_CHECKING, Any

from discord.gateway import DiscordWebSocket

from .connection import Connection, Role
from .duplicates import Duplicates
from .events import Event

if TYPE_CHECKING:
    from .client import Client


class ShardTable:
    """All connections of the process."""

    def __init__(self, bot: Client) -> None:
        self.bot = bot
        self.logged_in = asyncio.Event()
        self.duplicates = Duplicates()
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
        self.publish()

    def cancel_member_requests(self, connection: Connection) -> None:
        """An ended session answers none, and discord.py would never ask for those guilds again."""
        requests = self.bot._connection._chunk_requests
        for key, request in list(requests.items()):
            if connection.covers(request.guild_id) and not self.is_shared(connection, request.guild_id):
                requests.pop(key).done()

    def is_shared(self, connection: Connection, guild_id: int | None) -> bool:
        """Whether another connection of this process gets the guild's events, too."""
        return any(other.shard_count != connection.shard_count and other.covers(guild_id) for other in self._connections)

    def websocket(self, guild_id: int) -> DiscordWebSocket:
        for connection in sorted(self._connections, key=lambda each: each.role is not Role.ACTIVE):
            if connection.covers(guild_id) and connection.ws is not None:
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
        bot._AutoShardedClient__shards = {each.id: each for each in active if each.ws is not None}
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
