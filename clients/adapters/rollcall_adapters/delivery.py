"""Takes gateway events through the gates to the library, for as long as the lease lasts."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import logging
import math
import time
from collections.abc import Callable, Iterable
from typing import Any

from . import handlers
from .clicks import Predecessor, Successor
from .gate import OPEN, Event, Gate, Phase
from .marks import UNMARKED, Guesses, guild_of, keys_of, message_key_of, snapshot_of, time_of
from .outcomes import Outcomes
from .waiters import Offer, click_in, current_offer

BATCH_EVENTS = 100
APPLICATION_COMMAND = 2

log = logging.getLogger("rollcall_adapters")


class Delivery:
    def __init__(self, shard_ids: Iterable[int], is_standby: bool) -> None:
        self.gates = {shard_id: Gate(is_standby, lambda: time.monotonic() * 1000) for shard_id in shard_ids}
        self.guesses = Guesses()
        self.outcomes = Outcomes()
        self.has_stale_voice = False
        """True from a return until it restores. Its voice clients would fight the successor's for their channels."""
        self.restoring: set[int] = set()
        """The shards whose events wait for the bot to restore its state."""
        self.given_way: set[int] = set()
        """The shards whose events only update the cache, because another process answers there."""
        self.on_own_event: Callable[[int, str, dict[str, Any]], asyncio.Future[bool] | None] | None = None
        """If the library must get the event late, the result tells then whether it is still this process's."""
        self.predecessor: Predecessor | None = None
        self.successor: Successor | None = None
        self.loop: asyncio.AbstractEventLoop | None = None
        """The bot's, if known. To ask asyncio for it costs a system call."""
        self._pauses: dict[int, asyncio.Task[None]] = {}
        self._lease = (math.inf, math.inf)
        self._is_revoked = False

    def has_lease(self) -> bool:
        """One clock counts a suspend, and the other cannot be set back."""
        return not self._is_revoked and time.time() < self._lease[0] and time.monotonic() < self._lease[1]

    def is_open(self, shard_id: int) -> bool:
        return (self.gates[shard_id].phase is OPEN and shard_id not in self.restoring and shard_id not in self.given_way
                and self.has_lease())

    def holds_voice(self, shard_id: int) -> bool:
        """Whether another process may have the shard's voice connections."""
        phase = self.gates[shard_id].phase
        return self.has_stale_voice or (not self._has_shard(shard_id) if phase is Phase.OPEN else phase is not Phase.STANDBY)

    def renew(self, until: float, monotonic: float) -> None:
        self._lease = (until, monotonic)
        self.drain()

    def give_way(self, shard_id: int) -> None:
        self.given_way.add(shard_id)
        self.gates[shard_id].disown_held()
        self._drain(shard_id)

    def revoke(self) -> None:
        """Ends the lease for good. Any thread may call this."""
        self._is_revoked = True

    def receive(self, shard_id: int, name: str, data: Any, deliver: Callable[..., object],
                arguments: tuple[Any, ...] = ()) -> None:
        """`deliver(*arguments)` hands the event to the library. If that happens at once, the library also gets its error."""
        gate = self.gates[shard_id]
        if gate.is_replaying:
            self.guesses.expect_backlog()
        if name in UNMARKED and not gate.is_guessing and gate.passes(None) and self.is_open(shard_id):
            handlers.passing.run(self.loop, deliver, arguments)
            return
        data = data if isinstance(data, dict) else {"d": data}
        guild, at = guild_of(name, data), time_of(name, data)
        guess = self.guesses.time_for(guild, at) if at is not None or gate.is_guessing else None
        if gate.passes(guess) and self.is_open(shard_id) and _note(gate, name, data, guild, at):
            if not self._postpone(shard_id, name, data, deliver, arguments):
                if name == "INTERACTION_CREATE":
                    self._count(data)
                handlers.passing.run(self.loop, deliver, arguments)
            return
        is_counted = name == "INTERACTION_CREATE" and gate.is_empty and self.is_open(shard_id)
        content = (contextvars.copy_context(), name, data, functools.partial(deliver, *arguments), is_counted)
        gate.receive(Event(content, guild, at, keys_of(name, data), guess or self.guesses.time_for(guild, at)))
        self._drain(shard_id)

    def receive_own_voice(self, shard_id: int, name: str, deliver: Callable[[], object]) -> None:
        """These events answer one process's command. They get no key, because a standby's join looks like the former one."""
        def deliver_unless_finished() -> None:
            # Libraries tell their voice clients even if muted, and those would fight the standby for the channel.
            if gate.phase is not Phase.FINISHED and not self.has_stale_voice and shard_id not in self.given_way:
                deliver()

        if self.has_stale_voice:
            return
        gate, context = self.gates[shard_id], contextvars.copy_context()
        if gate.phase is Phase.STANDBY or shard_id in self.restoring:
            context.run(_deliver, name, deliver, shard_id in self.restoring)
        elif gate.is_empty and self.is_open(shard_id):
            handlers.run_as_own(deliver)
        else:
            gate.receive(event := Event((context, name, {}, deliver_unless_finished, False), guild=0, guessed_time=math.inf))
            event.is_handled = False  # A process that has just come back needs the answers to its joins.
            self._drain(shard_id)

    def drain(self) -> None:
        for shard_id in self.gates:
            self._drain(shard_id)

    def _has_shard(self, shard_id: int) -> bool:
        return shard_id not in self.given_way and self.has_lease()

    def _drain(self, shard_id: int) -> None:
        if shard_id in self._pauses:
            return
        has_given_way = shard_id in self.given_way
        events = self.gates[shard_id].drain(has_given_way or self.is_open(shard_id))
        for count, ((context, name, data, deliver, is_counted), is_own) in enumerate(events, 1):
            if is_own and not has_given_way:
                context.run(self._handle, shard_id, name, data, deliver, is_counted)
            elif self.gates[shard_id].phase is Phase.FINISHED and not has_given_way:
                context.run(self._offer, name, data, deliver)
                if handlers.of_events:
                    self._pauses[shard_id] = asyncio.create_task(self._drain_after_waiters(shard_id))
                    return
            elif name != "INTERACTION_CREATE":  # Libraries answer these without dispatching them.
                context.run(_deliver, name, deliver, False)
            if count == BATCH_EVENTS:
                asyncio.get_running_loop().call_soon(self._drain, shard_id)
                return

    async def _drain_after_waiters(self, shard_id: int) -> None:
        try:
            await handlers.let_waiters_run()
        finally:
            del self._pauses[shard_id]
        self._drain(shard_id)

    def _handle(self, shard_id: int, name: str, data: dict[str, Any], deliver: Callable[[], object],
                is_counted: bool) -> None:
        if not self._postpone(shard_id, name, data, deliver):
            if is_counted:
                self._count(data)
            _deliver(name, deliver, True)

    def _count(self, interaction: dict[str, Any]) -> None:
        """Takes only one that has not waited, because any other may expire through no fault of the bot."""
        if interaction.get("type") == APPLICATION_COMMAND:
            self.outcomes.on_command(int(interaction["id"]), needs_answer=True)

    def _postpone(self, shard_id: int, name: str, data: dict[str, Any], deliver: Callable[..., object],
                  arguments: tuple[Any, ...] = ()) -> bool:
        """Takes an own event. Returns False if the caller must deliver it now."""
        if name == "INTERACTION_CREATE" and self.successor is not None and (click := click_in(name, data)):
            age = (self.guesses.clock() - (time_of(name, data) or 0)) / 1000
            later = functools.partial(_deliver, name, deliver, True, *arguments)
            if self.successor.hold(click, guild_of(name, data), age, later):
                return True  # To lose this click to a predecessor is no sign of a rival.
        if self.on_own_event is not None and (late := self.on_own_event(shard_id, name, data)):
            late.add_done_callback(lambda _: _deliver(name, deliver, True, *arguments) if late.result() else None)
            return True
        return False

    def _offer(self, name: str, data: dict[str, Any], deliver: Callable[[], object]) -> None:
        if name != "INTERACTION_CREATE":
            current_offer.set(Offer())
            _deliver(name, deliver, False)
        elif self.predecessor is not None and (click := click_in(name, data)):
            self.predecessor.offer(click, guild_of(name, data), functools.partial(_deliver, name, deliver, False))


def _note(gate: Gate, name: str, data: dict[str, Any], guild: int, at: int | None) -> bool:
    """Returns False if the event cannot be copied, because the bot's own JSON decoder has made other types."""
    if at is not None:
        gate.note_message(guild, at, message_key_of(data))
    elif name not in UNMARKED:
        try:
            gate.note_other(guild, snapshot_of(name, data))
        except ValueError:
            return False
    return True


def _deliver(name: str, deliver: Callable[..., object], is_own: bool, *arguments: Any) -> None:
    handlers.is_own.set(is_own)
    try:
        handlers.collect(deliver, *arguments)
    except Exception:
        log.exception("Cannot handle the event %s", name)
