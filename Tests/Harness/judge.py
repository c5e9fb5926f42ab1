"""Evaluates the log of the fake Discord. The state of bots and nodes does not count.

A session is live on a shard from READY or RESUMED until its connection closes or Discord sends op 9. During this time
it gets Discord's events. So with two live sessions on one shard, users get every answer twice.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass
from math import gcd, inf
from pathlib import Path
from typing import Any

Event = dict[str, Any]


@dataclass(frozen=True)
class Life:
    """The time in which a session was live on a shard. `end` is infinite if it still is."""

    session: str
    shard: int
    shards: int
    connection: int
    remote: str
    begin: float
    end: float

    def shares_guilds(self, other: Life) -> bool:
        """Whether some guild is on both shards. A guild is on shard `(id >> 22) % shards`."""
        return (self.shard - other.shard) % gcd(self.shards, other.shards) == 0


def read(log: Path) -> list[Event]:
    """The complete lines of a log. The last one may still be incomplete."""
    text = log.read_text() if log.exists() else ""
    return [json.loads(line) for line in text[:text.rfind("\n") + 1].splitlines()]


def since(events: Iterable[Event], at: float) -> list[Event]:
    return [event for event in events if event["at"] >= at]


def lives(events: Iterable[Event]) -> list[Life]:
    """All lives of sessions, in the order in which they began."""
    begun: dict[int, Event] = {}
    found: list[Life] = []

    def end(connection: int, at: float) -> None:
        event = begun.pop(connection, None)
        if event is not None:
            found.append(Life(event["session"], event["shard"], event["shards"], connection, event["remote"],
                              event["at"], at))

    for event in events:
        if event["event"] in ("ready", "resumed"):
            begun[event["connection"]] = event
        elif event["event"] in ("close", "invalidated"):
            end(event["connection"], event["at"])
    for connection in list(begun):
        end(connection, inf)
    return sorted(found, key=lambda life: life.begin)


def overlaps(events: Iterable[Event]) -> list[tuple[Life, Life, float]]:
    """All pairs of sessions that were live on one shard together, and for how many seconds. INV-3 forbids them."""
    all_lives = lives(events)
    return [(one, other, min(one.end, other.end) - other.begin)
            for i, one in enumerate(all_lives) for other in all_lives[i + 1:]
            if one.session != other.session and one.shares_guilds(other) and other.begin < one.end]


def overlap_ms(events: Iterable[Event]) -> float:
    """The longest overlap in milliseconds."""
    return max((seconds * 1000 for _, _, seconds in overlaps(events)), default=0.0)


def smallest_distance(events: Iterable[Event]) -> float:
    """The shortest time in seconds between two identifies of one bucket, including refused ones."""
    last: dict[int, float] = {}
    smallest = inf
    for event in events:
        if event["event"] == "identify":
            smallest = min(smallest, event["at"] - last.get(event["bucket"], -inf))
            last[event["bucket"]] = event["at"]
    return smallest


def identifies(events: Iterable[Event]) -> int:
    return sum(event["event"] == "identify" for event in events)


def wasted(events: Iterable[Event]) -> list[Event]:
    """The identifies without a READY, and those for a shard with a live session."""
    events = list(events)
    answered = {event["connection"] for event in events if event["event"] == "ready"}
    second = {other.connection for _, other, _ in overlaps(events)}
    return [event for event in events if event["event"] == "identify"
            and (event["connection"] not in answered or event["connection"] in second)]


def live_at(events: Iterable[Event], at: float) -> dict[int, Life]:
    """The shards with a live session at this time."""
    return {life.shard: life for life in lives(events) if life.begin <= at < life.end}


def alive_again(events: Iterable[Event], shards: Iterable[int], after: float) -> dict[int, float]:
    """For each shard, the seconds from `after` until its next session began, or infinity if none did."""
    all_lives = lives(events)
    return {shard: min((life.begin - after for life in all_lives if life.shard == shard and life.begin > after),
                       default=inf) for shard in shards}


def longest_gap(events: Iterable[Event], guild: int, since: float, until: float) -> float:
    """The longest time in seconds in which no live session got the events of a guild.

    `guild` is the part of its id that chooses the shard: `id >> 22`.
    """
    gap, covered = 0.0, since
    for life in lives(events):
        if guild % life.shards == life.shard and life.end > covered:
            gap = max(gap, min(life.begin, until) - covered)
            covered = life.end
    return max(gap, until - covered)
