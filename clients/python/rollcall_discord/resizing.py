"""A process's part in a live resize. docs/reference/writing-a-client.md in Rollcall's repository describes the orders."""

from __future__ import annotations

import asyncio
import enum
from collections.abc import Callable, Coroutine
from typing import Any

from .connection import Connection, Role
from .draining import finish_handlers
from .events import LATE_SECONDS
from .inbox import Inbox
from .lease import Lease, now
from .shard_table import ShardTable
from .sidecar import log

CHANGE_SECONDS = 10
"""From the order to change until the change. Meanwhile the standbys hear of it."""
FAILURE_SECONDS = 60
"""Before another try to prepare a connection. Each one costs an identify."""
ORDER_SECONDS = 60
"""A prepared connection is closed after this time without orders. Then the resize was turned back."""


class State(enum.Enum):
    STANDING_BY = enum.auto()
    """The only connection runs a new shard, and holds its events until it is told when to begin."""
    STEADY = enum.auto()
    """The only connection handles all events."""
    PREPARING = enum.auto()
    """A second connection has the next number of shards, and handles no events."""
    RETIRING = enum.auto()
    """The prepared connection has taken over. The former one still handles late events."""
    DISCARDING = enum.auto()
    """The prepared connection has failed or is not needed, and is being closed."""
    BACKING_OFF = enum.auto()
    """Preparing has failed, and orders are ignored for `FAILURE_SECONDS`."""
    CLOSED = enum.auto()
    """The process is leaving the shard."""


TRANSITIONS = {
    State.STANDING_BY: {State.STEADY},
    State.STEADY: {State.PREPARING},
    State.PREPARING: {State.RETIRING, State.DISCARDING},
    State.RETIRING: {State.STEADY},
    State.DISCARDING: {State.STEADY, State.BACKING_OFF},
    State.BACKING_OFF: {State.STEADY},
    State.CLOSED: set(),
}
"""Every state may also go to CLOSED."""
WITH_SECOND = {State.PREPARING, State.RETIRING, State.DISCARDING}


