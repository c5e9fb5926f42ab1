"""Logs the bot's requests about chosen guilds, and fails them as a test has scripted.

`POST /control/script` takes a list of faults for each guild: `{"3": [null, "502"]}` fails the second request about guild 3.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from aiohttp import web
from aiohttp.typedefs import Handler
from discord_api import rest
from discord_api.objects import USER, guild_of, message_object
from discord_api.state import Interaction, State

ERRORS = {"10062": (404, 10062, "Unknown interaction"), "40060": (400, 40060, "Acknowledged before"),
          "403": (403, 50013, "Missing permissions"), "404": (404, 10003, "Unknown channel"),
          "502": (502, 0, "Bad gateway"), "503": (503, 0, "Unavailable")}
RETRY_SECONDS = 0.05


class ScriptedRest:
    def __init__(self, state: State) -> None:
        self._state = state
        self._faults: dict[int, Iterator[str | None]] = {}

    @web.middleware
    async def middleware(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        if request.path == "/control/script":
            self._faults = {int(guild): iter(faults) for guild, faults in (await request.json()).items()}
        if not self._faults or (guild := self._guild_of(request)) not in self._faults:
            return await handler(request)
        body, fault = await body_of(request), next(self._faults[guild], None)
        self._state.log("request", guild=guild, method=request.method, path=request.path_qs, headers=dict(request.headers),
                        body=body, fault=fault)
        if request.path.endswith("/@original"):
            handler = self._original
        return await (fail(fault, request, handler) if fault else handler(request))

    def _interaction_of(self, request: web.Request) -> Interaction | None:
        match = re.search(r"/(?:interactions|webhooks)/\d+/([^/]+)", request.path)
        return self._state.interactions.get(match[1]) if match else None

    def _guild_of(self, request: web.Request) -> int | None:
        if interaction := self._interaction_of(request):
            return interaction.guild
        match = re.search(r"/(?:channels|guilds)/(\d+)", request.path)
        return guild_of(match[1]) if match else None

    async def _original(self, request: web.Request) -> web.Response:
        """Reads or edits the first answer to an interaction. The fake does not keep its content."""
        interaction = self._interaction_of(request)
        if interaction is None or not interaction.is_acknowledged:
            return rest.error(404, 10015, "Unknown webhook")
        return rest.answer(message_object(interaction.guild, interaction.number) | {"author": USER})


async def body_of(request: web.Request) -> Any:
    """The fields of a form are merged with its JSON."""
    if "form" not in request.content_type:
        return await request.json() if request.body_exists else {}
    body = {}
    for name, field in (await request.post()).items():
        content = field
        if isinstance(field, web.FileField):
            content = field.file.read()
            field.file.seek(0)
        body |= json.loads(content) if name == "payload_json" else {name: repr(content)}
    return body


async def fail(fault: str, request: web.Request, handler: Handler) -> web.StreamResponse:
    match fault:
        case "429":
            response = rest.answer({"message": "Too many requests", "retry_after": RETRY_SECONDS, "global": False}, 429)
            response.headers.update({"Retry-After": str(RETRY_SECONDS), "X-RateLimit-Scope": "shared", "Via": "1.1 fake"})
            return response
        case "502 after success":
            await handler(request)
            return rest.error(*ERRORS["502"])
        case "400 in HTML":
            return web.Response(status=400, text="<html></html>", content_type="text/html")
        case "dropped":
            request.transport.close()
            return web.Response()
        case "404 cut short":
            request.transport.write(b"HTTP/1.1 404 Not Found\r\nContent-Type: application/json\r\n"
                                    b"Content-Length: 50\r\n\r\n{")
            request.transport.close()
            return web.Response()
    return rest.error(*ERRORS[fault])
