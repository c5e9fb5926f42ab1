"""interactions.py. It has no hooks, so the adapter wraps methods of its gateway classes, and leaves other bots alone."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Generator
from importlib import import_module
from typing import Any

from . import handlers
from .command_watch import CommandWatch, watch_calls
from .figures import Cache, Figures
from .gateway import HEARTBEAT_ACK, Shard, claim_ack, shards_of
from .gateway_info import answer_library, gateway_info
from .interactions_py_waiters import InteractionsWaiters
from .program import Program, require_unstarted
from .signs import Signs, creates_message
from .stopping import Stopping

STOP_SECONDS = 5
"""The time that the library has to end by itself after `stop()`."""


def attach(bot: Any, base: Any, program: Program) -> None:
    require_unstarted(bot.user)
    interactions = import_module("interactions")
    if isinstance(bot, interactions.AutoShardedClient):
        bot.shard_ids, bot.auto_sharding = list(program.shard_ids), False
    else:
        bot._connection_state.shard_id = program.only_shard(bot)
    bot.total_shards = program.shard_count

    shards = shards_of(program, lambda: bot.http.closed)
    _answer_gateway_bot(bot.http, program)
    _mark_messages(bot, interactions.DMChannel, program.signs)
    _watch_sockets(bot, shards)
    failures: asyncio.Queue[Exception | None] = asyncio.Queue()
    _fail_when_a_shard_ends(bot, shards, failures)
    _close_on_signal(bot, program.stopping, end_astart=lambda: failures.put_nowait(None))
    program.switching.views = waiters = InteractionsWaiters(bot, base)
    _watch_commands(bot, interactions.BaseCommand, commands := CommandWatch(program.delivery.outcomes))
    _watch_events(bot, interactions.events, shards, program.figures, waiters, commands)
    program.figures.watch(
        lambda: Cache(bot.cache.guild_cache, len(bot.cache.user_cache),
                      getattr(bot, "latencies", None) or {program.shard_ids[0]: bot.latency}),
        bot.http.logger, bot.http)
    login = bot.login

    async def reporting_login(*arguments: Any, **options: Any) -> None:
        program.open()
        program.on_token((arguments[0] if arguments else options.get("token")) or bot.token)
        try:
            await login(*arguments, **options)
        except interactions.errors.LoginError:
            program.on_login_refused()
            raise
        # With several buckets, AutoShardedClient starts the first one, and then waits for the shards of all of them.
        # With 1, it pauses for 5 s after each shard. Modulo -1, all shards are in one bucket, and only wait for their turns.
        bot.max_start_concurrency = -1

    bot.login = reporting_login


def _answer_gateway_bot(http: Any, program: Program) -> None:
    async def answer() -> dict[str, Any]:
        return gateway_info(program, url="")  # The library takes the address from `GET /gateway` anyway.

    answer_library(http, "get_gateway_bot", answer, callers={"interactions.client.auto_shard_client"})


def _mark_messages(bot: Any, direct_channel: type, signs: Signs) -> None:
    request = bot.http.request

    async def marking_request(route: Any, payload: Any = None, *arguments: Any, **options: Any) -> Any:
        if not creates_message(route.method, route.url):
            return await request(route, payload, *arguments, **options)
        return await signs.post(route.method, route.url, payload, lambda body: request(route, body, *arguments, **options))

    def find_guild(channel_id: int) -> int | None:
        channel = bot.cache.get_channel(channel_id)
        return 0 if isinstance(channel, direct_channel) else getattr(channel, "_guild_id", None)

    bot.http.request, signs.find_guild = marking_request, find_guild


def _close_on_signal(bot: Any, stopping: Stopping, end_astart: Callable[[], None]) -> None:
    astart = bot.astart

    async def stop_once() -> None:
        stop, bot.stop = bot.stop, stopping.wait  # The library calls it again when its shards have ended.
        await stop()
        end_astart()

    async def lasting_astart(*arguments: Any, **options: Any) -> None:
        async with stopping.outlasting_close():
            await astart(*arguments, **options)

    bot.astart = lasting_astart
    stopping.close_with(stop_once)


def _watch_commands(bot: Any, command: type, commands: CommandWatch) -> None:
    """No event tells of a command's start, or of an error that goes to the handler of a command or extension."""
    watch_calls(command, "__call__", lambda context, *_: commands.on_invoked(context) if context.client is bot else None)
    commands.watch_step(command, "_can_run")
    commands.watch_step(command, "call_with_binding", context_at=1)


