"""Decides which events of one shard are this process's own (docs/reference/channel.md, The gate).
The others only update the cache.

It must agree with EventGate.swift, which Tests/Gates checks. Times are milliseconds.
"""

from __future__ import annotations

import enum
import math
from collections import Counter, deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from .handled import SKEW, AnySighting, HandledList, LazySighting, Message, Part, Sighting, listable_from, write_keys
from .marks import LATE_SECONDS, keys_in

HOLD = 60_000
MEMORY = 120_000
HELD_EVENTS_MAX = 25_000
"""Older ones only update the cache."""
SNAPSHOT_BYTES_MAX = 8 << 20
"""Two minutes of about 100 updates a second. Further events get their keys at once."""
SKIPS_MAX = 16
"""One resume can replay several periods in which the process stood aside."""


@dataclass(slots=True)
class Event:
    content: Any
    guild: int
    """The part of the guild's id that chooses its shard."""
    time: int | None = None
    keys: tuple[int, int] | None = None
    """Its key and its subject."""
    guessed_time: float = 0
    """For a switch without steps."""
    arrival: float = 0
    sighting: Sighting | None = None
    is_handled: bool = False


class Phase(enum.Enum):
    STANDBY = enum.auto()
    OPEN = enum.auto()
    CLOSED = enum.auto()
    FINISHED = enum.auto()


OPEN = Phase.OPEN
"""Each event needs this, and Python looks up the member of an enum slowly."""


