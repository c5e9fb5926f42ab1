"""Keeps one shard connected to Discord, under one number of shards."""

from __future__ import annotations

import asyncio
import contextvars
import enum
import random
from typing import Any, Protocol

import aiohttp
import discord
import yarl
from discord.gateway import DiscordWebSocket, ReconnectWebSocket

from .events import Event, Window
from .gateway import END_SESSION, KEEP_SESSION, Gateway, Session
from .lease import GatewayState, Lease, now
from .sidecar import ShardLost, Sidecar, log

OPEN_SECONDS = 5.0
"""The socket is opened this long before the first turn to identify."""
BACK_OFF_SECONDS_MAX = 16
REPLACE_SECONDS = 0.2
"""For closing a session between the turn and the identify, which must follow within half a second."""
DISALLOWED_INTENTS = 4014
INVALID_SEQUENCE = 4007
NETWORK_ERRORS = (OSError, aiohttp.ClientError, asyncio.TimeoutError, discord.HTTPException, discord.ConnectionClosed)

launching: contextvars.ContextVar[Connection] = contextvars.ContextVar("launching")
"""The caller of `Client.launch_shard`. In a live resize, two connections have the same shard id."""


class Role(enum.Enum):
    STANDBY = enum.auto()
    """It runs a new shard, and its events are held until it is told when to begin."""
    PREPARED = enum.auto()
    """It has the next number of shards, and waits to replace the active connection of its lease."""
    ACTIVE = enum.auto()
    """The bot sees it in `shards`, and handles its events."""
    RETIRING = enum.auto()
    """It has been replaced, and still delivers late events."""


class Listener(Protocol):
    def on_opened(self, connection: Connection) -> None: ...
    def on_event(self, connection: Connection, event: Event) -> None: ...
    def on_state(self, connection: Connection) -> None: ...
    def on_fatal(self, connection: Connection, error: Exception) -> None: ...


