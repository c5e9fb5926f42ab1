"""Fetches guilds after a handover. Discord sends them only after an identify, so a resumed session starts without any."""

from __future__ import annotations

import asyncio
import enum
from collections import deque
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field
from typing import Any

import discord

from .events import Event
from .lease import now
from .shard_table import ShardTable
from .sidecar import log

GUILDS_A_SECOND = 8
"""A guild takes three requests, so this is half of Discord's limit of 50 a second."""
BURST_GUILDS = 50
"""A shard may fetch so many at that rate. After that, it gets its share of the rate among all shards of the pool."""
PATIENCE_SECONDS = 5.0
"""If an event has waited this long, an identify is the faster way to its guild."""
RETRY_SECONDS = 5.0
INTERACTION_SECONDS = 1.5
"""An interaction must be answered in 3 s. It has its own channel, member and permissions, so it does not wait longer."""
NOT_WORTH_A_FETCH = ("PRESENCE_UPDATE", "TYPING_START")
UNKNOWN_GUILD, MISSING_ACCESS = 10004, 50001


class State(enum.Enum):
    FETCHING = enum.auto()
    AWAITING_TURN = enum.auto()
    """Fetching has failed or is too slow. It continues until the shard may identify."""
    LOADING = enum.auto()
    """The shard has identified, and its guilds are arriving."""
    COMPLETE = enum.auto()


@dataclass
class Backlog:
    """The events that wait for one guild."""

    since: float
    events: deque[Event] = field(default_factory=deque)
    interactions: deque[tuple[float, Event]] = field(default_factory=deque)
    """Each with its deadline."""
    fetch: asyncio.Task[None] | None = None


class Pace:
    """A token bucket."""

    def __init__(self, rate: float, burst: float) -> None:
        self._rate, self._burst = rate, burst
        self._full_at = now()

    def has_room(self) -> bool:
        return (self._full_at - now()) * self._rate <= self._burst - 1

    def spend(self) -> None:
        self._full_at = max(self._full_at, now()) + 1 / self._rate


