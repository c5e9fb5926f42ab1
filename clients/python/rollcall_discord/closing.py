"""Fits the end of the shards into discord.py's own `close`."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

import discord


@contextlib.asynccontextmanager
async def hooked_close(bot: discord.Client, disconnect: Callable[[], Awaitable[None]]) -> AsyncIterator[None]:
    """`bot.close()` calls `disconnect` where discord.py would end voice and its shards, which is after `cog_unload`.

    The HTTP session stays open until the end of the block, for handlers that outlast a handover.
    """
    state: Any = bot._connection
    http: Any = bot.http
    close_state, close_http = state.close, http.close

    async def disconnect_first() -> None:
        await disconnect()
        await close_state()

    async def stay_open() -> None:
        pass

    state.close, http.close = disconnect_first, stay_open
    try:
        yield
    finally:
        state.close, http.close = close_state, close_http
        await close_http()
