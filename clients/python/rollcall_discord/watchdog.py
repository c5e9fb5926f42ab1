"""A thread that reports a blocked event loop, and gives up the shard on its behalf."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import threading
from collections.abc import Callable, Mapping
from typing import Any

from .lease import Lease, now
from .sidecar import Answer, Sidecar, log

PROBE_SECONDS = 1.0
MISSED_PROBES = 4
"""So a hang is reported within 5 s. The last beat is then at most 10 s old, and a shard is silent after 12 s.
A short lease has 3 s left by then."""
START_HANDLERS = {f"discord.py: on_{name}" for name in
                  ("connect", "shard_connect", "guild_available", "shard_ready", "ready")}
"""These run again for each new shard. If a slow one cost the shard, it would do so for ever."""
START_SECONDS = 600
"""For so long, one of them that blocks is reported as a start, with which the coordinator has more patience."""


class QuietSidecar(Sidecar):
    """Never logs, because the event loop may be blocked while it holds the lock of a log handler."""

    def _log_change(self, answer: Answer, url: str, path: str) -> None:
        pass


class Watchdog:
    """Watches the running event loop for the duration of a `with` block.

    Its thread calls `details` for the arguments of a beat, and `shut_sockets` to disconnect from Discord.
    """

    def __init__(self, sidecar: Sidecar, lease: Lease, details: Callable[[], Mapping[str, Any]],
                 shut_sockets: Callable[[], None]) -> None:
        self._sidecar = QuietSidecar(sidecar._headers["Authorization"], sidecar.url)
        self._sidecar._more_headers = lambda: {"Rollcall-Crashed": "1"}  # It only speaks for a bot that hangs.
        self._sidecar._addresses = sidecar._addresses
        self._lease, self._details, self._shut_sockets = lease, details, shut_sockets
        self._loop = asyncio.get_running_loop()
        self._answered, self._stopped = threading.Event(), threading.Event()

    def __enter__(self) -> None:
        threading.Thread(target=self._watch, name="rollcall-watchdog", daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self._stopped.set()

    def _watch(self) -> None:
        while not self._stopped.wait(PROBE_SECONDS):
            probed_at = now()
            self._answered.clear()
            self._call_in_loop(self._answered.set)
            # Several short waits: a pause of the whole process, which is no hang, uses up only one of them.
            if not any(self._loop_responds() for _ in range(MISSED_PROBES)):
                asyncio.run(self._report_hang(probed_at))
                self._call_in_loop(self._lease._changed.set)

    def _loop_responds(self) -> bool:
        return self._answered.wait(PROBE_SECONDS) or self._stopped.is_set()

    def _call_in_loop(self, callback: Callable[[], None]) -> None:
        with contextlib.suppress(RuntimeError):  # The loop has just been closed.
            self._loop.call_soon_threadsafe(callback)

    def _is_starting(self, since: float) -> bool:
        task = asyncio.current_task(self._loop)
        return task is not None and task.get_name() in START_HANDLERS and now() - since < START_SECONDS

    async def _report_hang(self, since: float) -> None:
        # Beats for a hang extend only a copy of the lease. A node that ignores "hung" would renew it forever.
        copy = dataclasses.replace(self._lease)
        async with self._sidecar as sidecar:
            while True:
                if self._is_starting(since):
                    copy.report("starting")
                    if await sidecar.beat(copy, **self._details()):
                        self._lease.extend(copy.ends_at)
                else:
                    copy.report("hung")
                    await sidecar.beat(copy, **self._details(), hung_seconds=int(now() - since))
                if copy.is_lost() or self._lease.is_lost():
                    break
                if self._loop_responds():
                    return
            # The order keeps the shard exclusive: another bot may have it as soon as /disconnect arrives.
            self._lease.end()
            self._lease.gateway_state = "hung"
            self._shut_sockets()
            await sidecar.disconnect(copy)
        self._stopped.set()
        log.error("Gave up shard %d: the event loop has been blocked for %d s", copy.shard_id, now() - since)
