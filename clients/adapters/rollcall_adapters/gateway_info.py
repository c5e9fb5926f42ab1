"""Answers a library's own `GET /gateway/bot`. Discord is reported to allow the whole bot two of those in 5 s."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import sys
from collections.abc import Awaitable, Callable
from typing import Any

from .program import Program

IDENTIFIES_A_DAY = 1000
DAY_MS = 86_400_000


def gateway_info(program: Program, url: str) -> dict[str, Any]:
    """Rollcall decides when a shard identifies. So the pool's limits are raised until no library refuses or waits."""
    remaining = max(_pool_limit("remaining", IDENTIFIES_A_DAY), program.shard_count)
    return {"url": url, "shards": program.shard_count, "session_start_limit": {
        "total": max(remaining, IDENTIFIES_A_DAY), "remaining": remaining, "reset_after": DAY_MS,
        "max_concurrency": max(_pool_limit("max_concurrency", 1), len(program.shard_ids))}}


def _pool_limit(name: str, default: int) -> int:
    with contextlib.suppress(KeyError, TypeError, ValueError):
        if isinstance(value := json.loads(os.environ["ROLLCALL_SESSION_START_LIMIT"])[name], int):
            return value
    return default


def answer_library(http: object, method: str, answer: Callable[..., Awaitable[object]], *, callers: set[str]) -> None:
    """Calls `answer` in place of this method of an HTTP client, if the call comes from one of the modules in `callers`.

    Only the caller tells the library's request from the bot's, because the bot's hooks run in the middle of the start.
    """
    ask = getattr(type(http), method)

    @functools.wraps(ask)
    def ask_or_answer(self: object, *arguments: Any, **options: Any) -> Any:
        if self is http and sys._getframe(1).f_globals.get("__name__") in callers:
            return answer(*arguments, **options)
        return ask(self, *arguments, **options)

    setattr(type(http), method, ask_or_answer)  # hikari's objects have slots.
