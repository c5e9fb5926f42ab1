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
from typing import Any, Literal

from .ban import BanWatch

WINDOW_SECONDS = 1.05
"""A little over a second, because requests are not equally long on their way."""
CATCH_UP_SECONDS = 0.05
"""Waiting requests leave evenly: a burst would recur in every window, and be refused whole when the one before was late.
They make up for a timer that is this late."""
BURST_REQUESTS = 10
"""The least demand of a process that has used up its share. It cannot know how many requests will follow."""
CREDIT_MAX = 12.0
"""How much of its unused share a process may save for a burst. Four such bursts at once fit Discord's usual limit."""
REFUSAL_FACTOR = 0.9
"""Bursts in all processes at once tend to recur. So each request on credit that Discord refuses lowers the ceiling for
a while."""
RECOVERY_PER_SECOND = 1 / 60
PROBE_TIMEOUT_SECONDS = 10
DEMAND_SECONDS = 5
EXEMPT = re.compile(r"/(interactions|webhooks)/\d+/[^/?]+")
"""Interactions, and webhooks with a token of their own, do not count for the bot."""

_watched: dict[str, RestShare] = {}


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
        self._credit = self._credit_max = CREDIT_MAX
        self._sent, self._on_credit, self._has_waited = 0, 0, False
        # For each of the last seconds: the requests that left, and the demand if the share was too small.
        self._counts = deque([0] * DEMAND_SECONDS, maxlen=DEMAND_SECONDS)
        self._demands = self._counts.copy()
        self._ban = BanWatch()

    @property
    def demand(self) -> int:
        # The median leaves out bursts that the credit has paid for. They are over, and would only take shares from others.
        return max(sorted(self._counts)[DEMAND_SECONDS // 2], *self._demands)

    @property
    def is_banned(self) -> bool:
        return self._ban.is_banned

    def watch(self, token: str) -> None:
        """Applies to the requests with this bot token."""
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
        self._demands.append(2 * (self._sent + len(self._queue)) if self._has_waited else 0)
        self._counts.append(self._sent + self._on_credit)
        self._credit_max = min(self._credit_max + RECOVERY_PER_SECOND, CREDIT_MAX)
        if not self._has_waited:  # With a share below 1, a request also uses up that of the next seconds.
            self._credit = min(self._credit + max(self.share - self._sent, -1), self._credit_max)
        self._sent, self._on_credit, self._has_waited = 0, 0, False
        self._on_demand()

    async def _wait_for_turn(self) -> Literal["share", "credit"]:
        """Returns what pays for the request. It suspends only if the request has to wait."""
        if not self._queue:
            if not self._is_full(now := time.monotonic()):
                self._sent_at.append(now)
                self._sent += 1
                return "share"
            if self._credit >= 1:
                self._credit -= 1
                self._on_credit += 1
                return "credit"
            self._paced_at = -math.inf
        self._queue.append(turn := asyncio.get_running_loop().create_future())
        self._release()
        await turn
        return "share"

    def _on_refused_credit(self) -> None:
        self._credit, self._credit_max = 0, self._credit_max * REFUSAL_FACTOR

    @property
    def _span(self) -> float:
        return WINDOW_SECONDS / min(self.share, 1)

    def _is_full(self, now: float) -> bool:
        while self._sent_at and self._sent_at[0] <= now - self._span:
            self._sent_at.popleft()
        return len(self._sent_at) + 1 > max(self.share, 1)

    def _release(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        now = time.monotonic()
        while self._queue:
            is_full = self._is_full(now)
            due = self._sent_at[0] + self._span if is_full else self._paced_at + 1 / self.share
            if is_full or due > now:
                self._has_waited = True
                self._timer = asyncio.get_running_loop().call_later(due - now, self._release)
                if is_full and max(self._demands) <= self.share:
                    sent = len(self._sent_at)
                    self._demands[-1] = max(BURST_REQUESTS, 2 * sent, sent + len(self._queue))
                    self._on_demand()
                return
            if not (turn := self._queue.popleft()).done():
                self._paced_at = max(due, now - CATCH_UP_SECONDS)
                self._sent_at.append(now)
                self._sent += 1
                turn.set_result(None)


def _owner(url: str, secret: object) -> RestShare | None:
    """The share of the bot that sends this request to Discord. Any other token has a limit of its own."""
    origin = "/".join(url.split("/", 3)[:3])
    if secret is None and EXEMPT.search(url):
        return next((each for each in _watched.values() if each._origin == origin), None)
    if not (isinstance(secret, str) and secret.startswith("Bot ")):
        return None
    if (share := _watched.get(secret.removeprefix("Bot ").strip())) is None:
        return None
    share._origin = share._origin or origin  # The first request is the login.
    return share if share._origin == origin else None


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
        secret = headers.get("Authorization") if headers is not None and hasattr(headers, "get") else None
        if (share := _owner(url, secret)) is None:
            return await send(session, method, str_or_url, **options)
        turn = None
        if not EXEMPT.search(url):
            route: dict[str, Any] = {name: value for name, value in options.items()
                                     if name in ("proxy", "proxy_auth", "proxy_headers", "ssl")}
            share._ban.get = functools.partial(probe, share, session, headers, route)
            turn = await share._wait_for_turn()
        response = await send(session, method, str_or_url, **options)
        if turn == "credit" and response.status == 429 and "X-RateLimit-Global" in response.headers:
            share._on_refused_credit()
        share._ban.on_response(url, response)
        return response

    ClientSession._request = paced  # type: ignore[assignment]
