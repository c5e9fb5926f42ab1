"""Measures how late the event loop is, by a timer that runs anyway (docs/reference/channel.md)."""

from __future__ import annotations

import math
import time
from collections import deque
from collections.abc import Callable

WINDOW_SECONDS = 5


class LoopDelay:
    def __init__(self, period_seconds: float, clock: Callable[[], float] = time.monotonic) -> None:
        self._period, self._clock = period_seconds, clock
        self._ticks: deque[float] = deque(maxlen=math.ceil(WINDOW_SECONDS / period_seconds) + 1)

    def tick(self) -> None:
        self._ticks.append(self._clock())

    def seconds(self) -> float:
        """Each delay is weighted by its length. An overdue tick counts too: the caller may run first after a block."""
        now = later = self._clock()
        squares = 0.0
        for tick in reversed(self._ticks):
            squares, later = squares + max(later - tick - self._period, 0) ** 2, tick
            if now - tick >= WINDOW_SECONDS:
                break
        return round(squares / max(now - later, WINDOW_SECONDS), 3)
