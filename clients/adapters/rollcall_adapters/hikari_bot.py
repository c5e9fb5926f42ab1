"""hikari. Its objects have slots, so the adapter wraps methods of the classes, and leaves other bots alone."""

from __future__ import annotations

import asyncio
import json
import logging
import signal
from collections.abc import Callable
from importlib import import_module
from typing import Any

from . import handlers
from .figures import Cache
from .gateway import HEARTBEAT, HEARTBEAT_ACK, Shard, claim_ack, shards_of
from .gateway_info import answer_library, gateway_info
from .hikari_waiters import HikariWaiters
from .program import Program, require_unstarted
from .signs import Signs, creates_message
from .stopping import Stopping


def attach(bot: Any, base: Any, program: Program) -> None:
    require_unstarted(bot.is_alive)
    hikari = import_module("hikari")
    shard_class = hikari.impl.GatewayShardImpl
    start, connect, send_json = base.start, shard_class._connect, shard_class._send_json
    shards = shards_of(program, lambda: not bot.is_alive or bot._closing_event.is_set())

    _answer_gateway_bot(bot, program)
    _mark_messages(bot, program.signs)
    _watch_acks(hikari.impl.shard._GatewayTransport)
    has_started = False

    def on_dispatched(event: Any) -> None:
        nonlocal has_started
        if isinstance(event, hikari.StartedEvent):
            has_started = True
            for shard in shards.values():
                shard.on_ready()
        elif isinstance(event, hikari.ExceptionEvent) and isinstance(event.failed_event, hikari.InteractionCreateEvent):
            program.delivery.outcomes.on_error(event.failed_event.interaction.id)

    waiters = HikariWaiters(bot.event_manager, hikari.impl.event_manager_base.EventStream)
    _gate_events(bot.event_manager, shards, waiters, on_dispatched)
    program.figures.follow(program.delivery.outcomes)
    program.figures.watch(
        # The views of the cache would copy every guild.
        lambda: Cache([key for key, entry in bot.cache._guild_entries.items() if entry.guild], len(bot.cache._user_entries),
                      bot.heartbeat_latencies),
        logging.getLogger("hikari.rest"), bot.rest)

    async def start_given_shards(self: Any, **options: Any) -> Any:
        if self is not bot:
            return await start(self, **options)
        program.open()
        program.on_token(bot._token)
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

    async def gated_send_json(self: Any, data: Any, *arguments: Any, **options: Any) -> Any:
        if self._event_manager is bot.event_manager and (transport := self._ws) is not None:
            transport._ws = shards[self.id].wrap(transport._ws)
            # hikari does not wait for members, and its requests may wait here for minutes.
            shards[self.id].loading.on_command(data)
            shards[self.id].loading.send = self._send_json
            shards[self.id].send_heartbeat = lambda: self._send_json({"op": HEARTBEAT, "d": self._seq}, priority=True)
        return await send_json(self, data, *arguments, **options)

    base.start, shard_class._connect, shard_class._send_json = start_given_shards, reporting_connect, gated_send_json
    _close_on_signal(bot, base, program.stopping)


def _answer_gateway_bot(bot: Any, program: Program) -> None:
    async def answer() -> Any:
        await bot.rest.fetch_my_user()  # The library expects a wrong token to fail here, before any identify.
        return bot.entity_factory.deserialize_gateway_bot_info(gateway_info(program, await bot.rest.fetch_gateway_url()))

    answer_library(bot.rest, "fetch_gateway_bot_info", answer, callers={"hikari.impl.gateway_bot"})


def _mark_messages(bot: Any, signs: Signs) -> None:
    request = type(bot.rest)._request

    async def marking_request(self: Any, compiled_route: Any, **options: Any) -> Any:
        method, path = compiled_route.method, compiled_route.compiled_path
        if self is not bot.rest or not creates_message(method, path):
            return await request(self, compiled_route, **options)
        fields = getattr(options.get("form_builder"), "_fields", [])
        field = next((each for each in fields if each[0] == "payload_json"), None)
        # The field has a string, or a payload of aiohttp.
        body = json.loads(getattr(field[1], "_value", field[1])) if field else options.get("json")

        async def send_body(body: Any) -> Any:
            if field:
                fields[fields.index(field)] = (field[0], json.dumps(body), *field[2:])
            else:
                options["json"] = body
            return await request(self, compiled_route, **options)

        return await signs.post(method, path, body, send_body)

    def find_guild(channel_id: int) -> int | None:
        if channel := bot.cache.get_guild_channel(channel_id) or bot.cache.get_thread(channel_id):
            return int(channel.guild_id)
        return 0 if channel_id in bot.cache.get_dm_channel_ids_view().values() else None

    type(bot.rest)._request, signs.find_guild = marking_request, find_guild


def _close_on_signal(bot: Any, base: Any, stopping: Stopping) -> None:
    """hikari's handler would replace the bot's, and a second signal would interrupt `close()`."""
    async def close() -> None:
        if bot.is_alive:
            await bot.close()

    stopping.close_with(close)
    run, handler = base.run, signal.getsignal(signal.SIGTERM)

    def noting_run(self: Any, *arguments: Any, **options: Any) -> Any:
        nonlocal handler
        if self is bot:
            handler = signal.getsignal(signal.SIGTERM)
        return run(self, *arguments, **options)

    def lasting(method: Any) -> Any:
        async def lasting_method(self: Any, **options: Any) -> Any:
            if self is not bot:
                return await method(self, **options)
            if getattr(signal.getsignal(signal.SIGTERM), "__module__", None) == "hikari.internal.signals":
                signal.signal(signal.SIGTERM, handler)
            async with stopping.outlasting_close():
                return await method(self, **options)
        return lasting_method

    base.run, base.start, base.join = noting_run, lasting(base.start), lasting(base.join)


def _watch_acks(transport: Any) -> None:
    receive_json = transport.receive_json

    async def receive_unclaimed(self: Any) -> Any:
        while True:
            if (payload := await receive_json(self)).get("op") != HEARTBEAT_ACK or not claim_ack(self._ws):
                return payload

    transport.receive_json = receive_unclaimed


def _gate_events(manager: Any, shards: dict[int, Shard], waiters: HikariWaiters,
                 on_dispatched: Callable[[Any], None]) -> None:
    manager_class = type(manager)
    consume, dispatch = manager_class.consume_raw_event, manager_class.dispatch

    def deliver(name: str, shard: Any, payload: Any) -> None:
        try:
            consume(manager, name, shard, payload)
        except LookupError:  # An event that hikari does not know. Its reader catches this, but does not get a held one.
            if handlers.passing.is_installed:
                raise

    def gated_consume(self: Any, event_name: str, shard: Any, payload: Any) -> None:
        # A bot may feed in events of its own.
        if self is manager and (own := shards.get(getattr(shard, "id", -1))):
            own.receive(event_name, payload, deliver, (event_name, shard, payload))
        else:
            consume(self, event_name, shard, payload)

    def gated_dispatch(self: Any, event: Any, **options: Any) -> Any:
        if self is not manager or handlers.passing.is_installed:
            return dispatch(self, event, **options)
        if handlers.is_muted():
            waiters.on_muted(event)
            return asyncio.gather()  # Older versions await the result.
        result = handlers.collect(dispatch, self, event, **options)
        on_dispatched(event)
        return result

    manager_class.consume_raw_event, manager_class.dispatch = gated_consume, gated_dispatch
