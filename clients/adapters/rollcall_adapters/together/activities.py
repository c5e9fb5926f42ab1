"""The functions that run while the process is active (docs/operating/deploying.md, Timers and servers)."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

from .registry import Entry, Registry


class Activities(Registry[Entry]):
    def __init__(self, spawn: Callable[[Callable[[], Any]], asyncio.Task[None]]) -> None:
        super().__init__(Entry)
        self._spawn = spawn
        self._started: dict[Entry, tuple[Callable[[], Any], asyncio.Task[None]]] = {}
        """Since the process last became active. A function that has ended stays here, so that it is not repeated."""
        self._cancelled: dict[asyncio.Task[None], str] = {}

    @property
    def running(self) -> set[asyncio.Task[None]]:
        return {task for _, task in self._started.values()}

    @property
    def ending(self) -> set[asyncio.Task[None]]:
        return set(self._cancelled)

    def on_new_loop(self) -> None:
        self._started, self._cancelled = {}, {}

    def update(self, is_active: bool) -> None:
        for entry, (function, task) in list(self._started.items()):
            if not is_active or entry.is_replaced or entry.function != function:
                del self._started[entry]
                if task.cancel():
                    self._cancelled[task] = entry.name
                    task.add_done_callback(self._cancelled.pop)
        for entry in self:
            # The former run may still have a port.
            if is_active and entry not in self._started and entry.name not in self._cancelled.values():
                self._started[entry] = entry.function, self._spawn(entry.function)
