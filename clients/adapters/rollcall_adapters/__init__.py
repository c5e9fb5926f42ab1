"""Runs a Discord bot under `member-agent exec`: call `attach(bot)` before the bot starts."""

from __future__ import annotations

from typing import TypeVar

from . import discord_py, hikari_bot, interactions_py
from .program import Program, UsageError
from .together import CallError, Peers, Result, Totals
from .versions import require_supported

__all__ = ["CallError", "Peers", "Result", "Totals", "UsageError", "attach", "peers"]

Bot = TypeVar("Bot")

# By the names of the base classes, so that no library has to be imported. Py-cord calls itself `discord`, too.
_ADAPTERS = {
    "discord.client.Client": discord_py.attach,
    "disnake.client.Client": discord_py.attach,
    "nextcord.client.Client": discord_py.attach,
    "hikari.impl.gateway_bot.GatewayBot": hikari_bot.attach,
    "interactions.client.client.Client": interactions_py.attach,
}
_is_attached = False
_peers = Peers()


def peers(bot: object) -> Peers:
    """Calls, the leader and the totals of this process's bot."""
    return _peers


def attach(bot: Bot) -> Bot:
    """Makes the bot run the shards that `exec` gave this process, identify in its turn, and report its state and figures.

    The bot's own shard settings are replaced. Returns the bot, or raises `UsageError`.
    """
    global _is_attached
    if _is_attached:
        raise UsageError("Call attach() once in a process. A second bot would run the same shards.")
    for base in type(bot).__mro__:
        if adapter := _ADAPTERS.get(f"{base.__module__}.{base.__name__}"):
            require_supported(base.__module__.partition(".")[0])
            adapter(bot, base, program := Program(_peers))
            program.announce()
            _is_attached = True
            return bot
    given = f"the class {bot.__name__}" if isinstance(bot, type) else f"an object of type {type(bot).__name__}"
    raise UsageError("attach() takes an instance of a gateway bot of discord.py, py-cord, disnake, nextcord, hikari or "
                     f"interactions.py, not {given}.")