def _watch_events(bot: Any, events: Any, shards: dict[int, Shard], figures: Figures, waiters: InteractionsWaiters,
                  commands: CommandWatch) -> None:
    dispatch = bot.dispatch

    def watching_dispatch(event: Any, *arguments: Any, **options: Any) -> None:
        if handlers.is_muted():
            waiters.on_muted(event)
            return
        handlers.collect(dispatch, event, *arguments, **options)
        if isinstance(event, events.Ready):
            for shard in shards.values():
                shard.on_ready()
        elif isinstance(event, events.ShardConnect) and bot.is_ready and event.shard_id in shards:
            shards[event.shard_id].on_ready()
        elif isinstance(event, events.CommandCompletion):  # It follows an error, too.
            figures.on_command(getattr(event.ctx, "id", None), has_failed=False)
        elif isinstance(event, events.CommandError):
            figures.counts["command_errors"] += 1
            commands.on_error(event.ctx, event.error)

    bot.dispatch = watching_dispatch


class _Rest:
    """The rest of a coroutine after its first step, in case the bot has wrapped the library's in one that waits."""

    def __init__(self, coroutine: Any, awaited: Any) -> None:
        self._coroutine, self._awaited = coroutine, awaited

    def __await__(self) -> Generator[Any, None, None]:
        with contextlib.suppress(Exception):  # The coroutine reads the error from its future.
            yield self._awaited
        yield from self._coroutine.__await__()


def _watch_sockets(bot: Any, shards: dict[int, Shard]) -> None:
    gateway = import_module("interactions.api.gateway.gateway").GatewayClient
    receive, dispatch_event = gateway.receive, gateway.dispatch_event

    async def gated_receive(self: Any, force: bool = False) -> Any:
        if self.state.client is bot:
            if force:  # It reads the HELLO of a new connection.
                self.ws = shards[self.shard[0]].wrap(self.ws)
            elif bot.http.closed:
                # The library notices `stop()` only while a read is pending, and then cancels it. Otherwise it would read
                # the closed socket for ever, and the process would keep its shards.
                await asyncio.Event().wait()
        payload = await receive(self, force)
        if payload and payload.get("op") == HEARTBEAT_ACK and claim_ack(self.ws):
            return await gated_receive(self, force)
        return payload

    def deliver(*arguments: Any) -> None:
        """The library's coroutine only starts tasks, so it ends in its first step."""
        coroutine = dispatch_event(*arguments)
        try:
            awaited = coroutine.send(None)
        except StopIteration:
            return
        asyncio.ensure_future(_Rest(coroutine, awaited))

    async def reporting_dispatch_event(self: Any, data: Any, sequence: int, event: str) -> None:
        if self.state.client is not bot:
            await dispatch_event(self, data, sequence, event)
            return
        shard = shards[self.shard[0]]
        shard.loading.send, shard.send_heartbeat = self.send_json, self.send_heartbeat
        shard.on_event(event)
        shard.receive(event, data, handlers.collect, (deliver, self, data, sequence, event))

    gateway.receive, gateway.dispatch_event = gated_receive, reporting_dispatch_event


def _fail_when_a_shard_ends(bot: Any, shards: dict[int, Shard], failures: asyncio.Queue[Exception | None]) -> None:
    """The library gives a shard up after one failed reconnect. It then runs without it, or exits with 0 and ends `exec`."""
    state = import_module("interactions.api.gateway.state").ConnectionState
    start_shard, astart = state.start, bot.astart

    async def watched_start(self: Any) -> Any:
        if self.client is not bot:
            return await start_shard(self)
        try:
            await start_shard(self)
            if not bot.http.closed:
                raise ConnectionError(f"interactions.py has given up shard {self.shard_id}")
            # After a `stop()` during its start, AutoShardedClient would wait for the stopped shards for ever.
            asyncio.get_running_loop().call_later(STOP_SECONDS, failures.put_nowait, None)
        except Exception as error:
            shards[self.shard_id].on_disconnected()
            failures.put_nowait(error)
            raise

    async def failing_astart(*arguments: Any, **options: Any) -> None:
        # While AutoShardedClient starts, it does not look at the errors of its shards.
        running, failure = asyncio.create_task(astart(*arguments, **options)), asyncio.create_task(failures.get())
        try:
            await asyncio.wait([running, failure], return_when=asyncio.FIRST_COMPLETED)
            if not failure.done():
                running.result()
            elif error := failure.result():
                raise error
        finally:
            running.cancel()
            failure.cancel()
            await asyncio.gather(running, failure, return_exceptions=True)

    state.start, bot.astart = watched_start, failing_astart
