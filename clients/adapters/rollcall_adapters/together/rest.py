"""Keeps a bot to its share of Discord's global limit, and notices a ban of this host (docs/bots/rest-limits.md).

Every library sends its requests through aiohttp, so this is done there.
"""

from __future__ import annotations

import asyncio
import functools
import math
import re
import time
from collections import deque
from collections.abc import Callable
from typing import Any

from .ban import BanWatch

WINDOW_SECONDS = 1.05
"""A little over a second, because requests are not equally long on their way."""
CATCH_UP_SECONDS = 0.05
"""Waiting requests leave evenly: a burst would recur in every window, and be refused whole when the one before was late.
They make up for a timer that is this late."""
BURST_REQUESTS = 10
"""The least demand of a process that has used up its share. It cannot know how many requests will follow."""
PROBE_TIMEOUT_SECONDS = 10
DEMAND_SECONDS = 5
EXEMPT = re.compile(r"/(interactions|webhooks)/\d+/[^/?]+")
"""Interactions, and webhooks with a token of their own, do not count for the bot."""

_watched: dict[str | None, RestShare] = {}


class RestShare:
    def __init__(self, on_demand: Callable[[], None] = lambda: None) -> None:
        """`on_demand` is called after each second, and as soon as the share is too small."""
        self._on_demand = on_demand
        self.share = math.inf
        """Requests a second. There is no limit until Rollcall has told one."""
        self._origin = ""
        self._sent_at: deque[float] = deque()
        self._paced_at = -math.inf
        self._queue: deque[asyncio.Future[None]] = deque()
        self._timer: asyncio.TimerHandle | None = None
        self._sent, self._has_waited = 0, False
        self._demands = deque([0], maxlen=DEMAND_SECONDS)
        self._ban = BanWatch()

    @property
    def demand(self) -> int:
        return max(self._demands)

    @property
    def is_banned(self) -> bool:
        return self._ban.is_banned

    def watch(self, token: str | None = None) -> None:
        """Applies to the requests with this bot token, or else with any."""
        _hook_aiohttp()
        _watched[token] = self

    def set_share(self, share: float) -> None:
        if self.share < len(self._sent_at) + len(self._queue) <= share:  # The burst fits now.
            self._paced_at, self._has_waited = -math.inf, False
            self.share = math.inf
            self._release()
        self.share = share
        self._release()

    def end_second(self) -> None:
        # Callers that wait send no more, so their demand is higher than it looks.
        self._demands.append((self._sent + len(self._queue)) * (2 if self._has_waited else 1))
        self._sent, self._has_waited = 0, False
        self._on_demand()

    async def _wait_for_turn(self) -> None:
        if not self._queue:
            self._paced_at = -math.inf
        self._queue.append(turn := asyncio.get_running_loop().create_future())
        self._release()
        await turn

    def _release(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        span, now = WINDOW_SECONDS / min(self.share, 1), time.monotonic()
        while self._sent_at and self._sent_at[0] <= now - span:
            self._sent_at.popleft()
        while self._queue:
            is_full = len(self._sent_at) + 1 > max(self.share, 1)
            due = self._sent_at[0] + span if is_full else self._paced_at + 1 / self.share
            if is_full or due > now:
                self._has_waited = True
                self._timer = asyncio.get_running_loop().call_later(due - now, self._release)
                if is_full and self.demand <= self.share:
                    sent = len(self._sent_at)
                    self._demands[-1] = max(BURST_REQUESTS, 2 * sent, sent + len(self._queue))
                    self._on_demand()
                return
            if not (turn := self._queue.popleft()).done():
                self._paced_at = max(due, now - CATCH_UP_SECONDS)
                self._sent_at.append(now)
                self._sent += 1
                turn.set_result(None)


@functools.cache
def _hook_aiohttp() -> None:
    from aiohttp import ClientSession, ClientTimeout

    send: Any = ClientSession._request

    async def probe(share: RestShare, session: Any, headers: Any, route: dict[str, Any], url: str) -> Any:
        await share._wait_for_turn()
        own = {name: headers[name] for name in ("Authorization", "User-Agent") if name in headers}
        return await send(session, "GET", url, headers=own, allow_redirects=False, raise_for_status=False,
                          timeout=ClientTimeout(PROBE_TIMEOUT_SECONDS), **route)

    @functools.wraps(send)
    async def paced(session: Any, method: str, str_or_url: Any, **options: Any) -> Any:
        url, headers = str(str_or_url), options.get("headers")
        origin = "/".join(url.split("/", 3)[:3])
        secret = headers.get("Authorization") if headers is not None and hasattr(headers, "get") else None
        if EXEMPT.search(url):
            share = next((each for each in _watched.values() if each._origin == origin), None)
        elif isinstance(secret, str) and secret.startswith("Bot "):
            share = _watched.get(secret.removeprefix("Bot ")) or _watched.get(None)
            # The first request is the login. Lists of bots take their own tokens in the same form.
            if share is not None and (share._origin or origin) == origin:
                share._origin = origin
                route: dict[str, Any] = {name: value for name, value in options.items()
                                         if name in ("proxy", "proxy_auth", "proxy_headers", "ssl")}
                share._ban.get = functools.partial(probe, share, session, headers, route)
                await share._wait_for_turn()
            else:
                share = None
        else:
            share = None
        response = await send(session, method, str_or_url, **options)
        if share is not None:
            share._ban.on_response(url, response)
        return response

    ClientSession._request = paced  # type: ignore[assignment]
