"""Events without an id or a time of their own. Two of one kind and guild differ only in the field with their number."""

from __future__ import annotations

from typing import Any

from .objects import channel_object, guild_object, member_object, message_object, role_object
from .protocol import GUILD_MEMBERS, GUILD_MESSAGES, GUILD_VOICE_STATES, GUILDS

UPDATES = ("member_update", "channel_update", "role_update", "voice_state", "message_update", "message_delete",
           "guild_update", "unknown")


def update(kind: str, guild: int, number: int) -> tuple[str, int, dict[str, Any]]:
    """The event's name, its intent and its data."""
    text = str(number)
    place: dict[str, Any] = {"guild_id": str(guild << 22)}
    match kind:
        case "member_update":  # The bot is the only member that every cache has.
            return "GUILD_MEMBER_UPDATE", GUILD_MEMBERS, place | member_object(0) | {"nick": text, "avatar": None}
        case "channel_update":
            return "CHANNEL_UPDATE", GUILDS, channel_object(guild) | {"name": text}
        case "role_update":
            return "GUILD_ROLE_UPDATE", GUILDS, place | {"role": role_object(guild) | {"name": text}}
        case "voice_state":
            member = member_object(1)
            flags = dict.fromkeys(["deaf", "mute", "self_deaf", "self_mute", "self_video", "suppress"], False)
            return "VOICE_STATE_UPDATE", GUILD_VOICE_STATES, place | flags | {
                "channel_id": None, "user_id": member["user"]["id"], "member": member, "session_id": text,
                "request_to_speak_timestamp": None}
        case "message_update":
            return "MESSAGE_UPDATE", GUILD_MESSAGES, message_object(guild, number) | {"id": str((guild << 22) + 6)}
        case "message_delete":
            return "MESSAGE_DELETE", GUILD_MESSAGES, place | {"id": text, "channel_id": channel_object(guild)["id"]}
        case "guild_update":
            data = guild_object(guild) | {"name": text}
            del data["member_count"]  # Only GUILD_CREATE has it.
            return "GUILD_UPDATE", GUILDS, data
        case "unknown":
            return "FUTURE_EVENT", 0, place | {"number": number}
    raise ValueError(f"unknown kind of event: {kind}")
