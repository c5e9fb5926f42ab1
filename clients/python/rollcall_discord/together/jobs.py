"""The leader's jobs, and when a new one replaces an old one (docs/calls.md)."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import math
import time
import traceback
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass
from typing import Any


@dataclass(eq=False)
class Job:
    seconds: float
    function: Callable[[], Any]
    name: str
    load: object = None
    """The spec of the function's module. Each load of a module has its own."""
    due: float = 0.0
    task: asyncio.Task[None] | None = None
    origin: tuple[object, object] = (None, None)
    """The `on_ready` that has registered it, and that run of it."""

    def plan(self) -> None:
        self.due = (math.floor(time.time() / self.seconds) + 1) * self.seconds


class Jobs:
    def __init__(self) -> None:
        self._jobs: dict[Hashable, Job] = {}

    def __iter__(self) -> Iterator[Job]:
        return iter(list(self._jobs.values()))

    def __len__(self) -> int:
        return len(self._jobs)

    def add(self, seconds: float, function: Callable[[], Any]) -> None:
        source = inspect.unwrap(function.func if isinstance(function, functools.partial) else function)
        name, load = _name(source), getattr(source, "__globals__", {}).get("__spec__")
        handler, run = _ready_handler()
        for key, old in list(self._jobs.items()):
            if old.name == name and (old.load is not load or old.origin[0] is handler and old.origin[1] is not run):
                old.due = math.inf  # A running round is kept, so that it can be cancelled, and is not overlapped.
                if old.task is None or old.task.done():
                    del self._jobs[key]
        job = self._jobs.setdefault(_identity(function), Job(seconds, function, name))
        job.seconds, job.function, job.load, job.origin = seconds, function, load, (handler, run)
        job.plan()


def _ready_handler() -> tuple[object, object]:
    """Libraries call `on_ready` again for each new session, and its jobs may then have new objects bound to them."""
    frames = (frame for frame, _ in traceback.walk_stack(inspect.currentframe()) if frame.f_code.co_name == "on_ready")
    return next(((frame.f_code, frame) for frame in frames), (None, None))


def _name(function: Any) -> str:
    return f"{getattr(function, '__module__', '')}.{getattr(function, '__qualname__', '')}"


def _identity(value: Any, outer: tuple[object, ...] = ()) -> Hashable:
    """A function is known by its name and the values that are bound to it, and a cog by its name."""
    def all_of(*parts: Any) -> Hashable:
        return tuple(_identity(part, (*outer, value)) for part in parts if not any(part is each for each in outer))

    if isinstance(value, functools.partial):
        return all_of(value.func, *value.args, *value.keywords, *value.keywords.values())
    if inspect.ismethod(value):
        return all_of(value.__func__, value.__self__)
    if inspect.isfunction(value):
        if hasattr(value, "__wrapped__"):
            return all_of(value.__wrapped__)
        bound = [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
        for cell in value.__closure__ or ():
            with contextlib.suppress(ValueError):  # The variable has no value yet.
                bound.append(cell.cell_contents)
        return _name(value), value.__name__ == "<lambda>" and value.__code__, all_of(*bound)
    if hasattr(type(value), "__cog_name__"):
        return "cog", value.__cog_name__
    try:
        hash(value)
    except TypeError:
        return "object", id(value)
    return "value", value
