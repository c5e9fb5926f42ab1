"""Judges outages from the fake's log of messages and the replies of `answering_bot.py`.

A guild is dark from an unanswered message until its next reply. Sessions would not show that: a hung bot keeps its own.
"""

from __future__ import annotations

from collections import Counter

from judge import Event

OUTAGE_SECONDS = 2.0


class Replies:
    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        self._messages: dict[int, tuple[int, float]] = {}
        self._waiting_since: dict[int, float] = {}
        self._longest_wait = 0.0
        self._outages: list[tuple[int, float, float]] = []
        self.replied_at: dict[int, float] = {}
        """The last reply in each guild."""

    def add(self, event: Event) -> None:
        if event["event"] == "message":
            self._counts[event["id"]] = 0
            self._messages[event["id"]] = (event["guild"], event["at"])
            self._waiting_since.setdefault(event["guild"], event["at"])
        elif event["event"] == "reply":
            self._counts[int(event["content"])] += 1
            self.replied_at[event["guild"]] = at = event["at"]
            since = self._waiting_since.pop(event["guild"], at)
            self._longest_wait = max(self._longest_wait, at - since)
            if at - since >= OUTAGE_SECONDS:
                self._outages.append((event["guild"], since, at))

    def outages(self, now: float) -> list[tuple[int, float, float]]:
        """The guild, start and end of each."""
        return self._outages + [(guild, since, now) for guild, since in self._waiting_since.items()
                                if now - since >= OUTAGE_SECONDS]

    def dark_seconds(self, now: float) -> float:
        """The age of the oldest outage that still lasts."""
        return now - min(self._waiting_since.values(), default=now)

    def longest_dark_seconds(self, now: float) -> float:
        return max(self._longest_wait, self.dark_seconds(now))

    def lost(self) -> int:
        return sum(count == 0 for count in self._counts.values())

    def guilds_with_losses(self, start: float, end: float) -> set[int]:
        """The guilds in which a message of that time got no reply."""
        return {guild for number, (guild, at) in self._messages.items() if start <= at <= end and not self._counts[number]}

    def doubled(self) -> int:
        return sum(count > 1 for count in self._counts.values())
