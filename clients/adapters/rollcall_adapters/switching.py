"""This process's steps in a switch or a repair (docs/reference/channel.md, A switch, The way back and Standing aside)."""

from __future__ import annotations

import asyncio
import logging
import math
import os
import time
import traceback
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from . import handlers
from .clicks import Predecessor, Successor
from .delivery import Delivery
from .gate import Phase
from .together import Peers
from .waiters import Views

if TYPE_CHECKING:
    from .gateway import Shard

STEPS = ("close", "reopen", "finish", "switch", "restore", "forget", "begin", "standby")
READY_SECONDS = 30
CATCH_UP_SECONDS, CATCH_UP_SECONDS_MAX = 3, 10
"""A process whose backlog grows must still save within 30 s."""
KEYS_AT_ONCE, KEYS_SECONDS_MAX = 100, 1
"""After that time the rest is computed at once, because each round of an overloaded event loop takes long."""
HANDLER_SECONDS = 0.25
"""For running handlers, before the hooks save."""
WAITER_SECONDS = 0.5
"""For tasks that waited to become active. They may never end, and the held interactions expire after 3 s."""
VOICE_SECONDS = 1
"""For the voice clients of an earlier term to end."""
FINISH_SECONDS_MIN = 1
"""For calls that are on their way."""
RESUME_SECONDS, RESUME_POLL_SECONDS = 20, 0.25
"""A process that wakes may have to resume before it gets its last messages."""
FINISH_POLL_SECONDS = 0.05
TICK_SECONDS, TICK_SECONDS_MAX = 0.01, 0.2

log = logging.getLogger("rollcall_adapters")


async def until(is_done: Callable[[], bool], seconds: float, at_most: float = math.inf) -> bool:
    """A blocked event loop or a paused process costs only a moment of `seconds`, but counts fully for `at_most`."""
    end = time.monotonic() + at_most
    while not is_done() and seconds > 0 and (before := time.monotonic()) < end:
        await asyncio.sleep(TICK_SECONDS)
        seconds -= min(time.monotonic() - before, TICK_SECONDS_MAX)
    return is_done()


@dataclass
class Term:
    """A process stands by, holds its shards, and finishes. If it is called back, a new term begins."""

    successor: Successor
    next_count: int
    """The standbys' number of shards."""
    is_first: bool
    arming: asyncio.Task[None] | None = None
    restoring: asyncio.Task[None] | None = None
    finishing: asyncio.Task[None] | None = None
    is_replaced: bool = False
    """Whether it has lost its shards for good, without a switch."""
    loaded_at: float = math.inf
    guilds_left: int = 1
    """As `exec` knows it."""


