"""The functions that a bot registers, and when a new one replaces an old one (docs/bots/calls.md, Reloading)."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import traceback
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass
from typing import Any, Generic, TypeVar


@dataclass(eq=False)
class Entry:
    function: Callable[[], Any]
    name: str
    load: object = None
    """The spec of the function's module. Each load of a module has its own."""
    origin: tuple[object, object] = (None, None)
    """The `on_ready` that has registered it, and that run of it."""
    task: asyncio.Task[None] | None = None
    """A replaced entry is kept while this runs, so that it can be cancelled, and is not overlapped."""
    is_replaced: bool = False


Kind = TypeVar("Kind", bound=Entry)


class Registry(Generic[Kind]):
    def __init__(self, kind: type[Kind], *, keeps_namesakes: bool = True) -> None:
        """Namesakes are several definitions with one name, such as `_`, in one load of a module."""
        self._kind, self._keeps_namesakes = kind, keeps_namesakes
        self._entries: dict[Hashable, Kind] = {}

    def __iter__(self) -> Iterator[Kind]:
        return iter(list(self._entries.values()))

    def __len__(self) -> int:
        return len(self._entries)

    def register(self, function: Callable[[], Any]) -> Kind:
        source = inspect.unwrap(function.func if isinstance(function, functools.partial) else function)
        name, load = _name(source), getattr(source, "__globals__", {}).get("__spec__")
        handler, run = _ready_handler()
        identity = _identity(function), self._keeps_namesakes and getattr(source, "__code__", None)
        for key, old in list(self._entries.items()):
            if old.name == name and (old.load is not load or old.origin[0] is handler and old.origin[1] is not run):
                old.is_replaced = True
                if key != identity and (old.task is None or old.task.done()):
                    del self._entries[key]
        entry = self._entries.setdefault(identity, self._kind(function, name))
        entry.function, entry.load, entry.origin, entry.is_replaced = function, load, (handler, run), False
        return entry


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
