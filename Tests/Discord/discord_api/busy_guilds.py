"""The events of busy guilds, for a bot with all intents. Most are presences."""

from __future__ import annotations

import random
import time
from typing import Any

from .objects import channel_object, member_object, message_object
from .protocol import GUILD_MEMBERS, GUILD_MESSAGES

GUILD_PRESENCES, GUILD_MESSAGE_TYPING = 1 << 8, 1 << 11
PERCENTAGES = {"presence": 70, "message": 10, "typing": 8, "nickname": 5, "embed_edit": 3, "reaction": 3, "voice_state": 1}
ACTIVE_MEMBERS = 5
EMBED = {"type": "rich", "title": "This week", "description": "word " * 40, "color": 0x5865F2, "footer": {"text": "1 of 3"},
         "fields": [{"name": f"place {each}", "value": "score " * 5, "inline": True} for each in range(6)]}


class BusyGuilds:
    def __init__(self) -> None:
        self._dice = random.Random(1)
        self._turns: dict[int, int] = {}

    def next_kind(self, guild: int) -> str:
        """Each member is introduced first, because libraries discard the presence of a member that is not cached."""
        self._turns[guild] = turn = self._turns.get(guild, 0) + 1
        return "nickname" if turn <= ACTIVE_MEMBERS else self._dice.choices([*PERCENTAGES], [*PERCENTAGES.values()])[0]

    def event(self, kind: str, guild: int, number: int) -> tuple[str, int, dict[str, Any]]:
        """The event's name, its intent and its data."""
        member = member_object(1 + self._turns.get(guild, 0) % ACTIVE_MEMBERS)
        member["roles"] = [str(10**17 + each) for each in range(8)]
        place: dict[str, Any] = {"guild_id": str(guild << 22)}
        user_id, now = member["user"]["id"], int(time.time())
        match kind:
            case "presence":
                game = {"type": 0, "name": f"game {number}", "created_at": now * 1000, "timestamps": {"start": now * 1000}}
                return "PRESENCE_UPDATE", GUILD_PRESENCES, place | {
                    "user": {"id": user_id}, "status": "online", "client_status": {"desktop": "online"},
                    "activities": [game]}
            case "typing":
                return "TYPING_START", GUILD_MESSAGE_TYPING, place | {
                    "channel_id": channel_object(guild)["id"], "user_id": user_id, "member": member, "timestamp": now}
            case "nickname":
                return "GUILD_MEMBER_UPDATE", GUILD_MEMBERS, place | member | {"nick": str(number), "avatar": None}
            case "embed_edit":
                return "MESSAGE_UPDATE", GUILD_MESSAGES, message_object(guild, number) | {"embeds": [EMBED]}
        raise ValueError(f"unknown kind of event: {kind}")