class Switching:
    def __init__(self, delivery: Delivery, peers: Peers, shard_count: int, send: Callable[..., None]) -> None:
        self._delivery, self._gates, self._peers = delivery, delivery.gates, peers
        self._shard_count, self._send = shard_count, send
        self.shards: dict[int, Shard] = {}
        self.views = Views()
        self.term = self._new_term(is_first=True)
        self._predecessor = delivery.predecessor = Predecessor(peers, list(self._gates), shard_count, lambda: self.views)

    def prepare(self, is_loaded: bool) -> bool:
        """Call it regularly. Returns whether the process has loaded and, as a standby, holds its events."""
        self._delivery.drain()  # On a quiet shard, an event would be held for longer than its holder remembers it.
        if all(gate.is_armed or gate.phase is not Phase.STANDBY for gate in self._gates.values()):
            return is_loaded
        if is_loaded:
            self.term.arming = self.term.arming or self._peers._spawn(self._arm)
        elif self.term.arming is not None:
            self.term.arming.cancel()
            self.term.arming = None
        return False

    def on_lease(self, message: dict[str, Any], read_at: float) -> None:
        self._delivery.renew(message["until"] / 1000, read_at + message["milliseconds"] / 1000)
        if message["milliseconds"] <= 0:  # Any other lease that is over may have its renewal queued behind it.
            self._peers._notice()
        for shard in self.shards.values():
            if shard.has_voice_to_send:
                self._peers._spawn(shard.send_held_voice)

    def on_skip(self, message: dict[str, Any]) -> None:
        self._gates[message["shard"]].skip(message["from"], message.get("until"))
        self.term.is_replaced |= message.get("until") is None
        # A process that has slept through its absence must end its term, and claim its calls anew.
        self._peers._notice()

    async def on_step(self, message: dict[str, Any]) -> None:
        match message["type"]:
            case "close":
                await self._close(message["shards"], message["limit"], message.get("ages", False))
            case "reopen":
                await self._reopen()
            case "finish":
                await self._finish(None)
            case "switch":
                self._peers._retire()
                await self._peers._save()
                self._send("switched", **{"from": (end := self._delivery.guesses.after_all())})
                await self._finish(end)
            case "restore":
                is_first = not (gate := self._gates[message["shard"]]).has_parts
                gate.restore(message["parts"], message["shards"])
                if is_first:
                    await asyncio.gather(self._catch_up(message["shard"]), self._restore())
                if self._peers._restore_error is not None:
                    traceback.print_exception(self._peers._restore_error)
                    os._exit(1)  # The old process goes on. `close()` could overwrite what it has saved.
                self._send("restored", shard=message["shard"])
            case "forget":
                self._gates[message["shard"]].forget_parts()
            case "begin":
                await self._begin(message["shard"], message["from"])
            case "standby":
                self._stand_by_again()

    def _new_term(self, *, is_first: bool) -> Term:
        self._delivery.successor = Successor(self._peers, lambda: self.views)
        return Term(self._delivery.successor, self._shard_count, is_first)

    def _stand_by_again(self) -> None:
        """This must not wait, because the task for `begin` may be the next to run."""
        for task in filter(None, (self.term.arming, self.term.finishing)):
            task.cancel()
        for gate in self._gates.values():
            gate.stand_by_again()
        self._delivery.has_stale_voice = True
        self._peers._stand_by()
        self.term = self._new_term(is_first=False)
        self._on_gates_changed()

    async def _close(self, count: int, limit: int, with_ages: bool) -> None:
        await self._compute_keys(count, limit)
        await self._catch_up(*self._gates)
        if self.term.is_replaced:
            return
        self.term.next_count = count
        for gate in self._gates.values():
            gate.close()
        self._peers._notice()
        await until(self._is_idle, HANDLER_SECONDS)
        await self._peers._save()
        if self.term.is_replaced:
            return
        # Only now, because the standby counts the ages in a part from its arrival.
        for shard_id, gate in self._gates.items():
            self._send("closed", shard=shard_id, parts=gate.parts(shard_id, self._shard_count, count, limit, with_ages))
        self._send("saved")

    async def _compute_keys(self, count: int, limit: int) -> None:
        """Does most of the work for the parts while the gates are still open."""
        sightings = (each for gate in self._gates.values() for each in gate.to_be_listed(count, limit))
        end = time.monotonic() + KEYS_SECONDS_MAX
        for number, sighting in enumerate(sightings, 1):
            sighting.compute_keys()
            if number % KEYS_AT_ONCE == 0 and time.monotonic() < end:
                await asyncio.sleep(0)

    async def _reopen(self) -> None:
        self.term.next_count = self._shard_count
        for gate in self._gates.values():
            gate.reopen()
        self._on_gates_changed()
        await asyncio.gather(*(shard.send_held_voice() for shard in self.shards.values()))

    async def _finish(self, before: int | None) -> None:
        for gate in self._gates.values():
            gate.finish(before)
        groups = math.gcd(self._shard_count, self.term.next_count)
        successors = {shard for own in self._gates for shard in range(own % groups, self.term.next_count, groups)}
        self.term.finishing = asyncio.current_task()
        async with self._predecessor.finishing(successors):
            self._on_gates_changed()
            await asyncio.sleep(max(FINISH_SECONDS_MIN, *(gate.late_wait / 1000 for gate in self._gates.values())))
            await asyncio.gather(*map(self._read_last_events, self._gates))
            while not self._has_finished():  # `exec` has the deadline.
                await asyncio.sleep(FINISH_POLL_SECONDS)
        self._send("finished")

    def _has_finished(self) -> bool:
        is_drained = all(gate.is_empty for gate in self._gates.values())
        return is_drained and self._is_idle() and not self.views.any_will_time_out()

    async def _read_last_events(self, shard_id: int) -> None:
        may_resume = self.term.is_replaced and self._gates[shard_id].has_had_session
        end = time.monotonic() + RESUME_SECONDS
        while not await self._catch_up(shard_id) and may_resume and time.monotonic() < end:
            await asyncio.sleep(RESUME_POLL_SECONDS)

    async def _arm(self) -> None:
        if self.term.is_first and not await until(lambda: handlers.of_start <= self._peers._waiters, math.inf,
                                                  at_most=READY_SECONDS):
            log.warning("A ready handler still runs after %d s. The standby no longer waits for it.", READY_SECONDS)
        await self._catch_up(*self._gates)
        for gate in self._gates.values():
            gate.is_armed = True

    def _restore(self) -> asyncio.Task[None]:
        """The bot restores once in a term, for all shards."""
        async def restore() -> None:
            if self._delivery.has_stale_voice:
                await self._end_stale_voice()
            await asyncio.gather(self._peers._activate(), until(lambda: not self._peers._waiters, WAITER_SECONDS))

        if self.term.restoring is None:
            self._delivery.restoring = set(self._gates)
            self.term.restoring = self._peers._spawn(restore)
        return self.term.restoring

    async def _end_stale_voice(self) -> None:
        """The hooks can then join as in a new process. The farewells are held, and never sent."""
        endings = [self._peers._spawn(shard.end_voice_client, guild_id)
                   for shard in self.shards.values() for guild_id in shard.lost_voice]
        await until(lambda: all(each.done() for each in endings), VOICE_SECONDS)
        for ending in endings:
            ending.cancel()
        for shard in self.shards.values():
            shard.forget_voice()
        self._delivery.has_stale_voice = False

    async def _begin(self, shard_id: int, at: int) -> None:
        if at == 0:  # The holder may have handled unread events before it died.
            await self._catch_up(shard_id)
        if self._gates[shard_id].phase is Phase.STANDBY:
            self._gates[shard_id].begin(at, self._delivery.guesses.after_all())
            await self._restore()
            self._delivery.restoring.discard(shard_id)
            if at != 0:
                self.term.successor.on_begin()
            self._on_gates_changed()

    async def _catch_up(self, *shard_ids: int) -> bool:
        """Returns whether Discord has answered on all of them."""
        behind = set(shard_ids)

        async def catch_up(shard_id: int) -> None:
            asked_at = time.monotonic() * 1000
            if await self.shards[shard_id].catch_up():
                self._gates[shard_id].on_caught_up(asked_at)
                behind.remove(shard_id)

        answers = [asyncio.create_task(catch_up(shard_id)) for shard_id in shard_ids]
        await until(lambda: all(answer.done() for answer in answers), CATCH_UP_SECONDS, at_most=CATCH_UP_SECONDS_MAX)
        for answer in answers:
            answer.cancel()
        return not behind

    def _is_idle(self) -> bool:
        return not handlers.of_events and not self._peers._served_calls

    def _on_gates_changed(self) -> None:
        self._delivery.drain()
        self._peers._notice()
