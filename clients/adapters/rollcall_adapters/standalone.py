"""A bot outside `member-agent exec`: the only process, and so its own leader. It is only read, never changed."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

from .loopback import Loopback
from .together import Peers

POLL_SECONDS = 0.1


class Running(NamedTuple):
    """A bot that is ready."""

    loop: asyncio.AbstractEventLoop
    shard_ids: list[int]
    shard_count: int
    count_guilds: Callable[[], int]


Reader = Callable[[Any], Running | None]


def read_discord_py(bot: Any) -> Running | None:
    if not bot.is_ready() or bot.is_closed():
        return None
    shard_ids = list(getattr(bot._connection, "shard_ids", None) or [bot.shard_id or 0])
    return Running(bot.loop, shard_ids, bot.shard_count or 1, lambda: len(bot.guilds))


def read_hikari(bot: Any) -> Running | None:
    tasks = [task for shard in list(bot.shards.values()) if (task := shard._keep_alive_task)]
    if not tasks:
        return None
    return Running(tasks[0].get_loop(), sorted(bot.shards), bot.shard_count, lambda: len(bot.cache.get_guilds_view()))


def read_interactions_py(bot: Any) -> Running | None:
    if not bot._startup or bot.http.closed:  # `is_ready` is false during each reconnect.
        return None
    states = getattr(bot, "_connection_states", None) or [bot._connection_state]
    loop = bot.http._HTTPClient__session._loop
    return Running(loop, [each.shard_id for each in states], bot.total_shards, lambda: len(bot.guilds))


class StandaloneHost:
    name = "standalone"

    def __init__(self) -> None:
        self.read: Callable[[], Running | None] = lambda: None
        self._loopback = Loopback(self, lambda: running.count_guilds() if (running := self.read()) else 0)

    async def connect(self, *, limit: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        return await self._loopback.connect(limit)

    def address(self) -> str:
        return self.name

    def shards(self) -> list[tuple[int, int]]:
        return [(each, running.shard_count) for each in running.shard_ids] if (running := self.read()) else []

    def is_leader(self) -> bool:
        """A bot with fixed shards may have further processes, which must not all run the jobs."""
        return any(shard_id == 0 for shard_id, _ in self.shards())


class StandalonePeers(Peers):
    def __init__(self) -> None:
        super().__init__()
        self.has_bot = False
        self._standalone = StandaloneHost()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._finder: threading.Thread | None = None

    def follow(self, bot: object, read: Reader) -> None:
        self.has_bot, self._standalone.read = True, lambda: read(bot)

    @property
    def is_leader(self) -> bool:
        return self._standalone.is_leader()

    async def _ask(self, fields: dict[str, Any], arguments: Any, seconds: float) -> dict[str, Any]:
        if self._loop is None or not self._loop.is_running():
            self._enter_loop()
        return await super()._ask(fields, arguments, seconds)

    def _begin(self) -> None:
        if self._finder is None:
            self._finder = threading.Thread(target=self._find_loops, name="rollcall-standalone", daemon=True)
            self._finder.start()
        if self._loop is not None and self._loop.is_running():
            super()._begin()

    def _find_loops(self) -> None:
        """A bot registers its timers before it has an event loop. A listener would change the bot, and could be removed."""
        while True:
            with contextlib.suppress(Exception):  # The bot may start or close while this thread reads it.
                if (running := self._standalone.read()) and running.loop is not self._loop:
                    running.loop.call_soon_threadsafe(self._enter_loop)
            time.sleep(POLL_SECONDS)

    def _enter_loop(self) -> None:
        if self._loop is not (loop := asyncio.get_running_loop()):
            self._loop = loop
            self._attach(self._standalone)
