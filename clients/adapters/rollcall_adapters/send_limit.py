"""Keeps a connection within Discord's 120 payloads a minute, even if pings count. The libraries count only their own."""

from __future__ import annotations

import asyncio
import math
from collections import deque
from time import monotonic

WINDOW_SECONDS = 61
"""A little over a minute, because frames are not equally long on their way."""
FRAMES_MAX = 114
"""Leaves room for frames that never wait: one ping, two heartbeats of the library, and three of a deploy."""
RETRY_SECONDS = 0.25


class SendLimit:
    def __init__(self) -> None:
        self._sent_at: deque[float] = deque(maxlen=FRAMES_MAX)
        self._pinged_at = -math.inf
        self._line = asyncio.Lock()
        self._is_closed = False

    def count_frame(self) -> None:
        self._sent_at.append(monotonic())

    async def wait_for_room(self) -> None:
        """Commands leave in order. On a closed connection they fail at once, with the socket's own error."""
        async with self._line:
            while self._is_full() and not self._is_closed:
                await asyncio.sleep(RETRY_SECONDS)

    def admit_ping(self) -> bool:
        """Pings get the room that commands leave, but at least one a minute. A connection with events needs no more."""
        if (self._is_full() or self._line.locked()) and monotonic() - self._pinged_at < WINDOW_SECONDS:
            return False
        self._pinged_at = monotonic()
        self.count_frame()
        return True

    def close(self) -> None:
        self._is_closed = True

    def _is_full(self) -> bool:
        return len(self._sent_at) == FRAMES_MAX and monotonic() - self._sent_at[0] < WINDOW_SECONDS
