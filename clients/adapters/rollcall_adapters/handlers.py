"""Knows the bot's running handlers: the tasks that the library starts while it takes or dispatches an event.

A task that a handler starts is not one of them, because it may never end.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

WAKE_ROUNDS = 16
"""Rounds of the event loop from an event to the next `wait_for` of its waiter. interactions.py needs about half."""


class Handler:
    """Is inherited by the tasks that a handler starts."""

    task: asyncio.Future[Any] | None = None

    @property
    def is_running(self) -> bool:
        """Handlers of the start do not count, because each process runs its own."""
        return self.task in of_events

    def on_done(self, task: asyncio.Future[Any]) -> None:
        of_events.discard(task)
        of_start.discard(task)
        self.task = None  # The task's context refers to this, and a cycle would wait for the garbage collector.


is_own: ContextVar[bool | None] = ContextVar("is_own", default=None)
"""The gate's decision on the current event. Tasks inherit it. It is None for events that pass no gate, such as READY."""
of_events: set[asyncio.Future[Any]] = set()
of_start: set[asyncio.Future[Any]] = set()
_is_collecting = ContextVar("is_collecting", default=False)
_handler: ContextVar[Handler] = ContextVar("handler")
_offspring: ContextVar[list[asyncio.Future[Any]] | None] = ContextVar("offspring", default=None)


def current() -> Handler:
    return _handler.get(Handler())


def is_muted() -> bool:
    """If so, the library must start no handler."""
    return is_own.get() is False


class collecting:
    """Tasks that are started in this block are handlers. Each event enters three, and a generator would cost far more."""

    __slots__ = ("_token",)

    def __enter__(self) -> None:
        # Libraries also dispatch before there is a loop, and a bot may set its own factory at any time.
        if (loop := asyncio._get_running_loop()) and not isinstance(factory := loop.get_task_factory(), TaskFactory):
            loop.set_task_factory(TaskFactory(factory))
        self._token = _is_collecting.set(is_own.get() is not False)

    def __exit__(self, *_: object) -> None:
        _is_collecting.reset(self._token)


def run_as_own(work: Callable[[], object]) -> None:
    """The tasks that `work` starts count as handlers of an event."""
    token = is_own.set(True)
    try:
        with collecting():
            work()
    finally:
        is_own.reset(token)


async def run_to_end(work: Callable[[], object], seconds: float) -> None:
    """Waits for the tasks that `work` starts, and for theirs."""
    tasks: list[asyncio.Future[Any]] = []
    token, end = _offspring.set(tasks), time.monotonic() + seconds
    try:
        work()
    finally:
        _offspring.reset(token)
    while (running := [task for task in tasks if not task.done()]) and time.monotonic() < end:
        await asyncio.wait(running, timeout=end - time.monotonic())


async def let_waiters_run() -> None:
    """A loop around `wait_for` would miss the second of two events that come at once."""
    for _ in range(WAKE_ROUNDS):
        await asyncio.sleep(0)


class TaskFactory:
    def __init__(self, former: Any) -> None:
        self._create = former or (lambda loop, coroutine, **options: asyncio.Task(coroutine, loop=loop, **options))

    def __call__(self, loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any) -> Any:
        if not _is_collecting.get():
            task = self._create(loop, coroutine, **options)
            if (offspring := _offspring.get()) is not None:
                offspring.append(task)
            return task
        tasks, token = of_events if is_own.get() else of_start, _is_collecting.set(False)
        outer = _handler.set(handler := Handler())
        try:
            tasks.add(task := self._create(loop, coroutine, **options))
        finally:
            _is_collecting.reset(token)
            _handler.reset(outer)
        handler.task = task
        task.add_done_callback(handler.on_done)
        return task
