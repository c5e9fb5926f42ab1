"""Notices a gateway connection whose packets vanish. The libraries need a minute or more for that.

The probe is a WebSocket ping. An extra heartbeat would count against Discord's 120 payloads a minute, and the library would
take its acknowledgement for that of its own heartbeat.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Callable
from typing import Any

TICK_SECONDS = 1.0
"""The probe counts ticks, not time. A blocked event loop or a paused process costs one tick, however long it lasts."""
PING_TICKS = 3
SILENT_TICKS = PING_TICKS + 5
"""Five seconds let TCP repeat a lost ping several times. A busy event loop needs three rounds to get the pong."""


class Probe:
    """Reads an `aiohttp.ClientWebSocketResponse` for the library, and calls `on_change` when `is_silent` has changed."""

    def __init__(self, socket: Any, on_change: Callable[[], None]) -> None:
        self._socket, self._on_change = socket, on_change
        self._quiet_ticks = 0
        self._is_reading = self._answers_pings = False
        self._timer: asyncio.TimerHandle | None = None
        self._pinging: asyncio.Task[None] | None = None
        socket._autoping = False  # Otherwise aiohttp drops the pongs.

    @property
    def is_silent(self) -> bool:
        # Discord does not document pings, and a proxy may drop them. A missing pong means something only after a first one.
        return self._answers_pings and self._quiet_ticks >= SILENT_TICKS

    def start(self) -> None:
        if self._timer is None:
            self._pinging = asyncio.create_task(self._ping())
            self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)

    def stop(self) -> None:
        if self._timer is not None:
            self._timer.cancel()

    async def receive(self, timeout: float | None) -> Any:
        """Returns the next message that is not a ping or a pong. These do not extend the library's timeout."""
        deadline = time.monotonic() + timeout if timeout else None
        while True:
            self._is_reading = True
            try:
                message = await self._socket.receive(timeout)
            finally:
                self._is_reading = False
            if (kind := message.type.name) in ("TEXT", "BINARY", "PING", "PONG"):
                self._on_arrival()
            if kind == "PING":
                await self._socket.pong(message.data)
            elif kind == "PONG":
                self._answers_pings = True
            else:
                return message
            if deadline is not None:
                timeout = max(deadline - time.monotonic(), 0.001)  # For aiohttp, 0 means no timeout.

    def _on_arrival(self) -> None:
        was_silent, self._quiet_ticks = self.is_silent, 0
        if was_silent:
            self._on_change()

    def _tick(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)
        if not self._is_reading:  # Messages may be waiting for the library.
            return
        self._quiet_ticks += 1
        if self._quiet_ticks == PING_TICKS:
            self._pinging = asyncio.create_task(self._ping())
        elif self._quiet_ticks == SILENT_TICKS and self.is_silent:
            self._on_change()

    async def _ping(self) -> None:
        with contextlib.suppress(OSError, RuntimeError):  # The library's reader notices a broken connection.
            await self._socket.ping()
