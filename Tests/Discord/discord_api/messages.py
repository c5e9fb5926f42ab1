"""The bot's own messages, and the events that they cause."""

from __future__ import annotations

import time
from collections import OrderedDict
from collections.abc import Iterator
from itertools import count
from typing import Any

from .objects import DIRECT_CHANNEL, USER, guild_of, message_object
from .protocol import DIRECT_MESSAGES, GUILD_MESSAGES
from .state import State

NONCE_SECONDS = 180
"""Assumed: the documentation says "the past few minutes"."""
KEPT_MAX = 20_000


class Messages:
    def __init__(self, state: State) -> None:
        self._state, self._settings = state, state.settings
        self._numbers = count(1 << 21)  # Users' messages count from 1, and ids must differ within a millisecond.
        self._by_id: OrderedDict[str, dict[str, Any]] = OrderedDict()
        self._by_nonce: OrderedDict[str, tuple[float, dict[str, Any]]] = OrderedDict()

    async def create(self, channel: int, body: dict[str, Any], remote: str | None) -> dict[str, Any]:
        nonce, content = body.get("nonce"), body.get("content")
        if body.get("enforce_nonce") and self._settings.enforces_nonce and str(nonce) in self._by_nonce:
            created_at, earlier = self._by_nonce[str(nonce)]
            if time.monotonic() - created_at < NONCE_SECONDS:
                self._state.log("repeated_nonce", guild=channel >> 22, content=content)
                return earlier
        self._state.log("reply", guild=channel >> 22, content=content, remote=remote)
        message = message_object(channel >> 22, next(self._numbers))
        message |= {"author": USER, "content": content or "", "channel_id": str(channel)}
        if channel % (1 << 22) == DIRECT_CHANNEL:
            del message["guild_id"]
        if components := body.get("components"):
            message = self._state.message_with_button = message | {"components": numbered(components, count(1))}
            for button in components[0].get("components", ()):
                self._state.messages_by_button[button.get("custom_id")] = message
        self._state.last_replies[guild_of(channel)] = message["id"]
        keep(self._by_id, message["id"], message)
        if nonce is not None:
            message = message | ({"nonce": nonce} if self._settings.echoes_nonce else {})
            keep(self._by_nonce, str(nonce), (time.monotonic(), message))
        await self._echo("MESSAGE_CREATE", message)
        return message

    def recent(self, channel: str) -> list[dict[str, Any]]:
        return [each for each in reversed(self._by_id.values()) if each["channel_id"] == channel][:50]

    async def edit(self, id: str, content: str) -> dict[str, Any] | None:
        if id not in self._by_id:
            return None
        message = self._by_id[id] = self._by_id[id] | {"content": content}
        await self._echo("MESSAGE_UPDATE", message)
        return message

    async def delete(self, id: str) -> bool:
        if (message := self._by_id.pop(id, None)) is None:
            return False
        self._state.log("reply_deleted", content=message["content"])
        await self._echo("MESSAGE_DELETE", {key: message[key] for key in ("id", "channel_id", "guild_id") if key in message})
        return True

    async def _echo(self, event: str, data: dict[str, Any]) -> None:
        guild = guild_of(data["guild_id"]) if "guild_id" in data else None
        if self._settings.echoes_messages and guild not in self._state.left_guilds:
            await self._state.publish(guild, event, DIRECT_MESSAGES if guild is None else GUILD_MESSAGES, data)


def numbered(components: list[dict[str, Any]], ids: Iterator[int]) -> list[dict[str, Any]]:
    """Discord gives each component an id, which hikari requires."""
    return [{"id": next(ids)} | each | ({"components": numbered(each["components"], ids)} if "components" in each else {})
            for each in components]


def keep(table: OrderedDict[str, Any], key: str, value: Any) -> None:
    table[key] = value
    if len(table) > KEPT_MAX:
        table.popitem(last=False)
