"""Rate limits."""

from __future__ import annotations

import math
import time


class Window:
    """Counts uses against a limit. Assumed: a window is fixed, and begins with its first use."""

    def __init__(self, seconds: float) -> None:
        self.seconds = seconds
        self._ends_at = -math.inf
        self._used = 0

    def seconds_left(self) -> float:
        return max(0.0, self._ends_at - time.monotonic())

    def used(self) -> int:
        return self._used if self.seconds_left() else 0

    def use(self) -> int:
        """Returns the uses in this window, including this one."""
        if not self.seconds_left():
            self._ends_at, self._used = time.monotonic() + self.seconds, 0
        self._used += 1
        return self._used
