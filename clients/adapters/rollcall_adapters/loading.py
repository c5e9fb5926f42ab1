"""Follows the guilds and members that a shard gets after READY, and asks again for those that Discord holds back."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable
from typing import Any

REQUEST_MEMBERS = 8
GUILD_SECONDS = 5
"""A guild in an outage comes much later, as an ordinary event."""
MEMBERS_SECONDS = 90
"""Libraries pause for a minute when they have sent their share of commands."""


class Loading:
    """Of one shard."""

    def __init__(self) -> None:
        self.send: Callable[[dict[str, Any]], Awaitable[object]] | None = None
        """Sends a command through the library, which keeps to Discord's limit."""
        self.is_library_ready = False
        self.is_over = False
        self._missing: set[str] = set()
        self._without_members: set[str] = set()
        self._requests: dict[str, dict[str, Any]] = {}
        self._has_asked = False
        self._progress_at = 0.0
        self._retries: set[asyncio.Task[None]] = set()

    def guilds_left(self) -> int:
        """Zero once the library is ready, and has all that it has asked for."""
        silence = time.monotonic() - self._progress_at
        if self.is_over or self.is_library_ready and not (
                self._missing and silence < GUILD_SECONDS or self._requests and silence < MEMBERS_SECONDS):
            return 0
        return max(len(self._without_members if self._has_asked else self._missing), 1)

    def on_command(self, command: dict[str, Any]) -> None:
        if command["op"] == REQUEST_MEMBERS and not self.is_over:
            request = command["d"]
            if not (request.get("query") or request.get("user_ids") or isinstance(request["guild_id"], list)):
                self._requests[str(request["guild_id"])] = command
                self._has_asked, self._progress_at = True, time.monotonic()

    def take(self, name: str, data: Any) -> bool:
        """Returns whether the event belongs to this connection alone, so that no other process handles it."""
        if name == "READY":
            self._missing = {guild["id"] for guild in data["guilds"]}
            self._without_members, self._requests, self.is_over = set(self._missing), {}, False
            for retry in self._retries:
                retry.cancel()
        elif name in ("GUILD_CREATE", "GUILD_DELETE") and data["id"] in self._missing:
            self._missing.remove(data["id"])
        elif name == "GUILD_MEMBERS_CHUNK":
            if data["chunk_index"] + 1 >= data["chunk_count"] and self._requests.pop(data["guild_id"], None):
                self._without_members.discard(data["guild_id"])
        elif name == "RATE_LIMITED":
            if command := self._requests.get(data["meta"].get("guild_id")):
                self._retries.add(retry := asyncio.create_task(self._ask_again(command, data["retry_after"])))
                retry.add_done_callback(self._retries.discard)
        else:
            return name == "RESUMED"
        self._progress_at = time.monotonic()
        return True

    async def _ask_again(self, command: dict[str, Any], seconds: float) -> None:
        """Discord sends the members of a guild once in 30 s, and the former process may have asked."""
        await asyncio.sleep(seconds + 0.1)
        with contextlib.suppress(Exception):  # Each library has its own error for a closed connection.
            if self.send is not None:
                await self.send(command)
