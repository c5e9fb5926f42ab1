"""Lets `Signs` judge and refuse the answers to interactions, and `Outcomes` count them.

Every library sends its requests and their retries through aiohttp, so this is done there.
"""

from __future__ import annotations

import contextlib
import functools
import json
import re
from collections.abc import Callable
from typing import Any

from .outcomes import Outcomes
from .rivalry import Outcome
from .signs import Signs

CALLBACK = re.compile(r"/interactions/(\d{1,20})/[^/?]+/callback(\?|$)")
ALREADY_ACKNOWLEDGED = 40060
"""A second answer can also get 10062, but so does a late one."""


def watch_answers(signs: Signs, outcomes: Outcomes, on_answer: Callable[[str], None] = lambda interaction: None) -> None:
    from aiohttp import ClientSession

    send: Any = ClientSession._request

    @functools.wraps(send)
    async def watched(session: Any, method: str, str_or_url: Any, **options: Any) -> Any:
        match = CALLBACK.search(str(str_or_url)) if method.upper() == "POST" else None
        if not match:
            return await send(session, method, str_or_url, **options)
        on_answer(match[1])
        outcomes.begin_answer(cause_id := int(match[1]))
        if (interaction := signs.interactions.get(cause_id)) and not signs.begin_answer(interaction):
            outcomes.end_answer(cause_id, Outcome.LOST)
            return Refusal(str_or_url)
        outcome = Outcome.MAYBE_ACCEPTED
        try:
            response = await send(session, method, str_or_url, **options)
            if 400 <= response.status < 500:
                outcome = Outcome.REFUSED
                with contextlib.suppress(Exception):  # The library reads the same body, and handles a broken one.
                    if (await response.json())["code"] == ALREADY_ACKNOWLEDGED:
                        outcome = Outcome.LOST
            return response
        finally:
            outcomes.end_answer(cause_id, outcome)
            if interaction:
                signs.end_answer(interaction, outcome)

    ClientSession._request = watched  # type: ignore[assignment]


class Refusal(contextlib.AbstractAsyncContextManager["Refusal"]):
    """Stands in for aiohttp's response to an answer that is not sent, so that each library raises its own error."""

    ok, status, reason, method, content_type = False, 400, "Bad Request", "POST", "application/json"

    def __init__(self, url: object) -> None:
        from multidict import CIMultiDict

        self.url = self.real_url = url
        self.headers = CIMultiDict({"Content-Type": self.content_type})

    async def json(self, **_: object) -> dict[str, object]:
        return {"message": "Interaction has already been acknowledged.", "code": ALREADY_ACKNOWLEDGED}

    async def text(self, encoding: str | None = None) -> str:
        return json.dumps(await self.json())

    async def read(self) -> bytes:
        return (await self.text()).encode()

    async def __aexit__(self, *_: object) -> None:
        pass

    # Older versions of aiohttp call these two in place of `__aexit__`.
    wait_for_close = __aexit__

    def release(self) -> None:
        pass
