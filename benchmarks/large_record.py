"""What the fake Discord and the bots of bench_large.py have logged. Each line is read once."""

from __future__ import annotations

import json
import math
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Event = dict[str, Any]


class Record:
    def __init__(self, *logs: Path) -> None:
        self._offsets = dict.fromkeys(logs, 0)
        self._connections: dict[int, Event] = {}
        self._messages: list[Event] = []
        self._handled: dict[int, list[float]] = defaultdict(list)
        self._starts: Counter[str] = Counter()
        self._identifies: Counter[tuple[int, int]] = Counter()
        self._refused = 0
        self.last_connected_at = self.last_closed_at = self.last_due_at = 0.0

    def _new_events(self) -> Iterator[Event]:
        for log, offset in self._offsets.items():
            with log.open("rb") as file:
                file.seek(offset)
                text = file.read()
            end = text.rfind(b"\n") + 1
            self._offsets[log] += end
            yield from map(json.loads, text[:end].splitlines())

    def read(self) -> None:
        for event in self._new_events():
            match event["event"]:
                case "message":
                    self._messages.append(event)
                    self.last_due_at = max(self.last_due_at, due_at(event))
                case "handled":
                    self._handled[event["id"]].append(event["at"])
                case "start":
                    self._starts[event["shards"]] += 1
                case "identify":
                    self._identifies[event["shard"], event["shards"]] += 1
                case "refused":
                    self._refused += 1
                case "ready" | "resumed":
                    self._connections[event["connection"]] = event
                    self.last_connected_at = event["at"]
                case "close":
                    self._connections.pop(event["connection"], None)
                    self.last_closed_at = event["at"]

    def connected(self, size: int, *, since: float = 0, host: str | None = None) -> int:
        """How many shards of a pool of this size have a connection."""
        return len({it["shard"] for it in self._connections.values()
                    if it["shards"] == size and it["at"] >= since and host in (None, it["remote"])})

    def forget(self, host: str) -> None:
        """A host without power closes no connection, so Discord logs their end much later."""
        self._connections = {number: it for number, it in self._connections.items() if it["remote"] != host}

    def answering(self, size: int, since: float) -> int:
        """How many shards have handled a message that was sent since then."""
        return len({it["guild"] % size for it in self._messages if it["at"] >= since and it["id"] in self._handled})

    def take_figures(self, size: int, until: float) -> dict[str, str]:
        """Judges all that the last call has left, except for messages that were sent after `until`."""
        counts = [len(self._handled.get(it["id"], ())) for it in self._messages if it["at"] < until]
        figures = {
            "starts per process": average(list(self._starts.values())),
            "identifies per shard": average(list(self._identifies.values())),
            "identifies refused": str(self._refused),
            "messages: sent, lost, doubled": f"{len(counts)}, {counts.count(0)}, {sum(count > 1 for count in counts)}",
            "longest silence, s": f"{self._longest_silence(size, until):.1f}"}
        del self._messages[:len(counts)]
        self._starts, self._identifies, self._refused = Counter(), Counter(), 0
        return figures

    def _longest_silence(self, size: int, until: float) -> float:
        """From the time when a message is due until its shard handles that one or a later one."""
        longest, next_handled = 0.0, [time.monotonic()] * size
        for message in sorted(self._messages, key=due_at, reverse=True):
            shard = message["guild"] % size
            next_handled[shard] = min(next_handled[shard], *self._handled.get(message["id"], [math.inf]))
            if message["at"] < until:
                longest = max(longest, next_handled[shard] - due_at(message))
        return longest


def due_at(message: Event) -> float:
    """When Discord has sent it to all sessions. The wait until then is not the bot's."""
    return float(message["at"] + message["delay"])


def average(counts: list[int]) -> str:
    return f"{sum(counts) / len(counts):.2f} ({sum(counts)} for {len(counts)})" if counts else "none"
