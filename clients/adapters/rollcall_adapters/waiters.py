"""Offers the successor's events to the waiters of a finishing process: `wait_for`, streams, views and forms.

The library parses such an event muted, so no listener runs. Its adapter reports each waiter that wants it to the `Offer`.
"""

from __future__ import annotations

import asyncio
import contextvars
import enum
import functools
import inspect
from collections.abc import Callable
from typing import Any, TypedDict

from . import handlers

COMPONENT, FORM = 3, 5


class Click(TypedDict):
    """The use of a component, or the submission of a form. `component_type` is None for a form."""

    id: str
    component_type: int | None
    custom_id: str
    user: str
    origins: list[str]
    """The ids of its message, and of the interaction that this message answers."""


def click_in(name: str, data: dict[str, Any]) -> Click | None:
    if name != "INTERACTION_CREATE" or data.get("type") not in (COMPONENT, FORM):
        return None
    message, user = data.get("message") or {}, (data.get("member") or data)["user"]
    origins = (message, message.get("interaction_metadata") or message.get("interaction"))
    return Click(id=data["id"], component_type=data["data"].get("component_type"), custom_id=data["data"]["custom_id"],
                 user=user["id"], origins=[each["id"] for each in origins if each])


class Fit(enum.IntEnum):
    """How closely a view or form of this process matches a click."""

    NONE = 0
    CUSTOM_ID = 1
    MESSAGE = 2


class Views:
    """A library's views and forms, without the persistent ones. This base is for a library that has none."""

    def fit(self, click: Click) -> Fit:
        return Fit.NONE

    def any_will_time_out(self) -> bool:
        return False


class Offer:
    """One event. A click reaches its waiters only with `accept`, and any other event at once."""

    def __init__(self, click: Click | None = None) -> None:
        self.click = click
        self._context = contextvars.copy_context()
        self._wakers: list[Callable[[], object]] = []

    @property
    def is_wanted(self) -> bool:
        return bool(self._wakers)

    def want(self, wake: Callable[[], object]) -> None:
        self._wakers.append(wake)
        if self.click is None:
            self.accept()

    def accept(self) -> None:
        while self._wakers:
            self._context.copy().run(handlers.run_as_own, self._wakers.pop(0))

    def try_wait(self, future: asyncio.Future[Any], check: Any, arguments: tuple[Any, ...],
                 forget: Callable[[], object] = lambda: None) -> None:
        """Does what a library does for one `wait_for`. `forget` removes that from the library's list."""
        def settle(setter: Callable[[Any], None], value: object) -> None:
            if not future.done():
                forget()
                setter(value)

        try:
            if not future.done() and is_awaited(check) and check(*arguments):
                result = arguments[0] if len(arguments) == 1 else arguments or None
                self.want(functools.partial(settle, future.set_result, result))
        except Exception as error:
            settle(future.set_exception, error)


current_offer: contextvars.ContextVar[Offer | None] = contextvars.ContextVar("current_offer", default=None)


def tagged(check: Any, timeout: float | None) -> Any:
    """Returns an equivalent check for `wait_for` that knows the current handler."""
    def plain(*arguments: Any) -> Any:
        return check(*arguments) if check else True

    async def awaiting(*arguments: Any) -> Any:
        return await check(*arguments)

    wrapper: Any = awaiting if check and inspect.iscoroutinefunction(check) else plain
    wrapper.handler = handlers.waiting(timeout)
    return wrapper


def is_awaited(check: Any) -> bool:
    """Whether its handler still runs. A background loop also runs in the successor, which owns the event."""
    return hasattr(check, "handler") and check.handler.is_running
