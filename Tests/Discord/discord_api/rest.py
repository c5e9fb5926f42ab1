"""The REST routes, behind the token and the rate limits."""

from __future__ import annotations

import json
import math
import random
import time
import zlib
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from aiohttp import web
from aiohttp.typedefs import Handler

from .limits import Window
from .messages import Messages
from .objects import APPLICATION, USER, channel_object, guild_object, member_object, message_object, thread_object
from .state import State

FOLLOW_UP_SECONDS = 15 * 60
NONCE_LENGTH_MAX = 25
OPEN_FORM = 9


def answer(body: Any, status: int = 200) -> web.Response:
    """Answers with exactly this content type, because discord.py parses no other as JSON."""
    return web.Response(body=json.dumps(body).encode(), status=status, content_type="application/json")


def error(status: int, code: int, message: str) -> web.Response:
    return answer({"message": message, "code": code}, status)


def constant(body: Any) -> Handler:
    async def handler(_: web.Request) -> web.Response:
        return answer(body)
    return handler


async def payload_of(request: web.Request) -> Any:
    """A form has the JSON in the field `payload_json`. The fake drops its files."""
    if "form" not in request.content_type:
        return await request.json()
    field = (await request.post()).get("payload_json", "{}")
    return json.loads(field.file.read() if isinstance(field, web.FileField) else field)


