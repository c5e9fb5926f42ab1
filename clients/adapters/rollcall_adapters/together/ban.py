"""Finds out whether Discord has banned this host from its REST API (docs/bots/rest-limits.md, A banned host)."""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import Awaitable, Callable
from typing import Any

FIRST_PROBE_SECONDS = 1.0
PROBE_SECONDS = 5.0
LONG_WAIT_SECONDS = 60
API = re.compile(r"[^/]*//[^/]*(.*?/v\d+(?=/))?")


def _is_json(response: Any) -> bool:
    return "json" in response.headers.get("Content-Type", "")


def _is_suspect(response: Any) -> bool:
    """Discord's ordinary refusals are JSON, and its rate limits name their scope."""
    if response.status not in (403, 429):
        return False
    return not _is_json(response) or response.status == 429 and "X-RateLimit-Scope" not in response.headers


async def _is_ban(response: Any) -> bool:
    if not (_is_suspect(response) and _is_json(response)):
        return _is_suspect(response)
    body, wait = await response.json(), response.headers.get("Retry-After", "")
    # The wait gets short towards the end of a ban.
    return body.get("code") == 0 and ("retry_after" not in body or wait.isdecimal() and int(wait) >= LONG_WAIT_SECONDS)


class BanWatch:
    """The bot's requests only raise a suspicion. Probes decide, since a library sends nothing while it sits out a ban."""

    def __init__(self) -> None:
        self.is_banned = False
        self.get: Callable[[str], Awaitable[Any]] | None = None
        """Sends a GET as the bot."""
        self._probing: asyncio.Task[None] | None = None

    def on_response(self, url: str, response: Any) -> None:
        if _is_suspect(response) and (self._probing is None or self._probing.done()) and (api := API.match(url)):
            own_user = f"{api[0]}/users/@me"
            # A firewall's page may be about this one address. A block in JSON may not cover all routes.
            self._probing = asyncio.create_task(self._probe(url if _is_json(response) else own_user, own_user))

    async def _probe(self, url: str, own_user: str) -> None:
        try:
            await asyncio.sleep(FIRST_PROBE_SECONDS)
            while self.get is not None:
                with contextlib.suppress(Exception):  # Without an answer, nothing is known.
                    async with await self.get(url) as response:
                        if response.status == 405 and url != own_user:  # That route has no GET.
                            url = own_user
                            continue
                        if response.status < 500:
                            self.is_banned = await _is_ban(response)
                            if not self.is_banned:
                                return
                await asyncio.sleep(PROBE_SECONDS)
        finally:
            self.is_banned = False
