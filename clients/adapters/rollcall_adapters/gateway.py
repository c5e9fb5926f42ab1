"""Holds back a shard's IDENTIFY until its turn, and reports the shard's connection.

All libraries use aiohttp's WebSocket, so this is done there. While a hook waits, they read nothing,
time out, send no heartbeats, or keep other shards from resuming. Here they only see a READY that comes late.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
from collections import deque
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any

from .assignment import exit_for_wrong_shard
from .loading import GUILD_SECONDS
from .marks import REPLIES
from .ping_backoff import PingBackoff
from .probe import Probe
from .program import AUTHENTICATION_FAILED, Program
from .resuming import note_resume_address
from .send_limit import SendLimit

HEARTBEAT, IDENTIFY, VOICE_STATE, RESUME, HEARTBEAT_ACK = 1, 2, 4, 6, 11
UNKNOWN_ERROR = 4000
"""Every library resumes after this close code."""
STOPPING_SECONDS = 3
HELD_COMMANDS_MAX = 30
"""They are sent at once after the identify, and Discord allows 120 payloads a minute."""
NOTABLE = frozenset(["READY", "RESUMED", "GUILD_CREATE", "GUILD_DELETE", "INTERACTION_CREATE", "VOICE_SERVER_UPDATE",
                     "VOICE_STATE_UPDATE", *REPLIES])
"""A shard follows these events. Any other goes straight to the gate."""

_awaited_ack: ContextVar[asyncio.Event | None] = ContextVar("awaited_ack", default=None)
"""Tells the adapter's heartbeats from the library's."""


class Shard:
    """One shard, across its connections."""

    def __init__(self, shard_id: int, program: Program, is_stopping: Callable[[], bool], backoff: PingBackoff) -> None:
        self._id, self._program, self._is_stopping, self._backoff = shard_id, program, is_stopping, backoff
        self.loading = program.loading[shard_id]
        self._socket: GatedSocket | None = None
        self._has_session = self._is_ready = False
        self._identify: str | bytes | None = None
        self._commands: deque[str | bytes] = deque(maxlen=HELD_COMMANDS_MAX)
        self._waiting: asyncio.Task[None] | None = None
        self._user_id = ""
        self._guilds_due = 0
        self._held_voice: dict[int, str | bytes] = {}
        self.send_heartbeat: Callable[[], Awaitable[object]] | None = None
        self.on_voice_held: Callable[[int], None] = lambda guild_id: None
        self.end_voice_client: Callable[[int], object] = lambda guild_id: None
        self.lost_voice: set[int] = set()
        """The guilds in which another process has had the last voice connection."""

    @property
    def is_open(self) -> bool:
        return self._socket is not None

    @property
    def is_connected(self) -> bool:
        return self._has_session and self._socket is not None and not self._socket.probe.is_silent

    def wrap(self, socket: Any) -> GatedSocket:
        """Returns what the library must use in place of its WebSocket."""
        if isinstance(socket, GatedSocket):
            return socket
        if self.is_open:  # After a timeout, some libraries drop a socket without closing it.
            self.on_disconnected()
        self._program.open()
        self._program.delivery.gates[self._id].is_replaying = True
        limit = SendLimit()
        self._socket = GatedSocket(socket, self, limit, Probe(socket, limit, self._backoff, self._report))
        return self._socket

    @property
    def handles_events(self) -> bool:
        return self._program.delivery.is_open(self._id)

    def receive(self, name: str, data: Any, deliver: Callable[..., object], arguments: tuple[Any, ...] = ()) -> None:
        """Takes a gateway event before the library does. `deliver(*arguments)` hands it on."""
        program = self._program
        program.figures.events += 1
        if name == "MESSAGE_CREATE":
            program.signs.read(self._id, data, self._user_id)
        if name in NOTABLE:
            self._receive_notable(name, data, functools.partial(deliver, *arguments))
        else:
            program.delivery.receive(self._id, name, data, deliver, arguments)

    def _receive_notable(self, name: str, data: Any, deliver: Callable[[], object]) -> None:
        if name == "READY":
            note_resume_address(data, self._socket)
            self._user_id = str(data["user"]["id"])
            self._program.on_bot_id(self._user_id)
        if name in ("READY", "RESUMED"):
            self._program.delivery.gates[self._id].on_session()
        elif name == "INTERACTION_CREATE":
            self._program.figures.counts["interactions"] += self.handles_events
        if self.loading.take(name, data):
            self._start_probe(name, data)
            deliver()
        elif name == "VOICE_SERVER_UPDATE" or name == "VOICE_STATE_UPDATE" and data.get("user_id") == self._user_id:
            note = self.lost_voice.add if self._program.delivery.holds_voice(self._id) else self.lost_voice.discard
            note(int(data.get("guild_id") or 0))
            self._program.delivery.receive_own_voice(self._id, name, deliver)
        else:
            self._program.delivery.receive(self._id, name, data, deliver)

    def _start_probe(self, name: str, data: Any) -> None:
        """A ping that may end the connection waits for READY's guilds, because hikari drops those that a resume replays."""
        if name in ("READY", "RESUMED", "GUILD_CREATE") and self._socket is not None:
            self._guilds_due = len(data["guilds"]) if name == "READY" else self._guilds_due - (name == "GUILD_CREATE")
            self._socket.probe.start(GUILD_SECONDS if self._guilds_due > 0 and not self._backoff.has_seen_pong else 0)

    async def catch_up(self) -> bool:
        """Waits until the library has read all that Discord has sent so far. The caller sets a deadline.

        Returns False if the shard has no connection on which to find out.
        """
        if self._has_session and self.send_heartbeat is not None:
            _awaited_ack.set(ack := asyncio.Event())
            with contextlib.suppress(Exception):  # Each library has its own error for a closed connection.
                await self.send_heartbeat()
                await ack.wait()
                return True
        return False

    @property
    def has_voice_to_send(self) -> bool:
        return bool(self._held_voice) and self.handles_events

    def forget_voice(self) -> None:
        self._held_voice.clear()
        self.lost_voice.clear()

    async def send_held_voice(self) -> None:
        with contextlib.suppress(OSError):
            for guild_id in list(self._held_voice):
                if self._has_session and self._socket is not None and (payload := self._held_voice.pop(guild_id, None)):
                    await self.send(self._socket, payload)

    def on_event(self, name: str) -> None:
        """Takes the name of a gateway event."""
        if name in ("READY", "RESUMED"):
            # Libraries that handle READY in another task may have seen the close first.
            self._has_session, self._is_ready = self.is_open, self._is_ready and name == "RESUMED"
            self.loading.is_library_ready &= name == "RESUMED"
            self._report()
        elif name == "GUILD_MEMBERS_CHUNK":
            # The guilds are there. Their members can take many minutes more, in which the library handles events.
            self._on_guilds()

    def on_ready(self) -> None:
        """The library has done what it does after READY."""
        self.loading.is_library_ready = True
        self._on_guilds()

    def _on_guilds(self) -> None:
        if not self._is_ready:
            self._is_ready = True
            self._report()

    def _report(self) -> None:
        if self._socket is not None and self._socket.probe.is_silent:
            self._program.send("state", shard=self._id, state="disconnected", close_code=0)
        elif self._has_session:
            self._program.send_figures()
            self._program.send("state", shard=self._id, state="connected" if self._is_ready else "starting")
            if self._is_ready:
                self._program.on_ready(self._id)

    def on_disconnected(self, close_code: int = 0) -> None:
        if self._socket is not None:
            self._socket.probe.stop()
            self._socket.limit.close()
        self._socket, self._has_session = None, False
        self.loading.is_connected = False
        if self._waiting is not None:
            self._waiting.cancel()
        if not self._is_stopping():
            self._report_loss(close_code)
        else:  # The process usually ends before this.
            asyncio.get_running_loop().call_later(STOPPING_SECONDS, self._report_loss, close_code)

    def _report_loss(self, close_code: int) -> None:
        if not self.is_open:
            self._program.send("state", shard=self._id, state="disconnected", close_code=close_code)

    def on_closed(self, socket: GatedSocket, close_code: int = 0) -> None:
        if socket is self._socket:
            self.on_disconnected(close_code)

    async def send(self, socket: GatedSocket, payload: str | bytes) -> None:
        if guild_id := self.loading.on_command(command := json.loads(payload)):
            await self._request_members(socket, guild_id, payload)
            return
        if (op := command["op"]) == IDENTIFY:
            if (pair := command["d"].get("shard") or [0, 1]) != [self._id, self._program.shard_count]:
                exit_for_wrong_shard(" of ".join(map(str, pair)), self._program.shard_ids, self._program.shard_count)
            self._identify = payload
            self._program.figures.on_identify(command["d"].get("intents"))
            self._program.on_token(command["d"].get("token"))  # The bot may have been attached after its login.
        elif op == HEARTBEAT:
            socket.heartbeats.append(_awaited_ack.get())
        elif op == VOICE_STATE:
            self._held_voice.pop(guild := int(command["d"]["guild_id"]), None)
            if self._program.delivery.holds_voice(self._id):
                self._held_voice[guild] = payload  # A farewell would disconnect the successor's player.
                self.on_voice_held(guild)
                return
        if self._identify is None or op == HEARTBEAT:
            await socket.write(payload, is_urgent=op in (HEARTBEAT, RESUME))
        elif op not in (IDENTIFY, RESUME):
            self._commands.append(payload)  # Before the identify, Discord would close the connection with 4003.
        elif socket is self._socket:
            # A library that loses its connection while it waits tries to resume a session that never began.
            self._waiting = asyncio.create_task(self._identify_in_turn(socket, self._identify))

    async def _request_members(self, socket: GatedSocket, guild_id: str, payload: str | bytes) -> None:
        """An error would keep discord.py from ever getting ready. A lost request is repeated after the reconnect."""
        if socket is self._socket and self.loading.is_connected:
            with contextlib.suppress(OSError):
                await socket.write(payload)
        elif self.is_open:  # It may have waited for the limit of a former connection.
            self.loading.ask_again(guild_id)

    async def _identify_in_turn(self, socket: GatedSocket, identify: str | bytes) -> None:
        await self._program.wait_for_turn(self._id)
        with contextlib.suppress(OSError):  # The library's reader notices a broken connection.
            await socket.write(identify, is_urgent=True)
            self._identify = None
            while self._commands:
                await socket.write(self._commands.popleft())


