"""hikari. Its objects have slots, so the adapter wraps methods of the classes, and leaves other bots alone."""

from __future__ import annotations

import logging
from importlib import import_module
from typing import Any

from .figures import Cache
from .gateway import shards_of
from .program import Program, require_unstarted


def attach(bot: Any, base: Any, program: Program) -> None:
    require_unstarted(bot.is_alive)
    hikari = import_module("hikari")
    shard_class = hikari.impl.GatewayShardImpl
    start, connect, send_json = base.start, shard_class._connect, shard_class._send_json
    shards = shards_of(program, lambda: not bot.is_alive or bot._closing_event.is_set())

    has_started = False

    async def on_started(_: Any) -> None:
        nonlocal has_started
        has_started = True
        for shard in shards.values():
            shard.on_ready()

    async def on_interaction(event: Any) -> None:
        shards[event.shard.id].on_event("INTERACTION_CREATE")

    bot.subscribe(hikari.StartedEvent, on_started)
    bot.subscribe(hikari.InteractionCreateEvent, on_interaction)
    program.figures.watch(
        # The views of the cache would copy every guild.
        lambda: Cache([key for key, entry in bot.cache._guild_entries.items() if entry.guild], len(bot.cache._user_entries),
                      bot.heartbeat_latencies),
        logging.getLogger("hikari.rest"))

    async def start_given_shards(self: Any, **options: Any) -> Any:
        if self is not bot:
            return await start(self, **options)
        program.open()
        try:
            return await start(self, **options | {"shard_ids": program.shard_ids, "shard_count": program.shard_count})
        except hikari.UnauthorizedError:
            program.on_login_refused()
            raise

    async def reporting_connect(self: Any) -> Any:
        if self._event_manager is not bot.event_manager:
            return await connect(self)
        try:
            tasks = await connect(self)
        except Exception as error:
            shards[self.id].on_disconnected(int(getattr(error, "code", None) or 0))
            raise
        if self._handshake_event.is_set():
            shards[self.id].on_event("READY")
            if has_started:
                shards[self.id].on_ready()
        return tasks

    async def gated_send_json(self: Any, *arguments: Any, **options: Any) -> Any:
        if self._event_manager is bot.event_manager and (transport := self._ws) is not None:
            transport._ws = shards[self.id].wrap(transport._ws)
        return await send_json(self, *arguments, **options)

    base.start, shard_class._connect, shard_class._send_json = start_given_shards, reporting_connect, gated_send_json
