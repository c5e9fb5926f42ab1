"""The guild, time and key of a gateway event. All adapters and versions must find the same ones (docs/channel.md)."""

from __future__ import annotations

import time
import zlib
from typing import Any

DISCORD_EPOCH = 1_420_070_400_000
TIMED = ("MESSAGE_CREATE", "INTERACTION_CREATE")
UNMARKED = ("PRESENCE_UPDATE", "TYPING_START")
LATE_SECONDS = 5
"""A guessed time is at most so much before the event's arrival."""


def guild_of(name: str, data: dict[str, Any]) -> int:
    return int(data.get("id" if name in ("GUILD_CREATE", "GUILD_UPDATE", "GUILD_DELETE") else "guild_id") or 0) >> 22


def time_of(name: str, data: dict[str, Any]) -> int | None:
    return (int(data["id"]) >> 22) + DISCORD_EPOCH if name in TIMED else None


def key_of(name: str, data: dict[str, Any]) -> int | None:
    if name in TIMED or name in UNMARKED:
        return None

    def inner(field: str, part: str) -> Any:
        return value.get(part) if isinstance(value := data.get(field), dict) else None

    values = [name, data.get("id")]
    if name not in ("GUILD_CREATE", "GUILD_DELETE"):
        ids, roles = data.get("ids"), data.get("roles")
        values += [*map(data.get, ("guild_id", "channel_id", "message_id", "user_id")), inner("user", "id"),
                   inner("role", "id"), data.get("role_id"), inner("emoji", "id"), inner("emoji", "name"),
                   *map(data.get, ("answer_id", "code", "edited_timestamp")),
                   ids[0] if ids and isinstance(ids, list) else None, data.get("nick"),
                   len(roles) if isinstance(roles, list) else None, data.get("self_mute"), data.get("self_deaf")]
    text = "|".join(["" if value is None else str(int(value) if isinstance(value, bool) else value) for value in values])
    return zlib.crc32(text.encode(errors="replace"))


class Guesses:
    """Gives every event a time, for a switch without steps. Both processes get the events of a guild in the same order."""

    def __init__(self) -> None:
        self._guild_times: dict[int, int] = {}
        self._offset: tuple[float, float] | None = None
        """Discord's time at the zero of the monotonic clock, and when that was measured."""

    def time_for(self, guild: int, at: int | None) -> float:
        if at is not None:
            self._guild_times[guild], now = max(at, self._guild_times.get(guild, 0)), time.monotonic() * 1000
            # The event that came fastest in a minute shows Discord's clock best.
            if self._offset is None or at - now > self._offset[0] or now - self._offset[1] > 60_000:
                self._offset = (at - now, now)
        return max(self._guild_times.get(guild, 0), self._clock() - LATE_SECONDS * 1000)

    def after_all(self) -> int:
        return max(round(self._clock()), *self._guild_times.values(), 0) + 1

    def _clock(self) -> float:
        """The host's clock, unless the last events show that it is wrong."""
        if self._offset is None:
            return time.time() * 1000
        by_events = time.monotonic() * 1000 + self._offset[0]
        return min(max(time.time() * 1000, by_events), by_events + 1000)