class GuildFetcher:
    """Holds each event until its guild is cached, and then appends it to `released`."""

    def __init__(self, table: ShardTable, shard_count: int, process_pace: Pace, on_released: Callable[[], None],
                 on_fetched: Callable[[discord.Guild], None], identify: Callable[[], None]) -> None:
        self._bot, self._on_released, self._on_fetched, self._identify = table.bot, on_released, on_fetched, identify
        self._members = table.members
        self._cache: Any = table.bot._connection
        self._state = State.FETCHING
        self._paces = (process_pace, Pace(GUILDS_A_SECOND / shard_count, BURST_GUILDS))
        self._backlogs: dict[int, Backlog] = {}
        self._without_threads: set[int] = set()
        self._foreign: set[int] = set()
        """Guilds without the bot. Users who have installed the app send interactions from there."""
        self._tasks: set[asyncio.Task[Any]] = set()
        self._scheduler: asyncio.Task[None] | None = None
        self._paused_until = 0.0
        self.released: deque[Event] = deque()
        self.waiting_count = 0

    def hold(self, event: Event) -> bool:
        """Returns False if the event can be handled now."""
        if self._state is State.COMPLETE or (guild_id := event.guild_id) is None:
            return False
        if event.name == "GUILD_DELETE" or not self._cache._intents.guilds:
            if self._bot.get_guild(guild_id) is None:  # As after READY. discord.py ignores the removal of an unknown guild.
                self._cache._add_guild_from_data({"id": guild_id, "unavailable": True})
            self._drop(guild_id)
            return False
        if event.name == "GUILD_CREATE" or event.name in NOT_WORTH_A_FETCH:
            return False
        if guild_id not in self._backlogs and self._is_cached(guild_id, event):
            return False
        if event.name == "INTERACTION_CREATE" and guild_id in self._foreign:
            return False
        backlog = self._backlogs.setdefault(guild_id, Backlog(now()))
        if event.name == "INTERACTION_CREATE":
            age = max(0, event.arrived_at - event.happened_at) / 1000
            backlog.interactions.append((now() + max(INTERACTION_SECONDS / 3, INTERACTION_SECONDS - age), event))
        else:
            backlog.events.append(event)
        self.waiting_count += 1
        if self._scheduler is None or self._scheduler.done():
            self._scheduler = self._spawn(self._schedule())
        return True

    def on_identified(self) -> None:
        if self._state is not State.COMPLETE:
            self._state = State.LOADING

    def on_loaded(self) -> None:
        self._state = State.COMPLETE
        self._without_threads.clear()
        self._foreign.clear()
        for guild_id in list(self._backlogs):
            self._release(guild_id)
            self._drop(guild_id)  # Without its guild, a message would pass for a direct one.
        self.close()
        self._on_released()

    def close(self) -> None:
        for task in self._tasks:
            task.cancel()

    def _has_guild(self, guild_id: int) -> bool:
        return (guild := self._bot.get_guild(guild_id)) is not None and not guild.unavailable

    def _is_cached(self, guild_id: int, event: Event) -> bool:
        if not self._has_guild(guild_id):
            return False
        if guild_id not in self._without_threads:
            return True
        if (channel_id := event.data.get("channel_id")) is not None:
            return self._cache._get_guild(guild_id).get_channel_or_thread(int(channel_id)) is not None
        return event.name == "THREAD_CREATE" or not event.name.startswith("THREAD_")

    def _release(self, guild_id: int) -> None:
        backlog, before = self._backlogs[guild_id], len(self.released)
        while backlog.events and self._is_cached(guild_id, backlog.events[0]):
            self.released.append(backlog.events.popleft())
        while backlog.interactions and (self._has_guild(guild_id) or backlog.interactions[0][0] <= now()):
            self.released.append(backlog.interactions.popleft()[1])
        self.waiting_count -= len(self.released) - before
        if not backlog.events and self._has_guild(guild_id):
            del self._backlogs[guild_id]

    def _drop(self, guild_id: int) -> None:
        """Stops waiting for a guild. Its interactions can do without it."""
        if backlog := self._backlogs.pop(guild_id, None):
            self.released.extend(event for _, event in backlog.interactions)
            self.waiting_count -= len(backlog.events) + len(backlog.interactions)
            if backlog.fetch is not None:
                backlog.fetch.cancel()

    async def _schedule(self) -> None:
        while self._backlogs:
            for guild_id, backlog in sorted(self._backlogs.items(), key=lambda item: not item[1].interactions):
                self._release(guild_id)
                if guild_id not in self._backlogs:
                    continue
                if now() - backlog.since > PATIENCE_SECONDS:
                    self._give_up(f"an event has waited {PATIENCE_SECONDS:.0f} s")
                if (backlog.fetch is None or backlog.fetch.done()) and self._claim_fetch():
                    backlog.fetch = self._spawn(self._fetch(guild_id))
            self._on_released()
            await asyncio.sleep(0.05)

    def _claim_fetch(self) -> bool:
        if self._state is State.LOADING or now() < self._paused_until or not all(pace.has_room() for pace in self._paces):
            return False
        for pace in self._paces:
            pace.spend()
        return True

    async def _fetch(self, guild_id: int) -> None:
        try:
            await (self._fetch_threads(guild_id) if self._has_guild(guild_id) else self._fetch_guild(guild_id))
        except Exception as error:
            if isinstance(error, discord.HTTPException) and error.code in (UNKNOWN_GUILD, MISSING_ACCESS):
                self._foreign.add(guild_id)
                self._drop(guild_id)
                self._on_released()
            else:
                self._paused_until = now() + RETRY_SECONDS
                self._give_up(repr(error))

    async def _fetch_guild(self, guild_id: int) -> None:
        http = self._bot.http
        data, channels, me = await asyncio.gather(
            http.get_guild(guild_id), http.get_all_guild_channels(guild_id), http.get_member(guild_id, self._cache.self_id))
        if not self._has_guild(guild_id):  # The gateway may have sent it meanwhile.
            guild = self._cache._add_guild_from_data(
                {"member_count": data.get("approximate_member_count"), **data, "channels": channels, "members": [me]})
            self._without_threads.add(guild_id)
            if self._cache._chunk_guilds and not guild.chunked:
                self._spawn(self._members.request(guild))
            self._on_fetched(guild)

    async def _fetch_threads(self, guild_id: int) -> None:
        for thread in (await self._bot.http.get_active_threads(guild_id))["threads"]:
            self._cache._get_guild(guild_id)._store_thread(thread)
        self._without_threads.discard(guild_id)

    def _give_up(self, cause: str) -> None:
        if self._state is State.FETCHING:
            log.warning("Cannot fetch the guilds after the handover: %s. Identifying instead", cause)
            self._state = State.AWAITING_TURN
            self._identify()

    def _spawn(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        self._tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(self._tasks.discard)
        return task
