"""The gateway: connections, identifies and resumes."""

from __future__ import annotations

import asyncio
import contextlib
import json
import random
import time
from itertools import count
from typing import Any

from aiohttp import WSCloseCode, WSMsgType, web

from . import protocol
from .compression import compressor
from .members import send_members
from .objects import APPLICATION, USER, channel_object, guild_create_object, guild_of
from .state import Connection, Session, State


class Gateway:
    def __init__(self, state: State) -> None:
        self.state, self.settings = state, state.settings
        self.identified_at: dict[int, float] = {}
        self.numbers = count(1)
        self.unreachable: set[str] = set()
        """The addresses (`Connection.via`) at which the handshake gets 503. "*" stands for all."""
        self.silent: set[Connection] = set()
        self.silent_addresses: set[str] = set()
        """Like `unreachable`, but the handshake gets no answer."""
        self.resume_address = 0
        """The number in the resume address of new sessions. Addresses with a lower one are dead."""

    def silence(self, via: str, shard: int | None) -> None:
        """With `shard`, only its present connections go silent, and a new one works."""
        if shard is None:
            self.silent_addresses.add(via)
        for each in self.state.connections:
            if via in (each.via, "*") and (shard is None or (each.session is not None and each.session.shard == shard)):
                each.silence()
                self.silent.add(each)

    async def unsilence(self) -> None:
        self.silent_addresses.clear()
        silent, self.silent = self.silent, set()
        await asyncio.gather(*(each.unsilence() for each in silent))

    async def gateway(self, request: web.Request) -> web.WebSocketResponse:
        via = request.url.host or ""
        while self.silent_addresses & {via, "*"}:
            await asyncio.sleep(0.05)
        if int(request.match_info.get("address", self.resume_address)) < self.resume_address:
            self.state.log("dead_address", via=via)
            await asyncio.sleep(self.settings.dead_address_ms / 1000)
            raise web.HTTPServiceUnavailable
        if self.unreachable & {via, "*"}:
            self.state.log("unreachable", via=via)
            raise web.HTTPServiceUnavailable
        # Assumed: no permessage-deflate. With it, Node.js needs several turns of its event loop for each event.
        socket = web.WebSocketResponse(max_msg_size=1 << 20, autoping=False, compress=False)
        await socket.prepare(request)
        connection = Connection(next(self.numbers), socket, request.remote or "", via,
                                compressor(request.query.get("compress")),
                                transport=request.transport, on_silent_close=self.left)
        self.state.connections.add(connection)
        watch = asyncio.create_task(self.watch(connection))
        try:
            if request.query.get("v", "10") not in ("9", "10"):
                await connection.close(protocol.BAD_VERSION)
            await connection.send(protocol.HELLO, {"heartbeat_interval": self.settings.heartbeat_ms})
            async for message in socket:
                if message.type is WSMsgType.PING:
                    await self.ping(connection, message.data)
                if message.type not in (WSMsgType.TEXT, WSMsgType.BINARY):
                    continue
                size = len(message.data.encode() if message.type is WSMsgType.TEXT else message.data)
                if size > protocol.PAYLOAD_BYTES_MAX:
                    await connection.close(protocol.UNDECODABLE)
                    break
                try:
                    payload = json.loads(message.data)
                    await self.receive(connection, int(payload["op"]), payload.get("d"), request)
                except (ValueError, KeyError, TypeError, AttributeError):
                    await connection.close(protocol.UNDECODABLE)
        finally:
            watch.cancel()
            self.left(connection)
        return socket

    async def ping(self, connection: Connection, data: bytes) -> None:
        if self.settings.logs_pings:
            self.state.log("ping", connection)
        if self.settings.closes_on_ping:
            await connection.close(self.settings.closes_on_ping)
        elif self.settings.pings_count and connection.payloads.use() > protocol.PAYLOADS_A_MINUTE:
            await connection.close(protocol.RATE_LIMITED)
        elif self.settings.answers_pings:
            with contextlib.suppress(ConnectionError):
                await connection.socket.pong(data)

    def left(self, connection: Connection) -> None:
        """Handles a closed connection. Codes 1000, 1001 and 4009 end the session. After others the bot may resume it."""
        if connection not in self.state.connections:
            return
        self.state.connections.remove(connection)
        code = connection.closed_by_us or connection.socket.close_code or WSCloseCode.ABNORMAL_CLOSURE
        self.state.log("close", connection, code=int(code), by="discord" if connection.closed_by_us else "bot")
        session = connection.session
        if session is not None and session.connection is connection:
            session.connection, session.left_at = None, time.monotonic()
            has_timed_out = connection.closed_by_us == protocol.SESSION_TIMED_OUT and not self.settings.resumes_after_timeout
            if has_timed_out or code in (WSCloseCode.OK, WSCloseCode.GOING_AWAY):
                self.state.sessions.pop(session.id, None)

    async def watch(self, connection: Connection) -> None:
        """Closes a connection without heartbeats. Assumed: after two intervals, with 4009."""
        span = self.settings.heartbeat_ms / 1000
        while time.monotonic() - connection.beat_at < 2 * span:
            await asyncio.sleep(span / 4)
        await connection.close(protocol.SESSION_TIMED_OUT)

    async def receive(self, connection: Connection, op: int, data: Any, request: web.Request) -> None:
        if connection.payloads.use() > protocol.PAYLOADS_A_MINUTE:
            await connection.close(protocol.RATE_LIMITED)
        elif op == protocol.HEARTBEAT:
            connection.beat_at = time.monotonic()
            if self.settings.latency_ms:
                await asyncio.sleep(self.settings.latency_ms / 1000)
            await connection.send(protocol.HEARTBEAT_ACK)
        elif op == protocol.IDENTIFY and connection.session is None:
            await self.identify(connection, data, request)
        elif op == protocol.RESUME and connection.session is None:
            await self.resume(connection, data)
        elif op in (protocol.IDENTIFY, protocol.RESUME):
            await connection.close(protocol.ALREADY_AUTHENTICATED)
        elif op not in protocol.COMMANDS:
            await connection.close(protocol.UNKNOWN_OPCODE)
        elif connection.session is None or connection.session.id not in self.state.sessions:
            await connection.close(protocol.NOT_AUTHENTICATED)
        elif op == protocol.REQUEST_MEMBERS:
            await self.request_members(connection, connection.session, data)
        elif op == protocol.REQUEST_SOUNDS:
            for id in data["guild_ids"]:
                await self.reply(connection.session, guild_of(id), "SOUNDBOARD_SOUNDS", soundboard_sounds=[])
        elif op == protocol.REQUEST_CHANNEL_INFO:
            guild = guild_of(data["guild_id"])
            channel = dict.fromkeys(data["fields"]) | {"id": channel_object(guild)["id"]}
            await self.reply(connection.session, guild, "CHANNEL_INFO", channels=[channel])

    async def reply(self, session: Session, guild: int, event: str, **data: Any) -> None:
        if session.has(guild) and guild not in self.state.left_guilds:
            await session.emit(event, {"guild_id": str(guild << 22)} | data)

    async def request_members(self, connection: Connection, session: Session, request: dict[str, Any]) -> None:
        left = self.settings.drop_at_request
        self.settings.drop_at_request = max(left - 1, 0)
        if left != 1:
            return await send_members(self.state, session, request)
        if self.settings.drop_ends_session:
            del self.state.sessions[session.id]
        await connection.close(4000)

    def mistake(self, identify: dict[str, Any], shard: int, shards: int) -> tuple[str, int] | None:
        """Why an identify is invalid, and its close code. Assumed: the order of the checks."""
        intents = identify.get("intents")
        if identify.get("token") != self.settings.token:
            return "token", protocol.BAD_TOKEN
        if not 0 <= shard < shards or shards % self.settings.shard_multiple:
            return "shard", protocol.BAD_SHARD
        guilds = self.state.guilds(shard, shards)
        if shards < self.settings.required_shards or len(guilds) > protocol.GUILDS_A_SHARD:
            return "sharding required", protocol.SHARDING_REQUIRED
        if not isinstance(intents, int) or intents & ~protocol.ALL_INTENTS:
            return "intents", protocol.BAD_INTENTS
        if intents & protocol.PRIVILEGED_INTENTS & ~self.settings.approved_intents:
            return "privileged intents", protocol.DISALLOWED_INTENTS
        return None

    async def identify(self, connection: Connection, data: dict, request: web.Request) -> None:
        shard, shards = data.get("shard") or (0, 1)
        bucket = shard % self.settings.max_concurrency
        fields = {"shard": shard, "shards": shards, "bucket": bucket}
        self.state.log("identify", connection, **fields)
        if (mistake := self.mistake(data, shard, shards)) is not None:  # Assumed: these cost no identify.
            return await self.refuse(connection, *mistake, **fields)
        now = time.monotonic()
        window = self.settings.identify_window_ms / 1000
        is_early = now - self.identified_at.get(bucket, -window) < window
        if not is_early or self.settings.refusals_restart_window:
            self.identified_at[bucket] = now
        self.state.count_identify()  # Assumed: also for one that comes too early.
        if self.settings.remaining < 0:
            return await self.reset_token(connection, **fields)
        if is_early:
            return await self.refuse(connection, "bucket", None, **fields)
        delay = random.random() * self.settings.skew_ms / 1000
        session = Session(f"{next(self.numbers):032x}", shard, shards, data["intents"], connection=connection, delay=delay)
        self.state.add_session(session)
        connection.session = session
        self.state.log("ready", connection)
        guilds = self.state.guilds(shard, shards)
        await connection.send(protocol.DISPATCH, {
            "v": 10, "user": USER, "guilds": [{"id": str(guild << 22), "unavailable": True} for guild in guilds],
            "session_id": session.id, "shard": [shard, shards],
            "resume_gateway_url": f"ws://{request.host}/gateway-socket/{self.resume_address}",
            "application": {"id": APPLICATION["id"], "flags": 0}}, "READY")
        session.delivery.send_guilds(
            guilds if session.intents & protocol.GUILDS else [], self.settings.guild_interval_ms / 1000,
            lambda guild: guild_create_object(guild, self.settings.members) | {"unavailable": False})

    async def refuse(self, connection: Connection, why: str, code: int | None, **fields: Any) -> None:
        """Refuses an identify with a close code, or with op 9 if it came too early, as Discord does."""
        self.state.log("refused", connection, why=why, **fields)
        if code is None:
            await connection.send(protocol.INVALID_SESSION, False)
        else:
            await connection.close(code)

    async def reset_token(self, connection: Connection, **fields: Any) -> None:
        """Ends all sessions and the token, as Discord does after too many identifies in a day."""
        self.state.log("refused", connection, why="budget", **fields)
        await self.replace_token("")

    async def replace_token(self, token: str) -> None:
        """Assumed: open connections are closed with 4004."""
        self.settings.token = token
        self.state.sessions.clear()
        for each in list(self.state.connections):
            await each.close(protocol.BAD_TOKEN)

    async def resume(self, connection: Connection, data: dict) -> None:
        self.state.expire_sessions(self.state.sessions.values())
        session = self.state.sessions.get(data.get("session_id") or "")
        self.state.log("resume", connection, session=data.get("session_id"))
        if data.get("token") != self.settings.token:
            return await connection.close(protocol.BAD_TOKEN)
        if session is None:
            return await connection.send(protocol.INVALID_SESSION, False)
        seen = int(data.get("seq") or 0)
        if not 0 <= seen <= session.sequence:
            del self.state.sessions[session.id]
            return await connection.close(protocol.BAD_SEQUENCE)
        if seen < session.sequence - len(session.sent):  # Assumed: op 9 if the missed events are no longer kept.
            del self.state.sessions[session.id]
            return await connection.send(protocol.INVALID_SESSION, False)
        former, session.connection, connection.session = session.connection, connection, session
        if former is not None:  # Assumed: the newer connection wins.
            await former.close(protocol.ALREADY_AUTHENTICATED)
        self.state.log("resumed", connection)
        for sequence, text in list(session.sent):
            if sequence > seen:
                await connection.send_text(text)
        await connection.send(protocol.DISPATCH, {}, "RESUMED")
