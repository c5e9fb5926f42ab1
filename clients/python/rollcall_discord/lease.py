"""The right to run a shard, and the clock that measures it."""

from __future__ import annotations

import asyncio
import math
import threading
import time
from dataclasses import dataclass
from typing import Any, Literal

GatewayState = Literal["starting", "connected", "disconnected", "hung"]

_ending = threading.Lock()
"""Keeps the event loop from extending a lease that the watchdog's thread is ending."""


def now() -> float:
    """Seconds on a clock that also counts while the machine is suspended. On Linux, `time.monotonic()` does not."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


@dataclass
class Lease:
    """The right to run a shard until `ends_at`. Each accepted beat extends it. Times are those of `now()`."""

    session_id: str
    """Names the lease in requests to the sidecar. It is not the session at Discord."""
    shard_id: int
    shard_count: int
    identify_at: float
    """The first turn to identify."""
    ends_at: float
    handover: Any = None
    """What the former bot on this shard left for this one, or None."""
    stands_by: bool = False
    """Whether the bot may handle no events yet, because another one still does."""
    order: str = ""
    """What the last answer to a beat told the bot to do, while the number of shards changes."""
    hold_seconds: float = 0.0
    """For so long after `ends_at`, a short lease has only lapsed, and a beat can still renew it. 0 for other leases."""
    leave: str = ""
    """`restart` or `move` if an operator wants the shard back. After 20 s, beats are refused."""

    def __post_init__(self) -> None:
        self.gateway_state: GatewayState | None = None
        """What beats say about the connection to Discord. Set it with `report`."""
        self.close_code: int | None = None
        self.rest_share: float | None = None
        """The requests a second that the last answer to a beat gave this process, if it asked for a share."""
        self._changed = asyncio.Event()

    def report(self, state: GatewayState, close_code: int | None = None) -> None:
        """Sets the state of the connection to Discord. If it has changed, `Sidecar.keep` beats at once.

        Report "starting" first, "connected" on READY and RESUMED, and "disconnected" when the connection fails.
        """
        if (state, close_code) != (self.gateway_state, self.close_code):
            self.gateway_state, self.close_code = state, close_code
            self._changed.set()

    def _is_offline(self) -> bool:
        return self.gateway_state not in (None, "connected")

    async def _wait_for_change(self, seconds: float) -> None:
        timer = asyncio.get_running_loop().call_later(seconds, self._changed.set)
        try:
            await self._changed.wait()
        finally:
            timer.cancel()

    def seconds_left(self) -> float:
        return self.ends_at - now()

    def is_over(self) -> bool:
        """Whether another bot may run the shard. Check this before you handle an event."""
        return self.seconds_left() <= 0

    def is_lost(self) -> bool:
        """Whether it is over for good. If it is over but not lost, it has lapsed: hold the events, and stay connected."""
        return self.seconds_left() + self.hold_seconds <= 0

    def extend(self, ends_at: float) -> None:
        """Does nothing if the lease is lost: the bot may have dropped events, so it must start anew."""
        with _ending:
            if not self.is_lost():
                self.ends_at = ends_at

    def end(self) -> None:
        with _ending:
            self.ends_at = -math.inf
