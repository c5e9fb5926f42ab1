"""Functions that wait for a condition, with a deadline. Tests never just sleep."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any


BUSY = 3
"""How many times as long as usual everything may take, because a test shares its machine with others."""


def eventually(thing: str, probe: Callable[[], Any], *, within: float = 10.0, every: float | None = None) -> Any:
    """Returns the first true value of `probe`. A failed assertion or lookup in it means "not yet".

    Without `every`, the pauses grow from 0.05 to 0.2 s, so that a long wait leaves the processor to others.
    """
    began = time.monotonic()
    deadline = began + BUSY * within
    last: Any = None
    while True:
        try:
            last = probe()
            if last:
                return last
        except (AssertionError, OSError, LookupError, ValueError, TypeError, StopIteration) as error:
            last = error
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {BUSY * within} s: {thing}; at last: {last!r}")
        time.sleep(min(0.2, 0.05 + (time.monotonic() - began) / 20) if every is None else every)


def throughout(thing: str, probe: Callable[[], Any], *, seconds: float, every: float = 0.1) -> None:
    """Checks that `probe` stays true all the time. For things that must not happen."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        assert probe(), f"did not hold: {thing}"
        time.sleep(every)
