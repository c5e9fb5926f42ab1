"""Keeps a loop of `discord.ext.tasks` from making up for the rounds that it has spent in `wait_until_ready`.

discord.py plans each round from the plan of the last one. That does no harm in the seconds of a start, but a spare waits
for days.
"""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import Any

from discord.ext import tasks
from discord.utils import sleep_until, utcnow

LATE_SECONDS = 60
"""A round for a time of day that has waited longer for a shard is taken as done by the bot that had the shard."""


async def wait_in_round(wait_until_ready: Callable[[], Awaitable[None]], has_shard: Callable[[], bool]) -> None:
    """Waits. If a round of a task loop has called this, the loop's plan then begins anew."""
    loop = calling_loop()
    begin, was_spare = utcnow(), not has_shard()
    await wait_until_ready()
    if loop is None:
        return
    while loop.time is not None and was_spare and utcnow() - begin > timedelta(seconds=LATE_SECONDS):
        begin = loop._next_iteration = loop._get_next_sleep_time()
        await sleep_until(begin)
        was_spare = not has_shard()
        await wait_until_ready()
    loop._last_iteration = max(utcnow(), begin + timedelta(microseconds=1))  # A sleep may end early.
    loop._next_iteration = loop._get_next_sleep_time(loop._last_iteration)


def calling_loop() -> Any:
    """None in `before_loop` and the other hooks. A task does not know its `Loop`, but the stack does."""
    frame = inspect.currentframe()
    while frame is not None and frame.f_code is not tasks.Loop._call_loop_function.__code__:
        if frame.f_code is tasks.Loop._loop.__code__:
            return frame.f_locals["self"]
        frame = frame.f_back
    return None
