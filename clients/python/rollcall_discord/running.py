"""The entry points that run a bot."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import signal
from collections.abc import Callable

import discord

from . import restarting, settings
from .client import Client, peers
from .runner import Runner
from .sidecar import Sidecar


def run(create_bot: Client | Callable[[], Client], token: str | None = None, sidecar: Sidecar | None = None, *,
        shards_per_process: int | None = None, early_setup: bool | None = None) -> None:
    """Runs your bot on the shards that Rollcall gives it, until SIGTERM, Ctrl-C or `await bot.close()`.

    `create_bot` is your bot, or a class or function that is called once to create it. `token` is the bot's token at
    Discord, by default that in DISCORD_TOKEN. `sidecar` is by default `Sidecar.from_environment()`. `shards_per_process`
    is from 1 to 32, by default ROLLCALL_SHARDS_PER_PROCESS or 1.

    With `early_setup`, the bot logs in and runs `setup_hook` before it asks for a shard, so a spare takes over at once.
    That is the default for an instance. With a class or function the default is False, so `setup_hook` can use `lease`.

    It also returns for `member-agent restart`. The process then starts again when the program has ended, or after 20 s.

    If no logging is set up, this sets up that of discord.py. An error that ends the bot is raised here.
    """
    if not logging.getLogger().handlers:
        discord.utils.setup_logging()

    async def start_until_signal() -> None:
        task = asyncio.current_task()
        assert task is not None
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, task.cancel)
        os.register_at_fork(after_in_child=reset_signals)
        await start(create_bot, token, sidecar, shards_per_process=shards_per_process, early_setup=early_setup)

    with contextlib.suppress(asyncio.CancelledError):
        asyncio.run(start_until_signal())
    if restarting.is_due():
        restarting.watch_signals()  # Closing the event loop has reset them.


async def start(create_bot: Client | Callable[[], Client], token: str | None = None, sidecar: Sidecar | None = None, *,
                shards_per_process: int | None = None, early_setup: bool | None = None) -> None:
    """The same as `run`, in an event loop of your own. Cancel it to stop the bot. Then it gives its shards back."""
    if restarting.is_due():  # A launcher starts the bot again, and that would be the old code.
        restarting.end_program()
    token = token or settings.unquote(os.environ.get("DISCORD_TOKEN", ""))
    if not token:
        raise RuntimeError("DISCORD_TOKEN is not set. Set it to the token of your bot at Discord.")
    place_count = settings.shards_per_process(shards_per_process)
    async with sidecar or Sidecar.from_environment() as sidecar:
        sidecar.lifelines = sidecar.short_leases = True
        bot = create_bot() if callable(create_bot) else create_bot
        if not isinstance(bot, Client):
            raise TypeError("Create your bot with rollcall_discord.Bot instead of commands.Bot, or with "
                            f"rollcall_discord.Client instead of discord.Client. "
                            f"Its class is {type(bot).__module__}.{type(bot).__name__}.")
        if bot._rollcall is not None:
            raise RuntimeError("This bot has been started before. Create a new one.")
        if bot._ready is discord.utils.MISSING:  # The caller may be inside `async with bot`.
            await bot._async_setup_hook()
        bot._rollcall = Runner(bot, sidecar, place_count, peers(bot))
        with bot._rollcall.cooperation.running(token):
            await bot._rollcall.run(token, early_setup=bot is create_bot if early_setup is None else early_setup)
        if bot._rollcall.restarts:
            restarting.restart_at_exit()


def reset_signals() -> None:
    """A forked worker inherits the event loop's handlers. It would ignore SIGTERM, and pass it on to the bot."""
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