def shards_of(program: Program, is_stopping: Callable[[], bool]) -> dict[int, Shard]:
    class Shards(dict[int, Shard]):
        def __missing__(self, shard_id: object) -> Shard:
            exit_for_wrong_shard(shard_id, program.shard_ids, program.shard_count)

    backoff = PingBackoff()
    program.switching.shards = Shards({each: Shard(each, program, is_stopping, backoff) for each in program.shard_ids})
    return program.switching.shards


def claim_ack(socket: object) -> bool:
    """Call it for each HEARTBEAT_ACK. If it returns True, hide it from the library, which would measure a wrong latency."""
    if isinstance(socket, GatedSocket) and socket.heartbeats and (ack := socket.heartbeats.popleft()):
        ack.set()
        return True
    return False


class GatedSocket:
    """Stands in for an `aiohttp.ClientWebSocketResponse`."""

    def __init__(self, socket: Any, shard: Shard, limit: SendLimit, probe: Probe) -> None:
        self._socket, self._shard, self.limit, self.probe = socket, shard, limit, probe
        self.receive, probe.on_end = probe.receive, self._on_end
        self.heartbeats: deque[asyncio.Event | None] = deque()
        """Those without an answer yet. The library's are None."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("send"):  # It could identify without a turn.
            raise AttributeError(f"rollcall-adapters does not support this version of the library: it calls {name}()")
        return getattr(self._socket, name)

    async def send_str(self, payload: str | bytes) -> None:
        await self._shard.send(self, payload)

    send_bytes = send_str

    async def write(self, payload: str | bytes, *, is_urgent: bool = False) -> None:
        if not is_urgent:
            await self.limit.wait_for_room()
        self.limit.count_frame()
        await (self._socket.send_str(payload) if isinstance(payload, str) else self._socket.send_bytes(payload))

    def _on_end(self, message: Any) -> Any:
        kind = message and message.type.name
        self._shard.on_closed(self, int(message.data) if kind == "CLOSE" else 0)
        if kind == "CLOSE" and self.probe.may_cause_close and message.data < AUTHENTICATION_FAILED:
            # Some libraries exit after a protocol error, and each new process would ping again.
            self.close_code = UNKNOWN_ERROR
            return message._replace(data=UNKNOWN_ERROR)
        return message

    async def close(self, **options: Any) -> Any:
        self._shard.on_closed(self)
        return await self._socket.close(**options)
