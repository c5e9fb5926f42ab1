"""The way of an event from its connection to the bot.

It waits while the lease has lapsed, while its connection stands by, and while its guild is being fetched, in this order.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from functools import partial

import discord

from .connection import Connection, Role
from .events import TIMED, Event
from .guilds import GuildFetcher
from .lease import Lease, now
from .shard_table import ShardTable
from .sidecar import log
from .startup import Startup

HELD_EVENTS_MAX = 50_000
"""1,000 events a second for the 50 s of a lapse."""
STANDBY_SECONDS = 60
BATCH_EVENTS = 100
"""After so many held events, handlers and beats get their turn."""


class Inbox:
    """The events of one lease."""

    def __init__(self, table: ShardTable, lease: Lease) -> None:
        self._table, self._lease = table, lease
        self.fetcher: GuildFetcher | None = None
        """Set after a handover."""
        self._queue: deque[Callable[[], None]] = deque()
        self._standby_events: deque[tuple[float, Event]] = deque()
        self._standby_announcements: deque[Callable[[], None]] = deque(maxlen=HELD_EVENTS_MAX)
        self._startups: dict[Connection, Startup] = {}
        self._is_draining = False

    def held_count(self) -> int:
        """Without the events of a standby, most of which another bot handles."""
        return len(self._queue) + (self.fetcher.waiting_count + len(self.fetcher.released) if self.fetcher else 0)

    def incomplete_guilds(self, connection: Connection) -> set[int]:
        return startup.incomplete_guilds() if (startup := self._startups.get(connection)) else set()

    def unannounced_guilds(self, connection: Connection) -> list[discord.Guild]:
        return list(startup.unannounced.values()) if (startup := self._startups.get(connection)) else []

    def receive(self, connection: Connection, event: Event) -> None:
        if self._lease.is_lost():
            return
        if self._lease.is_over() and not self._queue:
            log.warning("The lease of shard %d has lapsed. Holding its events until it is renewed", connection.id)
        self._queue.append(partial(self._route, connection, event))
        self.drain()
        if self.held_count() > HELD_EVENTS_MAX:
            log.error("Giving up shard %d: more than %d events are waiting", connection.id, HELD_EVENTS_MAX)
            self._lease.end()
            self._lease._changed.set()

    def announce(self, connection: Connection, name: str, *arguments: object) -> None:
        """Tells the bot about a connection. It hears nothing of the second one in a live resize."""
        announcement = partial(self._table.announce, name, *arguments)
        if connection.role is Role.STANDBY:
            self._standby_announcements.append(announcement)
        elif connection.role is Role.ACTIVE:
            self._queue.append(announcement)
            self.drain()

    def begin(self, connection: Connection) -> None:
        """Handles what a standby has held, now that its window is known."""
        self._queue.extendleft(partial(self._admit, connection, event) for _, event in reversed(self._standby_events))
        self._queue.extendleft(reversed(self._standby_announcements))
        self._standby_announcements.clear()
        self._standby_events.clear()
        self.drain()

    def drain(self) -> None:
        """Handles held events for as long as the lease runs."""
        if not self._is_draining:
            self._is_draining = True
            self._drain_batch()

    def forget(self, connection: Connection) -> None:
        if startup := self._startups.pop(connection, None):
            startup.task.cancel()

    def close(self) -> None:
        self._queue.clear()
        for connection in list(self._startups):
            self.forget(connection)
        if self.fetcher is not None:
            self.fetcher.close()
            self.fetcher = None

    def _drain_batch(self) -> None:
        for _ in range(BATCH_EVENTS):
            released = self.fetcher.released if self.fetcher else None
            # Before each event: a process that was paused finds events that another bot has answered already.
            if not (released or self._queue) or self._lease.is_over():
                self._is_draining = False
                return
            try:
                if released:
                    self._table.deliver(released.popleft())
                else:
                    self._queue.popleft()()
            except Exception:
                log.exception("Cannot handle an event of shard %d", self._lease.shard_id)
        asyncio.get_running_loop().call_soon(self._drain_batch)

    def _route(self, connection: Connection, event: Event) -> None:
        startup = self._startups.get(connection)
        if event.name == "READY":
            self._start_session(connection, event)
        elif event.name == "RESUMED":
            self._table.deliver(event, is_muted=connection.role is not Role.ACTIVE)
            if startup is None and not connection.is_ready:  # A handover has no READY.
                connection.is_ready = True
                self.announce(connection, "connect")
                self.announce(connection, "shard_ready", connection.id)
        elif event.name in ("GUILD_MEMBERS_CHUNK", "RATE_LIMITED"):  # Only the connection that asked gets these.
            if event.name == "RATE_LIMITED":
                self._table.members.on_rate_limited(connection, event.data)
            self._table.deliver(event, is_muted=connection.role is Role.STANDBY)
        elif startup is None or not startup.load(event):
            count_guilds(connection, event)
            if connection.role is Role.STANDBY and not self._has_local_copy(connection, event):
                self._hold_for_standby(connection, event)
            else:
                self._admit(connection, event)

    def _start_session(self, connection: Connection, ready: Event) -> None:
        self.forget(connection)
        fetcher = self.fetcher if connection.role is Role.ACTIVE else None
        if fetcher is not None:
            fetcher.on_identified()
        self._startups[connection] = Startup(
            self._table, connection, ready, partial(self.announce, connection), fetcher.on_loaded if fetcher else self.drain)

    def _hold_for_standby(self, connection: Connection, event: Event) -> None:
        held = self._standby_events
        held.append((now(), event))
        while held[0][0] < now() - STANDBY_SECONDS or len(held) > HELD_EVENTS_MAX // 2:
            self._admit(connection, held.popleft()[1])

    def _has_local_copy(self, connection: Connection, event: Event) -> bool:
        return event.name not in TIMED and self._table.is_shared(connection, event.guild_id)

    def _admit(self, connection: Connection, event: Event) -> None:
        """Handles the event, unless another connection does, here or in another process."""
        duplicates = self._table.duplicates
        if event.name in TIMED:
            is_ours = connection.window.contains(event)
        elif self._has_local_copy(connection, event):
            may_handle = connection.role in (Role.ACTIVE, Role.RETIRING)
            is_ours = duplicates.admit(event, connection.created_at, may_handle=may_handle, expects_copy=True)
        elif connection.window.contains(event):  # A connection that has just closed may have been ahead of this one.
            is_ours = duplicates.admit(event, connection.created_at, may_handle=True, expects_copy=False)
        else:
            return self._table.deliver(event, is_muted=True)
        if is_ours and not (self.fetcher and self.fetcher.hold(event)):
            self._table.deliver(event)


def count_guilds(connection: Connection, event: Event) -> None:
    """The cache cannot tell a shard's number of guilds: it is incomplete after a handover."""
    if connection.guild_count is None:
        return
    if event.name == "GUILD_CREATE" and event.data.get("unavailable") is None:
        connection.guild_count += 1
    elif event.name == "GUILD_DELETE" and not event.data.get("unavailable"):
        connection.guild_count = max(0, connection.guild_count - 1)
