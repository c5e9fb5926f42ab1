"""Checks in one process, without a network, that an adapter only observes: `guest_bot.py LIBRARY`."""

import asyncio
import contextvars
import importlib
import logging
import sys
from types import SimpleNamespace

import aiohttp
import rollcall_adapters
from rollcall_adapters import handlers
from rollcall_adapters.program import Program

TOKEN, OTHER_TOKEN = "MTIz.fake", "NDU2.other"
name, programs = sys.argv[1], []
library = importlib.import_module({"py-cord": "discord"}.get(name, name.removesuffix(".py")))
Program.open = lambda program: None
Program.announce = lambda program: programs.append(program)


class DiscordPy:
    def __init__(self, token):
        self.bot = library.Client(intents=library.Intents.none())
        self.bot.loop = asyncio.get_running_loop()
        self.bot._connection.parsers["NEWS"] = lambda data: self.bot._connection.dispatch("news", data)
        self.http, self.log = self.bot.http, logging.getLogger(f"{library.__name__}.http")

    def listen(self, listener):
        self.bot.on_news = listener

    def wait_for(self, timeout):
        return self.bot.wait_for("news", timeout=timeout)

    async def receive(self):
        socket = SimpleNamespace(shard_id=0, socket=SimpleNamespace(), _dispatch=self.bot.dispatch,
                                 _discord_parsers=self.bot._connection.parsers)
        self.bot._connection._update_references(socket)
        socket._discord_parsers["NEWS"]({})


class Hikari:
    def __init__(self, token):
        self.bot = library.GatewayBot(token, banner=None, logs=None)
        self.bot.event_manager._consumers["news"] = SimpleNamespace(
            is_enabled=True, callback=lambda *_: None, events_bitmask=0)
        self.http, self.log = self.bot.rest, logging.getLogger("hikari.rest")

    def listen(self, listener):
        self.bot.event_manager._listeners.clear()
        self.bot.subscribe(library.ShardPayloadEvent, listener)

    def wait_for(self, timeout):
        return self.bot.event_manager.wait_for(library.ShardPayloadEvent, timeout)

    async def receive(self):
        self.bot.event_manager.consume_raw_event("NEWS", SimpleNamespace(id=0), {})


class InteractionsPy:
    def __init__(self, token):
        self.bot = library.Client()
        self.http, self.log = self.bot.http, self.bot.http.logger

    def listen(self, listener):
        self.bot.listeners.clear()
        self.bot.add_listener(library.listen("raw_news")(listener))

    def wait_for(self, timeout):
        return self.bot.wait_for("raw_news", timeout=timeout)

    async def receive(self):
        await library.api.gateway.gateway.GatewayClient(self.bot._connection_state, (0, 1)).dispatch_event({}, 1, "NEWS")


async def in_listener(client, work):
    """Returns the result of `work` in a new listener, once that has ended."""
    result = asyncio.Future()

    async def listener(event):
        if not result.done():
            result.set_result(work())

    client.listen(listener)
    await client.receive()
    await result
    await handlers.let_waiters_run()
    return result.result()


def is_counted():
    return asyncio.current_task() in [*handlers.of_events, *handlers.of_start]


async def the_task_factory_stays_the_bots(own, other):
    loop, made = asyncio.get_running_loop(), []

    def factory(loop, coroutine, **options):
        made.append(asyncio.Task(coroutine, loop=loop, **options))
        return made[-1]

    for each in None, factory:
        loop.set_task_factory(each)
        assert await in_listener(own, loop.get_task_factory) is each and await in_listener(own, is_counted)
    assert await in_listener(own, asyncio.current_task) in made


async def a_second_client_is_not_muted_or_counted(own, other):
    events = programs[0].figures.events
    for inherited in None, True, False:
        handlers.is_own.set(inherited)
        assert not await in_listener(other, is_counted)
    assert programs[0].figures.events == events


async def a_second_client_has_its_own_rate_limits(own, other):
    def request(self):
        own.log.warning("We are being rate limited.")

    async def send(*_, **options):
        return SimpleNamespace(status=200)

    async def wait_for_turn():
        turns.append(token)

    turns, aiohttp.ClientSession._request, programs[0]._rest._wait_for_turn = [], send, wait_for_turn
    programs[0].on_token(f"{TOKEN}\n")
    for count, (client, token) in enumerate([(other, OTHER_TOKEN), (own, TOKEN)]):
        request(client.http)
        assert programs[0].figures.counts["ratelimits"] == count
        await aiohttp.ClientSession._request(None, "GET", "http://unused/", headers={"Authorization": f"Bot {token}"})
    assert turns == [TOKEN]


async def removed_listeners_do_not_hide_the_start(own, other):
    own.bot.event_manager._listeners.clear()
    own.bot.dispatch(library.StartedEvent(app=own.bot))
    assert programs[0].loading[0].is_library_ready


async def the_library_gets_the_error_of_its_parser(own, other):
    parsers = own.bot._connection.parsers
    former, parsers["NEWS"] = parsers["NEWS"], lambda data: data["missing"]
    assert isinstance((await asyncio.gather(own.receive(), return_exceptions=True))[0], KeyError)
    parsers["NEWS"] = former


async def the_bot_may_dispatch_any_event(own, other):
    for event in "ready", "shard_ready", "command_completion":
        for argument in 5, [], SimpleNamespace(id="none"):
            own.bot.dispatch(event, argument)


async def only_the_timeouts_of_its_own_views_count(own, other):
    class View(library.ui.View):
        async def on_timeout(self):
            results.put_nowait(is_counted())

    results = asyncio.Queue()
    for client in own, other:
        (view := View(timeout=0.01)).add_item(library.ui.Button(label="Yes"))
        client.bot._connection.store_view(view)
        assert await results.get() == (client is own)


async def a_wait_from_a_commands_timer_outlasts_a_switch(own, other):
    async def wait(client, timeout):
        await client.wait_for(timeout)

    context = await in_listener(own, contextvars.copy_context)
    asking, *rest = [context.run(asyncio.create_task, wait(*each)) for each in [(own, 600), (own, None), (other, 600)]]
    rest.append(asyncio.create_task(wait(own, 600)))
    await handlers.let_waiters_run()
    assert handlers.of_events == {asking}
    programs[0].delivery.gates[0].finish()
    await own.receive()
    await asking
    assert not any(each.done() for each in rest)


async def main():
    kind = {"hikari": Hikari, "interactions.py": InteractionsPy}.get(name, DiscordPy)
    rollcall_adapters.attach((own := kind(TOKEN)).bot)
    other = kind(OTHER_TOKEN)
    special = {Hikari: [removed_listeners_do_not_hide_the_start], InteractionsPy: [], DiscordPy: [
        the_library_gets_the_error_of_its_parser, the_bot_may_dispatch_any_event, only_the_timeouts_of_its_own_views_count]}
    for check in [the_task_factory_stays_the_bots, a_second_client_is_not_muted_or_counted,
                  a_second_client_has_its_own_rate_limits, *special[kind], a_wait_from_a_commands_timer_outlasts_a_switch]:
        print(check.__name__, flush=True)
        await asyncio.wait_for(asyncio.create_task(check(own, other)), 30)


asyncio.run(main())
