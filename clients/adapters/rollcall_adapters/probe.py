"""Notices a gateway connection whose packets vanish. The libraries need a minute or more for that.

The probe is a WebSocket ping. Discord does not document pings, so the probe assumes that they may count as payloads
(send_limit.py), or end the connection (ping_backoff.py).
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Callable
from typing import Any

from .ping_backoff import PingBackoff
from .send_limit import SendLimit

DATA = (1, 2)
"""The opcodes of text and binary frames."""
TICK_SECONDS = 1.0
"""The probe counts ticks, not time. A blocked event loop or a paused process costs one tick, however long it lasts."""
PING_TICKS = 3
PONG_TICKS = 5
"""Five seconds let TCP repeat a lost ping several times. A busy event loop needs three rounds to get the pong."""


class Probe:
    """Reads an `aiohttp.ClientWebSocketResponse` for the library, and calls `on_change` when `is_silent` has changed."""

    def __init__(self, socket: Any, limit: SendLimit, backoff: PingBackoff, on_change: Callable[[], None]) -> None:
        self._socket, self._limit, self._backoff, self._on_change = socket, limit, backoff, on_change
        self._quiet_ticks = 0
        self._silent_at_tick = math.inf
        """Finite from a ping until anything arrives."""
        self._has_started = self._is_reading = self._answers_pings = self._awaits_pong = False
        self._timer: asyncio.TimerHandle | None = None
        self._pinging: asyncio.Task[None] | None = None
        self.on_end: Callable[[Any], Any] = lambda message: message
        """Takes the message that ends the connection, or None after an error. Returns what the library gets."""
        socket._autoping = False  # Otherwise aiohttp drops the pongs.

    @property
    def is_silent(self) -> bool:
        # Discord does not document pings, and a proxy may drop them. A missing pong means something only after a first one.
        return self._answers_pings and self._quiet_ticks >= self._silent_at_tick

    @property
    def may_cause_close(self) -> bool:
        """Whether a close at this moment could be Discord's answer to a ping."""
        return self._awaits_pong and not self.is_silent

    def start(self, delay_seconds: float = 0) -> None:
        """A further call replaces the delay."""
        if self._has_started:
            return
        if self._timer is not None:
            self._timer.cancel()
        if delay_seconds:
            self._timer = asyncio.get_running_loop().call_later(delay_seconds, self.start)
        else:
            self._has_started = True
            self._ping_if_due()
            self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)

    def stop(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if self.may_cause_close:
            self._backoff.on_close_after_ping()

    async def receive(self, timeout: float | None = None) -> Any:
        """Returns the next message that is not a ping or a pong. These do not extend the library's timeout."""
        deadline = time.monotonic() + timeout if timeout else None
        while True:
            self._is_reading = True
            try:
                message = await self._socket.receive(timeout)
                if message.type in DATA:
                    if self._quiet_ticks or self._silent_at_tick != math.inf:
                        self._on_arrival()
                    return message
                if (kind := message.type.name) == "PING":
                    await self._socket.pong(message.data)
            except Exception:
                self.on_end(None)
                raise
            finally:
                self._is_reading = False
            if kind not in ("PING", "PONG"):
                return self.on_end(message)
            self._on_arrival()
            if kind == "PONG":
                self._answers_pings, self._awaits_pong = True, False
                self._backoff.on_pong()
            if deadline is not None:
                timeout = max(deadline - time.monotonic(), 0.001)  # For aiohttp, 0 means no timeout.

    def _on_arrival(self) -> None:
        was_silent, self._quiet_ticks, self._silent_at_tick = self.is_silent, 0, math.inf
        if was_silent:
            self._on_change()

    def _tick(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)
        if not self._is_reading:  # Messages may be waiting for the library.
            return
        self._quiet_ticks += 1
        self._ping_if_due()
        if self._quiet_ticks == self._silent_at_tick and self.is_silent:
            self._on_change()

    def _ping_if_due(self) -> None:
        is_first = not (self._answers_pings or self._awaits_pong)
        is_due = is_first or self._quiet_ticks >= PING_TICKS and self._silent_at_tick == math.inf
        if is_due and self._backoff.allows_pings and self._limit.admit_ping():
            self._awaits_pong, self._silent_at_tick = True, self._quiet_ticks + PONG_TICKS
            self._pinging = asyncio.create_task(self._ping())

    async def _ping(self) -> None:
        with contextlib.suppress(OSError, RuntimeError):  # The library's reader notices a broken connection.
            await self._socket.ping()
