"""The life of one bot in one process: set-up, any number of leases, and shutdown."""

from __future__ import annotations

import asyncio
import math
import os
import secrets
from typing import TYPE_CHECKING, Any

import discord

from . import restarting
from .closing import hooked_close
from .cooperation import Cooperation
from .draining import is_handling, wait_while
from .guilds import GUILDS_A_SECOND, Pace
from .shard_run import ShardRun
from .shard_table import ShardTable
from .sidecar import Sidecar, log
from .together import Peers

if TYPE_CHECKING:
    from .client import Client

AUTHENTICATION_FAILED = 4004
REPORT_SECONDS = 4.0
"""How long a bot with a refused token asks for a shard. Only a beat can tell Rollcall the cause."""


class Runner:
    """Has `place_count` places, each of which runs one shard after the other."""

    def __init__(self, bot: Client, sidecar: Sidecar, place_count: int, peers: Peers) -> None:
        self._bot, self._sidecar, self._place_count = bot, sidecar, place_count
        self.table = ShardTable(bot)
        self._fetch_pace = Pace(GUILDS_A_SECOND, burst=2)
        self._places: list[asyncio.Task[None]] = []
        self._runs: set[ShardRun] = set()
        self.cooperation = Cooperation(peers, sidecar, self._runs)
        self._cluster = os.environ.get("ARGUS_FLEET_ID") or os.environ.get("ARGUS_CLUSTER_ID") or ""
        self._has_crashed = self._is_stopping = False
        self._process = secrets.token_hex(8)
        self.restarts = False
        """Whether it ends because an operator restarts it."""
        sidecar._more_headers = self._headers
        loop = asyncio.get_running_loop()
        self._granted: asyncio.Future[None] = loop.create_future()
        self._ended: asyncio.Future[Exception | None] = loop.create_future()

    async def run(self, token: str, *, early_setup: bool) -> None:
        """Returns when the bot is closed."""
        async with hooked_close(self._bot, self._leave):
            # In its own task, so that a subclass's `start` keeps its resources until the handlers are done.
            life = asyncio.create_task(self._live(token, early_setup))
            try:
                await asyncio.shield(life)
            except Exception:
                self._has_crashed = True
                raise
            finally:
                await self._shut_down(life)

    async def serve(self) -> None:
        """Connects shards until the bot is closed. The bot has logged in."""
        self.table.logged_in.set()
        self._ask_for_shards()
        if error := await asyncio.shield(self._ended):
            raise error

    async def stop(self) -> None:
        """Stops asking for shards, and gets those that it has ready for `bot.close()`."""
        self._is_stopping = True
        for place in self._places:
            place.cancel()
        await asyncio.gather(*(run.stop(self._is_urgent) for run in self._runs))

    def end(self, error: Exception | None = None) -> None:
        if not self._ended.done():
            self._ended.set_result(error)

    async def report_failed_start(self, error: Exception) -> None:
        if self.table.logged_in.is_set():  # The connection has reported it.
            return
        if is_refused := isinstance(error, discord.LoginFailure):
            await self._wait_for_shard(REPORT_SECONDS)
        for run in self._runs:
            run.lease.report("disconnected", AUTHENTICATION_FAILED if is_refused else None)

    async def _shut_down(self, life: asyncio.Task[None]) -> None:
        try:
            await self.stop()
            life.cancel()
            await asyncio.wait({life})
            # Before the release: the bot may save state that the next one loads.
            await (self._bot._closing_task or self._bot.close())
        finally:
            life.cancel()
            try:
                await self._leave()  # The bot's own `close` may have failed before it came to that.
            finally:
                await asyncio.gather(*(run.release() for run in self._runs))
        await wait_while(is_handling, max((run.handlers_end_at for run in self._runs), default=-math.inf))

    async def _leave(self) -> None:
        await asyncio.gather(*(run.leave() for run in self._runs))

    def _is_urgent(self) -> bool:
        return any(run.is_urgent() for run in self._runs)

    async def _live(self, token: str, early_setup: bool) -> None:
        if not early_setup:
            await self._wait_for_shard()
        if not self._ended.done():
            await self._bot.start(token)
        elif error := self._ended.result():
            raise error

    async def _wait_for_shard(self, seconds: float | None = None) -> None:
        self._ask_for_shards()
        outcomes: set[asyncio.Future[Any]] = {self._granted, self._ended}
        await asyncio.wait(outcomes, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)

    def _ask_for_shards(self) -> None:
        if not self._places and not self._ended.done() and not self._is_stopping:
            self._places = [asyncio.create_task(self._fill(place)) for place in range(self._place_count)]

    async def _fill(self, place: int) -> None:
        options = {"place": place} if place else {}  # A subclass of `Sidecar` need not know places.
        try:
            while True:
                lease = await self._sidecar.connect(can_stand_by=True, **options)
                run = ShardRun(self.table, self._sidecar, lease, self._fetch_pace, self.end, self.cooperation)
                self._runs.add(run)
                if not self._granted.done():
                    self._granted.set_result(None)
                await asyncio.wait({run.beats, run.asked_to_leave}, return_when=asyncio.FIRST_COMPLETED)
                if run.beats.done():
                    run.beats.result()
                if lease.leave == "restart":
                    raise restarting.RestartOrdered
                await run.stop(self._is_urgent)
                await run.leave()
                await run.announce_loss()
                await run.release()
                self._runs.remove(run)
        except restarting.RestartOrdered:
            if not self._ended.done():
                log.info("An operator restarts this bot")
                self.restarts = True
                restarting.watch_signals()
                self.end()
        except Exception as error:
            self.end(error)

    def _headers(self) -> dict[str, str]:
        # Argus has its identity only while its cog is loaded, and that ends before the shards are given back.
        argus = getattr(getattr(self._bot, "cogs", {}).get("ArgusCog"), "_fleet_client", None)
        self._cluster = getattr(argus, "identity", self._cluster)
        headers = {"Rollcall-Cluster": self._cluster} if self._cluster and self._cluster.isprintable() else {}
        headers["Rollcall-Process"] = self._process
        if self._has_crashed:
            headers["Rollcall-Crashed"] = "1"
        # A process with a shard is no spare, and restarts when that shard has its turn.
        return headers if self._runs else headers | {"Rollcall-Uptime": f"{restarting.uptime():.1f}"}
