"""discord.py and its forks py-cord, disnake and nextcord."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
import logging
import signal
import sys
from collections.abc import Callable
from typing import Any

from . import handlers
from .command_watch import CommandWatch
from .delivery import Delivery
from .discord_py_waiters import DiscordWaiters
from .figures import Cache, Figures
from .gateway import HEARTBEAT, NOTABLE, Shard, claim_ack, shards_of
from .gateway_info import answer_library, gateway_info
from .outcomes import Outcomes
from .program import Program, require_unstarted
from .signs import Signs, creates_message
from .stopping import Stopping

COMMAND_EVENTS = {f"{kind}command_{end}" for kind in ("", "application_", "slash_", "user_", "message_")
                  for end in ("completion", "error")}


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
    _answer_gateway_bot(bot.http, program)
    shards = shards_of(program, _watch_close(bot))
    _close_on_signal(bot, base, program.stopping)
    _watch_acks(library.gateway.KeepAliveHandler)
    _keep_member_requests(bot._connection, shards)
    _load_joined_guilds(bot._connection)
    _confirm_held_farewells(bot._connection, shards)
    _end_lost_voice_clients(bot._connection, shards)
    _mark_messages(bot, library.abc.Messageable, program.signs)
    program.switching.views = waiters = DiscordWaiters(bot, base, library.ui)
    plain_dispatch = bot.dispatch
    _watch_errors(library, CommandWatch(program.delivery.outcomes))
    _watch_events(bot, shards, program.figures, waiters, program.delivery.outcomes)
    _watch_sockets(bot, shards, program.delivery, plain_dispatch)
    program.figures.watch(
        lambda: Cache(bot._connection._guilds, len(bot._connection._users),
                      dict(bot.latencies) if is_auto_sharded else {bot.shard_id: bot.latency}),
        logging.getLogger(f"{library.__name__}.http"), bot.http)
    login, ws_connect = bot.login, bot.http.ws_connect

    async def reporting_login(*arguments: Any, **options: Any) -> Any:
        program.open()
        program.on_token(arguments[0] if arguments else options.get("token"))
        try:
            async with program.stopping.outlasting_close():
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


def _is_fork(kind: type) -> bool:
    return bool(sys.modules[kind.__module__.partition(".")[0]].__title__ != "discord")


async def _skip_pause(shard_id: int | None, *, initial: bool = False) -> None:
    """Replaces the default hook, whose 5 s would be added to the wait for the turn."""


def _answer_gateway_bot(http: Any, program: Program) -> None:
    """Only disnake asks although it knows its shards."""
    async def answer(**options: Any) -> tuple[int, str, dict[str, int]]:
        info = gateway_info(program, await http.get_gateway(**options))
        return info["shards"], info["url"], info["session_start_limit"]

    answer_library(http, "get_bot_gateway", answer, callers={"disnake.client", "disnake.shard"})


def _mark_messages(bot: Any, messageable: Any, signs: Signs) -> None:
    request, send = bot.http.request, messageable.send
    without_nonce: set[asyncio.Task[Any] | None] = set()

    @functools.wraps(send)
    async def noting_send(*arguments: Any, **options: Any) -> Any:
        """If the bot chooses no nonce, discord.py makes one up, which the request does not show."""
        task = asyncio.current_task()
        if options.get("nonce") is None:
            without_nonce.add(task)
        try:
            return await send(*arguments, **options)
        finally:
            without_nonce.discard(task)

    async def marking_request(route: Any, **options: Any) -> Any:
        if not creates_message(route.method, route.url):
            return await request(route, **options)
        field = next((each for each in options.get("form") or () if each["name"] == "payload_json"), None)

        async def send_body(body: Any) -> Any:
            if field:
                options["form"] = [each | {"value": json.dumps(body)} if each is field else each for each in options["form"]]
            elif body:
                options["json"] = body
            return await request(route, **options)

        body = json.loads(field["value"]) if field else options.get("json")
        is_made_up = asyncio.current_task() in without_nonce
        return await signs.post(route.method, route.url, body, send_body, replaces_nonce=is_made_up)

    def find_guild(channel_id: int) -> int | None:
        if (channel := bot._connection.get_channel(channel_id)) is None:
            return None
        return int(guild.id) if (guild := getattr(channel, "guild", None)) else 0

    bot.http.request, signs.find_guild = marking_request, find_guild
    if not _is_fork(messageable):
        messageable.send = noting_send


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


def _close_on_signal(bot: Any, base: Any, stopping: Stopping) -> None:
    run, connect = base.run, bot.connect

    async def close() -> None:
        if not bot.is_closed():
            await bot.close()

    async def lasting_connect(**options: Any) -> None:
        await stopping.wait()
        async with stopping.outlasting_close():
            await connect(**options)

    def run_without_handler(self: Any, *arguments: Any, **options: Any) -> Any:
        """The forks' handler would replace the bot's, and cancel all tasks, which `close()` may need."""
        if self is not bot or not isinstance(self.loop, asyncio.AbstractEventLoop):
            return run(self, *arguments, **options)
        loop: Any = self.loop
        add_handler = loop.add_signal_handler

        def add_other_handler(sig: int, callback: Any, *rest: Any) -> None:
            if sig != signal.SIGTERM or loop.is_running():  # Until the loop runs, only the library calls this.
                add_handler(sig, callback, *rest)

        loop.add_signal_handler = add_other_handler
        try:
            return run(self, *arguments, **options)
        finally:
            loop.add_signal_handler = add_handler

    bot.connect = lasting_connect
    if _is_fork(base):
        base.run = run_without_handler
    stopping.close_with(close)


def _watch_errors(library: Any, commands: CommandWatch) -> None:
    """These errors cause no event, or the bot's error handler can prevent it."""
    def find(module: str, name: str) -> Any:
        return getattr(sys.modules.get(f"{library.__name__}.{module}"), name, None)

    commands.watch_step(find("ext.commands", "Command"), "prepare")
    commands.watch_error_handler(find("ext.commands", "Command"), "dispatch_error")
    commands.watch_error_handler(find("app_commands", "Command"), "_invoke_error_handlers")  # discord.py
    commands.watch_step(find("app_commands", "ContextMenu"), "_invoke")
    commands.watch_error_handler(find("commands", "ApplicationCommand"), "dispatch_error")  # py-cord
    commands.watch_error_handler(find("ext.commands", "InvokableApplicationCommand"), "_call_local_error_handler")  # disnake


