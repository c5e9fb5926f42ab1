"""The waiters of interactions.py: `wait_for` with its variants, and paginators."""

from __future__ import annotations

import asyncio
import functools
import inspect
from importlib import import_module
from typing import Any

from . import handlers
from .waiters import Click, Fit, Offer, Views, current_offer, is_awaited, tagged


class InteractionsWaiters(Views):
    def __init__(self, bot: Any, base: Any) -> None:
        self._bot = bot
        self._timers: list[Any] = []
        """Those of the paginators."""
        self._checks: set[asyncio.Task[None]] = set()
        timer_class = import_module("interactions.ext.paginators").Timeout
        wait_for, run_timer, run_callback = base.wait_for, timer_class.__call__, bot._Client__dispatch_interaction

        @functools.wraps(wait_for)
        def tagging_wait_for(this: Any, event: Any, checks: Any = None, timeout: float | None = None) -> Any:
            return wait_for(this, event, tagged(checks, timeout) if this is bot else checks, timeout)

        async def noting_timer(timer: Any) -> None:
            if timer.paginator.client is not bot:
                await run_timer(timer)
                return
            self._timers.append(timer)
            try:
                await run_timer(timer)
            finally:
                self._timers.remove(timer)

        async def gated_callback(ctx: Any, callback: Any, **options: Any) -> None:
            if not handlers.is_muted():
                await run_callback(ctx, callback, **options)
                return
            callback.close()
            if (offer := current_offer.get()) and offer.click and self.fit(offer.click):
                turn_page = bot._component_callbacks[ctx.custom_id]
                offer.want(lambda: asyncio.create_task(run_callback(ctx, turn_page(ctx), **options)))

        base.wait_for, timer_class.__call__ = tagging_wait_for, noting_timer
        bot._Client__dispatch_interaction = gated_callback

    def fit(self, click: Click) -> Fit:
        is_known = any(click["custom_id"].startswith(f"{timer.paginator._uuid}|") for timer in self._timers)
        return Fit.MESSAGE if is_known else Fit.NONE

    def any_will_time_out(self) -> bool:
        return bool(self._timers)

    def on_muted(self, event: Any) -> None:
        if offer := current_offer.get():
            event.bot = self._bot
            for wait in self._bot.waits.get(event.resolved_name, ()):
                if is_awaited(wait.check) and not wait.future.done():
                    self._checks.add(task := asyncio.create_task(_try_wait(offer, wait, event)))
                    task.add_done_callback(self._checks.discard)


async def _try_wait(offer: Offer, wait: Any, event: Any) -> None:
    def settle(setter: Any, value: object) -> None:
        if not wait.future.done():
            setter(value)
            # The library may be going through its list, by index. It removes a cancelled wait by itself.
            wait.future = asyncio.Future()
            wait.future.cancel()

    try:
        if await wait.check(event) if inspect.iscoroutinefunction(wait.check) else wait.check(event):
            offer.want(functools.partial(settle, wait.future.set_result, event))
    except Exception as error:
        settle(wait.future.set_exception, error)
