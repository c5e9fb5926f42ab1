"""Requests to Discord, one at a time and within the limits that its headers announce."""

import asyncio
import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import aiohttp

from .report import ProbeError

WAIT_SECONDS_MAX = 60
PAUSE_SECONDS = 0.1
"""After each request. This is a margin for a route's limit, and keeps far below the global one."""
ADVICE = {
    401: "DISCORD_TOKEN is not a valid bot token",
    403: "The bot needs View Channel, Send Messages and Read Message History in the channel",
    404: "Check --channel, and that the bot is in the channel's guild",
    429: "Stop all other programs that use this token, and try again later",
}


class Refused(ProbeError):
    def __init__(self, method: str, path: str, status: int) -> None:
        route = "/".join("ID" if part.isdecimal() else part for part in path.split("/"))
        super().__init__(f"{method} {route} got {status}. {ADVICE.get(status, 'Try again later')}")
        self.status = status


@dataclass(frozen=True)
class Answer:
    body: Any
    headers: Mapping[str, str]
    at: float


class Rest:
    def __init__(self, http: aiohttp.ClientSession, api: str, token: str) -> None:
        self._http, self._api, self._token = http, api, token
        self._allowed_at: dict[str, float] = {}

    async def wait_until_allowed(self, path: str) -> None:
        seconds = max(self._allowed_at.get(key, 0) for key in (bucket(path), "all")) - time.monotonic()
        if seconds > WAIT_SECONDS_MAX:
            raise ProbeError(f"Discord allows the next request only in {seconds:.0f} s")
        await asyncio.sleep(seconds)

    async def request(self, method: str, path: str, body: Any = None) -> Answer:
        await self.wait_until_allowed(path)
        headers = {} if path == "/gateway" else {"Authorization": f"Bot {self._token}"}
        async with self._http.request(method, self._api + path, json=body, headers=headers, allow_redirects=False) as answer:
            now, limits = time.monotonic(), answer.headers
            self._allowed_at["all"] = now + PAUSE_SECONDS
            if answer.status == 429:
                self._allowed_at["all"] += float(limits.get("Retry-After", 5))
            if limits.get("X-RateLimit-Remaining") == "0":
                self._allowed_at[bucket(path)] = now + PAUSE_SECONDS + float(limits.get("X-RateLimit-Reset-After", 5))
            if answer.status >= 300:
                raise Refused(method, path, answer.status)
            return Answer(None if answer.status == 204 else await answer.json(), limits, now)


def bucket(path: str) -> str:
    """Routes may share a limit, so all routes of the channel wait if one is used up."""
    return "channel" if path.startswith("/channels/") else path
