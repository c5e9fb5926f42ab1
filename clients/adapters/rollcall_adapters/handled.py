"""The list of events that a holder has handled: how it is written, and how a standby reads it
(docs/reference/channel.md, A part).

It must agree with HandledList.swift, which Tests/Gates checks. Times are monotonic milliseconds.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple, TypedDict

from .marks import KEY_MIN, LATE_SECONDS

SKEW = 15_000
"""How much later than its holder a standby may read an event."""
RECENT = SKEW + 2 * LATE_SECONDS * 1000
"""A standby can tell by its clock alone that an older event was handled."""

Part = TypedDict("Part", {"shard": int, "from": int, "keys": list[int], "is_partial": bool})
"""What a holder has handled in the guilds that it shares with a standby. `shard` is that of the other side."""


class Sighting(NamedTuple):
    """The arrival of an event without a time."""

    guild: int
    key: int
    subject: int
    arrival: float
    earliest: float
    """No other session has received this event before then."""


class LazySighting:
    """A holder's sighting. Its keys are computed only if a list has room for it."""

    __slots__ = ("_keys", "_read", "arrival", "guild", "snapshot")

    def __init__(self, guild: int, arrival: float, snapshot: bytes, read: Callable[[bytes], tuple[int, int]]) -> None:
        self.guild, self.arrival, self.snapshot = guild, arrival, snapshot
        self._read = read
        self._keys: tuple[int, int] | None = None

    @property
    def key(self) -> int:
        return self.compute_keys()[0]

    @property
    def subject(self) -> int:
        return self.compute_keys()[1]

    def compute_keys(self) -> tuple[int, int]:
        self._keys = self._keys or self._read(self.snapshot)
        return self._keys


AnySighting = Sighting | LazySighting


class Message(NamedTuple):
    """An event with a time, which is Discord's."""

    time: int
    guild: int
    key: int


def write_keys(sightings: Sequence[AnySighting], limit: int, now: float) -> tuple[list[int], bool]:
    """Returns the newest keys behind their ages, and whether some are left out. The first age is the newest of those."""
    keys: list[int] = []
    for each in reversed(sightings):
        age = int(now - each.arrival) // 1000
        longer = [age, each.key, *(keys[1:] if keys[:1] == [age] else keys)]
        if len(longer) >= limit:
            return [age, *keys], True
        keys = longer
    return [KEY_MIN - 1, *keys], False


def listable_from(messages: Sequence[Message], sightings: Sequence[AnySighting], limit: int, now: float) -> int:
    """The time from which all messages fit a list. Other recent events come first, because only their keys protect them."""
    room = limit - len(write_keys([each for each in sightings if now - each.arrival < RECENT], limit, now)[0])
    return sorted(messages, reverse=True)[room].time + 1 if len(messages) > room else 1


class HandledList:
    """A part at the standby. Its times are a little late, by the time that it took to get here."""

    def __init__(self, part: Part, now: float) -> None:
        self.messages_from = part["from"]
        first_age = next((index for index, word in enumerate(part["keys"]) if word < KEY_MIN), None)
        self._has_only_subjects = first_age is None
        self.messages = frozenset(part["keys"][:first_age or 0])
        """The keys of those from `messages_from` on that the holder has handled."""
        self._arrivals: dict[int, list[float]] = {}
        """When the holder received the events that no event here has matched yet."""
        arrival = oldest = math.inf
        for word in part["keys"][first_age:]:
            if word < KEY_MIN:
                oldest = min(oldest, arrival := now - 1000 * word)
            else:
                self._arrivals.setdefault(word, []).append(arrival)
        self._complete_after = oldest if part["is_partial"] else -math.inf

    def match(self, sighting: Sighting) -> bool:
        """Returns whether the holder has handled this event. Each entry matches once, the oldest first."""
        arrivals = self._arrivals.get(self._name(sighting), [])
        for index, arrival in enumerate(arrivals):
            if arrival >= sighting.earliest:
                del arrivals[index]
                return True
        return False

    def match_all(self, passed: Sequence[Sighting], held: Sequence[Sighting]) -> list[bool]:
        """Takes all events so far in the holder's guilds. Returns whether the holder has handled each of `held`."""
        middle = len(passed) + self._middle(held)
        results = []
        for index, each in enumerate([*passed, *held]):
            may_be_left_out = index < middle and max(each.earliest, each.arrival - SKEW) <= self._complete_after
            is_left_out = may_be_left_out and each.arrival < self._complete_after
            results.append(is_left_out or self.match(each) or may_be_left_out)
        return results[len(passed):]

    def _middle(self, held: Sequence[Sighting]) -> int:
        """The index from which `held` has half of the list's events. The other half allows for another order."""
        unseen = Counter({name: len(arrivals) for name, arrivals in self._arrivals.items()})
        index, needed = len(held), unseen.total() / 2
        while index > 0 and needed > 0:
            index -= 1
            unseen[name := self._name(held[index])] -= 1
            needed -= unseen[name] >= 0
        return index

    def _name(self, sighting: Sighting) -> int:
        return sighting.subject if self._has_only_subjects else sighting.key
