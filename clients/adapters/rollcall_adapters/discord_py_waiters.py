"""The waiters of discord.py and its forks: `wait_for`, views and modals."""

from __future__ import annotations

import asyncio
import functools
import inspect
from collections.abc import Iterator
from typing import Any

from . import handlers
from .waiters import Click, Fit, Views, current_offer, tagged


class DiscordWaiters(Views):
    def __init__(self, bot: Any, base: Any, ui: Any) -> None:
        self._bot, self._state = bot, bot._connection
        self._is_fork = not hasattr(self._state._view_store, "dispatch_view")
        self._awaited: list[tuple[Any, handlers.Handler]] = []
        wait_for = base.wait_for

        @functools.wraps(wait_for)
        def tagging_wait_for(client: Any, *arguments: Any, **options: Any) -> Any:
            if client is bot:
                options["check"] = tagged(options.get("check"), options.get("timeout"))
            return wait_for(client, *arguments, **options)

        base.wait_for = tagging_wait_for
        # The classes, because the library replaces its stores.
        for store in {type(self._state._view_store), type(self._modal_store)}:
            for name in {"dispatch", "dispatch_view", "dispatch_modal"} & vars(store).keys():
                setattr(store, name, self._gated(getattr(store, name)))
        for kind in {*ui.View.__mro__, *getattr(ui, "Modal", object).__mro__}:
            if "wait" in vars(kind):
                kind.wait = self._noting(kind.wait)
            if "_dispatch_timeout" in vars(kind):
                kind._dispatch_timeout = self._as_handler(kind._dispatch_timeout)

    def on_muted(self, event: str, arguments: tuple[Any, ...]) -> None:
        if offer := current_offer.get():
            waits = self._bot._listeners.get(event, [])
            for wait in list(waits):
                offer.try_wait(wait[0], wait[1], arguments, forget=functools.partial(waits.remove, wait))

    def fit(self, click: Click) -> Fit:
        kind, custom_id, views = click["component_type"], click["custom_id"], self._state._view_store._views
        if kind is None:
            key = (int(click["user"]), custom_id) if self._is_fork else custom_id
            return Fit.CUSTOM_ID if _is_live(self._modals.get(key)) else Fit.NONE
        for origin in (*map(int, click["origins"]), None):
            if self._is_fork:
                view = views.get((kind, origin, custom_id), [None])[0]
            else:
                view = getattr(views.get(origin, {}).get((kind, custom_id)), "view", None)
            if _is_live(view):
                if view.is_persistent() and not any(each is view and by.is_running for each, by in self._awaited):
                    break
                return Fit.CUSTOM_ID if origin is None else Fit.MESSAGE
        return Fit.NONE

    def any_will_time_out(self) -> bool:
        return any(getattr(view, "timeout", None) and _is_live(view) for view in self._all())

    @property
    def _modal_store(self) -> Any:
        return getattr(self._state, "_modal_store", self._state._view_store)

    @property
    def _modals(self) -> Any:
        return getattr(self._modal_store, "_modals", {})  # disnake has none before 2.4.

    def _all(self) -> Iterator[Any]:
        yield from self._modals.values()
        for entry in self._state._view_store._views.values():
            yield from [entry[0]] if self._is_fork else (item.view for item in entry.values())

    def _noting(self, wait: Any) -> Any:
        """A view that a command awaits is that command's, even if it could be persistent."""
        @functools.wraps(wait)
        async def noting_wait(view: Any) -> Any:
            self._awaited.append(entry := (view, handlers.current()))
            try:
                return await wait(view)
            finally:
                self._awaited.remove(entry)
        return noting_wait

    def _as_handler(self, dispatch_timeout: Any) -> Any:
        """A process that has stayed for a view also stays for its `on_timeout`."""
        @functools.wraps(dispatch_timeout)
        def collecting_timeout(view: Any) -> None:
            if self._is_foreign(view):
                dispatch_timeout(view)
            else:
                handlers.run_as_own(lambda: dispatch_timeout(view))
        return collecting_timeout

    def _is_foreign(self, view: Any) -> bool:
        """A view knows its client only through the callback that removes it from the store."""
        remove = next((value for name, value in vars(view).items() if name.endswith("_cancel_callback")), None)
        store = getattr(getattr(remove, "func", remove), "__self__", None)
        return getattr(store, "_state", self._state) is not self._state

    def _gated(self, dispatch: Any) -> Any:
        def wake(store: Any, arguments: tuple[Any, ...]) -> None:
            # Dynamic items are persistent.
            dynamic, store._dynamic_items = getattr(store, "_dynamic_items", {}), {}
            try:
                if inspect.iscoroutine(result := dispatch(store, *arguments)):
                    asyncio.create_task(result)
            finally:
                store._dynamic_items = dynamic

        @functools.wraps(dispatch)
        def gated_dispatch(store: Any, *arguments: Any, **options: Any) -> Any:
            if not handlers.is_muted() or store._state is not self._state:
                return dispatch(store, *arguments, **options)
            if (offer := current_offer.get()) and offer.click and self.fit(offer.click):
                offer.want(lambda: wake(store, arguments))
            return asyncio.sleep(0) if inspect.iscoroutinefunction(dispatch) else None  # Py-cord makes a task of it.
        return gated_dispatch


def _is_live(view: Any) -> bool:
    if hasattr(view, "is_finished"):
        return not view.is_finished()
    return view is not None and not (hasattr(view, "_stopped") and view._stopped.done())
