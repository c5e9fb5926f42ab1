"""Runs a bot on one shard after the other, and on two at once while the number of shards changes."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import signal
from collections.abc import Callable
from typing import Any, NoReturn

import discord

from .client import Client
from .lease import Lease
from .resizing import LiveResize
from .sidecar import Sidecar
from .watchdog import Watchdog


def run(create_bot: Callable[[], Client], token: str | None = None, sidecar: Sidecar | None = None) -> None:
    """Runs your bot on one shard after the other, until SIGTERM or Ctrl-C.

    `create_bot` is the class of your bot, or a function that creates one. It is called again for each shard. `token` is
    the bot's token at Discord, by default that in DISCORD_TOKEN. `sidecar` is by default `Sidecar.from_environment()`.

    If no logging is set up, this sets up that of discord.py. An error that ends the bot is raised here.
    """
    if not logging.getLogger().handlers:
        discord.utils.setup_logging()

    async def start_until_signal() -> None:
        task = asyncio.current_task()
        assert task is not None
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, task.cancel)
        await start(create_bot, token, sidecar)

    with contextlib.suppress(asyncio.CancelledError):
        asyncio.run(start_until_signal())


async def start(create_bot: Callable[[], Client], token: str | None = None, sidecar: Sidecar | None = None) -> NoReturn:
    """The same as `run`, in an event loop of your own. Cancel it to stop the bot. Then it gives the shard back."""
    token = token or os.environ.get("DISCORD_TOKEN")
    if not token:
        raise RuntimeError("DISCORD_TOKEN is not set. Set it to the token of your bot at Discord.")
    async with sidecar or Sidecar.from_environment() as sidecar:
        while True:
            if not callable(create_bot) or not isinstance(bot := create_bot(), Client):
                raise TypeError("Pass the class of your bot, and derive it from rollcall_discord.Client or .Bot")
            # The bot is created first. If that fails, no shard has to wait until its lease is over.
            await ShardRun(create_bot, token, sidecar, await sidecar.connect(can_stand_by=True), bot).run()


class ShardRun:
    """Runs a shard until its lease is over, or its bot ends by itself. Then it gives the shard back.

    In a live resize (docs/bots.md) it prepares a second bot for the next number of shards, and lets it take over.
    """

    def __init__(self, create_bot: Callable[[], Client], token: str, sidecar: Sidecar, lease: Lease, bot: Client) -> None:
        self._create_bot, self._token, self._sidecar, self._lease, self._bot = create_bot, token, sidecar, lease, bot
        self._last_details: dict[str, Any] = {}

    async def run(self) -> None:
        lease = self._lease
        if not (isinstance(lease.handover, dict) and {"session_id", "seq"} <= lease.handover.keys()):
            lease.handover = None  # A bot with another library may have left something else.
        await self._bot._begin(self._token, self._sidecar, lease, lease.shard_count, stands_by=lease.stands_by)
        resize = LiveResize(self._create_bot, self._token, self._sidecar, lease, self._bot)
        # A hung bot cannot take over in a resize.
        with Watchdog(self._sidecar, lease, lambda: self._last_details | resize.progress() | {"ready_for": 0},
                      resize.shut_sockets):
            await self._keep(resize)

    async def _keep(self, resize: LiveResize) -> None:
        lease = self._lease
        beats = asyncio.create_task(self._sidecar.keep(lease, lambda: self._details(resize), resize.follow))
        try:
            await asyncio.wait({beats, resize.ended}, return_when=asyncio.FIRST_COMPLETED)
            (beats if beats.done() else resize.bot._running).result()
        finally:
            try:
                await resize.close()
                session = await resize.bot._leave(hands_over=True)  # The beats go on, because handlers may take some seconds.
            finally:
                beats.cancel()
            # Not if `leave` was interrupted: the connection may be open.
            await (self._sidecar.disconnect(lease) if session is None else self._sidecar.handover(lease, session))

    def _details(self, resize: LiveResize) -> dict[str, Any]:
        """What each beat says."""
        self._last_details = resize.bot.beat_details()
        return self._last_details | resize.progress()
