"""Asks for the members of guilds. Discord sends a list once in 30 s, and discord.py ignores the refusal of another."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from typing import Any

import discord

from .connection import NETWORK_ERRORS, Connection
from .gateway import Overlay

REQUEST_MEMBERS = 8
RESEND_SECONDS = 1.0
"""Between two tries to send a request while the connection is down."""


class MemberRequests:
    """Works on discord.py's table of open requests, so that it also repeats those of `guild.chunk()` and of a new guild."""

    def __init__(self, bot: discord.Client, connections_of: Callable[[int], list[Connection]]) -> None:
        """`connections_of` gives the connections that have a guild, the best one first."""
        self._state: Any = bot._connection
        self._connections_of = connections_of
        self._retries: dict[int, asyncio.Task[None]] = {}

    async def request(self, guild: discord.Guild, connection: Connection | None = None) -> asyncio.Future[Any]:
        """Returns when the request is sent, with a future for its answer. Each connection may send 110 a minute."""
        async def send_nothing(*_: object, **__: object) -> None:
            pass
        members: asyncio.Future[Any] = await type(self._state).chunk_guild(
            Overlay(self._state, chunker=send_nothing), guild, wait=False)
        # Also if it is open already: it may wait behind the limit of a connection that is about to end.
        await self._send(self._state._chunk_requests[guild.id], connection)
        return members

    async def wait(self, guild: discord.Guild, members: asyncio.Future[Any]) -> bool:
        """Whether the answer came in discord.py's time, which begins anew when a refused request is repeated."""
        await asyncio.wait({members}, timeout=self._state._chunk_timeout(guild))
        while not members.done() and (retry := self._retries.get(guild.id)):
            await asyncio.wait({members, retry}, return_when=asyncio.FIRST_COMPLETED)
        return members.done()

    def on_rate_limited(self, connection: Connection, refusal: dict[str, Any]) -> None:
        if refusal.get("opcode") != REQUEST_MEMBERS:
            return
        request = self._state._chunk_requests.get(guild_id := int(refusal["meta"]["guild_id"]))
        if request is not None and refusal["meta"].get("nonce", request.nonce) == request.nonce:
            self._stop_retry(guild_id)
            self._retries[guild_id] = asyncio.create_task(self._retry(request, connection, refusal["retry_after"]))

    def cancel(self, is_affected: Callable[[int], bool]) -> None:
        """Ends the open requests of some guilds."""
        for key, request in list(self._state._chunk_requests.items()):
            if is_affected(request.guild_id):
                self._state._chunk_requests.pop(key).done()
        for guild_id in list(filter(is_affected, self._retries)):
            self._stop_retry(guild_id)

    def _stop_retry(self, guild_id: int) -> None:
        if retry := self._retries.pop(guild_id, None):
            retry.cancel()

    async def _retry(self, request: Any, connection: Connection, seconds: float) -> None:
        members = request.get_future()
        try:
            await asyncio.wait({members}, timeout=seconds)
            await self._send(request, connection)
            if guild := self._state._get_guild(request.guild_id):
                await asyncio.wait({members}, timeout=self._state._chunk_timeout(guild))
        finally:
            if self._retries.get(request.guild_id) is asyncio.current_task():
                del self._retries[request.guild_id]

    async def _send(self, request: Any, preferred: Connection | None) -> None:
        guild_id = request.guild_id
        while self._state._chunk_requests.get(guild_id) is request and (connections := self._connections_of(guild_id)):
            connection = preferred if preferred is not None and preferred in connections else connections[0]
            if connection.ws is not None and connection.ws.open:
                with contextlib.suppress(*NETWORK_ERRORS):
                    return await connection.ws.request_chunks(guild_id, query="", limit=0, nonce=request.nonce)
            await asyncio.sleep(RESEND_SECONDS)
