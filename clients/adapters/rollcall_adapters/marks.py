"""The guild, time and key of a gateway event.
All adapters and versions must find the same ones (docs/reference/channel.md)."""

from __future__ import annotations

import functools
import marshal
import struct
import math
import time
import zlib
from typing import Any

DISCORD_EPOCH = 1_420_070_400_000
TIMED = ("MESSAGE_CREATE", "INTERACTION_CREATE")
UNMARKED = ("PRESENCE_UPDATE", "TYPING_START")
REPLIES = ("GUILD_MEMBERS_CHUNK", "RATE_LIMITED", "SOUNDBOARD_SOUNDS", "CHANNEL_INFO")
"""They answer a request of one session, so they pass the gate."""
NAMED_BY_SUBJECT = frozenset([
    *(f"{thing}_{change}" for change in ("CREATE", "DELETE") for thing in (
        "AUTO_MODERATION_RULE", "CHANNEL", "ENTITLEMENT", "GUILD", "GUILD_ROLE", "GUILD_SCHEDULED_EVENT", "INTEGRATION",
        "INVITE", "STAGE_INSTANCE", "SUBSCRIPTION")),
    *(f"{thing}_{change}" for change in ("ADD", "REMOVE") for thing in (
        "GUILD_BAN", "MESSAGE_POLL_VOTE", "MESSAGE_REACTION")),
    "GUILD_AUDIT_LOG_ENTRY_CREATE", "GUILD_INTEGRATIONS_UPDATE", "GUILD_MEMBER_REMOVE", "MESSAGE_DELETE",
    "MESSAGE_DELETE_BULK", "MESSAGE_REACTION_REMOVE_ALL", "MESSAGE_REACTION_REMOVE_EMOJI", "THREAD_DELETE",
    "WEBHOOKS_UPDATE"])
"""Their ids and `FLAGS` say all that has happened. The key of any other event covers its whole content."""
FLAGS = ("burst", "unavailable")
CONTEXT = ("member", "presence", "referenced_message")
"""These fields are no part of what has happened, and may depend on the session's intents."""
KEY_MIN = 128
"""In a list of keys, smaller numbers are ages."""
BLOCKED_SECONDS = 1
BACKLOG_SECONDS = 60
"""For so long after a blocked event loop or a resume, the messages that are read may be old."""
LATE_SECONDS = 5
"""How long Discord may take to deliver an event to a session (docs/internals/assumptions.md)."""


def guild_of(name: str, data: dict[str, Any]) -> int:
    guild_id = str(data.get("id" if name in ("GUILD_CREATE", "GUILD_UPDATE", "GUILD_DELETE") else "guild_id"))
    return int(guild_id) >> 22 if guild_id.isdecimal() else 0


def time_of(name: str, data: dict[str, Any]) -> int | None:
    return (int(data["id"]) >> 22) + DISCORD_EPOCH if name in TIMED else None


def keys_of(name: str, data: dict[str, Any]) -> tuple[int, int] | None:
    """Returns the key, which tells the event from all different ones, and the subject, which says what it is about."""
    if name in UNMARKED:
        return None
    if name in TIMED:
        return (key := message_key_of(data)), key
    subject = _subject_of(name, data)
    content = {flag: True for flag in FLAGS if data.get(flag)} if name in NAMED_BY_SUBJECT else data
    return max(_digest(content, subject) if content else subject, KEY_MIN), max(subject, KEY_MIN)


def message_key_of(data: dict[str, Any]) -> int:
    return max(zlib.crc32(str(data["id"]).encode()), KEY_MIN)


def snapshot_of(name: str, data: dict[str, Any]) -> bytes:
    """A copy from which to compute the keys later, since libraries change their payloads. Raises ValueError unless JSON."""
    return marshal.dumps((name, data), 2)  # Later versions look for repeated objects, which takes longer.


def keys_in(snapshot: bytes) -> tuple[int, int]:
    keys = keys_of(*marshal.loads(snapshot))
    assert keys is not None
    return keys


