"""Delays a call to all processes until it can reach the right ones (docs/bots/calls.md, Calls at a start)."""

from __future__ import annotations

import asyncio
import contextlib
import math
import time

from . import handlers
from .delivery import Delivery
from .together import CallError, Peers

START_SECONDS = 30
"""A process counts as starting for so long after it has become active, and in its ready handlers."""
STALL_SECONDS = 180
"""If no further shard comes up for so long, the call goes to those that are there."""
ACTIVE_POLL_SECONDS, POOL_POLL_SECONDS = 0.05, 0.5
PROBE = "rollcall:ready"


class Broadcasts:
    def __init__(self, delivery: Delivery, peers: Peers, shard_count: int) -> None:
        self._gates, self._peers = delivery.gates, peers
        self._began_as_standby = peers.is_standby
        self._awaits_pool = shard_count - 1 in self._gates

    async def wait(self) -> None:
        if handlers.is_own.get() or asyncio.current_task() in self._peers._served_calls:
            return  # A user or another process is waiting.
        if not any(gate.has_had_session for gate in self._gates.values()):
            # The library connects only after the bot's set-up, which may be the caller.
            if self._began_as_standby:
                raise CallError("missing", "A standby cannot call all processes before it has connected. "
                                "Call them from a ready handler.", missing=list(self._gates))
            return
        handler = handlers.current().task
        is_starting = handler in handlers.of_start or time.monotonic() < self._peers._first_active_at + START_SECONDS
        if self._began_as_standby or self._awaits_pool:
            await self._wait_until_active(handler)
        if is_starting:
            await self._wait_for_pool()

    async def _wait_until_active(self, handler: asyncio.Future[object] | None) -> None:
        while self._peers._first_active_at == math.inf:
            # The switch must not wait for a task that waits for the switch.
            for task in filter(None, (handler, asyncio.current_task())):
                handlers.of_start.discard(task)
                self._peers._waiters.discard(task)
            await asyncio.sleep(ACTIVE_POLL_SECONDS)

    async def _wait_for_pool(self) -> None:
        fewest, progress_at = math.inf, time.monotonic()
        while self._awaits_pool:
            with contextlib.suppress(CallError):
                # No process needs a handler for this: `no_handler` also shows that it takes calls.
                answer = await self._peers._ask({"type": "call", "name": PROBE, "timeout": 5}, None, 5)
                if len(answer["missing"]) < fewest:
                    fewest, progress_at = len(answer["missing"]), time.monotonic()
            if not fewest or time.monotonic() > progress_at + STALL_SECONDS:
                self._awaits_pool = False
            else:
                await asyncio.sleep(POOL_POLL_SECONDS)
