"""Voice for the strict fake Discord, and as much of Lavalink 4 as a player needs, on the same port.

After `POST /voice/enable`, new sessions see a voice channel in each guild.
`GET /voice/audible` lists the players that users hear.

Assumed: the last gateway session to join has the guild's one voice connection, until it ends or any session leaves.
All sessions get the voice state, and only that one gets the voice server. The former connection is closed with 4014.
"""

from __future__ import annotations

import contextlib
import secrets
from typing import Any

from aiohttp import web

from discord_api import gateway, objects
from discord_api.state import Connection, Session

UPDATE_VOICE_STATE = 4
DISCONNECTED = 4014


def guild_with_voice(guild: int, members: int) -> dict[str, Any]:
    data = objects.guild_create_object(guild, members)
    voice = {"id": str((guild << 22) + 3), "type": 2, "bitrate": 64_000, "user_limit": 0}
    return data | {"channels": [*data["channels"], objects.channel_object(guild) | voice]}


class Voice:
    def __init__(self, discord: gateway.Gateway) -> None:
        self.gateway, self.state, self.receive_other = discord, discord.state, discord.receive
        self.connections: dict[str, tuple[str, str]] = {}
        """The gateway session and the token, by guild."""
        self.sockets: dict[str, web.WebSocketResponse] = {}
        self.players: dict[tuple[str, str], dict[str, Any]] = {}
        """By Lavalink's session and the guild."""

    def routes(self) -> list[web.RouteDef]:
        player = "/v4/sessions/{session}/players/{guild}"
        return [web.post("/voice/enable", self.enable), web.get("/voice/audible", self.audible),
                web.get("/v4/websocket", self.socket), web.get("/v4/info", self.info),
                web.patch("/v4/sessions/{session}", self.info), web.patch(player, self.update),
                web.delete(player, self.destroy)]

    async def enable(self, _: web.Request) -> web.Response:
        vars(gateway)["guild_create_object"], vars(self.gateway)["receive"] = guild_with_voice, self.receive
        return web.json_response({})

    async def receive(self, connection: Connection, op: int, data: Any, request: web.Request) -> None:
        await self.receive_other(connection, op, data, request)
        if op == UPDATE_VOICE_STATE and connection.session is not None:
            await self.move(connection.session, str(data["guild_id"]), data["channel_id"] and str(data["channel_id"]))

    async def move(self, session: Session, guild: str, channel: str | None) -> None:
        self.state.log("voice_joined" if channel else "voice_left", session.connection, guild=guild)
        for owner, _ in [key for key in self.players if key[1] == guild and self.is_connected(key)]:
            await self.tell(owner, op="event", type="WebSocketClosedEvent", guildId=guild, code=DISCONNECTED, reason="",
                            byRemote=True)
        self.connections[guild] = (session.id, token := secrets.token_hex(8))
        flags = dict.fromkeys(["deaf", "mute", "self_deaf", "self_mute", "self_video", "suppress"], False)
        for each in [each for each in self.state.sessions.values() if each.has(int(guild) >> 22)]:
            await each.emit("VOICE_STATE_UPDATE", flags | {
                "guild_id": guild, "channel_id": channel, "session_id": session.id,
                "user_id": objects.USER["id"], "member": objects.member_object(0)})
        if channel:
            await session.emit("VOICE_SERVER_UPDATE", {"guild_id": guild, "token": token, "endpoint": "voice.invalid"})

    def is_connected(self, key: tuple[str, str]) -> bool:
        voice = self.players[key].get("voice", {})
        return (key[0] in self.sockets and voice.get("sessionId") in self.state.sessions
                and self.connections.get(key[1]) == (voice["sessionId"], voice["token"]))

    async def audible(self, _: web.Request) -> web.Response:
        return web.json_response({
            key[1]: {"session": key[0], "track": player["track"]["encoded"], "position": player["position"]}
            for key, player in self.players.items() if self.is_connected(key) and "track" in player})

    async def tell(self, session: str, **message: Any) -> None:
        with contextlib.suppress(KeyError, ConnectionError):
            await self.sockets[session].send_json(message)

    async def socket(self, request: web.Request) -> web.WebSocketResponse:
        session = secrets.token_hex(8)
        socket = self.sockets[session] = web.WebSocketResponse()
        try:
            await socket.prepare(request)
            await self.tell(session, op="ready", resumed=False, sessionId=session)
            await socket.receive()  # Clients send only their close.
        finally:
            del self.sockets[session]
        return socket

    async def info(self, _: web.Request) -> web.Response:
        return web.json_response({"sourceManagers": []})

    async def update(self, request: web.Request) -> web.Response:
        session, guild = request.match_info["session"], request.match_info["guild"]
        player = self.players.setdefault((session, guild), {"position": 0})
        player |= await request.json()
        await self.tell(session, op="playerUpdate", guildId=guild,
                        state={"time": 0, "position": player["position"], "connected": True, "ping": 0})
        return web.json_response(player)

    async def destroy(self, request: web.Request) -> web.Response:
        self.players.pop((request.match_info["session"], request.match_info["guild"]), None)
        return web.Response(status=204)