def _digest(value: Any, start: int) -> int:
    """A checksum of a JSON value. Sums make it independent of the order of fields and elements."""
    if isinstance(value, str):
        return zlib.crc32(value.encode(errors="replace"), start)
    if isinstance(value, dict):
        total = 0
        for field, inner in value.items():
            if inner is None or field in CONTEXT:
                continue
            if isinstance(inner, str):
                total += _mix(zlib.crc32(inner.encode("utf-8", "replace"), _field_digest(field)))
            elif not inner or inner is True:
                total += _flag_term(field, inner is True)
            else:
                total += _mix(_digest(inner, _field_digest(field)))
        value = total
    elif isinstance(value, list):
        value = sum([_mix(_digest(inner, 0)) for inner in value])
    return zlib.crc32(struct.pack(">d", value or 0), start)


@functools.lru_cache(maxsize=1024)
def _field_digest(field: str) -> int:
    return _digest(field, 0)


@functools.lru_cache(maxsize=1024)
def _flag_term(field: str, is_set: bool) -> int:
    """Many fields are flags. Zero and empty collections have the checksum of False."""
    return _mix(_digest(is_set, _field_digest(field)))


def _mix(checksum: int) -> int:
    """CRC-32 is linear, so a plain sum could stay the same when two fields exchange their values."""
    product = checksum * 0x9E3779B1 & 0xFFFFFFFF
    return product ^ product >> 15


def _subject_of(name: str, data: dict[str, Any]) -> int:
    get = data.get
    values = [name, get("id")]
    if name not in ("GUILD_CREATE", "GUILD_DELETE"):
        ids, roles, user, role, emoji = get("ids"), get("roles"), get("user"), get("role"), get("emoji")
        emoji = emoji if isinstance(emoji, dict) else {}
        values += [get("guild_id"), get("channel_id"), get("message_id"), get("user_id"),
                   user.get("id") if isinstance(user, dict) else None, role.get("id") if isinstance(role, dict) else None,
                   get("role_id"), emoji.get("id"), emoji.get("name"), get("answer_id"), get("code"),
                   get("edited_timestamp"), ids[0] if ids and isinstance(ids, list) else None, get("nick"),
                   len(roles) if isinstance(roles, list) else None, get("self_mute"), get("self_deaf")]
    text = "|".join(["" if value is None else "1" if value is True else "0" if value is False else str(value)
                     for value in values])
    return zlib.crc32(text.encode(errors="replace"))


class Guesses:
    """Gives every event a time, for a switch without steps. Both processes get the events of a guild in the same order."""

    def __init__(self) -> None:
        self._guild_times: dict[int, int] = {}
        self._offset: tuple[float, float] | None = None
        """Discord's time at the zero of the monotonic clock, and when that was measured."""
        self._has_prompt_message = False
        self._ticked_at, self._backlog_until = math.inf, -math.inf

    def tick(self) -> None:
        """Call it several times a second, so that a blocked event loop is noticed."""
        if (now := time.monotonic()) - self._ticked_at > BLOCKED_SECONDS:
            self.expect_backlog()
        self._ticked_at = now

    def expect_backlog(self) -> None:
        self._backlog_until = time.monotonic() + BACKLOG_SECONDS

    def time_for(self, guild: int, at: int | None) -> float:
        if at is not None:
            if at > self._guild_times.get(guild, 0):
                self._guild_times[guild] = at
            now = time.monotonic() * 1000
            is_prompt = self._backlog_until < now / 1000 <= self._ticked_at + BLOCKED_SECONDS
            self._has_prompt_message |= is_prompt
            # The event that came fastest in a minute shows Discord's clock best.
            if self._offset is None or at - now > self._offset[0] or is_prompt and now - self._offset[1] > 60_000:
                self._offset = (at - now, now)
            return at
        return max(self._guild_times.get(guild, 0), self.clock() - LATE_SECONDS * 1000)

    def after_all(self) -> int:
        return max(round(self.clock()), *self._guild_times.values(), 0) + 1

    def clock(self) -> float:
        """The host's clock, unless the last events show that it is wrong. A backlog cannot show that it is ahead."""
        if self._offset is None:
            return time.time() * 1000
        by_events = time.monotonic() * 1000 + self._offset[0]
        return min(max(time.time() * 1000, by_events), by_events + 1000 if self._has_prompt_message else math.inf)
