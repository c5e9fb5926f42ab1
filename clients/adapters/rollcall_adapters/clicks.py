"""Gives each click to one process, while a former holder finishes (docs/reference/channel.md, Waiters).

Both processes receive the click. The successor owns it, and decides whether its predecessor may have it.
"""

from __future__ import annotations

import asyncio
import contextlib
import enum
import secrets
import time
from collections import OrderedDict
from collections.abc import AsyncIterator, Callable, Collection
from dataclasses import dataclass, field
from typing import Any

from . import handlers
from .together import CallError, Peers
from .waiters import Click, Offer, Views, current_offer

FINISHING, VERDICT = "rollcall:finishing", "rollcall:verdict"
NOTICE_SECONDS, NOTICE_LIFE_SECONDS = 1, 3
HOLD_SECONDS_MIN, HOLD_SECONDS_MAX, AGE_SECONDS_MAX = 0.25, 1, 2
"""Discord allows 3 s for the answer, and the bot needs some of them."""
CALL_SECONDS = 1
CHECK_SECONDS = 0.5
"""For a library that parses in tasks, and for asynchronous checks."""
POLL_SECONDS = 0.01
CLICKS_MAX = 4096


class Predecessor:
    """This process's part once it has left its shards."""

    def __init__(self, peers: Peers, shard_ids: list[int], shard_count: int, views: Callable[[], Views]) -> None:
        self._peers, self._views = peers, views
        self._sender = {"process": secrets.token_hex(8), "shards": shard_ids, "count": shard_count}
        self._one_at_a_time = asyncio.Lock()
        self._is_finishing = False

    @contextlib.asynccontextmanager
    async def finishing(self, successors: Collection[int]) -> AsyncIterator[None]:
        """In this block, the processes with these shards hold their clicks for a verdict."""
        self._is_finishing = True
        for shard in successors:
            self._peers._spawn(self._notify, shard)
        try:
            yield
        finally:
            self._is_finishing = False
        await asyncio.gather(*(self._call(FINISHING, {"seconds": 0}, shard=shard) for shard in successors))

    def offer(self, click: Click, guild: int, parse: Callable[[], object]) -> None:
        if self._is_finishing:
            handlers.run_as_own(lambda: self._peers._spawn(self._offer, click, guild, parse))

    async def _notify(self, shard: int) -> None:
        while self._is_finishing:
            await self._call(FINISHING, {"seconds": NOTICE_LIFE_SECONDS}, shard=shard)
            await asyncio.sleep(NOTICE_SECONDS)

    async def _offer(self, click: Click, guild: int, parse: Callable[[], object]) -> None:
        async with self._one_at_a_time:  # The first of two clicks may end the wait.
            current_offer.set(offer := Offer(click))
            await handlers.run_to_end(parse, CHECK_SECONDS)
            verdict = {"click": click, "wanted": offer.is_wanted, "fit": self._views().fit(click)}
            if not offer.is_wanted:
                self._peers._spawn(lambda: self._call(VERDICT, verdict, guild=str(guild << 22)))
            # Without an answer, the successor may have an older adapter. Discord still accepts only one response.
            elif await self._call(VERDICT, verdict, guild=str(guild << 22)) is not False:
                offer.accept()
                await handlers.let_waiters_run()

    async def _call(self, name: str, fields: dict[str, Any], **target: Any) -> Any:
        with contextlib.suppress(CallError, asyncio.TimeoutError):
            call = self._peers.call(name, self._sender | fields, timeout=CALL_SECONDS, **target)
            return await asyncio.wait_for(call, CALL_SECONDS)


class Owner(enum.Enum):
    UNDECIDED = enum.auto()
    SUCCESSOR = enum.auto()
    PREDECESSOR = enum.auto()


@dataclass
class Decision:
    owner: Owner = Owner.UNDECIDED
    heard_from: set[str] = field(default_factory=set)


@dataclass(frozen=True)
class Notice:
    shards: list[int]
    count: int
    until: float


class Successor:
    """This process's part after it has taken over. Several predecessors may be finishing."""

    def __init__(self, peers: Peers, views: Callable[[], Views]) -> None:
        self._peers, self._views = peers, views
        self._notices: dict[str, Notice] = {}
        self._decisions: OrderedDict[str, Decision] = OrderedDict()
        self._first_notice_due = 0.0
        if peers.is_standby:
            peers.handle(FINISHING)(self._on_notice)
            peers.handle(VERDICT)(self._on_verdict)

    def on_begin(self) -> None:
        """The clicks that have waited for the switch come before any call can."""
        self._first_notice_due = time.monotonic() + HOLD_SECONDS_MAX

    def on_answer(self, interaction: str) -> None:
        if (decision := self._decisions.get(interaction)) and decision.owner is Owner.UNDECIDED:
            decision.owner = Owner.SUCCESSOR

    def hold(self, click: Click, guild: int, age: float, deliver: Callable[[], object]) -> bool:
        """Returns False if no predecessor has a say. Otherwise it calls `deliver` later, unless one takes the click."""
        async def wait() -> None:
            end = time.monotonic() + max(HOLD_SECONDS_MIN, min(HOLD_SECONDS_MAX, AGE_SECONDS_MAX - age))
            while decision.owner is Owner.UNDECIDED and self._lacks_verdict(decision, guild) and time.monotonic() < end:
                await asyncio.sleep(POLL_SECONDS)
            if decision.owner is not Owner.PREDECESSOR:
                deliver()

        decision = self._decision(click)
        if is_contested := bool(decision.heard_from) or self._lacks_verdict(decision, guild):
            handlers.run_as_own(lambda: self._peers._spawn(wait))
        return is_contested

    def _lacks_verdict(self, decision: Decision, guild: int) -> bool:
        ends = {process: each.until for process, each in self._notices.items() if guild % each.count in each.shards}
        if not ends and not decision.heard_from:
            return time.monotonic() < self._first_notice_due
        return any(time.monotonic() < end for process, end in ends.items() if process not in decision.heard_from)

    def _decision(self, click: Click) -> Decision:
        if len(self._decisions) > CLICKS_MAX:
            self._decisions.popitem(last=False)
        return self._decisions.setdefault(click["id"], Decision())

    def _on_notice(self, notice: dict[str, Any]) -> None:
        self._notices[notice["process"]] = Notice(list(notice["shards"]), max(int(notice["count"]), 1),
                                                  time.monotonic() + notice["seconds"])

    def _on_verdict(self, verdict: dict[str, Any]) -> bool:
        """A late claim succeeds until this process answers, because usually nothing here knows the click."""
        decision = self._decision(verdict["click"])
        decision.heard_from.add(verdict["process"])
        if not verdict["wanted"] or decision.owner is not Owner.UNDECIDED:
            return False
        # As within one process, a newer view or form replaces one with the same custom_id.
        fit = self._views().fit(verdict["click"])
        decision.owner = Owner.SUCCESSOR if fit and fit >= verdict["fit"] else Owner.PREDECESSOR
        return decision.owner is Owner.PREDECESSOR