def _watch_events(bot: Any, shards: dict[int, Shard], figures: Figures, waiters: DiscordWaiters, outcomes: Outcomes) -> None:
    commands = CommandWatch(outcomes)

    def on_command(context: Any, has_failed: bool) -> None:
        if getattr(context, "command", True) is not None:  # An unknown command is no failure of the bot.
            cause = getattr(context, "interaction", None) or (context if hasattr(context, "id") else context.message)
            figures.on_command(cause.id, has_failed)

    def watching(dispatch: Callable[..., Any]) -> Callable[..., Any]:
        passing = handlers.passing

        def watching_dispatch(*arguments: Any, **options: Any) -> Any:
            if passing.is_installed or not arguments:
                return dispatch(*arguments, **options)
            event, *rest = arguments
            if handlers.is_muted():
                return waiters.on_muted(event, tuple(rest))
            result = handlers.collect(dispatch, *arguments, **options)
            # A bot may dispatch these events itself, with any arguments.
            if event in ("ready", "shard_ready"):
                for shard_id, shard in shards.items():
                    if rest in ([], [shard_id]):
                        shard.on_ready()
            elif event == "command" and rest:
                commands.on_invoked(rest[0])
            elif event in COMMAND_EVENTS:
                if event == "application_command_error" and len(rest) == 2:  # Only nextcord needs this.
                    commands.on_error(*rest)
                with contextlib.suppress(Exception):
                    on_command(rest[0], event.endswith("error"))
            return result
        return watching_dispatch

    bot.dispatch, bot._connection.dispatch = watching(bot.dispatch), watching(bot._connection.dispatch)

    call: Any = getattr(getattr(bot, "tree", None), "_call", None)

    async def watched_call(interaction: Any) -> None:
        has_failed = True
        try:
            await call(interaction)
            has_failed = getattr(interaction, "command_failed", False)
            if has_failed:  # The tree's check refuses without an error. An error that has been noted still counts.
                outcomes.on_mistake(interaction.id)
        except Exception as error:
            # A listener may answer the commands that the tree does not know.
            has_listener = hasattr(bot, "on_interaction") or getattr(bot, "extra_events", {}).get("on_interaction")
            has_failed = not (has_listener and type(error).__name__ == "CommandNotFound")
            if has_failed:
                commands.on_error(interaction, error)
            raise
        finally:
            # discord.py reports hybrid commands like those with a prefix.
            if interaction.type.name == "application_command" and not hasattr(interaction.command, "wrapped"):
                figures.on_command(interaction.id, has_failed)

    # The slash commands of discord.py have no event for an error.
    if call:
        bot.tree._call = watched_call


def _keep_member_requests(state: Any, shards: dict[int, Shard]) -> None:
    """At READY, discord.py cancels its wait for members and ends their requests. Those that we repeat must stay open.

    Before Python 3.12, `wait_for` would swallow the cancellation, and `on_ready` would never come.
    """
    clear: Any = getattr(state, "clear_chunk_requests", None)

    def clear_others(shard_id: int | None) -> None:
        kept = {key: state._chunk_requests.pop(key) for key in list(state._chunk_requests)
                if any(shard.loading.awaits(str(key)) for shard in shards.values())}
        clear(shard_id)
        state._chunk_requests.update(kept)

    if clear:
        state.clear_chunk_requests = clear_others


