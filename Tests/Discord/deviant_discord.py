"""The fake Discord with assumptions broken that no setting covers, so that tests see each check of the probe fail.

`POST /control/deviate?rules=a,b` names them, mostly as docs/internals/assumptions.md does.
"""

from __future__ import annotations

import asyncio
import time
from pathlib import Path
from typing import Any

import fake_discord as base
from aiohttp import web
from aiohttp.typedefs import Handler
from discord_api import messages, protocol, rest
from discord_api.gateway import Gateway
from discord_api.objects import message_object
from discord_api.state import Connection, Session, Settings, State
from discord_api.traffic import Traffic

broken: set[str] = set()


class DeviantState(State):
    last_message: Any = None

    async def publish(self, guild: int | None, event: str, intent: int, data: Any, kind: str = "", number: int = 0) -> None:
        """The second session of a shard is the one that differs."""
        if event == "MESSAGE_CREATE":
            self.last_message = data
        for place, session in enumerate(list(self.sessions.values()) if "routing" in broken else self.sessions_of(guild)):
            rules = broken if place and event == "MESSAGE_UPDATE" else set()
            copy = data | {"viewer": session.id} if "payloads" in rules else data
            if "order" in rules:
                session.held = copy
                continue
            await session.delivery.send(guild, event, copy, time.monotonic() + (7 if "delay" in rules else 0))
            if held := vars(session).pop("held", None):
                await session.emit("MESSAGE_UPDATE", held)


class DeviantGateway(Gateway):
    state: DeviantState

    async def receive(self, connection: Connection, op: int, data: Any, request: web.Request) -> None:
        if op == protocol.HEARTBEAT and "heartbeat" in broken:
            return
        if op == protocol.RESUME:
            if "count" in broken:
                self.state.count_identify()
            if ("resume" if "address" in request.match_info else "main-address") in broken:
                self.state.sessions.pop(data["session_id"], None)
        await super().receive(connection, op, data, request)

    async def identify(self, connection: Connection, data: dict, request: web.Request) -> None:
        if "late-identify" in broken and time.monotonic() - connection.beat_at > 2.9:
            return await connection.close(protocol.NOT_AUTHENTICATED)
        if "two-sessions" in broken:
            for each in list(self.state.connections):
                if each.session and [each.session.shard, each.session.shards] == data["shard"]:
                    await each.close(protocol.SESSION_TIMED_OUT)
        if "guilds" in broken:  # Only in one session.
            broken.remove("guilds")
            await super().identify(connection, data | {"intents": 0}, request)
            await asyncio.sleep(4)
            return await connection.send(protocol.DISPATCH, {"id": "0"}, "GUILD_CREATE")
        await super().identify(connection, data, request)
        if "no-history" in broken and self.state.last_message:
            await connection.send(protocol.DISPATCH, self.state.last_message, "MESSAGE_CREATE")

    async def reply(self, session: Session, guild: int, event: str, **data: Any) -> None:
        for each in self.state.sessions_of(guild) if "replies" in broken else [session]:
            await super().reply(each, guild, event, **data)

    def left(self, connection: Connection) -> None:
        super().left(connection)
        if "session-end" in broken and connection.session:
            self.state.sessions[connection.session.id] = connection.session


def deviant_message(guild: int, number: int) -> dict[str, Any]:
    return message_object(guild, number) | ({"id": str(number)} if "id-time" in broken else {})


@web.middleware
async def deviate(request: web.Request, handler: Handler) -> web.StreamResponse:
    if request.path == "/control/deviate":
        broken.update(request.query["rules"].split(","))
    if "address" in broken and request.path.endswith("/gateway"):
        return rest.answer({"url": f"ws://{request.host}/elsewhere"})
    if "deleting" in broken and request.method == "DELETE":
        return rest.error(500, 0, "Internal error")
    response = await handler(request)
    if "posting" in broken and request.method == "POST" and request.path.endswith("/messages"):
        return rest.error(502, 0, request.headers["Authorization"])  # The message exists all the same.
    return response


class FakeDiscord(base.FakeDiscord):
    def __init__(self, settings: Settings, log: Path) -> None:
        self.settings, self.state = settings, DeviantState(settings, log)
        self.gateway, self.traffic = DeviantGateway(self.state), Traffic(self.state)

    def application(self) -> web.Application:
        app = super().application()
        app.middlewares.append(deviate)
        return app


if __name__ == "__main__":
    messages.message_object, base.FakeDiscord = deviant_message, FakeDiscord
    base.main()
