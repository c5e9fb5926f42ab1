"""The fake Discord, with the fields, ids and routes that stricter libraries need, and more controls.

`stall` keeps new gateway connections from opening until `proceed`. `connections` counts the open ones, also those without a
session, and `drop?code=4000` closes them. Traffic of the kind `mixed` has messages, interactions and reactions.
"""

from __future__ import annotations

import asyncio
import itertools
from typing import Any

from aiohttp import web

import fake_discord as base
from discord_api import objects, rest, state, traffic
from discord_api.objects import ID_OFFSET
from fake_voice import Voice
from scripted_rest import ScriptedRest

GUILD = (
    dict.fromkeys(["afk_channel_id", "application_id", "banner", "description", "public_updates_channel_id",
                   "rules_channel_id", "splash", "system_channel_id", "vanity_url_code"])
    | dict.fromkeys(["afk_timeout", "default_message_notifications", "explicit_content_filter", "mfa_level", "nsfw_level",
                     "premium_tier", "system_channel_flags", "verification_level"], 0)
    | {name: [] for name in ("presences", "stickers", "threads", "voice_states")}
    | {"preferred_locale": "en-US", "joined_at": "2026-01-01T00:00:00+00:00"})


def completed(value: Any, key: str = "") -> Any:
    if isinstance(value, list):
        return [completed(each) for each in value]
    if isinstance(value, dict):
        if "owner_id" in value:
            value = GUILD | value
        elif "author" in value:
            value = {"flags": 0, "member": objects.member_object(1) | {"user": value["author"]}} | value
        return {name: completed(each, name) for name, each in value.items()}
    if key in ("id", "guild_id", "channel_id", "user_id") and value and int(value) < ID_OFFSET:
        return str(int(value) + ID_OFFSET)
    return value


class FakeDiscord(base.FakeDiscord):
    def application(self) -> web.Application:
        is_open = asyncio.Event()
        is_open.set()

        @web.middleware
        async def extend(request: web.Request, handler: Any) -> web.StreamResponse:
            if request.path.endswith(("/commands", "/soundboard-default-sounds")):
                return rest.answer([])
            if request.path.endswith("/members"):
                return rest.answer([objects.member_object(number) for number in range(self.settings.members)]
                                   if int(request.query.get("after", "0")) == 0 else [])
            if request.path.startswith("/gateway-socket"):
                await is_open.wait()
            elif request.path == "/control/stall":
                is_open.clear()
            elif request.path == "/control/proceed":
                is_open.set()
            elif request.path == "/control/drop":
                await asyncio.gather(*(each.close(int(request.query["code"])) for each in self.state.connections))
            elif request.path == "/control/connections":
                return rest.answer(len(self.state.connections))
            return await handler(request)

        app = super().application()
        app.middlewares.append(extend)
        app.middlewares.append(ScriptedRest(self.state).middleware)
        app.add_routes(Voice(self.gateway).routes())
        return app


if __name__ == "__main__":
    emit, answer = state.Session.emit, rest.answer
    state.Session.emit = lambda session, event, data: emit(session, event, completed(data))
    rest.answer = lambda body, status=200: answer(completed(body), status)
    send, kinds = traffic.Traffic.send, itertools.cycle(["message"] * 4 + ["interaction"] * 2 + ["reaction"])
    traffic.Traffic.send = lambda self, kind, *more: send(self, next(kinds) if kind == "mixed" else kind, *more)
    base.FakeDiscord = FakeDiscord
    base.main()
