"""Decides which events of one shard are this process's own (docs/channel.md, The gate). The others only update the cache.

It must agree with EventGate.swift, which Tests/Gates checks. Times are milliseconds.
"""

from __future__ import annotations

import enum
import math
from collections import Counter, deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any, TypedDict

HOLD = 60_000
MEMORY = 120_000
SKEW = 15_000
"""How much later than its holder a standby may read an event."""
HELD_EVENTS_MAX = 25_000
"""Older ones only update the cache."""

Part = TypedDict("Part", {"shard": int, "from": int, "keys": list[int], "is_partial": bool})
"""What a holder has handled in the guilds that it shares with a standby. `shard` is that of the other side."""


@dataclass(slots=True)
class Event:
    content: Any
    guild: int
    """The part of the guild's id that chooses its shard."""
    time: int | None = None
    key: int | None = None
    guessed_time: float = 0
    """For a switch without steps."""
    arrival: float = 0
    is_handled: bool = False


class Phase(enum.Enum):
    STANDBY = enum.auto()
    OPEN = enum.auto()
    CLOSED = enum.auto()
    FINISHED = enum.auto()


class Gate:
    """Call `drain` after each other method."""

    def __init__(self, is_standby: bool, clock: Callable[[], float]) -> None:
        self.phase = Phase.STANDBY if is_standby else Phase.OPEN
        self.is_armed = False
        """Whether a switch may come, so that a standby has to keep its events."""
        self._clock = clock
        self._held: deque[Event] = deque()
        self._passed: deque[tuple[float, int, int]] = deque()
        """The moment, guild and key of recent events."""
        self._own_from, self._own_until = 0, 1
        self._parts: dict[int, Part] = {}
        self._holder_count = 1
        self._owed: Counter[int] = Counter()
        """The keys that the former holder has handled, and that have not come here yet."""
        self._owed_until = 0.0
        self._is_guessing = False

    @property
    def is_empty(self) -> bool:
        return not self._held

    @property
    def has_parts(self) -> bool:
        return bool(self._parts)

    def receive(self, event: Event) -> None:
        event.arrival = self._clock()
        self._held.append(event)

    def close(self, own_shard: int, own_count: int, count: int, limit: int) -> list[Part]:
        """Returns a part for each of the standbys' `count` shards that shares guilds with this one."""
        self.phase = Phase.CLOSED
        self._forget()
        groups = math.gcd(own_count, count)
        lists: dict[int, list[int]] = {shard: [] for shard in range(own_shard % groups, count, groups)}
        for _, guild, key in self._passed:
            lists.get(guild % count, []).append(key)
        return [{"shard": shard, "from": self._own_until, "keys": keys[max(len(keys) - limit, 0):],
                 "is_partial": len(keys) > limit} for shard, keys in lists.items()]

    def reopen(self) -> None:
        self.phase = Phase.OPEN

    def finish(self, before: int | None = None) -> None:
        """A switch without steps gives the standby's first moment."""
        self.phase, self._own_until, self._is_guessing = Phase.FINISHED, before or self._own_until, before is not None

    def restore(self, parts: list[Part], holder_count: int) -> None:
        self._parts.update((part["shard"], part) for part in parts)
        self._holder_count = holder_count

    def forget_parts(self) -> None:
        self._parts.clear()

    def begin(self, time: int) -> None:
        """The time is 0 if the holder has died, so that nobody knows what it has handled."""
        self.phase, self._own_from, self._own_until = Phase.OPEN, time, max(time, 1)
        if time == 0:
            self._parts.clear()
            for event in self._held:
                event.is_handled = True
        elif not self._parts:
            self._is_guessing = True
        else:
            self._own_until = max(part["from"] for part in self._parts.values())
            self._mark_handled()

    def drain(self, has_lease: bool) -> Iterator[tuple[Any, bool]]:
        """Yields the content of each event for the library, and whether it is the process's own."""
        while self._held and ((is_due := self._is_due(self._held[0], has_lease)) or len(self._held) > HELD_EVENTS_MAX):
            event = self._held.popleft()
            if event.key is not None:
                self._passed.append((self._clock(), event.guild, event.key))
                self._forget()
            yield event.content, is_due and not event.is_handled and self._owns(event)

    def _part_for(self, guild: int) -> Part:
        """An event without a guild can come on any shard."""
        return self._parts.get(guild % self._holder_count) or next(iter(self._parts.values()))

    def _mark_handled(self) -> None:
        self._owed = Counter(key for part in self._parts.values() for key in part["keys"])
        self._owed_until = self._clock() + SKEW
        self._forget()
        for _, guild, key in self._passed:
            if not self._part_for(guild)["is_partial"]:
                self._settle(key)
        # Only the newer half of a partial list shows where it lies in the stream. The rest allows for another order.
        found: Counter[int] = Counter()
        for event in reversed(self._held):
            if event.key is None:
                event.is_handled = event.time is None
            else:
                is_named, part = self._settle(event.key), self._part_for(event.guild)
                event.is_handled = is_named or part["is_partial"] and 2 * found[part["shard"]] >= len(part["keys"])
                found[part["shard"]] += is_named

    def _is_due(self, event: Event, has_lease: bool) -> bool:
        if self.phase is Phase.STANDBY:
            return not self._parts and (not self.is_armed or self._clock() - event.arrival > HOLD)
        return has_lease if self.phase is Phase.OPEN else self.phase is Phase.FINISHED

    def _owns(self, event: Event) -> bool:
        time = event.guessed_time if event.time is None and self._is_guessing else event.time
        own_from = self._part_for(event.guild)["from"] if self._parts else self._own_from
        if self.phase is not Phase.OPEN:
            return self.phase is Phase.FINISHED and time is not None and own_from <= time < self._own_until
        if event.time is not None:
            self._own_until = max(self._own_until, event.time + 1)
        if time is not None:
            return time >= own_from
        return event.key is None or event.arrival >= self._owed_until or not self._settle(event.key)

    def _settle(self, key: int) -> bool:
        if is_owed := self._owed[key] > 0:
            self._owed[key] -= 1
        return is_owed

    def _forget(self) -> None:
        while self._passed and self._clock() - self._passed[0][0] > MEMORY:
            self._passed.popleft()
