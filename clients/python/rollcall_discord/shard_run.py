"""Runs the shard of one lease, from the grant until it is given back."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .connection import Connection, Role
from .draining import finish_handlers, leave_voice
from .events import Event
from .gateway import END_SESSION, KEEP_SESSION, Session
from .guilds import GuildFetcher, Pace
from .inbox import Inbox
from .lease import Lease
from .resizing import LiveResize, State
from .shard_table import ShardTable
from .sidecar import Sidecar
from .watchdog import Watchdog

if TYPE_CHECKING:
    from .cooperation import Cooperation

BANNED = 3429
"""Stands for a ban of this host from Discord's REST API (docs/rest.md)."""


class ShardRun:
    """Connects and beats from its creation. To end it, call `leave` and then `release`."""

    def __init__(self, table: ShardTable, sidecar: Sidecar, lease: Lease, fetch_pace: Pace,
                 on_failure: Callable[[Exception], None], cooperation: Cooperation) -> None:
        self._table, self._bot, self._sidecar, self._on_failure = table, table.bot, sidecar, on_failure
        self.lease, self._cooperation, self._was_ready = lease, cooperation, False
        self._inbox = Inbox(table, lease)
        self._last_details: dict[str, Any] = {}
        self._leaving: asyncio.Task[None] | None = None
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
        return self._was_ready and self._leaving is None and not self.lease.stands_by and not self.lease.is_over()

    def report_ban(self, is_banned: bool) -> None:
        if is_banned and self.lease.gateway_state == "connected":
            self.lease.report("disconnected", BANNED)
        elif not is_banned and self.lease.close_code == BANNED:
            self.lease.report(self._resize.connection.state, self._resize.connection.close_code)

    async def leave(self) -> None:
        """Closes the connections to Discord. The beats go on, because handlers may take some seconds."""
        if self._leaving is None:
            self._leaving = asyncio.create_task(self._leave())
        await asyncio.shield(self._leaving)

    async def release(self) -> None:
        """Gives the shard back."""
        self.abort()
        try:
            if self._handover is None or self.lease.is_over():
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

    def on_opened(self) -> None:
        self._table.publish()

    def on_event(self, connection: Connection, event: Event) -> None:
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
            self._bot, connection.shard_count, pace, on_released=self._inbox.drain,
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
        self._last_details = details
        return details | self._resize.progress() | self._cooperation.beat_fields()

    async def _leave(self) -> None:
        await self._cooperation.peers._settle()
        main = self._resize.connection
        # In these states another connection handles some of the session's events, which the next bot could not know.
        is_split = self._resize.state in (State.STANDING_BY, State.RETIRING)
        hands_over = self._sidecar.hands_over and not is_split and not self.lease.is_over()
        connections = self._resize.close()
        if not self.lease.is_over():
            await leave_voice(self._bot, main)
        await asyncio.gather(*(each.close(KEEP_SESSION if hands_over and each is main else END_SESSION)
                               for each in connections))
        if hands_over:
            await finish_handlers(self._inbox.held_count)
        # Guilds are fetched in any order, so no sequence number separates the handled events from the held ones.
        if hands_over and main.session is not None and self._inbox.held_count() == 0:
            self._handover = {"session_id": main.session.id, "resume_gateway_url": main.session.url,
                              "seq": main.session.sequence, "guild_count": main.guild_count}
        self._inbox.close()
        for connection in connections:
            await leave_voice(self._bot, connection)
        if self.lease.is_lost() and main.role is Role.ACTIVE and main.state == "connected":
            self._table.announce("disconnect")
            self._table.announce("shard_disconnect", main.id)