class LiveResize:
    """The connections of one lease, through any number of resizes.

    An order that does not fit the state is ignored. The coordinator repeats it with each beat.
    """

    def __init__(self, table: ShardTable, inbox: Inbox, lease: Lease, connect: Callable[[int, Role], Connection]) -> None:
        """`connect` starts a connection under a number of shards."""
        self._table, self._inbox, self._lease, self._connect = table, inbox, lease, connect
        self.state = State.STANDING_BY if lease.stands_by else State.STEADY
        self.connection = connect(lease.shard_count, Role.STANDBY if lease.stands_by else Role.ACTIVE)
        """The one that beats describe."""
        self._second: Connection | None = None
        self._work: asyncio.Task[None] | None = None
        """The task of the present state. It never outlives that state."""
        self._switched_at = 0
        self._ordered_at = 0.0

    def progress(self) -> dict[str, int]:
        """The fields of a beat that describe the resize."""
        newest = self._second if self.state is State.PREPARING else self.connection
        assert newest is not None
        is_ready = newest.is_ready and newest.state == "connected"
        return {"max_shards": 0 if self._lease.stands_by else self._lease.shard_count,
                "ready_for": newest.shard_count if is_ready else 0, "switched_at": self._switched_at}

    def loading(self) -> dict[str, int]:
        """The field of a beat that says how many guilds are incomplete, from READY until the shard is ready."""
        connections = self._connections() if self.state is State.PREPARING else [self.connection]
        starting = [each for each in connections if not each.is_ready]
        guilds = {guild_id for each in starting for guild_id in self._inbox.incomplete_guilds(each)}
        is_loading = guilds or any(each.state == "connected" for each in starting)
        return {"loading_guilds": max(1, len(guilds))} if is_loading else {}

    def follow(self, order: str) -> None:
        """Does what the answer to a beat says: `prepare 16`, `now`, `at 1800000000000`, or nothing."""
        word, _, number = order.partition(" ")
        if word:
            self._ordered_at = now()
        if self.state is State.STANDING_BY and word in ("now", "at"):
            self._begin_at(int(number or self.connection.window.clock()))
        elif self.state is State.STEADY and word == "prepare" and int(number) != self.connection.shard_count:
            log.info("Preparing for %s shards", number)
            self._enter(State.PREPARING, self._connect(int(number), Role.PREPARED))
        elif self.state is State.PREPARING:
            assert self._second is not None
            is_outdated = word == "prepare" and int(number) != self._second.shard_count
            if word == "now":
                self._take_over(self._second)
            elif is_outdated or now() - self._ordered_at > ORDER_SECONDS:
                self._enter(State.DISCARDING, self._second, self._close_second())

    def on_second_failed(self, failure: Exception) -> None:
        if self.state is State.PREPARING:
            self._enter(State.DISCARDING, self._second, self._close_second(failure))

    def shut_sockets(self) -> None:
        """Disconnects from Discord. Any thread may call this."""
        for connection in self._connections():
            connection.shut()

    def close(self) -> list[Connection]:
        """Stops following orders. Returns the connections, which the caller closes."""
        self._enter(State.CLOSED, self._second)
        return self._connections()

    def _connections(self) -> list[Connection]:
        return [each for each in (self._second, self.connection) if each is not None]

    def _enter(self, state: State, second: Connection | None = None, work: Coroutine[Any, Any, None] | None = None) -> None:
        if state is not State.CLOSED:
            assert state in TRANSITIONS[self.state], f"{self.state} cannot go to {state}"
            assert (second is not None) == (state in WITH_SECOND)
            assert self.connection.role is Role.ACTIVE and self.connection.shard_count == self._lease.shard_count
        if self._work is not None and self._work is not asyncio.current_task():
            self._work.cancel()
        self.state, self._second = state, second
        self._work = None if work is None else asyncio.create_task(work)

    def _activate(self, connection: Connection, milliseconds: int) -> None:
        self.connection, connection.role = connection, Role.ACTIVE
        self._switched_at = connection.window.begin = milliseconds
        self._lease.stands_by, self._lease.shard_count = False, connection.shard_count
        self._lease.report(connection.state, connection.close_code)
        self._table.publish()

    def _begin_at(self, milliseconds: int) -> None:
        self._activate(self.connection, milliseconds)
        self._enter(State.STEADY)
        self._inbox.begin(self.connection)
        log.info("Shard %d of %d begins", self._lease.shard_id, self._lease.shard_count)

    def _take_over(self, prepared: Connection) -> None:
        former = self.connection
        # The prepared connection has dropped its messages so far, and may be ahead of the former one.
        change_at = max(former.window.clock() + CHANGE_SECONDS * 1000, prepared.window.last_time + 1)
        former.role, former.window.end = Role.RETIRING, change_at
        self._activate(prepared, change_at)
        self._enter(State.RETIRING, former, self._retire(former))
        for guild in self._inbox.unannounced_guilds(former):
            if self._table.is_shared(former, guild.id):
                self._inbox.announce(prepared, "guild_available", guild)
        if not former.is_ready and prepared.is_ready:  # The bot still waits for `on_ready`.
            self._inbox.announce(prepared, "shard_ready", prepared.id)
        log.info("Shard %d goes from %d to %d shards", self._lease.shard_id, former.shard_count, prepared.shard_count)

    async def _retire(self, former: Connection) -> None:
        await asyncio.sleep(CHANGE_SECONDS)
        # Now, because another process may soon join a channel in the same guild, and leaving would end that.
        await asyncio.gather(self._table.voices.leave(former), asyncio.sleep(LATE_SECONDS))
        await finish_handlers(self._inbox.held_count)
        await self._table.voices.leave(former)
        await self._close_second()

    async def _close_second(self, failure: Exception | None = None) -> None:
        assert self._second is not None
        await self._second.close()
        while self._inbox.held_count():  # Held events still need its guilds.
            await asyncio.sleep(0.05)
        self._inbox.forget(self._second)
        self._table.remove(self._second)
        if failure is None:
            self._enter(State.STEADY)
        else:
            self._enter(State.BACKING_OFF, work=self._back_off(failure))

    async def _back_off(self, failure: Exception) -> None:
        log.error("Cannot prepare for more shards. Trying again in %d s", FAILURE_SECONDS, exc_info=failure)
        await asyncio.sleep(FAILURE_SECONDS)
        self._enter(State.STEADY)
