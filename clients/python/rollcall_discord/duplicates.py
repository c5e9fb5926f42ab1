"""Matches the copies of an event that two connections of one process get in a live resize."""

from __future__ import annotations

import json
from collections import deque
from dataclasses import dataclass, field

from .events import Event
from .lease import now

REMEMBER_SECONDS = 60


@dataclass
class Sighting:
    at: float
    sources: set[float] = field(default_factory=set)
    is_handled: bool = False


class Duplicates:
    """Events without a time cannot be split exactly by time. The connections share a cache, which must get each once."""

    def __init__(self) -> None:
        self._sightings: dict[int, list[Sighting]] = {}
        self._oldest_first: deque[int] = deque()

    def admit(self, event: Event, source: float, *, may_handle: bool, expects_copy: bool) -> bool:
        """Whether to handle this copy. `source` identifies its connection by the time at which that was created."""
        self._expire()
        if not expects_copy and not self._sightings:
            return may_handle
        key = hash((event.name, json.dumps(event.data, sort_keys=True)))
        # The same content on the same connection is a new event, such as a reaction that was added again.
        same = self._sightings.get(key, ())
        found = next((each for each in same if source not in each.sources and source <= each.at), None)
        sighting = found or Sighting(now())
        if found is None and expects_copy:
            self._sightings.setdefault(key, []).append(sighting)
            self._oldest_first.append(key)
        sighting.sources.add(source)
        if sighting.is_handled or not may_handle:
            return False
        sighting.is_handled = True
        return True

    def _expire(self) -> None:
        while self._oldest_first and self._sightings[self._oldest_first[0]][0].at < now() - REMEMBER_SECONDS:
            key = self._oldest_first.popleft()
            del self._sightings[key][0]
            if not self._sightings[key]:
                del self._sightings[key]
