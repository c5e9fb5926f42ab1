"""Knows the bot's running handlers: the tasks that the library starts while it takes or dispatches an event.

A task that a handler starts is not one of them, because it may never end, unless it waits for a user.
"""

from __future__ import annotations

import asyncio
import functools
import time
import weakref
from collections.abc import Callable, Iterator, MutableSet
from contextvars import ContextVar, copy_context
from typing import Any

WAKE_ROUNDS = 16
"""Rounds of the event loop from an event to the next `wait_for` of its waiter. interactions.py needs about half."""


class RunningTasks(MutableSet[asyncio.Future[Any]]):
    """Leaves out the tasks that are done. A callback for that would cost each handler another round of the event loop."""

    def __init__(self) -> None:
        self._references: set[weakref.ref[asyncio.Future[Any]]] = set()

    def __contains__(self, task: object) -> bool:
        return asyncio.isfuture(task) and not task.done() and weakref.ref(task) in self._references

    def __iter__(self) -> Iterator[asyncio.Future[Any]]:
        return (task for each in self._references.copy() if (task := each()) and not task.done())

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def add(self, task: asyncio.Future[Any]) -> None:
        self._references.add(weakref.ref(task, self._references.discard))

    def discard(self, task: asyncio.Future[Any]) -> None:
        self._references.discard(weakref.ref(task))


class Handler:
    """Is inherited by the tasks that a handler starts."""

    reference: weakref.ref[asyncio.Future[Any]] | None = None
    """The task's context refers to the handler, and a cycle would wait for the garbage collector."""
    parent: Handler | None = None

    @property
    def task(self) -> asyncio.Future[Any] | None:
        return self.reference() if self.reference else None

    @property
    def is_running(self) -> bool:
        """Handlers of the start do not count, because each process runs its own."""
        return self.task in of_events or self.parent is not None and self.parent.is_running


is_own: ContextVar[bool | None] = ContextVar("is_own", default=None)
"""The gate's decision on the current event. Tasks inherit it. It is None for events that pass no gate, such as READY.
For an event that passes at once, only its tasks have it."""
of_events, of_start = RunningTasks(), RunningTasks()
_handler: ContextVar[Handler] = ContextVar("handler")
_offspring: ContextVar[list[asyncio.Future[Any]] | None] = ContextVar("offspring", default=None)


def current() -> Handler:
    return _handler.get(Handler())


def waiting(timeout: float | None) -> Handler:
    """The owner of a wait that begins now. With a timeout, any task that an event has caused becomes a handler."""
    if timeout is None or not is_own.get() or not asyncio._get_running_loop() or not (task := asyncio.current_task()):
        return current()
    handler = Handler()
    handler.reference, handler.parent = weakref.ref(task), current()
    of_events.add(task)
    return handler


def is_muted() -> bool:
    """If so, the library must start no handler."""
    return is_own.get() is False


class Collector:
    """Makes handlers of new tasks. It is the loop's task factory only while the library takes an event."""

    __slots__ = ("_is_own", "former", "is_installed")

    def __init__(self, is_own: bool = False) -> None:
        self._is_own = is_own
        self.former: Any = None
        self.is_installed = False

    def __call__(self, loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any) -> Any:
        return copy_context().run(self._create, loop, coroutine, options)

    def _create(self, loop: asyncio.AbstractEventLoop, coroutine: Any, options: dict[str, Any]) -> Any:
        if self._is_own:
            is_own.set(True)
        _handler.set(handler := Handler())
        task = self._ask_former(loop, coroutine, options) if self.former else asyncio.Task(coroutine, loop=loop, **options)
        (of_events if is_own.get() else of_start).add(task)
        handler.reference = weakref.ref(task)
        return task

    def _ask_former(self, loop: asyncio.AbstractEventLoop, coroutine: Any, options: dict[str, Any]) -> Any:
        """An eager factory runs the handler's first step, which may start tasks or set another factory."""
        loop.set_task_factory(self.former)
        self.is_installed = False
        try:
            return self.former(loop, coroutine, **options)
        finally:
            self.former, self.is_installed = loop.get_task_factory(), True
            loop.set_task_factory(self)

    def run(self, loop: asyncio.AbstractEventLoop | None, work: Callable[..., Any], arguments: tuple[Any, ...]) -> Any:
        if self.is_installed or (loop := loop or asyncio._get_running_loop()) is None:
            return work(*arguments)
        self.former, self.is_installed = loop.get_task_factory(), True
        loop.set_task_factory(self)
        try:
            return work(*arguments)
        finally:
            self.is_installed = False
            loop.set_task_factory(self.former)


passing = Collector(is_own=True)
"""For the events that pass the gate at once."""


def collect(work: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
    """The tasks that `work` starts are handlers."""
    loop = asyncio._get_running_loop()  # Libraries also dispatch before there is one.
    if loop is None or is_muted() or isinstance(loop.get_task_factory(), Collector):
        return work(*arguments, **options)
    return Collector().run(loop, functools.partial(work, **options) if options else work, arguments)


def run_as_own(work: Callable[[], object]) -> None:
    """The tasks that `work` starts count as handlers of an event."""
    token = is_own.set(True)
    try:
        collect(work)
    finally:
        is_own.reset(token)


async def run_to_end(work: Callable[[], object], seconds: float) -> None:
    """Waits for the tasks that `work` starts, and for theirs."""
    def create(loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any) -> Any:
        task = former(loop, coroutine, **options) if former else asyncio.Task(coroutine, loop=loop, **options)
        if _offspring.get() is tasks:
            tasks.append(task)
        return task

    tasks: list[asyncio.Future[Any]] = []
    former = (loop := asyncio.get_running_loop()).get_task_factory()
    token, end = _offspring.set(tasks), time.monotonic() + seconds
    loop.set_task_factory(create)
    try:
        work()
        while (running := [task for task in tasks if not task.done()]) and time.monotonic() < end:
            await asyncio.wait(running, timeout=end - time.monotonic())
    finally:
        _offspring.reset(token)
        if loop.get_task_factory() is create:
            loop.set_task_factory(former)


async def let_waiters_run() -> None:
    """A loop around `wait_for` would miss the second of two events that come at once."""
    for _ in range(WAKE_ROUNDS):
        await asyncio.sleep(0)
