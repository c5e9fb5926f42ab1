"""Runs a Discord bot under `member-agent exec`: call `attach(bot)` before the bot starts."""

from __future__ import annotations

import functools
import logging
import os
from typing import TypeVar

from . import discord_py, hikari_bot, interactions_py, standalone
from .program import Program, UsageError
from .together import CallError, Peers, Result, Totals
from .versions import require_supported

__all__ = ["CallError", "Peers", "Result", "Totals", "UsageError", "attach", "peers"]

Bot = TypeVar("Bot")

# By the names of the base classes, so that no library has to be imported. Py-cord calls itself `discord`, too.
_ADAPTERS = {
    "discord.client.Client": (discord_py.attach, standalone.read_discord_py),
    "disnake.client.Client": (discord_py.attach, standalone.read_discord_py),
    "nextcord.client.Client": (discord_py.attach, standalone.read_discord_py),
    "hikari.impl.gateway_bot.GatewayBot": (hikari_bot.attach, standalone.read_hikari),
    "interactions.client.client.Client": (interactions_py.attach, standalone.read_interactions_py),
}
_is_attached = False


@functools.cache
def _peers() -> Peers:
    return Peers() if "ROLLCALL_EXEC" in os.environ else standalone.StandalonePeers()


def _name(kind: type) -> str:
    return f"{kind.__module__}.{kind.__name__}"


def _base_of(bot: object) -> type | None:
    return next((base for base in type(bot).__mro__ if _name(base) in _ADAPTERS), None)


def peers(bot: object) -> Peers:
    """Calls, the leader and the totals of this process's bot. Outside `exec`, they work as for a single process."""
    if isinstance(others := _peers(), standalone.StandalonePeers) and not others.has_bot and (base := _base_of(bot)):
        _, read = _ADAPTERS[_name(base)]
        others.follow(bot, read)
    return others


def attach(bot: Bot) -> Bot:
    """Makes the bot run the shards that `exec` gave this process, identify in its turn, and report its state and figures.

    The bot's own shard settings are replaced. Outside `exec`, the bot is unchanged. Returns the bot, or raises `UsageError`.
    """
    global _is_attached
    if _is_attached:
        raise UsageError("Call attach() once in a process. A second bot would run the same shards.")
    if (base := _base_of(bot)) is None:
        given = f"the class {bot.__name__}" if isinstance(bot, type) else f"an object of type {type(bot).__name__}"
        raise UsageError("attach() takes an instance of a gateway bot of discord.py, py-cord, disnake, nextcord, hikari or "
                         f"interactions.py, not {given}.")
    adapt, read = _ADAPTERS[_name(base)]
    if isinstance(others := _peers(), standalone.StandalonePeers):
        # Python shows a warning even before the bot has set up its logging.
        logging.getLogger(__name__).warning("Rollcall: member-agent did not start this bot, so it runs as a single process.")
        others.follow(bot, read)
        return bot
    require_supported(base.__module__.partition(".")[0])
    adapt(bot, base, program := Program(others))
    program.announce()
    _is_attached = True
    return bot
