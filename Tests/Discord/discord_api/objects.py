"""The JSON objects that the fake sends."""

from __future__ import annotations

import time
from typing import Any

USER = {"id": "100000000000000001", "username": "fake", "discriminator": "0", "avatar": None, "global_name": None,
        "bot": True, "verified": True, "mfa_enabled": False, "flags": 0}
APPLICATION = {"id": USER["id"], "name": "fake", "icon": None, "description": "", "bot_public": True,
               "bot_require_code_grant": False, "verify_key": "0" * 64, "flags": 0, "summary": "", "team": None,
               "owner": USER}
DIRECT_CHANNEL = 9
ID_OFFSET = 720_720_000 << 22
"""The strict fake adds this to short ids, which interactions.py refuses. A guild keeps its shard in pools of up to 16."""


def guild_of(id: str | int) -> int:
    """The number of a guild, from its id or that of one of its channels."""
    return int(id) % ID_OFFSET >> 22


def guild_object(guild: int) -> dict[str, Any]:
    return {"id": str(guild << 22), "name": f"guild {guild}", "icon": None, "owner_id": USER["id"],
            "roles": [role_object(guild)], "emojis": [], "features": [], "member_count": 1, "permissions": "0"}


def guild_create_object(guild: int, members: int) -> dict[str, Any]:
    return guild_object(guild) | {
        "channels": [channel_object(guild)], "members": [member_object(0)], "member_count": members}


def channel_object(guild: int) -> dict[str, Any]:
    return {"id": str((guild << 22) + 1), "type": 0, "guild_id": str(guild << 22), "name": "general", "position": 0,
            "permission_overwrites": [], "nsfw": False, "parent_id": None, "topic": None, "last_message_id": None}


def role_object(guild: int) -> dict[str, Any]:
    return {"id": str((guild << 22) + 4), "name": "role", "color": 0, "hoist": False, "position": 1, "permissions": "0",
            "colors": {"primary_color": 0, "secondary_color": None, "tertiary_color": None},
            "managed": False, "mentionable": False, "flags": 0}


def thread_object(guild: int) -> dict[str, Any]:
    return {"id": str((guild << 22) + 2), "type": 11, "guild_id": str(guild << 22), "name": "thread", "owner_id": "7",
            "parent_id": channel_object(guild)["id"], "message_count": 0, "member_count": 1,
            "thread_metadata": {"archived": False, "auto_archive_duration": 60,
                                "archive_timestamp": "2026-01-01T00:00:00+00:00"}}


def snowflake(number: int) -> str:
    milliseconds = int(time.time() * 1000) - 1_420_070_400_000  # Since Discord's epoch.
    return str((milliseconds << 22) + number % (1 << 22))


def message_object(guild: int, number: int) -> dict[str, Any]:
    return {"id": snowflake(number), "channel_id": str((guild << 22) + 1), "guild_id": str(guild << 22),
            "author": USER | {"id": "7", "username": "user", "bot": False}, "content": str(number),
            "timestamp": "2026-01-01T00:00:00+00:00", "edited_timestamp": None, "tts": False, "mention_everyone": False,
            "mentions": [], "mention_roles": [], "attachments": [], "embeds": [], "pinned": False, "type": 0}


def direct_message_object(number: int) -> dict[str, Any]:
    message = message_object(0, number) | {"channel_id": str(DIRECT_CHANNEL)}
    del message["guild_id"]
    return message


def member_object(number: int) -> dict[str, Any]:
    """Member 0 is the bot."""
    user = USER | {"id": str(1000 + number), "username": f"user{number}", "bot": False} if number else USER
    return {"user": user, "roles": [], "joined_at": "2026-01-01T00:00:00+00:00", "deaf": False, "mute": False, "flags": 0}


def interaction_object(guild: int, number: int) -> dict[str, Any]:
    """The slash command `/ping`."""
    channel = channel_object(guild)
    return {"id": snowflake(number), "application_id": APPLICATION["id"], "type": 2, "token": f"token-{number}",
            "version": 1, "guild_id": channel["guild_id"], "channel_id": channel["id"], "channel": channel,
            "member": member_object(1) | {"permissions": "0"}, "data": {"id": "3", "name": "ping", "type": 1},
            "app_permissions": "0", "locale": "en-US", "entitlements": [], "authorizing_integration_owners": {},
            "attachment_size_limit": 10 << 20, "context": 0}
