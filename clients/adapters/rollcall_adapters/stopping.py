"""Closes the bot on SIGTERM, and then ends the process. A bot's own handler of the signal takes precedence."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import signal
import sys
import threading
from collections.abc import AsyncIterator, Awaitable, Callable

EXIT_SECONDS = 5
"""The time that the process has to end by itself, after `close()` or the end of the channel."""

log = logging.getLogger("rollcall_adapters")


class Stopping:
    def __init__(self, on_begin: Callable[[], None], before_close: Callable[[], Awaitable[None]]) -> None:
        self._on_begin, self._before_close = on_begin, before_close
        self._close: Callable[[], Awaitable[object]] | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._closing: asyncio.Task[None] | None = None

    def close_with(self, close: Callable[[], Awaitable[object]]) -> None:
        self._close = close
        self._claim_signal()
        os.register_at_fork(after_in_child=self._release_signal)

    def on_new_loop(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._claim_signal()

    def on_channel_ended(self) -> None:
        """Any thread may call this. Nobody may be left to kill a process whose `close()` hangs."""
        _exit_later()
        os.kill(os.getpid(), signal.SIGTERM)

    async def wait(self) -> None:
        """Waits for the `close()` that SIGTERM has started, if any."""
        if self._closing is not None and self._closing is not asyncio.current_task() and not self._closing.done():
            await asyncio.wait([self._closing])

    @contextlib.asynccontextmanager
    async def outlasting_close(self) -> AsyncIterator[None]:
        """Surrounds a call that runs the bot. It returns in the middle of `close()`, and the loop would end with it."""
        try:
            yield
        except Exception:
            if self._closing is None:
                raise
            log.debug("The library has failed while it was closed", exc_info=True)
        await self.wait()

    def _claim_signal(self) -> None:
        # A handler of the event loop would still run after the bot has called `signal.signal`.
        if threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
            signal.signal(signal.SIGTERM, self._on_signal)

    def _release_signal(self) -> None:
        if signal.getsignal(signal.SIGTERM) == self._on_signal:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)

    def _on_signal(self, *_: object) -> None:
        if self._loop is not None and self._loop.is_running():
            self._loop.call_soon_threadsafe(self._begin)
        elif self._closing is None:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            signal.raise_signal(signal.SIGTERM)

    def _begin(self) -> None:
        if self._closing is None:
            self._on_begin()
            self._closing = asyncio.create_task(self._close_and_exit())

    async def _close_and_exit(self) -> None:
        try:
            await self._before_close()
            if self._close is not None:
                await self._close()
        except Exception:
            log.exception("The bot has failed to close")
        finally:
            _exit_later()


def _exit_later() -> None:
    def flush() -> None:
        with contextlib.suppress(OSError, ValueError):
            sys.stdout.flush()

    # Two threads, because a full pipe would block the flush.
    for timer in threading.Timer(EXIT_SECONDS - 0.1, flush), threading.Timer(EXIT_SECONDS, os._exit, [1]):
        timer.daemon = True
        timer.start()
