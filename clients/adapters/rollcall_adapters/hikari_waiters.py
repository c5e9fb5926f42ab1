"""The waiters of hikari: `wait_for` and streams."""

from __future__ import annotations

import asyncio
import functools
import weakref
from typing import Any

from . import handlers
from .waiters import current_offer, tagged


class HikariWaiters:
    def __init__(self, manager: Any, stream_class: Any) -> None:
        self._manager = manager
        self._streams: weakref.WeakKeyDictionary[Any, handlers.Handler] = weakref.WeakKeyDictionary()
        wait_for, open_stream = type(manager).wait_for, stream_class.open

        @functools.wraps(wait_for)
        def tagging_wait_for(this: Any, event_type: Any, /, timeout: float | None, predicate: Any = None) -> Any:
            predicate = tagged(predicate, timeout) if this is manager else predicate
            return wait_for(this, event_type, timeout=timeout, predicate=predicate)

        def noting_open(stream: Any) -> None:
            if stream._event_manager is manager:
                self._streams[stream] = handlers.waiting(stream._timeout)
            open_stream(stream)

        type(manager).wait_for, stream_class.open = tagging_wait_for, noting_open

    def on_muted(self, event: Any) -> None:
        if (offer := current_offer.get()) is None:
            return
        for kind in event.dispatches():
            for check, future in list(self._manager._waiters.get(kind, ())):
                offer.try_wait(future, check, (event,))
        for stream, handler in list(self._streams.items()):
            if handler.is_running and stream._active and isinstance(event, stream._event_type) and stream._filters(event):
                offer.want(functools.partial(_feed, stream, event))


def _feed(stream: Any, event: Any) -> None:
    asyncio.create_task(stream._listener(event))
