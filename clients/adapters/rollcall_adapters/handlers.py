"""Knows the bot's running handlers: the tasks that the library starts while it takes or dispatches an event.

A task that a handler starts is not one of them, because it may never end.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any

is_own: ContextVar[bool | None] = ContextVar("is_own", default=None)
"""The gate's decision on the current event. Tasks inherit it. It is None for events that pass no gate, such as READY."""
of_events: set[asyncio.Future[Any]] = set()
of_start: set[asyncio.Future[Any]] = set()
_is_collecting = ContextVar("is_collecting", default=False)


def is_muted() -> bool:
    """If so, the library must start no handler."""
    return is_own.get() is False


@contextlib.contextmanager
def collecting() -> Iterator[None]:
    """Tasks that are started in this block are handlers."""
    # Libraries also dispatch before there is a loop, and a bot may set its own factory at any time.
    if (loop := asyncio._get_running_loop()) and not isinstance(factory := loop.get_task_factory(), TaskFactory):
        loop.set_task_factory(TaskFactory(factory))
    token = _is_collecting.set(not is_muted())
    try:
        yield
    finally:
        _is_collecting.reset(token)


class TaskFactory:
    def __init__(self, former: Any) -> None:
        self._create = former or (lambda loop, coroutine, **options: asyncio.Task(coroutine, loop=loop, **options))

    def __call__(self, loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any) -> Any:
        if not _is_collecting.get():
            return self._create(loop, coroutine, **options)
        tasks, token = of_events if is_own.get() else of_start, _is_collecting.set(False)
        try:
            tasks.add(task := self._create(loop, coroutine, **options))
        finally:
            _is_collecting.reset(token)
        task.add_done_callback(tasks.discard)
        return task
