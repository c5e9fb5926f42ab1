"""Decides which gateway events are this process's own (docs/standbys.md). The others only update the cache.

Times are Discord's milliseconds, which the ids of messages and interactions contain.
"""

from __future__ import annotations

import asyncio
import contextvars
import logging
import math
import time
from collections import deque
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

DISCORD_EPOCH = 1_420_070_400_000
TIMED = ("MESSAGE_CREATE", "INTERACTION_CREATE")
LATE = 5_000
"""An event that comes later than this counts from its arrival."""
HOLD = 60_000
HELD_EVENTS_MAX = 25_000
"""Of one shard. Older ones only update the cache."""
BATCH_EVENTS = 100

is_muted = contextvars.ContextVar("is_muted", default=False)
"""While it is set, the library must start no handler. Tasks that it starts meanwhile inherit it."""

log = logging.getLogger("rollcall_adapters")


class Event(NamedTuple):
    name: str
    at: float
    arrived_at: float
    deliver: Callable[[], object]
    context: contextvars.Context


class Window:
    """The events of one shard. The process handles those from `begin` on, which is None while it stands by."""

    def __init__(self, is_standby: bool) -> None:
        self.begin = None if is_standby else -math.inf
        self.held: deque[Event] = deque()


class Gate:
    def __init__(self, shard_ids: Iterable[int], is_standby: bool) -> None:
        self._windows = {shard_id: Window(is_standby) for shard_id in shard_ids}
        self._end = math.inf
        self._lease = (math.inf, math.inf)
        self._is_revoked = False
        self._guild_times: dict[str | None, int] = {}
        self._offset: tuple[float, float] | None = None
        """Discord's time at the zero of the monotonic clock, and when that was measured."""
        self.is_armed = False
        """Whether a switch may come, so that a standby has to keep its events."""

    def has_lease(self) -> bool:
        """One clock counts a suspend, and the other cannot be set back."""
        return not self._is_revoked and time.time() < self._lease[0] and time.monotonic() < self._lease[1]

    def is_open(self, shard_id: int) -> bool:
        return self._windows[shard_id].begin is not None and self._end == math.inf and self.has_lease()

    def renew(self, until: float, monotonic: float) -> None:
        self._lease = (until, monotonic)
        self._drain()

    def revoke(self) -> None:
        """Ends the lease for good. Any thread may call this."""
        self._is_revoked = True

    def begin(self, shard_id: int, at: int) -> None:
        """Without a time, nobody knows which of the held events were handled."""
        if (window := self._windows[shard_id]).begin is None:
            while window.held and not at:
                self._deliver(window.held.popleft(), is_own=False)
            window.begin = at
            self._drain()

    def close(self) -> int:
        """Returns the time from which the events are the next process's."""
        self._end = end = max(round(self._clock()), *self._guild_times.values(), 0) + 1
        return end

    def receive(self, shard_id: int, name: str, data: Any, deliver: Callable[[], object]) -> None:
        """`deliver` hands the event to the library."""
        guild_id = data.get("guild_id") if isinstance(data, dict) else None
        if name in TIMED:
            self._guild_times[guild_id] = max(at := self._measure(data["id"]), self._guild_times.get(guild_id, 0))
        else:  # Both processes get the events of a guild in the same order.
            at = self._guild_times.get(guild_id, 0)
        window, now = self._windows[shard_id], self._clock()
        if not window.held and self.is_open(shard_id) and max(at, now - LATE) >= (window.begin or 0):
            deliver()
            return
        window.held.append(Event(name, max(at, now - LATE), now, deliver, contextvars.copy_context()))
        while window.held and (len(window.held) > HELD_EVENTS_MAX or window.begin is None and (
                not self.is_armed or now - window.held[0].arrived_at > HOLD)):
            self._deliver(window.held.popleft(), is_own=False)
        if len(window.held) == 1:
            self._drain()

    def _drain(self) -> None:
        has_more = False
        for window in self._windows.values():
            for _ in range(BATCH_EVENTS):
                if not window.held or window.begin is None or not self.has_lease():
                    break
                event = window.held.popleft()
                self._deliver(event, is_own=window.begin <= event.at < self._end)
            else:
                has_more = True
        if has_more:
            asyncio.get_running_loop().call_soon(self._drain)

    def _deliver(self, event: Event, *, is_own: bool) -> None:
        if is_own or event.name != "INTERACTION_CREATE":  # Libraries answer these without dispatching them.
            try:
                event.context.run(is_muted.set, not is_own)
                event.context.run(event.deliver)
            except Exception:
                log.exception("Cannot handle the event %s", event.name)

    def _measure(self, snowflake: str) -> int:
        """The event that came fastest in a minute shows Discord's clock best."""
        at, now = (int(snowflake) >> 22) + DISCORD_EPOCH, time.monotonic() * 1000
        if self._offset is None or at - now > self._offset[0] or now - self._offset[1] > 60_000:
            self._offset = (at - now, now)
        return at

    def _clock(self) -> float:
        """The host's clock, unless the last events show that it is wrong."""
        if self._offset is None:
            return time.time() * 1000
        by_events = time.monotonic() * 1000 + self._offset[0]
        return min(max(time.time() * 1000, by_events), by_events + 1000)
