"""A process's part in a live resize. docs/bots.md in Rollcall's repository describes the orders."""

from __future__ import annotations

import asyncio
import enum
from collections.abc import Callable, Coroutine
from typing import Any

from .client import Client, finish_handlers
from .events import LATE_SECONDS
from .lease import Lease, now
from .sidecar import Sidecar, log

CHANGE_SECONDS = 10
"""From the order to change until the change. Meanwhile the standbys hear of it."""
FAILURE_SECONDS = 60
"""Before another try to prepare a bot. Each one costs an identify."""
ORDER_SECONDS = 60
"""A prepared bot is closed after this time without orders. Then the resize was turned back."""


class State(enum.Enum):
    STANDING_BY = enum.auto()
    """The only bot runs a new shard, and holds its events until it is told when to begin."""
    STEADY = enum.auto()
    """The only bot handles all events."""
    PREPARING = enum.auto()
    """A second bot connects with the next number of shards, and holds its events."""
    RETIRING = enum.auto()
    """The prepared bot has taken over. The former one still handles late events."""
    DISCARDING = enum.auto()
    """The prepared bot has failed or is not needed, and is being closed."""
    BACKING_OFF = enum.auto()
    """Preparing has failed, and orders are ignored for `FAILURE_SECONDS`."""
    CLOSED = enum.auto()
    """The process is leaving the shard."""


TRANSITIONS = {
    State.STANDING_BY: {State.STEADY},
    State.STEADY: {State.PREPARING, State.BACKING_OFF},
    State.PREPARING: {State.RETIRING, State.DISCARDING},
    State.RETIRING: {State.STEADY},
    State.DISCARDING: {State.STEADY, State.BACKING_OFF},
    State.BACKING_OFF: {State.STEADY},
    State.CLOSED: set(),
}
"""Every state may also go to CLOSED."""
WITH_SECOND_BOT = {State.PREPARING, State.RETIRING, State.DISCARDING}


