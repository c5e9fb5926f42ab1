"""Gateway events, and which connection handles them while the number of shards changes.

Two connections get the same events then. The former one handles those before an agreed time, and the next one the others.
Times are in Discord's milliseconds.
"""

from __future__ import annotations

import math
import time
from dataclasses import dataclass
from typing import Any

from .lease import now

DISCORD_EPOCH = 1_420_070_400_000
"""The time of the id 0."""
TIMED = ("MESSAGE_CREATE", "INTERACTION_CREATE")
"""Events whose id contains their time. Others get the time of the last of these."""
LATE_SECONDS = 15
"""Events may reach the former bot so much later than they happened. After that it handles none, and the next one handles
all."""


@dataclass(eq=False, slots=True)
class Event:
    """An event that discord.py has not parsed yet."""

    name: str
    data: Any
    happened_at: int
    arrived_at: int
    raw: str | None = None
    """For `on_socket_raw_receive`, if the bot has enabled it."""

    @property
    def guild_id(self) -> int | None:
        key = "id" if self.name in ("GUILD_CREATE", "GUILD_UPDATE", "GUILD_DELETE") else "guild_id"
        value = self.data.get(key) if isinstance(self.data, dict) else None
        return None if value is None else int(value)


class Window:
    """The time from `begin` until `end`, whose events a connection handles."""

    def __init__(self, *, has_begun: bool) -> None:
        self.begin, self.end = -math.inf if has_begun else math.inf, math.inf
        self.last_time = 0
        self._clock: tuple[float, float] | None = None
        """Discord's time at the zero of `now()`, and when that was measured."""

    def stamp(self, name: str, data: Any, raw: str | None = None) -> Event:
        """Gives an event its times on arrival, so that holding it does not change who handles it."""
        happened_at = self.last_time
        if name in TIMED:
            happened_at = (int(data["id"]) >> 22) + DISCORD_EPOCH
            self.last_time = max(happened_at, self.last_time)
            self._measure(happened_at)
        return Event(name, data, happened_at, self.clock(), raw)

    def contains(self, event: Event) -> bool:
        return self.begin <= max(event.happened_at, event.arrived_at - LATE_SECONDS * 1000) < self.end

    def clock(self) -> int:
        """The time at Discord. The host's clock tells it, unless the last events show that it is wrong."""
        by_host = time.time() * 1000
        if self._clock is None:
            return round(by_host)
        by_events = now() * 1000 + self._clock[0]
        return round(by_host if 0 <= by_host - by_events < 30_000 else by_events)

    def _measure(self, at: int) -> None:
        """Takes the time of an event that just came. The one that came fastest in a minute shows the clock best."""
        ahead = at - now() * 1000
        if self._clock is None or ahead > self._clock[0] or now() - self._clock[1] > 60:
            self._clock = (ahead, now())
