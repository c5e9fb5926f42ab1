"""Decides when the events of each guild reach one session."""

from __future__ import annotations

import asyncio
import random
import time
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

CYCLE = 2.5
"""A guild stalls once in this multiple of the longest stall. The mean stall is half the longest, so a fifth of the cycle."""
ARRIVAL_SECONDS_MAX = 1.0
"""All guilds of a shard arrive within this time after READY."""


class Delivery:
    """Keeps the order within a guild, except for interactions. Only guilds with waiting events cost memory or a timer."""

    def __init__(self, emit: Callable[[str, Any], Awaitable[None]], skew: float) -> None:
        self._emit, self._skew = emit, skew
        self._seed = random.getrandbits(60)
        self._waiting: dict[int | None, deque[tuple[float, str, Any]]] = {}
        self._arrives_at: dict[int | None, float] = {}
        """The guilds of READY whose GUILD_CREATE has not been sent."""
        self._guild_data: Callable[[int], Any] = lambda _: None
        self._tasks: set[asyncio.Task[None]] = set()

    def send_guilds(self, guilds: list[int], interval: float, data: Callable[[int], Any]) -> None:
        now, interval = time.monotonic(), min(interval, ARRIVAL_SECONDS_MAX / max(len(guilds), 1))
        self._arrives_at = {guild: now + interval * place for place, guild in enumerate(guilds, 1)}
        self._guild_data = data
        self._start(self._send_guilds())

    def delay(self, guild: int | None, event: str, now: float, disorder: float) -> float:
        """The seconds for which an event that happens now must wait."""
        if event == "INTERACTION_CREATE":
            return self._skew
        previous = self._waiting[guild][-1][0] if guild in self._waiting else now
        return max(self._skew, self._stall_left(guild, now, disorder), previous - now, self._arrives_at.get(guild, 0) - now)

    async def send(self, guild: int | None, event: str, data: Any, due: float) -> None:
        keeps_order = event != "INTERACTION_CREATE"
        if keeps_order and guild in self._waiting:
            self._waiting[guild].append((due, event, data))
        elif due <= time.monotonic():
            await self._send_at(guild, due, event, data)
        elif keeps_order:
            self._waiting[guild] = deque([(due, event, data)])
            self._start(self._send_waiting(guild))
        else:
            self._start(self._send_at(guild, due, event, data))

    def _stall_left(self, guild: int | None, now: float, longest: float) -> float:
        """Stalls depend on the time alone, so that the same share of events is late at any rate."""
        if not longest:
            return 0.0
        seed = self._seed + (-1 if guild is None else guild)
        cycle, part = divmod(now / (CYCLE * longest) + random.Random(seed).random(), 1)
        return longest * (random.Random(hash((seed, cycle))).random() - CYCLE * part)

    async def _send_guilds(self) -> None:
        for guild, due in list(self._arrives_at.items()):
            await sleep_until(due)
            await self._send_guild(guild)

    async def _send_guild(self, guild: int | None) -> None:
        if guild is not None and self._arrives_at.pop(guild, None) is not None:
            await self._emit("GUILD_CREATE", self._guild_data(guild))

    async def _send_waiting(self, guild: int | None) -> None:
        waiting = self._waiting[guild]
        while waiting:
            await self._send_at(guild, *waiting[0])
            waiting.popleft()
        del self._waiting[guild]

    async def _send_at(self, guild: int | None, due: float, event: str, data: Any) -> None:
        await sleep_until(due)
        await self._send_guild(guild)
        await self._emit(event, data)

    def _start(self, work: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)


async def sleep_until(due: float) -> None:
    if (seconds := due - time.monotonic()) > 0:
        await asyncio.sleep(seconds)
