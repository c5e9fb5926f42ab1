"""Judges outages from the fake's log of messages and the replies of `answering_bot.py`.

A guild is dark from an unanswered message until its next reply. Sessions would not show that: a hung bot keeps its own.
"""

from __future__ import annotations

from collections import Counter

from judge import Event


class Replies:
    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        self._waiting_since: dict[int, float] = {}
        self._longest_wait = 0.0
        self.replied_at: dict[int, float] = {}
        """The last reply in each guild."""

    def add(self, event: Event) -> None:
        if event["event"] == "message":
            self._counts[event["id"]] = 0
            self._waiting_since.setdefault(event["guild"], event["at"])
        elif event["event"] == "reply":
            self._counts[int(event["content"])] += 1
            self.replied_at[event["guild"]] = at = event["at"]
            self._longest_wait = max(self._longest_wait, at - self._waiting_since.pop(event["guild"], at))

    def dark_seconds(self, now: float) -> float:
        """The age of the oldest outage that still lasts."""
        return now - min(self._waiting_since.values(), default=now)

    def longest_dark_seconds(self, now: float) -> float:
        return max(self._longest_wait, self.dark_seconds(now))

    def lost(self) -> int:
        return sum(count == 0 for count in self._counts.values())

    def doubled(self) -> int:
        return sum(count > 1 for count in self._counts.values())
