"""discord.py and its forks py-cord, disnake and nextcord."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable
from typing import Any

from .gateway import CONNECTED_EVENTS, Shard, shards_of
from .program import Program, require_unstarted


def attach(bot: Any, base: Any, program: Program) -> None:
    library = sys.modules[base.__module__.partition(".")[0]]
    is_auto_sharded = isinstance(bot, library.AutoShardedClient)
    require_unstarted(bot.shards if is_auto_sharded else bot.ws)
    if is_auto_sharded:
        bot.shard_ids = list(program.shard_ids)
    else:
        bot.shard_id = program.only_shard(bot)
    bot.shard_count = bot._connection.shard_count = program.shard_count

    if getattr(bot.before_identify_hook, "__func__", None) is base.before_identify_hook:
        bot.before_identify_hook = _skip_pause
    shards = shards_of(program, _watch_close(bot))
    _watch_sockets(bot._connection, shards)
    login, ws_connect = bot.login, bot.http.ws_connect

    async def reporting_login(*arguments: Any, **options: Any) -> Any:
        program.feed_watchdog()
        try:
            return await login(*arguments, **options)
        except library.LoginFailure:
            program.on_login_refused()
            raise

    async def reporting_ws_connect(*arguments: Any, **options: Any) -> Any:
        try:
            return await ws_connect(*arguments, **options)
        except Exception:
            for shard in shards.values():
                if not shard.is_open:
                    shard.on_disconnected()
            raise

    bot.login, bot.http.ws_connect = reporting_login, reporting_ws_connect


async def _skip_pause(shard_id: int | None, *, initial: bool = False) -> None:
    """Replaces the default hook, whose 5 s would be added to the wait for the turn."""


def _watch_close(bot: Any) -> Callable[[], bool]:
    """Returns a function that tells whether the bot is shutting down.

    Py-cord closes its HTTP session before it marks itself closed. In between it reconnects and crashes, and `exec` would
    restart it.
    """
    close, connect = bot.http.close, bot.connect
    is_closing = False

    async def noting_close() -> None:
        nonlocal is_closing
        is_closing = not bot.is_closed()
        await close()

    async def connect_until_closed(**options: Any) -> None:
        nonlocal is_closing
        is_closing = False
        try:
            await connect(**options)
        except RuntimeError:
            if not is_closing:
                raise

    bot.http.close, bot.connect = noting_close, connect_until_closed
    return lambda: is_closing or bot.is_closed()


def _watch_sockets(state: Any, shards: dict[int, Shard]) -> None:
    update_references = state._update_references
    has_connected = {shard_id: asyncio.Event() for shard_id in shards}

    def on_new_websocket(websocket: Any) -> None:
        shard, dispatch = shards[websocket.shard_id], websocket._dispatch

        def reporting_dispatch(event: str, *arguments: Any) -> None:
            if event == "socket_event_type" and arguments[0] in CONNECTED_EVENTS:
                shard.on_connected()
                has_connected[websocket.shard_id].set()
            dispatch(event, *arguments)

        websocket.socket, websocket._dispatch = shard.wrap(websocket.socket), reporting_dispatch
        update_references(websocket)

    async def wait_for_all_shards() -> None:
        for event in has_connected.values():
            await event.wait()

    # The library calls this for each gateway connection, before it reads or sends anything.
    state._update_references = on_new_websocket
    # The forks take a shard for launched once it has sent IDENTIFY. They would call `on_ready` while shards still wait.
    if hasattr(state, "shards_launched"):
        state.shards_launched.wait = wait_for_all_shards
