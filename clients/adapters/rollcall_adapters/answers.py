"""Notices that another process has answered one of this process's interactions (`doubled` in docs/channel.md).

Every library sends its requests and their retries through aiohttp, so this is done there.
"""

from __future__ import annotations

import contextlib
import functools
import re
from collections import OrderedDict
from collections.abc import Callable
from typing import Any

CALLBACK = re.compile(r"/interactions/(\d{1,20})/[^/?]+/callback(\?|$)")
ALREADY_ACKNOWLEDGED = 40060
INTERACTIONS_MAX = 4096
"""Discord allows 3 s for an answer, so this is enough for over 1,000 interactions a second."""


class Attempts:
    """How often this process has tried to answer each of its latest interactions."""

    def __init__(self) -> None:
        self._counts: OrderedDict[int, int] = OrderedDict()
        self._highest_forgotten = -1

    def add(self, interaction: int) -> None:
        self._counts[interaction] = self._counts.get(interaction, 0) + 1
        if len(self._counts) > INTERACTIONS_MAX:
            self._highest_forgotten = max(self._highest_forgotten, self._counts.popitem(last=False)[0])

    def has_only_one(self, interaction: int) -> bool:
        # Ids grow with time, so a late second answer cannot pass for a first one.
        return interaction > self._highest_forgotten and self._counts.get(interaction) == 1


def watch_answers(on_doubled: Callable[[], None]) -> None:
    from aiohttp import ClientSession

    send: Any = ClientSession._request
    attempts = Attempts()

    @functools.wraps(send)
    async def watched(session: Any, method: str, str_or_url: Any, **options: Any) -> Any:
        if method.upper() != "POST" or not (match := CALLBACK.search(str(str_or_url))):
            return await send(session, method, str_or_url, **options)
        attempts.add(interaction := int(match[1]))
        response = await send(session, method, str_or_url, **options)
        if response.status >= 400:
            with contextlib.suppress(Exception):  # The library reads the same body, and handles a broken one.
                # A second attempt may have overtaken the first, so they are counted only now.
                if (await response.json())["code"] == ALREADY_ACKNOWLEDGED and attempts.has_only_one(interaction):
                    on_doubled()
        return response

    ClientSession._request = watched  # type: ignore[assignment]
