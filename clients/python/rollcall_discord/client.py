"""discord.py clients that run the shard of a lease."""

from __future__ import annotations

import asyncio
import contextlib
import functools
from typing import Any

import discord
import yarl
from discord.ext import commands
from discord.gateway import DiscordWebSocket
from discord.shard import Shard

from .events import Events
from .gateway import Gateway
from .lease import Lease, now
from .sidecar import ShardLost, Sidecar, log

LOGIN_SECONDS = 5.0
"""The bot logs in to Discord this long before its first turn to identify."""
HANDLER_SECONDS = 5.0
"""For event handlers that still run when the bot stops."""


class Client(discord.AutoShardedClient):
    """A `discord.AutoShardedClient` that runs the one shard that Rollcall gives it. Start it with `run`.

    It is auto-sharded, because a plain `discord.Client` fails if it has to wait a minute for its first identify.
    """

    lease: Lease
    """The right to run the shard. It is set before the bot logs in."""
    _events: Events
    _gateway_watch: Gateway
    _running: asyncio.Task[None]
    _sidecar: Sidecar
    _learning: asyncio.Task[None] | None = None
    _waits_for_turn = False

    async def _begin(self, token: str, sidecar: Sidecar, lease: Lease, shard_count: int, *, stands_by: bool) -> None:
        """Starts this bot on its shard of `shard_count`. A bot that stands by handles no events yet."""
        await self._async_setup_hook()  # Otherwise it could not be closed before it has logged in.
        self._sidecar, self.lease = sidecar, lease
        self.shard_ids, self.shard_count = [lease.shard_id], shard_count
        self._events = Events(are_held=stands_by)
        self._gateway_watch = Gateway(lease, self.http.ws_connect)
        self.http.ws_connect = self._gateway_watch.ws_connect  # type: ignore[method-assign]
        parsers = self._connection.parsers
        for name, parse in parsers.items():
            parsers[name] = functools.partial(self._events.read, name, parse)
        self._running = asyncio.create_task(self.start(token))

    async def start(self, token: str, *, reconnect: bool = True) -> None:
        """Logs in when the turn to identify is near, so that no open connection to Discord waits for it."""
        if not hasattr(self, "lease"):
            raise RuntimeError("This bot has no shard yet. Start it with `rollcall_discord.run`, not with its own `run`.")
        if self.lease.handover is None:
            await asyncio.sleep(self.lease.identify_at - LOGIN_SECONDS - now())
        try:
            await super().start(token, reconnect=reconnect)
        except discord.LoginFailure:
            self._gateway_watch.on_login_refused()
            raise
        except Exception:
            self._gateway_watch.on_disconnected()
            raise

    async def _leave(self, *, hands_over: bool) -> dict[str, Any] | None:
        """Closes the connection to Discord. Returns what the next bot needs to take over the session, if it can."""
        self._gateway_watch.stop_reporting()
        self._running.cancel()
        if self._learning is not None:
            self._learning.cancel()
        session: dict[str, Any] | None = self.lease.handover  # This bot may have to stop before it has resumed it.
        can_hand_over = hands_over and self._sidecar.hands_over and not self.lease.is_over() and not self.is_closed()
        if can_hand_over and self.get_shard(self.lease.shard_id):
            for voice in self.voice_clients:
                await voice.disconnect(force=True)
            socket = self._get_websocket(shard_id=self.lease.shard_id)
            await socket.close(code=4000)  # discord.py would send 1000, which ends the session.
            await finish_handlers()
            if socket.session_id:
                session = {"session_id": socket.session_id, "resume_gateway_url": str(socket.gateway),
                           "seq": socket.sequence}
        await self.close()
        return None if self.lease.is_over() else session

    def beat_details(self) -> dict[str, Any]:
        """What Rollcall's view shows about this bot. You may add `extra`: any JSON of up to 512 bytes."""
        return {"guild_count": len(self.guilds), "latency": self.latency}

    async def before_identify_hook(self, shard_id: int | None, *, initial: bool = False) -> None:
        """Waits for this shard's turn. discord.py calls this before each identify, and identifies when it returns."""
        self._waits_for_turn = True
        try:
            await self._sidecar.identify(self.lease)
            self._waits_for_turn = False
        except ShardLost:
            await asyncio.Event().wait()  # This bot is about to be closed. After an error, discord.py would try again.

    def dispatch(self, event: str, /, *args: Any, **kwargs: Any) -> None:
        """Handles an event, holds it, or leaves it to another bot (`Events`). Drops all if the lease is over.

        A process that was paused or suspended finds old events in its socket. Another bot has answered them already.
        discord.py dispatches `socket_event_type` before it handles an event. A CancelledError at this point makes it
        stop reading from the shard.
        """
        if event == "socket_event_type":
            if self.lease.is_over():
                raise asyncio.CancelledError
            if args[0] in ("READY", "RESUMED"):
                self._gateway_watch.on_connected()
            return super().dispatch(event, *args, **kwargs)
        if event == "shard_disconnect" and not self.is_closed() and not self.lease.is_over():
            self._gateway_watch.on_disconnected()
        self._events.handle(functools.partial(super().dispatch, event, *args, **kwargs), event)

    async def launch_shard(self, gateway: yarl.URL, shard_id: int, *, initial: bool = False) -> None:
        """Takes over the session that another bot left, if there is one. discord.py calls this until it succeeds."""
        if not initial and not self._waits_for_turn:  # A retry. A long wait for the turn causes one, too, but is no failure.
            self._gateway_watch.on_disconnected()
        self._waits_for_turn = False
        session = self.lease.handover
        if session is None:
            return await super().launch_shard(gateway, shard_id, initial=initial)
        address = session.get("resume_gateway_url") if initial else None  # If it fails, use the usual one.
        resuming = DiscordWebSocket.from_client(
            self, gateway=yarl.URL(address) if address else gateway, shard_id=shard_id, session=session["session_id"],
            sequence=session["seq"], resume=True)
        try:
            socket = await asyncio.wait_for(resuming, self.shard_connect_timeout)
        except Exception:
            log.exception("Cannot take over the session of the former bot. Trying again")
            await asyncio.sleep(5)
            return await self.launch_shard(gateway, shard_id)
        # discord.py can only begin with an identify. So this does the same as the end of its own `launch_shard`.
        shard = Shard(socket, self, self._AutoShardedClient__queue.put_nowait)  # type: ignore[attr-defined]
        self._AutoShardedClient__shards[shard_id] = shard  # type: ignore[attr-defined]
        shard.launch()
        self.lease.handover = None
        self._handle_ready()  # Discord does not say READY after a resume.
        self._learning = asyncio.create_task(self._learn_guilds())

    async def _learn_guilds(self) -> None:
        """Fills the cache. Discord tells a bot its guilds only when it identifies."""
        async for guild in self.fetch_guilds(limit=None):
            if (guild.id >> 22) % self.lease.shard_count == self.lease.shard_id and self.get_guild(guild.id) is None:
                with contextlib.suppress(discord.HTTPException):  # The bot may just have been removed from it.
                    data = await self.http.get_guild(guild.id)
                    data["channels"] = await self.http.get_all_guild_channels(guild.id)
                    self._connection._add_guild_from_data(data)


class Bot(Client, commands.AutoShardedBot):
    """The same for bots with commands: a `commands.AutoShardedBot`."""


async def finish_handlers() -> None:
    """Waits until the event handlers are done, with those of commands, buttons and forms."""
    end = now() + HANDLER_SECONDS
    names = ("discord.py: ", "CommandTree-invoker", "discord-ui-")
    while now() < end and any(task.get_name().startswith(names) for task in asyncio.all_tasks()):
        await asyncio.sleep(0.05)