class Rest:
    def __init__(self, state: State) -> None:
        self.state, self.settings = state, state.settings
        self.all_requests = Window(1)
        self.gateway_bot_requests = Window(self.settings.gateway_bot_window_ms / 1000)
        self.messages = Messages(state)
        self.buckets: dict[tuple[str, str], Window] = defaultdict(lambda: Window(self.settings.route_window_ms / 1000))
        self.invalid_requests: dict[str | None, Window] = defaultdict(lambda: Window(600))

    def routes(self) -> list[web.RouteDef]:
        with_token = [
            ("GET", "/users/@me", constant(USER)),
            ("GET", "/oauth2/applications/@me", constant(APPLICATION)),
            ("GET", "/applications/@me", constant(APPLICATION)),
            ("GET", "/users/@me/guilds", self.guild_list),
            ("GET", "/guilds/{id}", self.of_guild(self.guild)),
            ("GET", "/guilds/{id}/channels", self.of_guild(lambda guild: [channel_object(guild)])),
            ("GET", "/guilds/{id}/members/" + USER["id"], self.of_guild(lambda _: member_object(0))),
            ("GET", "/guilds/{id}/threads/active",
             self.of_guild(lambda guild: {"threads": [thread_object(guild)], "members": []})),
            ("PUT", "/applications/{application}/commands", constant([])),
            ("GET", "/gateway/bot", self.gateway_bot),
            ("GET", "/channels/{id}", self.channel),
            ("GET", "/channels/{id}/messages", self.recent_messages),
            ("PATCH", "/channels/{id}/messages/{message}", self.edit_message),
            ("DELETE", "/channels/{id}/messages/{message}", self.delete_message),
            ("POST", "/channels/{id}/messages", self.create_message)]
        routes = [(method, path, self.limited(method + path, handler)) for method, path, handler in with_token] + [
            ("GET", "/channels/{id}/messages/{message}", self.unknown_message),
            ("GET", "/gateway", self.gateway_url),
            ("POST", "/interactions/{id}/{token}/callback", self.acknowledge),
            ("POST", "/webhooks/{id}/{token}", self.follow_up)]
        return [web.route(method, prefix + path, self.unless_banned(handler))
                for method, path, handler in routes for prefix in ("", "/api/v10")]

    def unless_banned(self, handler: Handler) -> Handler:
        async def checked(request: web.Request) -> web.StreamResponse:
            if self.settings.firewall_refusals > 0:
                self.settings.firewall_refusals -= 1
                self.state.log("limited", scope="firewall")
                return web.Response(status=403, text="<html></html>", content_type="text/html")
            invalid = self.invalid_requests[request.remote]
            if invalid.used() >= self.settings.invalid_limit:
                self.state.log("limited", scope="ban")
                if seconds := self.settings.json_ban_seconds:
                    refusal = error(429, 0, "Blocked for now")
                    refusal.headers["Retry-After"] = str(seconds)
                    return refusal
                return web.Response(status=429, text="banned")  # Assumed: the status, and that it ends with the window.
            response = await handler(request)
            if response.status in (401, 403, 429):
                invalid.use()
            return response
        return checked

    def limited(self, route: str, handler: Handler) -> Handler:
        async def checked(request: web.Request) -> web.StreamResponse:
            if request.headers.get("Authorization") != f"Bot {self.settings.token}":
                return error(401, 0, "401: Unauthorized")
            if self.all_requests.use() > self.settings.global_limit:
                return self.too_many(self.all_requests, "global", route)
            if route == "GET/gateway/bot" and self.settings.gateway_bot_limit:
                window, limit = self.gateway_bot_requests, self.settings.gateway_bot_limit
            elif "id" in request.match_info:
                window, limit = self.buckets[route, request.match_info["id"]], self.settings.route_limit
            else:  # Assumed: the other routes have no limit of their own.
                return await handler(request)
            left = limit - window.use()
            response = self.too_many(window, "user", route) if left < 0 else await handler(request)
            response.headers.update({
                "X-RateLimit-Limit": str(limit), "X-RateLimit-Remaining": str(max(left, 0)),
                "X-RateLimit-Reset": f"{time.time() + window.seconds_left():.3f}",
                "X-RateLimit-Reset-After": f"{window.seconds_left():.3f}",
                "X-RateLimit-Bucket": f"{zlib.crc32(route.encode()):08x}"})
            return response
        return checked

    def too_many(self, window: Window, scope: str, route: str) -> web.Response:
        self.state.log("limited", scope=scope, route=route)
        seconds = window.seconds_left()
        response = answer({"message": "Too many requests", "retry_after": seconds, "global": scope == "global"}, 429)
        # Assumed: Via. Without it, discord.py takes a 429 for a ban.
        response.headers.update({"Retry-After": str(math.ceil(seconds)), "X-RateLimit-Scope": scope, "Via": "1.1 fake"})
        if scope == "global":
            response.headers["X-RateLimit-Global"] = "true"
        return response

    async def create_message(self, request: web.Request) -> web.Response:
        body = await payload_of(request)
        if len(str(body.get("nonce"))) > NONCE_LENGTH_MAX:
            return error(400, 50035, "Invalid Form Body")
        message = await self.messages.create(int(request.match_info["id"]), body, request.remote)
        if self.settings.failed_posts > 0:
            self.settings.failed_posts -= 1
            self.state.log("failed_post", nonce=body.get("nonce"))
            return error(502, 0, "Bad gateway")
        return answer(message)

    async def channel(self, request: web.Request) -> web.Response:
        channel = channel_object(int(request.match_info["id"]) >> 22)
        return answer(channel) if channel["id"] == request.match_info["id"] else error(404, 10003, "Unknown channel")

    async def unknown_message(self, _: web.Request) -> web.Response:
        """interactions.py fetches the message of each reaction. The fake does not keep users' messages."""
        return error(404, 10008, "Unknown message")

    async def recent_messages(self, request: web.Request) -> web.Response:
        return answer(self.messages.recent(request.match_info["id"]))

    async def edit_message(self, request: web.Request) -> web.Response:
        message = await self.messages.edit(request.match_info["message"], (await request.json()).get("content", ""))
        return answer(message) if message else error(404, 10008, "Unknown message")

    async def delete_message(self, request: web.Request) -> web.Response:
        is_deleted = await self.messages.delete(request.match_info["message"])
        return web.Response(status=204) if is_deleted else error(404, 10008, "Unknown message")

    async def acknowledge(self, request: web.Request) -> web.Response:
        """Assumed, here and in `follow_up`: which status and error code go with which mistake."""
        interaction = self.state.interactions.get(request.match_info["token"])
        if interaction is not None and interaction.is_acknowledged:
            code = self.settings.second_answer_code or random.choice((40060, 10062))
            self.state.log("acknowledged_again", id=interaction.number, code=code, remote=request.remote)
            return error(400, code, "Acknowledged before") if code == 40060 else error(404, code, "Unknown interaction")
        if interaction is None or time.monotonic() - interaction.sent_at > self.settings.acknowledge_ms / 1000:
            return error(404, 10062, "Unknown interaction")
        interaction.is_acknowledged = True
        if request.body_exists and (body := await payload_of(request)).get("type") == OPEN_FORM:
            self.state.form = body["data"]
        self.state.log("acknowledged", id=interaction.number, remote=request.remote)
        if request.query.get("with_response", "").lower() in ("1", "true"):
            return answer({"interaction": {"id": request.match_info["id"], "type": 2}})
        return web.Response(status=204)

    async def follow_up(self, request: web.Request) -> web.Response:
        interaction = self.state.interactions.get(request.match_info["token"])
        if interaction is None or not interaction.is_acknowledged:
            return error(404, 10015, "Unknown webhook")
        if time.monotonic() - interaction.sent_at > FOLLOW_UP_SECONDS:
            return error(401, 50027, "The token has expired")
        self.state.log("followed_up", id=interaction.number)
        return answer(message_object(interaction.guild, interaction.number) | {"author": USER})

    async def guild_list(self, request: web.Request) -> web.Response:
        after = int(request.query.get("after", "-1"))
        known = [guild for guild in self.state.guilds() if guild << 22 > after]
        return answer([guild_object(guild) for guild in known[:int(request.query.get("limit", "200"))]])

    def of_guild(self, body: Callable[[int], Any]) -> Handler:
        async def handler(request: web.Request) -> web.Response:
            guild, status = int(request.match_info["id"]) >> 22, self.settings.guild_status
            if guild in self.state.left_guilds:
                status = 404
            self.state.log("guild_read", guild=guild)
            return answer(body(guild)) if status == 200 else error(status, 10004 if status == 404 else 0, "No guild")
        return handler

    def guild(self, guild: int) -> dict[str, Any]:
        body = guild_object(guild) | {"approximate_member_count": self.settings.members}
        del body["member_count"]  # Only the gateway sends it.
        return body

    async def gateway_url(self, request: web.Request) -> web.Response:
        return answer({"url": f"ws://{request.host}/gateway-socket"})

    async def gateway_bot(self, request: web.Request) -> web.Response:
        self.state.log("gateway_bot", remote=request.remote)
        reset_after = round(self.state.day_left() * 1000)
        if self.settings.zero_reset_after:
            reset_after = 0
        limit = {key: getattr(self.settings, key) for key in ("total", "max_concurrency")}
        limit["remaining"] = self.state.reported_remaining()
        return answer({"url": f"ws://{request.host}/gateway-socket", "shards": self.settings.shards,
                       "session_start_limit": limit | {"reset_after": reset_after}})
