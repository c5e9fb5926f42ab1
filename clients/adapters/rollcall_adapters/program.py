"""This process as a program of `member-agent exec`: its shards, and its end of the channel (docs/reference/channel.md)."""

from __future__ import annotations

import asyncio
import base64
import contextlib
import functools
import json
import logging
import math
import os
import re
import socket
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from typing import Any

from .answers import watch_answers
from .assignment import read_shards
from .broadcasts import Broadcasts
from .delivery import Delivery
from .figures import Figures
from .gate import Phase
from .loading import Loading
from .loop_delay import LoopDelay
from .signs import Signs
from .stopping import Stopping
from .switching import STEPS, Switching
from .together import Peers, RestShare

FIGURES_SECONDS = 5
LOADING_SECONDS = 0.25
PULSE_SECONDS = 0.25
CALM_SECONDS = 1.0
"""A bot that loads its guilds one by one pauses between two of them."""
AUTHENTICATION_FAILED = 4004

log = logging.getLogger("rollcall_adapters")


class UsageError(RuntimeError):
    """The bot cannot be attached. The message says what to change."""


def require_unstarted(has_started: object) -> None:
    if has_started:
        raise UsageError("Call attach() before the bot starts.")


def bot_id_in(token: object) -> str | None:
    """The first part of a token is the bot's id in Base64."""
    if isinstance(token, str) and (match := re.match(r"\s*(?:Bot\s+)?([a-z0-9]+)=*\.", token, re.IGNORECASE)):
        with contextlib.suppress(ValueError):
            if re.fullmatch(rb"\d{1,20}", digits := base64.b64decode(match[1] + "==")):
                return digits.decode()
    return None


