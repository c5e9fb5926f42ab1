"""Lets a bot finish its work before a connection is given up."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Callable
from typing import Any

from .lease import now

HANDLER_SECONDS = 5.0
HANDLER_NAMES = ("discord.py: ", "CommandTree-invoker", "discord-ui-")

closers: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
"""Tasks inside `bot.close()`. They wait for the shutdown, so it must not wait for them."""


async def finish_handlers(held_count: Callable[[], int], is_urgent: Callable[[], bool] = lambda: False) -> float:
    """Waits until the held events and the running handlers are done. `is_urgent` ends the wait for handlers early.

    Returns when their time is up.
    """
    await wait_while(held_count, now() + HANDLER_SECONDS)
    await wait_while(lambda: is_handling() and not is_urgent(), end := now() + HANDLER_SECONDS)
    return end


def is_handling() -> bool:
    """Whether a handler runs, also one of a command, a button or a form."""
    return any(task.get_name().startswith(HANDLER_NAMES) and task not in closers for task in asyncio.all_tasks())


async def wait_while(is_busy: Callable[[], object], end: float) -> None:
    while now() < end and is_busy():
        await asyncio.sleep(0.05)