class LiveResize:
    """The bots of one lease, through any number of resizes.

    An order that does not fit the state is ignored. The coordinator repeats it with each beat.
    """

    def __init__(self, create_bot: Callable[[], Client], token: str, sidecar: Sidecar, lease: Lease, bot: Client) -> None:
        """`bot` has been started."""
        self._create_bot, self._token, self._sidecar, self._lease = create_bot, token, sidecar, lease
        self.state = State.STANDING_BY if lease.stands_by else State.STEADY
        self.ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when `bot` has ended."""
        self._second: Client | None = None
        self._work: asyncio.Task[None] | None = None
        """The task of the present state. It never outlives that state."""
        self._switched_at = 0
        self._ordered_at = 0.0
        self._put_in_charge(bot)

    def progress(self) -> dict[str, int]:
        """The fields of a beat that describe the resize."""
        newest = self._second if self.state is State.PREPARING else self.bot
        assert newest is not None
        is_ready = newest.is_ready() and newest._gateway_watch.state == "connected"
        return {"max_shards": 0 if self._lease.stands_by else self._lease.shard_count,
                "ready_for": (newest.shard_count or 0) if is_ready else 0, "switched_at": self._switched_at}

    def follow(self, order: str) -> None:
        """Does what the answer to a beat says: `prepare 16`, `now`, `at 1800000000000`, or nothing."""
        word, _, number = order.partition(" ")
        if word:
            self._ordered_at = now()
        if self.state is State.STANDING_BY and word in ("now", "at"):
            self._begin_at(int(number or self.bot._events.clock()))
        elif self.state is State.STEADY and word == "prepare":
            self._prepare(int(number))
        elif self.state is State.PREPARING:
            assert self._second is not None
            is_outdated = word == "prepare" and int(number) != self._second.shard_count
            if word == "now":
                self._take_over(self._second)
            elif is_outdated or now() - self._ordered_at > ORDER_SECONDS:
                self._enter(State.DISCARDING, self._second, self._close_second())

    def shut_sockets(self) -> None:
        """Disconnects both bots from Discord. Any thread may call this."""
        for bot in (self._second, self.bot):
            if bot is not None and hasattr(bot, "_gateway_watch"):  # The second one may not have started yet.
                bot._gateway_watch.shut_socket()

    async def close(self) -> None:
        """Stops following orders, and closes the second bot. The caller closes `bot`."""
        self._enter(State.CLOSED, self._second)
        await self._leave_second()

    def _enter(self, state: State, second: Client | None = None, work: Coroutine[Any, Any, None] | None = None) -> None:
        if state is not State.CLOSED:
            assert state in TRANSITIONS[self.state], f"{self.state} cannot go to {state}"
            assert (second is not None) == (state in WITH_SECOND_BOT)
            assert not self._lease.stands_by and self.bot.shard_count == self._lease.shard_count
        if self._work is not None and self._work is not asyncio.current_task():
            self._work.cancel()
        self.state, self._second = state, second
        self._work = None if work is None else asyncio.create_task(work)

    def _put_in_charge(self, bot: Client) -> None:
        def on_ended(_: object) -> None:
            if bot is self.bot and not self.ended.done():
                self.ended.set_result(None)
        self.bot: Client = bot
        bot._gateway_watch.start_reporting()
        bot._running.add_done_callback(on_ended)

    def _begin_at(self, milliseconds: int) -> None:
        self._lease.stands_by, self._switched_at = False, milliseconds
        self._enter(State.STEADY)
        self.bot._events.begin_at(milliseconds)
        log.info("Shard %d of %d begins", self._lease.shard_id, self._lease.shard_count)

    def _prepare(self, shard_count: int) -> None:
        log.info("Preparing for %d shards", shard_count)
        try:
            bot = self._create_bot()
        except Exception as error:
            self._enter(State.BACKING_OFF, work=self._back_off(error))
        else:
            self._enter(State.PREPARING, bot, self._run_prepared(bot, shard_count))

    async def _run_prepared(self, bot: Client, shard_count: int) -> None:
        failure = None
        try:
            await bot._begin(self._token, self._sidecar, self._lease, shard_count, stands_by=True)
            await asyncio.shield(bot._running)  # A takeover cancels this task, and the bot runs on.
        except Exception as error:
            failure = error
        self._enter(State.DISCARDING, bot, self._close_second(failure))

    def _take_over(self, prepared: Client) -> None:
        former = self.bot
        self._switched_at = former._events.clock() + CHANGE_SECONDS * 1000
        former._events.end = self._switched_at
        former._gateway_watch.stop_reporting()
        self._lease.shard_count = prepared.shard_count or 0
        self._put_in_charge(prepared)
        self._enter(State.RETIRING, former, self._retire())
        prepared._events.begin_at(self._switched_at)
        log.info("Shard %d goes from %d to %d shards", self._lease.shard_id, former.shard_count, prepared.shard_count)

    async def _retire(self) -> None:
        await asyncio.sleep(CHANGE_SECONDS + LATE_SECONDS)
        await finish_handlers()
        await self._close_second()

    async def _close_second(self, failure: Exception | None = None) -> None:
        await asyncio.shield(self._leave_second())  # `close` may cancel this task, and waits for the same.
        if failure is None:
            self._enter(State.STEADY)
        else:
            self._enter(State.BACKING_OFF, work=self._back_off(failure))

    async def _leave_second(self) -> None:
        if (bot := self._second) is not None and hasattr(bot, "_running"):
            try:
                await bot._leave(hands_over=False)
            except Exception:
                bot._gateway_watch.shut_socket()
                log.exception("The bot for %s shards did not close cleanly", bot.shard_count)

    async def _back_off(self, failure: Exception) -> None:
        log.error("Cannot prepare for more shards. Trying again in %d s", FAILURE_SECONDS, exc_info=failure)
        await asyncio.sleep(FAILURE_SECONDS)
        self._enter(State.STEADY)
