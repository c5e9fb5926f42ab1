"""Ends voice connections with the session at Discord that they belong to."""

from __future__ import annotations

import asyncio
from typing import Any

import discord

from .connection import Connection

VOICE_SECONDS = 2.0


class Voices:
    """Knows over which connection the bot has joined each guild's channel. In a live resize, a guild has two."""

    def __init__(self, bot: discord.Client) -> None:
        self._state = bot._connection
        self._carriers: dict[int, Connection] = {}

    def watch(self, connection: Connection) -> None:
        """Call this for each new socket."""
        ws: Any = connection.ws
        send = ws.voice_state

        async def voice_state(guild_id: int, channel_id: int | None, *args: Any, **kwargs: Any) -> None:
            if channel_id is None:
                self._carriers.pop(int(guild_id), None)
            else:
                self._carriers[int(guild_id)] = connection
            await send(guild_id, channel_id, *args, **kwargs)
        ws.voice_state = voice_state

    def forget(self, connection: Connection) -> None:
        self._carriers = {guild_id: each for guild_id, each in self._carriers.items() if each is not connection}

    async def leave(self, *connections: Connection) -> None:
        """Ends those in the guilds of these connections, unless another connection carries them."""
        clients = self._state._voice_clients
        voices = {guild_id: voice for guild_id, voice in clients.items()
                  if any(each.covers(guild_id) and self._carriers.get(guild_id, each) is each for each in connections)}
        if voices:
            leaving = asyncio.gather(*(voice.disconnect(force=True) for voice in voices.values()), return_exceptions=True)
            await asyncio.wait({leaving}, timeout=VOICE_SECONDS)
            for guild_id, voice in voices.items():
                if clients.get(guild_id) is voice:  # The bot may have joined again.
                    voice.cleanup()
