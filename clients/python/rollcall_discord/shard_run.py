"""Runs the shard of one lease, from the grant until it is given back."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .connection import Connection, Role
from .draining import finish_handlers
from .events import Event
from .gateway import END_SESSION, KEEP_SESSION, Session
from .guilds import GuildFetcher, Pace
from .inbox import Inbox
from .lease import Lease
from .pausing import Pause
from .resizing import LiveResize, State
from .shard_table import ShardTable
from .sidecar import Sidecar
from .watchdog import Watchdog

if TYPE_CHECKING:
    from .cooperation import Cooperation

BANNED = 3429
"""Stands for a ban of this host from Discord's REST API (docs/bots/rest-limits.md)."""


class ShardRun:
    """Connects and beats from its creation. To end it, call `stop`, `leave` and `release`."""

    def __init__(self, table: ShardTable, sidecar: Sidecar, lease: Lease, fetch_pace: Pace,
                 on_failure: Callable[[Exception], None], cooperation: Cooperation) -> None:
        self._table, self._bot, self._sidecar, self._on_failure = table, table.bot, sidecar, on_failure
        self.lease, self._cooperation, self._was_ready = lease, cooperation, False
        self._inbox = Inbox(table, lease)
        self._last_details: dict[str, Any] = {}
        self._stopping: asyncio.Task[None] | None = None
        self._leaving: asyncio.Task[None] | None = None
        self._pause: Pause | None = None
        self._has_ended_lease = False
        self.handlers_end_at = -math.inf
        """Until then, running handlers may finish."""
        self._handover: dict[str, Any] | None = None
        lease.report("starting")
        self._resize = LiveResize(table, self._inbox, lease, self._connect)
        # A bot with another library may have left something else.
        if isinstance(lease.handover, dict) and {"session_id", "seq"} <= lease.handover.keys():
            self._take_over(lease.handover, fetch_pace)
        else:
            lease.handover = None
        self.beats = asyncio.create_task(self._keep())
        """Ends when the lease is lost."""
        self.asked_to_leave: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def is_serving(self) -> bool:
        """Whether the shard takes calls: from its first readiness on, while no other bot can have it."""
        self._was_ready = self._was_ready or self._resize.connection.is_ready
        return self._was_ready and self._stopping is None and not self.lease.stands_by and not self.lease.is_over()

    def report_ban(self, is_banned: bool) -> None:
        if is_banned and self.lease.gateway_state == "connected":
            self.lease.report("disconnected", BANNED)
        elif not is_banned and self.lease.close_code == BANNED:
            self.lease.report(self._resize.connection.state, self._resize.connection.close_code)

    def is_urgent(self) -> bool:
        return self._pause is not None and self._pause.is_urgent()

    async def stop(self, is_urgent: Callable[[], bool]) -> None:
        """Ends calls, the lead and a resize. Before a handover it also ends the events, and waits for their handlers.

        The connections and the beats go on, because the bot's `close` may need the shard.
        """
        if self._stopping is None:
            self._stopping = asyncio.create_task(self._stop(is_urgent))
            self.beats.add_done_callback(lambda beats: beats.cancelled() or self._begin_leaving())
        await asyncio.shield(self._stopping)

    async def leave(self) -> None:
        """Ends voice, and closes the connections to Discord."""
        await asyncio.shield(self._begin_leaving())

    async def announce_loss(self) -> None:
        """Tells a bot that lives on. Its handlers begin with the lease lost, and the guilds still in the cache."""
        self.beats.cancel()
        self._has_ended_lease = not self.lease.is_over()
        self.lease.end()
        self._table.announce("disconnect")
        self._table.announce("shard_disconnect", self.lease.shard_id)
        await asyncio.sleep(0)

    async def release(self) -> None:
        """Gives the shard back."""
        self.abort()
        try:
            if self._handover is None or self.lease.is_over() and not self._has_ended_lease:
                await self._sidecar.disconnect(self.lease)
            else:
                await self._sidecar.handover(self.lease, self._handover)
        finally:
            self.lease.end()

    def abort(self) -> None:
        """Makes sure that the shard no longer runs, also if `leave` was interrupted."""
        self.beats.cancel()
        self._inbox.close()
        for connection in self._resize.close():
            connection.abort()
            self._table.remove(connection)

    def on_opened(self, connection: Connection) -> None:
        self._table.voices.watch(connection)
        self._table.publish()

    def on_event(self, connection: Connection, event: Event) -> None:
        if self._pause is not None and connection is self._resize.connection:
            self._pause.receive(event)
        else:
            self._inbox.receive(connection, event)

    def on_state(self, connection: Connection) -> None:
        if connection is self._resize.connection:
            self.lease.report(connection.state, connection.close_code)
        if connection.state == "disconnected":
            self._inbox.announce(connection, "disconnect")
            self._inbox.announce(connection, "shard_disconnect", connection.id)
        else:
            self.lease.handover = None

    def on_fatal(self, connection: Connection, error: Exception) -> None:
        if connection is self._resize.connection:
            self._on_failure(error)
        else:
            self._resize.on_second_failed(error)

    def _connect(self, shard_count: int, role: Role) -> Connection:
        connection = Connection(self._bot, self._sidecar, self.lease, shard_count, role, self)
        self._table.add(connection)
        connection.start(self._table.logged_in)
        return connection

    def _take_over(self, handover: dict[str, Any], pace: Pace) -> None:
        connection = self._resize.connection
        connection.session = Session(handover["session_id"], handover["seq"], handover.get("resume_gateway_url"))
        connection.guild_count = count if isinstance(count := handover.get("guild_count"), int) else None
        self._inbox.fetcher = GuildFetcher(
            self._table, connection.shard_count, pace, on_released=self._inbox.drain,
            on_fetched=lambda guild: self._inbox.announce(connection, "guild_available", guild),
            identify=lambda: self._resize.connection.identify_again())

    async def _keep(self) -> None:
        # A hung bot cannot take over in a resize.
        with Watchdog(self._sidecar, self.lease, lambda: self._last_details | self._resize.progress() | {"ready_for": 0},
                      self._resize.shut_sockets):
            await self._sidecar.keep(self.lease, self._details, self._on_renewed)

    def _on_renewed(self, order: str) -> None:
        self._inbox.drain()
        self._resize.follow(order)
        self._cooperation.on_share(self.lease.rest_share)
        if self.lease.leave and not self.asked_to_leave.done():
            self.asked_to_leave.set_result(None)

    def _details(self) -> dict[str, Any]:
        """What each beat says. Figures of the whole process are replaced by those of this shard."""
        details, connection = dict(self._bot.beat_details()), self._resize.connection
        if details.get("guild_count") == len(self._bot.guilds):
            details["guild_count"] = connection.guild_count
        if details.get("latency") == self._bot.latency:
            details["latency"] = connection.ws.latency if connection.ws else math.nan
        self._last_details = details | self._resize.loading()
        return self._last_details | self._resize.progress() | self._cooperation.beat_fields()

    async def _stop(self, is_urgent: Callable[[], bool]) -> None:
        await self._cooperation.peers._settle()
        # In these states another connection handles some of the session's events, which the next bot could not know.
        is_split = self._resize.state in (State.STANDING_BY, State.RETIRING)
        self._resize.close()
        if self._sidecar.hands_over and not is_split and not self.lease.is_over():
            self._pause = Pause(self._table, self._resize.connection)
            self.handlers_end_at = await finish_handlers(self._inbox.held_count, is_urgent)

    def _begin_leaving(self) -> asyncio.Task[None]:
        self._leaving = self._leaving or asyncio.create_task(self._leave())
        return self._leaving

    async def _leave(self) -> None:
        main, connections = self._resize.connection, self._resize.close()
        pause = None if self.lease.is_over() else self._pause
        if not self.lease.is_over():
            await self._table.voices.leave(*connections)
        await asyncio.gather(*(each.close(KEEP_SESSION if pause and each is main else END_SESSION) for each in connections))
        # Guilds are fetched in any order, so no sequence number separates the handled events from the held ones.
        if pause is not None and self._inbox.held_count() == 0:
            self._handover = pause.handover()
        self._inbox.close()
        await self._table.voices.leave(*connections)
