"""Follows the guilds and members that a shard gets after READY, and asks again for those that are refused or lost."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable
from typing import Any

from .marks import REPLIES

REQUEST_MEMBERS = 8
GUILD_SECONDS = 5
"""A guild in an outage comes much later, as an ordinary event."""
MEMBERS_SECONDS = 90
"""Libraries pause for a minute when they have sent their share of commands."""
LIBRARY_SECONDS = 1
"""In a new session, most libraries ask for the members of a guild again by themselves."""


class Loading:
    """Of one shard."""

    def __init__(self) -> None:
        self.send: Callable[[dict[str, Any]], Awaitable[object]] | None = None
        """Repeats a request through the library, which keeps to Discord's limit."""
        self.is_connected = False
        self.is_library_ready = False
        self.is_over = False
        self._missing: set[str] = set()
        self._without_members: set[str] = set()
        self._initial: set[str] = set()
        """The guilds of READY. A large bot joins others so often that a wait for their members might never end."""
        self._requests: dict[str, dict[str, Any]] = {}
        self._answered: dict[str, dict[str, Any]] = {}
        self._has_asked = False
        self._progress_at = 0.0
        self._retries: set[asyncio.Task[None]] = set()

    def guilds_left(self) -> int:
        """Zero once the library is ready, and has all that it has asked for."""
        silence = time.monotonic() - self._progress_at if self.is_connected else 0
        lacks_members = not self._initial.isdisjoint(self._requests)
        if self.is_over or self.is_library_ready and not (
                self._missing and silence < GUILD_SECONDS or lacks_members and silence < MEMBERS_SECONDS):
            return 0
        return max(len(self._without_members if self._has_asked else self._missing), 1)

    def awaits(self, guild_id: str) -> bool:
        return guild_id in self._requests

    def on_command(self, command: dict[str, Any]) -> str | None:
        """Returns the guild's id if this is a request that will be repeated until its members have come."""
        if command["op"] == REQUEST_MEMBERS:
            request = command["d"]
            if not (any(map(request.get, ("query", "user_ids", "limit"))) or isinstance(request["guild_id"], list)):
                guild_id = str(request["guild_id"])
                self._requests[guild_id] = command
                self._has_asked, self._progress_at = True, time.monotonic()
                return None if self.is_over else guild_id  # After the load, only a refusal repeats it.
        return None

    def take(self, name: str, data: Any) -> bool:
        """Returns whether the event belongs to this connection alone, so that no other process handles it."""
        if name == "READY":
            self._missing = {guild["id"] for guild in data["guilds"]}
            # The guilds of a new session replace the cached ones, with their members.
            asked = {} if self.is_over else self._answered | self._requests
            self._requests = {guild_id: asked[guild_id] for guild_id in self._missing & asked.keys()}
            self._initial, self._without_members, self._answered = set(self._missing), set(self._missing), {}
            self.is_connected, self.is_over = True, False
            for retry in self._retries:
                retry.cancel()
        elif name == "RESUMED":
            self.is_connected = True
            for guild_id in () if self.is_over else self._requests:
                self.ask_again(guild_id)
        elif name in ("GUILD_CREATE", "GUILD_DELETE") and data["id"] in self._missing:
            self._missing.remove(data["id"])
            self.ask_again(data["id"], LIBRARY_SECONDS)
        elif name == "GUILD_MEMBERS_CHUNK":
            if data["chunk_index"] + 1 >= data["chunk_count"] and (command := self._requests.pop(data["guild_id"], None)):
                self._answered[data["guild_id"]] = command
                self._without_members.discard(data["guild_id"])
        elif name == "RATE_LIMITED":
            # Discord sends the members of a guild once in 30 s, and the former process may have asked.
            self.ask_again(data["meta"].get("guild_id"), data["retry_after"] + 0.1)
        else:
            return name in REPLIES
        self._progress_at = time.monotonic()
        return True

    def ask_again(self, guild_id: str, seconds: float = 0) -> None:
        """Repeats the guild's open request, unless it is answered or replaced first."""
        async def ask(command: dict[str, Any]) -> None:
            await asyncio.sleep(seconds)
            with contextlib.suppress(Exception):  # Each library has its own error for a closed connection.
                if self.send is not None and self.is_connected and self._requests.get(guild_id) is command:
                    await self.send(command)

        if self.awaits(guild_id):
            self._retries.add(retry := asyncio.create_task(ask(self._requests[guild_id])))
            retry.add_done_callback(self._retries.discard)
