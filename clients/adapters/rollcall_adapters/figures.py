"""The figures of a bot for the view (docs/reference/channel.md)."""

from __future__ import annotations

import logging
import math
import re
import sys
import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from .outcomes import Outcomes

DISCORD_EPOCH = 1_420_070_400
GUILD_MESSAGES = 1 << 9
DURATIONS_MAX = 1000
"""In one message, which has to fit into a line of the channel."""
RATE_LIMITED = re.compile(r"being rate limited|^rate limited on|exceeded (global|its) ratelimit")
"""The libraries tell of a 429 only in their logs."""


class Cache(NamedTuple):
    guild_ids: Iterable[int]
    users: int
    latencies: Mapping[int, float]


class Figures:
    def __init__(self, shard_ids: list[int], shard_count: int) -> None:
        self._shard_ids, self._shard_count = shard_ids, shard_count
        self._read: Callable[[], Cache] = lambda: Cache((), 0, {})
        self._durations: list[float] = []
        self.counts: Counter[str] = Counter(interactions=0, ratelimits=0)
        self.events = 0
        self._of_identify: dict[str, bool] = {}
        self._outcomes: Outcomes | None = None

    def watch(self, read: Callable[[], Cache], http_log: logging.Logger, http: object) -> None:
        def count(record: logging.LogRecord) -> bool:
            if record.levelno >= logging.WARNING and RATE_LIMITED.search(str(record.msg)):
                # All clients of a library share the log.
                frames = traceback.walk_stack(sys._getframe())
                self.counts["ratelimits"] += any(frame.f_locals.get("self") is http for frame, _ in frames)
            return True

        self._read = read
        http_log.addFilter(count)

    def follow(self, outcomes: Outcomes) -> None:
        """For a library that has no commands of its own. A command then lasts until its first answer."""
        self._outcomes, outcomes.on_answered = outcomes, self._add_duration

    def on_identify(self, intents: object) -> None:
        if isinstance(intents, int):
            self._of_identify = {"message_intent": bool(intents & GUILD_MESSAGES)}

    def on_command(self, cause_id: int | None, has_failed: bool) -> None:
        """`cause_id` is that of the interaction or message, which has the time of the command."""
        self.counts.update(commands=1, command_errors=int(has_failed))
        self._add_duration(cause_id)

    def _add_duration(self, cause_id: int | None) -> None:
        if cause_id and len(self._durations) < DURATIONS_MAX:
            self._durations.append(round(max(time.time() - (int(cause_id) >> 22) / 1000 - DISCORD_EPOCH, 0), 3))

    def take(self) -> dict[str, Any]:
        if self._outcomes is not None:
            self.counts["commands"], self.counts["command_errors"] = self._outcomes.count()
        cache = self._read()
        guilds = Counter((int(guild_id) >> 22) % self._shard_count for guild_id in cache.guild_ids)
        shards = []
        for shard_id in self._shard_ids:
            latency = cache.latencies.get(shard_id, math.nan)
            is_known = 0 <= latency < math.inf
            shards.append({"id": shard_id, "guilds": guilds[shard_id], "latency": latency if is_known else None})
        durations, self._durations = self._durations, []
        return {"shards": shards, "cached_users": cache.users, "durations": durations, "has_argus": "argus" in sys.modules,
                "events": self.events, **self.counts, **self._of_identify}