def _load_joined_guilds(state: Any) -> None:
    """While the library gets ready, it puts a joined guild in the queue of READY's guilds.

    The task that reads the queue is not muted. Once it waits for members it reads no more, and the guild would get none.
    """
    parse = state.parsers["GUILD_CREATE"]

    def parse_past_queue(data: Any) -> None:
        is_joined = handlers.passing.is_installed or handlers.is_own.get() is not None
        queues = {name: vars(state).pop(name) for name in ("_ready_state", "_ready_states")
                  if is_joined and name in vars(state)}
        if "_ready_states" in queues:
            state._ready_states = {}
        try:
            parse(data)
        finally:
            vars(state).update(queues)

    state.parsers["GUILD_CREATE"] = parse_past_queue


def _confirm_held_farewells(state: Any, shards: dict[int, Shard]) -> None:
    """discord.py's own voice client would wait 30 s in each guild for Discord to confirm that it has left."""
    def confirm(guild_id: int) -> None:
        with contextlib.suppress(AttributeError):
            asyncio.get_running_loop().call_soon(state._get_voice_client(guild_id)._connection._disconnected.set)

    for shard in shards.values():
        shard.on_voice_held = confirm


def _end_lost_voice_clients(state: Any, shards: dict[int, Shard]) -> None:
    """The library refuses to join in a guild for which it still has a voice client."""
    async def end(guild_id: int) -> None:
        if client := state._get_voice_client(guild_id):
            await client.disconnect(force=True)

    for shard in shards.values():
        shard.end_voice_client = end


def _watch_acks(keep_alive: Any) -> None:
    ack = keep_alive.ack

    def ack_unless_claimed(self: Any) -> None:
        if not claim_ack(getattr(self.ws, "socket", None)):
            ack(self)

    keep_alive.ack = ack_unless_claimed


class GatedParsers(dict[str, Callable[[Any], None]]):
    """Stands in for the library's table of parsers, which the bot may change at any time."""

    def __init__(self, parsers: dict[str, Callable[[Any], None]], shard: Shard) -> None:
        self._parsers, self._shard = parsers, shard

    def __missing__(self, name: str) -> Callable[[Any], None]:
        parsers, shard = self._parsers, self._shard
        return self.setdefault(name, lambda data: shard.receive(name, data, parsers.get(name, _ignore), (data,)))


def _ignore(data: Any) -> None:
    """The parser of an event that the library does not know."""


def _watch_sockets(bot: Any, shards: dict[int, Shard], delivery: Delivery, plain_dispatch: Callable[..., None]) -> None:
    state, watching_dispatch = bot._connection, bot.dispatch
    update_references = state._update_references
    has_connected = {shard_id: asyncio.Event() for shard_id in shards}

    async def request_members(command: dict[str, Any]) -> None:
        """The library caches only the members that answer one of its open requests."""
        guild_id = int(command["d"]["guild_id"])
        if request := state._chunk_requests.get(guild_id):
            await state.chunker(guild_id, nonce=request.nonce)
        elif guild := state._get_guild(guild_id):
            await state.chunk_guild(guild, wait=False)

    def on_new_websocket(websocket: Any) -> None:
        shard = shards[shard_id := websocket.shard_id]
        # No switch waits for the listeners of the socket's own events.
        dispatch = plain_dispatch if websocket._dispatch is watching_dispatch else websocket._dispatch

        def reporting_dispatch(event: str, *arguments: Any) -> None:
            if event == "socket_event_type" and arguments[0] in NOTABLE:
                shard.on_event(arguments[0])
                if arguments[0] in ("READY", "RESUMED"):
                    has_connected[shard_id].set()
            if delivery.is_open(shard_id) or event not in ("socket_event_type", "socket_raw_receive"):
                dispatch(event, *arguments)

        websocket._discord_parsers, shard.loading.send = GatedParsers(state.parsers, shard), request_members
        websocket.socket, websocket._dispatch = shard.wrap(websocket.socket), reporting_dispatch
        shard.send_heartbeat = lambda: websocket.send_heartbeat({"op": HEARTBEAT, "d": websocket.sequence})
        update_references(websocket)

    async def wait_for_all_shards() -> None:
        for event in has_connected.values():
            await event.wait()

    # The library calls this for each gateway connection, before it reads or sends anything.
    state._update_references = on_new_websocket
    # The forks take a shard for launched once it has sent IDENTIFY. They would call `on_ready` while shards still wait.
    if hasattr(state, "shards_launched"):
        state.shards_launched.wait = wait_for_all_shards
