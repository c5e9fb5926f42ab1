"""Stops the pings of a process if Discord seems to close connections because of them."""

from __future__ import annotations

import math
from time import monotonic

FIRST_PAUSE_SECONDS = 60
PAUSE_FACTOR = 10
PAUSE_SECONDS_MAX = 86_400
RESET_SECONDS = 3600
"""A close that comes this long after the last pause counts as a first one."""


class PingBackoff:
    def __init__(self) -> None:
        self.has_seen_pong = False
        self._pause_seconds = 0
        self._paused_until = -math.inf

    @property
    def allows_pings(self) -> bool:
        # After a pong, the close may have been a coincidence. Without any, another try would only cost a connection.
        return self._pause_seconds == 0 or self.has_seen_pong and monotonic() >= self._paused_until

    def on_pong(self) -> None:
        self.has_seen_pong = True

    def on_close_after_ping(self) -> None:
        if self.allows_pings:  # Shards that close together count once.
            is_first = monotonic() - self._paused_until > RESET_SECONDS
            longer = min(self._pause_seconds * PAUSE_FACTOR, PAUSE_SECONDS_MAX)
            self._pause_seconds = FIRST_PAUSE_SECONDS if is_first else longer
            self._paused_until = monotonic() + self._pause_seconds