class Connection:
    """Resumes or identifies until it is closed. It also serves as the `Shard` behind discord.py's `ShardInfo`."""

    def __init__(self, bot: discord.AutoShardedClient, sidecar: Sidecar, lease: Lease, shard_count: int, role: Role,
                 listener: Listener) -> None:
        self._bot, self._sidecar, self._listener = bot, sidecar, listener
        self.lease, self.id, self.shard_count, self.role = lease, lease.shard_id, shard_count, role
        self.created_at = now()
        self.window = Window(has_begun=role is Role.ACTIVE)
        self.state: GatewayState = "starting"
        self.close_code: int | None = None
        self.is_ready = False
        """Whether the guilds of its session have arrived."""
        self.guild_count: int | None = 0
        self.session: Session | None = None
        """What the next socket resumes."""
        self.ws: DiscordWebSocket | None = None
        """The last socket that identified or resumed."""
        self._gateways: list[Gateway] = []
        """The first carries the session. A second one waits for its turn to replace it."""
        self._wants_identify = asyncio.Event()
        self._failures = 0
        self._task: asyncio.Task[None] | None = None

    def covers(self, guild_id: int | None) -> bool:
        """Shard 0 gets the events without a guild."""
        return ((guild_id or 0) >> 22) % self.shard_count == self.id

    def present_session(self) -> Session | None:
        """With the number of the last event so far."""
        return self._gateways[0].session() if self._gateways and self._gateways[0].ws is not None else self.session

    def start(self, logged_in: asyncio.Event) -> None:
        self._logged_in = logged_in
        self._task = asyncio.create_task(self._run())

    def identify_again(self) -> None:
        """Replaces the session. The present one delivers events until the turn has come."""
        self._wants_identify.set()

    async def close(self, code: int = END_SESSION) -> None:
        if self._task is not None and self._task.cancel():
            await asyncio.wait({self._task})
        await self._close_gateways(code)

    def abort(self) -> None:
        if self._task is not None:
            self._task.cancel()
        for gateway in self._gateways:
            gateway.abort()

    def shut(self) -> None:
        """Disconnects without the event loop. Any thread may call this."""
        for gateway in list(self._gateways):
            gateway.shut()

    async def disconnect(self) -> None:
        """For `ShardInfo`."""
        await self.close()
        self._enter("disconnected")

    async def reconnect(self) -> None:
        """For `ShardInfo`."""
        await self.close()
        if self.role is Role.ACTIVE and not self.lease.is_lost():
            self.start(self._logged_in)

    async def open(self, url: yarl.URL) -> None:
        session = None if self._gateways else self.session
        if session is not None and session.url and self._failures < 2:  # If that address fails, use the usual one.
            url = yarl.URL(session.url)
        self._gateways.append(gateway := Gateway(self._bot, self._on_event))
        await gateway.open(url, self.id, self.shard_count, session, self._wait_for_turn)
        self.ws = gateway.ws
        self._listener.on_opened(self)

    async def _run(self) -> None:
        launching.set(self)
        await self._logged_in.wait()
        if self.session is None:
            await asyncio.sleep(self.lease.identify_at - OPEN_SECONDS - now())
        try:
            while True:
                try:
                    await self._open_and_read()
                except (ReconnectWebSocket, *NETWORK_ERRORS) as error:
                    await self._recover(error)
        except ShardLost:
            pass
        except Exception as error:
            self._enter("disconnected", self.close_code)
            self._listener.on_fatal(self, error)

    async def _open_and_read(self) -> None:
        """Returns with the socket still open if the session should be replaced."""
        while self.lease.is_over():
            await asyncio.sleep(0.1)
        await self._bot.launch_shard(DiscordWebSocket.DEFAULT_GATEWAY, self.id, initial=self.state == "starting")
        if self._wants_identify.is_set():  # The last try to replace the session has failed.
            await asyncio.wait({self._gateways[0].read()}, timeout=BACK_OFF_SECONDS_MAX)
        reader, wanted = self._gateways[0].read(), asyncio.create_task(self._wants_identify.wait())
        try:
            await asyncio.wait({reader, wanted}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            wanted.cancel()
        if reader.done():
            reader.result()

    async def _wait_for_turn(self) -> None:
        await self._bot.before_identify_hook(self.id, initial=self.state == "starting")
        if len(self._gateways) == 1:
            await self._sidecar.identify(self.lease)
        else:
            await self._replace_in_turn(self._gateways[0])
        self._wants_identify.clear()

    async def _replace_in_turn(self, former: Gateway) -> None:
        await former.read_during(self._sidecar.identify(self.lease))
        await former.close(END_SESSION, REPLACE_SECONDS)
        self._gateways.remove(former)

    async def _recover(self, error: Exception) -> None:
        """Reports a closed socket, and waits before the next one. Raises if another try cannot help."""
        ws = self._gateways[0].ws if self._gateways else None
        code = ws.socket.close_code if ws else None
        # Discord may close a socket that waits long for its turn, which is no failure of this bot.
        was_waiting = ws is not None and ws is not self.ws and self._gateways[0].waits_for_turn
        await self._close_gateways(KEEP_SESSION)
        if self.lease.is_lost():
            raise ShardLost
        if not (was_waiting and isinstance(error, ReconnectWebSocket)):
            self._enter("disconnected", code or self.close_code)
        if isinstance(error, discord.ConnectionClosed) and error.code != END_SESSION:
            raise discord.PrivilegedIntentsRequired(self.id) if error.code == DISALLOWED_INTENTS else error
        if not self._bot._reconnect and not isinstance(error, ReconnectWebSocket):
            raise error
        if code == INVALID_SEQUENCE:
            self.session = None
        self._failures += 1
        if self._failures > 1:
            seconds = min(2 ** (self._failures - 2), BACK_OFF_SECONDS_MAX) * random.uniform(0.5, 1)
            log.warning("Shard %d cannot connect to Discord: %r. Trying again in %.1f s", self.id, error, seconds)
            await asyncio.sleep(seconds)

    async def _close_gateways(self, code: int) -> None:
        gateways = list(self._gateways)
        for gateway in gateways:
            await gateway.close(code)
        if gateways and gateways[0].ws is not None:
            self.session = None if code == END_SESSION else gateways[0].session()
        self._gateways.clear()

    def _on_event(self, name: str, data: Any, raw: str | None) -> None:
        if name in ("READY", "RESUMED"):
            self._failures = 0
            self._enter("connected")
        self._listener.on_event(self, self.window.stamp(name, data, raw))

    def _enter(self, state: GatewayState, close_code: int | None = None) -> None:
        if (state, close_code) != (self.state, self.close_code):
            self.state, self.close_code = state, close_code
            self._listener.on_state(self)
