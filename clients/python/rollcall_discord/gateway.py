"""One WebSocket to Discord's gateway. discord.py speaks the protocol, and this package gets the events unparsed."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

import aiohttp
import discord
import yarl
from discord.gateway import DiscordWebSocket

from . import transport

END_SESSION = 1000
KEEP_SESSION = 4000
CLOSE_SECONDS = 2.0
FORK_RETRIES = 2


@dataclass(frozen=True)
class Session:
    """What a resume needs."""

    id: str
    sequence: int | None
    url: str | None


class Overlay:
    """An object with some attributes replaced. It gives each of a bot's sockets its own shard count, hooks and parsers."""

    def __init__(self, original: object, **replaced: object) -> None:
        vars(self).update(replaced, _original=original)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._original, name)


class Gateway:
    """Is opened once. `on_event` gets each event's name, data, and raw text if the bot wants that."""

    def __init__(self, bot: discord.AutoShardedClient, on_event: Callable[[str, Any, str | None], None]) -> None:
        self._bot, self._on_event = bot, on_event
        self.ws: DiscordWebSocket | None = None
        self.waits_for_turn = False
        self._transport: transport.Transport | None = None
        self._reader: asyncio.Task[None] | None = None
        self._raw: str | None = None
        self._is_shut = False

    async def open(self, url: yarl.URL, shard_id: int, shard_count: int, session: Session | None,
                   wait_for_turn: Callable[[], Awaitable[None]]) -> None:
        """Returns when it has sent RESUME for `session`, or else IDENTIFY."""
        state = Overlay(self._bot._connection, shard_count=shard_count, parsers=self, _update_references=self._adopt,
                        call_hooks=lambda *_, **__: self.read_during(wait_for_turn()))
        client: Any = Overlay(self._bot, _connection=state, dispatch=self._dispatch,
                              http=Overlay(self._bot.http, ws_connect=self._connect))
        await DiscordWebSocket.from_client(
            client, gateway=url, shard_id=shard_id, resume=session is not None,
            session=session.id if session else None, sequence=session.sequence if session else None)

    def read(self) -> asyncio.Task[None]:
        """The task that reads the socket. It ends with the exception that says why the socket closed."""
        async def poll() -> None:
            assert self.ws is not None
            while True:
                await self.ws.poll_event()
        if self._reader is None:
            self._reader = asyncio.create_task(poll())
            self._reader.add_done_callback(lambda task: task.cancelled() or task.exception())
        return self._reader

    def session(self) -> Session | None:
        if self.ws is None or self.ws.session_id is None:
            return None
        return Session(self.ws.session_id, self.ws.sequence, str(self.ws.gateway))

    async def close(self, code: int, seconds: float = CLOSE_SECONDS) -> None:
        try:
            if self._reader is not None and self._reader.cancel():
                await asyncio.wait({self._reader})  # Otherwise it would close the socket with a code of its own.
            if self.ws is not None:
                await asyncio.wait({asyncio.create_task(self.ws.close(code))}, timeout=seconds)
        finally:
            self.shut()

    def abort(self) -> None:
        """Also drops the events that are still in the socket's buffer."""
        self._on_event = lambda *_: None
        self.shut()

    def shut(self) -> None:
        """Ends the TCP connection, also one that is still being opened. Any thread may call this."""
        self._is_shut = True
        if self._transport is not None:
            self._transport.shut()

    def __getitem__(self, name: str) -> Callable[[Any], None]:
        """Stands in for discord.py's table of parsers."""
        return lambda data: self._on_event(name, data, self._raw)

    def _dispatch(self, event: str, argument: Any) -> None:
        if event == "socket_raw_receive" and discord.utils._from_json(argument).get("t"):
            self._raw = argument
        elif event != "socket_event_type":  # Both are dispatched when their event is handled.
            self._bot.dispatch(event, argument)

    def _adopt(self, ws: DiscordWebSocket) -> None:
        self.ws = ws

    async def read_during(self, waiting: Awaitable[None]) -> None:
        """discord.py does not read before it identifies, so it would take a long wait for a dead connection."""
        turn = asyncio.ensure_future(waiting)
        self.waits_for_turn = True
        try:
            await asyncio.wait({turn, self.read()}, return_when=asyncio.FIRST_COMPLETED)
            (self.read() if self.read().done() else turn).result()
            self.waits_for_turn = False
        finally:
            turn.cancel()

    async def _connect(self, url: str, retries: int = FORK_RETRIES) -> aiohttp.ClientWebSocketResponse:
        forks = transport.fork_count
        timeout = getattr(self._bot, "shard_connect_timeout", 180)  # discord.py 2.4 has no such setting.
        # Not `wait_for`, which can swallow a cancellation before Python 3.12.
        opening = asyncio.create_task(self._bot.http.ws_connect(url))
        try:
            if not (await asyncio.wait({opening}, timeout=timeout))[0]:
                raise asyncio.TimeoutError
        finally:
            opening.cancel()
        websocket = opening.result()
        if (opened := websocket.get_extra_info("socket")) is not None:
            with contextlib.suppress(OSError):  # It is closed already, which the first read shows.
                self._transport = transport.Transport(opened.fileno())
        if self._is_shut:
            self.shut()
        elif forks != transport.fork_count and retries:  # A child has a copy of this socket that it could not know of.
            await websocket.close()
            return await self._connect(url, retries - 1)
        return websocket
