"""Lets a bot finish its work before a connection is given up."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Callable
from typing import Any

import discord

from .connection import Connection
from .lease import now

HANDLER_SECONDS = 5.0
VOICE_SECONDS = 2.0
HANDLER_NAMES = ("discord.py: ", "CommandTree-invoker", "discord-ui-")

closers: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
"""Tasks inside `bot.close()`. They wait for the shutdown, so it must not wait for them."""


async def finish_handlers(held_count: Callable[[], int]) -> None:
    """Waits until the held events and the running handlers are done, with those of commands, buttons and forms."""
    def is_handling() -> bool:
        return any(task.get_name().startswith(HANDLER_NAMES) and task not in closers for task in asyncio.all_tasks())
    for is_busy in (held_count, is_handling):
        end = now() + HANDLER_SECONDS
        while now() < end and is_busy():
            await asyncio.sleep(0.05)


async def leave_voice(bot: discord.Client, connection: Connection) -> None:
    """Ends the voice connections in the connection's guilds, because they belong to its session."""
    voices = [voice for guild_id, voice in bot._connection._voice_clients.items() if connection.covers(guild_id)]
    if voices:
        leaving = asyncio.gather(*(voice.disconnect(force=True) for voice in voices), return_exceptions=True)
        await asyncio.wait({leaving}, timeout=VOICE_SECONDS)
        for voice in voices:
            voice.cleanup()