class Program:
    def __init__(self, peers: Peers) -> None:
        self._environment = dict(os.environ)
        if (shards := read_shards(self._environment)) is None:
            raise UsageError("SHARDS and SHARD_COUNT are not as `member-agent exec` sets them. Does a .env file set them?")
        self.shard_ids, self.shard_count = shards
        if "ROLLCALL_CHANNEL" not in self._environment:
            raise UsageError("ROLLCALL_CHANNEL is not set. This adapter needs member-agent 0.5.0 or later.")
        self.figures = Figures(self.shard_ids, self.shard_count)
        self._loop_delay = LoopDelay(PULSE_SECONDS)
        self._socket: socket.socket | None = None
        self._turns: dict[int, asyncio.Queue[float]] = {}
        self._orders: deque[Callable[[], object]] = deque()
        """The lines about the lease. They apply in order, and must outlast an event loop that the bot closes."""
        self._loop: asyncio.AbstractEventLoop | None = None
        self._watched: asyncio.AbstractEventLoop | None = None
        self.name = self._environment.get("ROLLCALL_PROCESS_NAME", "")
        self._peers, self._is_leader, self._unready = peers, False, set(self.shard_ids)
        self.delivery = Delivery(self.shard_ids, peers.is_standby)
        self.switching = Switching(self.delivery, peers, self.shard_count, self.send)
        peers._before_call_to_all = Broadcasts(self.delivery, peers, self.shard_count).wait
        self.signs = Signs(self.delivery, self.shard_count, lambda shard_id: self.switching.shards[shard_id].is_connected,
                           self._on_given_way)
        self.loading = {shard_id: Loading() for shard_id in self.shard_ids}
        self._told_outcomes: tuple[int, int] | None = None
        self._rest = RestShare(on_demand=self._send_rest)
        self._told_rest: tuple[int, bool] | None = None
        self._bot_id: str | None = None
        # If the signal is not from `exec`, it would take the exit with 0 for the bot's wish to end.
        self.stopping = Stopping(on_begin=lambda: self.send("terminated"), before_close=peers._stop)

    def only_shard(self, bot: object) -> int:
        if len(self.shard_ids) > 1:
            raise UsageError(f"{type(bot).__name__} runs one shard, but this process has {self.shard_ids}. "
                             "Use the library's auto-sharded class, or `member-agent exec` without --shards.")
        return self.shard_ids[0]

    def announce(self) -> None:
        """An empty connection tells `exec` that a login is to come. `open` reports a broken channel."""
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self._environment["ROLLCALL_CHANNEL"])

    def open(self) -> None:
        """Claims the shards. Then sends signs of life and figures for as long as the current event loop runs."""
        if self._socket is None:
            self._socket = socket.socket(socket.AF_UNIX)
            self._socket.connect(self._environment["ROLLCALL_CHANNEL"])
            self.send("hello", gate=True, steps=True, ages=True, signs=self.signs.find_guild is not None, returns=True)
            lines = self._socket.makefile("rb")
            if (answer := json.loads(lines.readline() or "{}")).get("type") != "welcome":
                self._socket = None
                raise UsageError(answer.get("message", "member-agent exec has closed the channel."))
            self._loop = asyncio.get_running_loop()
            # A thread, because a bot may close its event loop and start another one.
            threading.Thread(target=self._listen, args=(lines,), name="rollcall-channel", daemon=True).start()
            watch_answers(self.signs, self.delivery.outcomes, lambda each: self.switching.term.successor.on_answer(each))
        if self._watched is not (loop := asyncio.get_running_loop()):
            self._loop = self._watched = self.delivery.loop = loop
            self.stopping.on_new_loop()
            self._loop_delay = LoopDelay(PULSE_SECONDS)  # The time between two loops is no delay.
            self._repeat(int(self._environment.get("WATCHDOG_USEC", "10000000")) / 5e6, lambda: self.send("alive"))
            self._repeat(FIGURES_SECONDS, self.send_figures)
            self._repeat(LOADING_SECONDS, self._send_loading)
            self._repeat(PULSE_SECONDS, self._tick)
            self._repeat(1, self._send_outcomes)
            self._repeat(1, self._rest.end_second)
            self._peers._attach(self)
            self._apply_orders()

    async def connect(self, *, limit: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """A further connection, which `exec` joins with one to the node."""
        reader, writer = await asyncio.open_unix_connection(self.address(), limit=limit)
        writer.write(b'{"type":"calls"}\n')
        return reader, writer

    def address(self) -> str:
        return self._environment["ROLLCALL_CHANNEL"]

    def shards(self) -> list[tuple[int, int]]:
        # A call runs once in a process, so that must answer for all of its shards.
        is_open = not self._unready and all(map(self.delivery.is_open, self.shard_ids))
        return [(shard, self.shard_count) for shard in self.shard_ids if is_open]

    def is_leader(self) -> bool:
        return self._is_leader and not self._unready and self.delivery.has_lease()

    def on_ready(self, shard_id: int) -> None:
        self._unready.discard(shard_id)
        self._peers._notice()

    def send(self, kind: str, **fields: Any) -> None:
        try:
            if self._socket is not None:
                self._socket.sendall(json.dumps({"type": kind, **fields}).encode() + b"\n")
        except BrokenPipeError:
            pass  # `_listen` reports the end of the channel.
        except OSError as error:
            log.warning("Cannot report to member-agent exec: %s", error)

    def send_figures(self) -> None:
        try:
            self.send("figures", loop_delay=self._loop_delay.seconds(), **self.figures.take())
        except Exception:  # The library's cache may be half set up, and the bot works without figures.
            log.debug("Cannot read the figures", exc_info=True)

    def on_token(self, token: object) -> None:
        if isinstance(token, str):  # A client with another token has its own limit.
            self._rest.watch(token.strip().removeprefix("Bot "))
        if self._bot_id is None:
            self.on_bot_id(bot_id_in(token))

    def on_bot_id(self, bot_id: str | None) -> None:
        if bot_id is not None and bot_id != self._bot_id:
            self._bot_id = bot_id
            self.send("bot", id=bot_id)

    def on_login_refused(self) -> None:
        self.send("state", state="disconnected", close_code=AUTHENTICATION_FAILED)

    async def wait_for_turn(self, shard_id: int) -> None:
        """Returns only when the shard may identify. It never gives up: `exec` ends a program that has lost its shard."""
        turns = self._turns[shard_id] = asyncio.Queue()
        while True:
            self.send("identify", shard=shard_id)
            if await turns.get() >= time.time():
                self.delivery.gates[shard_id].on_identify()
                return
            log.warning("Shard %d missed its turn to identify, because the event loop was blocked", shard_id)

    def _on_lease(self, message: dict[str, Any], read_at: float) -> None:
        self.signs.on_lease(message)  # First, because the lease releases the held events.
        self.switching.on_lease(message, read_at)

    def _on_given_way(self, shard_id: int) -> None:
        log.warning("Another process answers on shard %d, so this one no longer handles its events", shard_id)
        self.send("doubled", shard=shard_id)
        self._peers._notice()

    def _tick(self) -> None:
        self.delivery.guesses.tick()
        self._loop_delay.tick()
        self._send_pulse()

    def _send_pulse(self) -> None:
        """The old process pauses only for a standby whose event loop runs."""
        if any(gate.phase is Phase.STANDBY for gate in self.delivery.gates.values()):
            self.send("alive")

    def _send_loading(self) -> None:
        term, left = self.switching.term, sum(each.guilds_left() for each in self.loading.values())
        term.loaded_at = min(term.loaded_at, time.monotonic()) if self.switching.prepare(not left) else math.inf
        if time.monotonic() - term.loaded_at < CALM_SECONDS:
            left = max(left, 1)
        for each in self.loading.values():
            each.is_over |= not left
        if left != term.guilds_left:
            term.guilds_left = left
            self.send("loading", guilds=left)

    def _send_outcomes(self) -> None:
        if (counts := self.delivery.outcomes.count()) != self._told_outcomes:
            self._told_outcomes = counts
            self.send("outcomes", commands=counts[0], failed=counts[1])

    def _send_rest(self) -> None:
        if (state := (self._rest.demand, self._rest.is_banned)) != self._told_rest:
            self._told_rest = state
            self.send("rest", demand=state[0], banned=state[1])

    def _send_clock(self) -> None:
        self.send("clock", time=self.delivery.guesses.after_all())

    def _in_order(self, work: Callable[..., object], *arguments: Any) -> None:
        self._orders.append(functools.partial(work, *arguments))
        self._in_loop(self._apply_orders)

    def _apply_orders(self) -> None:
        while self._orders:
            self._orders.popleft()()

    def _in_loop(self, work: Callable[..., object], *arguments: Any) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            if self._loop is not None:
                self._loop.call_soon_threadsafe(work, *arguments)

    def _repeat(self, seconds: float, work: Callable[[], None]) -> None:
        asyncio.get_running_loop().call_later(seconds, self._repeat, seconds, work)
        work()

    def _listen(self, lines: Iterable[bytes]) -> None:
        with contextlib.suppress(OSError, ValueError):  # The last line may be cut off.
            for message in map(json.loads, lines):
                if message["type"] == "turn" and (turns := self._turns.get(message["shard"])):
                    self._in_loop(turns.put_nowait, message["until"] / 1000)
                elif message["type"] == "leader":
                    self._is_leader = message["is_leader"]
                    self._in_loop(self._peers._notice)
                elif message["type"] == "lease":
                    self._in_order(self._on_lease, message, time.monotonic())
                elif message["type"] == "skip":
                    self._in_order(self.switching.on_skip, message)
                elif message["type"] == "clock":
                    self._in_order(self._send_clock)
                elif message["type"] in STEPS:
                    self._in_loop(self._peers._spawn, self.switching.on_step, message)
                elif message["type"] == "rest":
                    self._in_loop(self._rest.set_share, message["share"])
                elif message["type"] == "error":
                    log.warning("member-agent exec: %s", message["message"])
        self.delivery.revoke()
        self._in_loop(log.error, "member-agent exec has closed the channel.")
        self._in_loop(self._peers._notice)
        self.stopping.on_channel_ended()
