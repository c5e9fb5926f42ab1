"""Takes messages and interactions to the `Rivalry` of their shard, and applies its decisions
(docs/reference/channel.md, Signs)."""

from __future__ import annotations

import asyncio
import re
import secrets
import string
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from .answer_times import AnswerTimes, command_of
from .delivery import Delivery
from .marks import TIMED, guild_of, time_of
from .rivalry import Outcome, Race, Rivalry

DIGITS = string.digits + string.ascii_lowercase
MARK = re.compile(r"rc([0-9a-z]{10})[0-9a-z]{13}")
RANK_MAX = 2**48 - 1
MESSAGES = re.compile(r"/channels/(\d{1,20})/messages$")
EPHEMERAL = 64
CHANNELS_MAX = 10_000
INTERACTIONS_MAX = 4096
"""Discord allows 3 s for an answer, so this is enough for over 1,000 interactions a second."""


def new_mark(rank: int) -> str:
    number = rank * 36**13 + secrets.randbelow(36**13)
    return "rc" + "".join(DIGITS[number // 36**place % 36] for place in reversed(range(23)))


def rank_in(nonce: object) -> int:
    """Returns 0 if the nonce is no mark."""
    rank = int(match[1], 36) if isinstance(nonce, str) and (match := MARK.fullmatch(nonce)) else 0
    return rank if rank <= RANK_MAX else 0


def creates_message(method: str, url: str) -> bool:
    return method == "POST" and MESSAGES.search(url) is not None


@dataclass(slots=True, kw_only=True)
class Interaction(Race):
    shard_id: int
    command: str
    delivered_at: float


class Signs:
    def __init__(self, delivery: Delivery, shard_count: int, is_connected: Callable[[int], bool],
                 on_given_way: Callable[[int], None]) -> None:
        self._delivery, self._shard_count = delivery, shard_count
        self._is_connected, self._on_given_way = is_connected, on_given_way
        self._rivalries = {shard_id: Rivalry() for shard_id in delivery.gates}
        self._rank = 0
        self._times = AnswerTimes()
        self._channel_shards: OrderedDict[int, int] = OrderedDict()
        self.interactions: OrderedDict[int, Interaction] = OrderedDict()
        """The latest ones. The answer to any other is no sign, because its earlier attempts are unknown."""
        self.find_guild: Callable[[int], int | None] | None = None
        """Finds the guild of a cached channel, which is 0 for direct messages. An adapter sets it if it marks messages."""

    def on_lease(self, message: dict[str, Any]) -> None:
        self._rank, is_alone = message.get("rank") or 0, bool(message.get("alone"))
        is_current = message["milliseconds"] > 0 and message["until"] / 1000 > time.time()
        self._delivery.on_own_event = self._learn if self._rank else None
        for shard_id, rivalry in self._rivalries.items():
            rivalry.on_lease(self._rank, is_alone, is_current, time.monotonic())
            self._apply(shard_id)

    def read(self, shard_id: int, message: dict[str, Any], bot_id: str) -> None:
        if message.get("author", {}).get("id") == bot_id and not message.get("webhook_id"):
            self._rivalries[shard_id].on_mark(rank_in(message.get("nonce")), int(message["id"]))
            self._apply(shard_id)

    def shard_to_mark(self, method: str, url: str) -> int | None:
        """The shard in which this request creates a message, if this process has a rank and handles its events."""
        if not self._rank or method != "POST" or not (match := MESSAGES.search(url)):
            return None
        if (shard_id := self._channel_shards.get(channel_id := int(match[1]))) is None:
            if self.find_guild is None or (guild_id := self.find_guild(channel_id)) is None:
                return None
            shard_id = (guild_id >> 22) % self._shard_count
            _keep(self._channel_shards, channel_id, shard_id, CHANNELS_MAX)  # discord.py searches all guilds.
        is_handled = shard_id in self._rivalries and self._delivery.is_open(shard_id) and self._is_connected(shard_id)
        return shard_id if is_handled else None

    async def post(self, method: str, url: str, body: Any, send: Callable[[Any], Awaitable[Any]],
                   replaces_nonce: bool = False) -> Any:
        """Creates a message. `send` takes the body, and must include the library's retries, so that they keep the nonce."""
        nonce = body.get("nonce") if isinstance(body, dict) else None
        if isinstance(nonce, str) and MARK.fullmatch(nonce):
            # A bot may copy a user's nonce, which must not become a sign. Equal nonces stay equal, for `enforce_nonce`.
            body = {**body, "nonce": f"rx{nonce[2:]}"}
        is_free = isinstance(body, dict) and (replaces_nonce or not isinstance(nonce, str | int))
        shard_id = self.shard_to_mark(method, url) if is_free else None
        if shard_id is None or not (rivalry := self._rivalries[shard_id]).begin_mark():
            return await send(body)
        message = None
        try:
            message = await send({**body, "nonce": new_mark(self._rank)})
            return message
        finally:
            rivalry.end_mark(int(message["id"]) if isinstance(message, dict) and "id" in message else None, time.monotonic())

    def begin_answer(self, interaction: Interaction) -> bool:
        """Returns whether to send the answer. If so, call `end_answer` afterwards."""
        return self._rivalries[interaction.shard_id].begin_answer(interaction, time.monotonic())

    def end_answer(self, interaction: Interaction, outcome: Outcome) -> None:
        if outcome is Outcome.LOST and interaction.id not in self.interactions:
            outcome = Outcome.REFUSED  # It may have lost to itself.
        if interaction.attempts == 1:
            self._times.add(interaction.command, time.monotonic() - interaction.delivered_at)
        self._rivalries[interaction.shard_id].end_answer(interaction, outcome, time.monotonic())
        self._apply(interaction.shard_id)

    def _learn(self, shard_id: int, name: str, data: dict[str, Any]) -> asyncio.Future[bool] | None:
        channel_id = data.get("id" if name in ("CHANNEL_CREATE", "THREAD_CREATE") else "channel_id")
        if isinstance(channel_id, str) and channel_id.isdecimal() and (data.get("guild_id") or _is_direct(name, data)):
            _keep(self._channel_shards, int(channel_id), guild_of(name, data) % self._shard_count, CHANNELS_MAX)
        if name != "INTERACTION_CREATE" or (id := int(data["id"])) in self.interactions:
            return None
        age, now = (self._delivery.guesses.clock() - (time_of(name, data) or 0)) / 1000, time.monotonic()
        interaction = Interaction(id, now - age, shard_id=shard_id, command=command_of(data), delivered_at=now)
        _keep(self.interactions, id, interaction, INTERACTIONS_MAX)
        rivalry = self._rivalries[shard_id]
        if not (seconds := rivalry.delay(interaction, self._times.room(interaction.command, age), now)):
            return None
        interaction.delivered_at += seconds
        loop = asyncio.get_running_loop()
        late: asyncio.Future[bool] = loop.create_future()
        loop.call_later(seconds, lambda: late.set_result(not rivalry.leaves_to_rival(interaction, time.monotonic())))
        return late

    def _apply(self, shard_id: int) -> None:
        if not self._rivalries[shard_id].has_given_way:
            self._delivery.given_way.discard(shard_id)
        elif shard_id not in self._delivery.given_way:
            self._delivery.give_way(shard_id)
            self._on_given_way(shard_id)


def _is_direct(name: str, data: dict[str, Any]) -> bool:
    """Takes an event without a guild. Those of an ephemeral message have none, wherever it is."""
    return name == "MESSAGE_REACTION_ADD" or name in TIMED and not (data.get("flags") or 0) & EPHEMERAL


def _keep(table: OrderedDict[int, Any], key: int, value: object, limit: int) -> None:
    table[key] = value
    table.move_to_end(key)
    if len(table) > limit:
        table.popitem(last=False)