class Gate:
    """Call `drain` after each other method, except for an event that `passes`."""

    def __init__(self, is_standby: bool, clock: Callable[[], float],
                 read_keys: Callable[[bytes], tuple[int, int]] = keys_in) -> None:
        self.phase = Phase.STANDBY if is_standby else Phase.OPEN
        self.is_armed = False
        """Whether a switch may come, so that a standby has to keep its events."""
        self.is_replaying = False
        """Whether a new connection has yet to get READY or RESUMED."""
        self.has_had_session = False
        self._clock, self._read_keys = clock, read_keys
        self._held: deque[Event] = deque()
        self._passed: deque[AnySighting] = deque()
        self._snapshot_bytes = 0
        self._messages: deque[tuple[int, int, int]] = deque()
        """The fields of the last ones, among which a late one may still belong. A `Message` takes longer to create."""
        self._earliest = -math.inf
        """What other sessions have received before then will not come here any more."""
        self._own_from, self._own_until = 0, 1
        self._left_from = 1
        """The messages from this time on are left to the standbys."""
        self._closed_at = -math.inf
        self._parts: dict[int, HandledList] = {}
        self._holder_count = 1
        self._matches_until = 0.0
        """Until then, events may come that the former holder has handled."""
        self._orphaned_at = (-math.inf, 0)
        """When it took over from a holder that had died: by its own clock, and by Discord's."""
        self.is_guessing = False
        self._skipped: deque[range] = deque(maxlen=SKIPS_MAX)
        """The times of the messages that other processes have had while this one stood aside."""
        self._skipped_at = -math.inf
        self._may_replay_skipped = False
        self._is_settled = True
        """False from a switch or a skip until it can no longer affect events without a time."""
        self._uncontested_from = 0
        """No other process has had a message from this time on."""

    @property
    def is_empty(self) -> bool:
        return not self._held

    @property
    def has_parts(self) -> bool:
        return bool(self._parts)

    @property
    def late_wait(self) -> int:
        """For how long after its close a message may come that it has not left to the standbys."""
        return max(LATE_SECONDS * 1000 - max(self._own_until - self._left_from, 0), 0) if self._left_from > 1 else 0

    def on_identify(self) -> None:
        self._earliest = self._clock()

    def on_session(self) -> None:
        """READY or RESUMED has come."""
        self.has_had_session, self.is_replaying, self._may_replay_skipped = True, False, False

    def on_caught_up(self, asked_at: float) -> None:
        """Discord has answered a heartbeat of that time."""
        self._earliest = max(self._earliest, asked_at - LATE_SECONDS * 1000)

    def passes(self, time: float | None) -> bool:
        """Whether an event is the process's own at once, given a lease. Such an event needs no `receive`, but
        `note_message` or `note_other` if it has keys. While the gate `is_guessing`, every event needs a time.
        """
        if self._held or self.phase is not OPEN:
            return False
        if not self._is_settled:
            late_until = max(self._orphaned_at[0], self._skipped_at) + LATE_SECONDS * 1000
            if self._clock() < max(late_until, self._matches_until):
                return False
            self._is_settled = True
        if self._may_replay_skipped and self.is_replaying:
            return False
        return time is None or time >= self._uncontested_from

    def note_message(self, guild: int, time: int, key: int) -> None:
        self._may_replay_skipped = False
        self._keep_message(guild, time, key)

    def note_other(self, guild: int, snapshot: bytes) -> None:
        self._passed.append(sighting := LazySighting(guild, now := self._clock(), snapshot, self._read_keys))
        if self._snapshot_bytes + len(snapshot) > SNAPSHOT_BYTES_MAX:
            sighting.compute_keys()
            sighting.snapshot = b""
        self._snapshot_bytes += len(sighting.snapshot)
        if now - self._passed[0].arrival > MEMORY:
            self._forget()

    def to_be_listed(self, count: int, limit: int) -> Iterator[LazySighting]:
        """Those whose keys `parts` would have to compute now."""
        listed: Counter[int] = Counter()
        for sighting in reversed(list(self._passed)):
            listed[shard := sighting.guild % count] += 1
            if listed[shard] <= limit and isinstance(sighting, LazySighting):
                yield sighting

    def receive(self, event: Event) -> None:
        event.arrival = now = self._clock()
        if event.keys is not None and event.time is None:
            event.sighting = Sighting(event.guild, *event.keys, now, max(self._earliest, now - HOLD))
        if event.keys is not None and now < self._orphaned_at[0] + LATE_SECONDS * 1000:
            event.is_handled = event.time is None or event.time < self._orphaned_at[1]
        if event.time is None:
            event.is_handled |= now < self._skipped_at + LATE_SECONDS * 1000
            event.is_handled |= self.is_replaying and self._may_replay_skipped
        elif self._may_replay_skipped and event.time >= self._skipped[-1].stop + LATE_SECONDS * 1000:
            self._may_replay_skipped = False
        self._held.append(event)

    def skip(self, start: int, until: int | None) -> None:
        """Another process has had the shard. Without `until`, the shard does not come back, and `finish` follows."""
        if until is None:
            self._left_from = start
            return
        self._skipped.append(range(start, until))
        self._contest(until + LATE_SECONDS * 1000)
        self._skipped_at, self._may_replay_skipped = self._clock(), True
        for event in self._held:
            event.is_handled |= event.time is None

    def disown_held(self) -> None:
        for event in self._held:
            event.is_handled = True

    def close(self) -> None:
        self.phase, self._closed_at = Phase.CLOSED, self._clock()

    def parts(self, own_shard: int, own_count: int, count: int, limit: int, with_ages: bool) -> list[Part]:
        """Returns one for each of the standbys' `count` shards that shares guilds with this one."""
        self._forget()
        now, groups = self._clock(), math.gcd(own_count, count)
        sightings: dict[int, list[AnySighting]] = {shard: [] for shard in range(own_shard % groups, count, groups)}
        for sighting in self._passed:
            sightings.get(sighting.guild % count, []).append(sighting)
        if not with_ages:
            self._left_from = self._own_until
            return [{"shard": shard, "from": self._left_from, "keys": [each.subject for each in own[-limit:]],
                     "is_partial": len(own) > limit} for shard, own in sightings.items()]
        latest = list(map(Message._make, self._messages))
        messages = {shard: [each for each in latest if each.guild % count == shard] for shard in sightings}
        self._left_from = max(self._own_until - LATE_SECONDS * 1000,
                              *(listable_from(messages[shard], own, limit, now) for shard, own in sightings.items()))
        parts: list[Part] = []
        for shard, own in sightings.items():
            named = [each.key for each in messages[shard] if each.time >= self._left_from]
            keys, is_partial = write_keys(own, limit - len(named), now)
            parts.append({"shard": shard, "from": self._left_from, "keys": named + keys, "is_partial": is_partial})
        return parts

    def reopen(self) -> None:
        self.phase = Phase.OPEN

    def finish(self, before: int | None = None) -> None:
        """A switch without steps gives the standby's first moment."""
        if self.phase is Phase.STANDBY:  # It has never had the shard.
            self._left_from = 1
        self.phase, self._left_from, self.is_guessing = Phase.FINISHED, before or self._left_from, before is not None

    def stand_by_again(self) -> None:
        """A gate that has finished becomes the standby of its successor."""
        self.phase, self.is_armed, self.is_guessing = Phase.STANDBY, False, False
        self._parts, self._orphaned_at, self._left_from = {}, (-math.inf, 0), 1

    def restore(self, parts: list[Part], holder_count: int) -> None:
        self._parts.update((part["shard"], HandledList(part, self._clock())) for part in parts)
        self._holder_count = holder_count
        for part in parts:
            self._contest(part["from"] + LATE_SECONDS * 1000)

    def forget_parts(self) -> None:
        self._parts.clear()

    def begin(self, time: int, discord_now: int) -> None:
        """The time is 0 if the holder has died, so that nobody knows what it has handled."""
        self.phase, self._own_from, self._own_until = Phase.OPEN, time, max(time, 1)
        self._contest(time)
        if time == 0:
            self._parts.clear()
            self._orphaned_at = (self._clock(), discord_now)
            self.disown_held()
        elif not self._parts:
            self.is_guessing = True
        else:
            self._own_until = max(part.messages_from for part in self._parts.values())
            self._mark_handled()

    def drain(self, has_lease: bool) -> Iterator[tuple[Any, bool]]:
        """Yields the content of each event for the library, and whether it is the process's own."""
        while self._held and ((is_due := self._is_due(self._held[0], has_lease)) or len(self._held) > HELD_EVENTS_MAX):
            event = self._held.popleft()
            if event.sighting is not None:
                self._passed.append(event.sighting)
                self._forget()
            yield event.content, is_due and not event.is_handled and self._owns(event)

    def _contest(self, until: int) -> None:
        self._is_settled, self._uncontested_from = False, max(self._uncontested_from, until)

    def _keep_message(self, guild: int, time: int, key: int) -> None:
        if time >= self._own_until:
            self._own_until = time + 1
        self._messages.append((time, guild, key))
        while self._messages and self._messages[0][0] < self._own_until - LATE_SECONDS * 1000:
            self._messages.popleft()

    def _part_for(self, guild: int) -> HandledList:
        """An event without a guild can come on any shard."""
        return self._parts.get(guild % self._holder_count) or next(iter(self._parts.values()))

    def _mark_handled(self) -> None:
        self._matches_until = self._clock() + SKEW
        self._forget()
        passed: dict[HandledList, list[Sighting]] = {part: [] for part in self._parts.values()}
        held: dict[HandledList, list[Sighting]] = {part: [] for part in passed}
        for sighting in self._passed:
            # An event from its own time as the holder may be older than its successor, and would use up a repeat's entry.
            if isinstance(sighting, Sighting) and sighting.arrival >= self._closed_at:
                passed[self._part_for(sighting.guild)].append(sighting)
        for event in self._held:
            if event.sighting is not None:
                held[self._part_for(event.guild)].append(event.sighting)
        results = {part: iter(part.match_all(passed[part], held[part])) for part in passed}
        for event in self._held:
            event.is_handled = next(results[self._part_for(event.guild)]) if event.sighting else event.time is None

    def _is_due(self, event: Event, has_lease: bool) -> bool:
        if self.phase is Phase.STANDBY:
            return not self._parts and (not self.is_armed or self._clock() - event.arrival > HOLD)
        return has_lease if self.phase is Phase.OPEN else self.phase is Phase.FINISHED

    def _owns(self, event: Event) -> bool:
        if self._skipped and event.time is not None and any(event.time in period for period in self._skipped):
            return False
        time = event.guessed_time if event.time is None and self.is_guessing else event.time
        if self.phase is not Phase.OPEN:
            is_late = self.phase is Phase.FINISHED and time is not None and time < self._left_from
            return is_late and self._inherits(event, time or 0)
        if event.time is not None and event.keys is not None:
            self._keep_message(event.guild, event.time, event.keys[0])
        if time is not None:
            return self._inherits(event, time)
        if event.sighting is None or event.arrival >= self._matches_until:
            return True
        return not any(part.match(event.sighting) for part in self._parts.values())

    def _inherits(self, event: Event, time: float) -> bool:
        """Whether the former holder has left this message to its successor."""
        if not self._parts:
            return time >= self._own_from
        part = self._part_for(event.guild)
        may_be_named = time < part.messages_from + LATE_SECONDS * 1000
        return time >= part.messages_from and not (may_be_named and event.keys and event.keys[0] in part.messages)

    def _forget(self) -> None:
        while self._passed and self._clock() - self._passed[0].arrival > MEMORY:
            if isinstance(sighting := self._passed.popleft(), LazySighting):
                self._snapshot_bytes -= len(sighting.snapshot)
