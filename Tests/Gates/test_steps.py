"""The Python adapter's steps in a switch. The tests take the place of `exec`, of Discord and of the library."""

from __future__ import annotations

import asyncio
import functools
import itertools
import json
import math

import pytest
from rollcall_adapters import Peers, handlers, switching
from rollcall_adapters.gateway import claim_ack, shards_of
from rollcall_adapters.program import Program

OWN_VOICE = {"guild_id": "1", "user_id": "123", "channel_id": "2"}


class Bot:
    def __init__(self, monkeypatch: pytest.MonkeyPatch, is_standby: bool) -> None:
        for name, value in {"ROLLCALL_EXEC": "1", "SHARDS": "[0]", "SHARD_COUNT": "1", "ROLLCALL_CHANNEL": "unused",
                            "ROLLCALL_STANDBY": "1" if is_standby else ""}.items():
            monkeypatch.setenv(name, value)
        monkeypatch.setattr(Program, "open", lambda _: None)
        monkeypatch.setattr(Program, "send", lambda _, kind, **fields: self.told.update({kind: fields}))
        monkeypatch.setattr(switching, "FINISH_SECONDS_MIN", 0)
        self.told, self.handled, self.commands, self.ids = {}, [], [], itertools.count(1)
        self.answers_heartbeats = True
        self.peers = Peers()
        self.program = Program(self.peers)
        self.shard = shards_of(self.program, lambda: False)[0]
        self.socket = self.shard.wrap(self)
        self.shard.send_heartbeat = lambda: self.command(1, None)
        self.shard.on_event("READY")
        self.shard.receive("READY", {"user": {"id": "123"}, "guilds": []}, lambda: None)
        self.shard.on_ready()

    async def ping(self) -> None:
        pass

    async def send_str(self, text: str) -> None:
        if (command := json.loads(text))["op"] != 1:
            self.commands.append(command["d"])
        elif self.answers_heartbeats:
            claim_ack(self.socket)

    async def command(self, op: int, data: object) -> None:
        await self.socket.send_str(json.dumps({"op": op, "d": data}))

    def event(self, name: str = "MESSAGE_CREATE", data: dict | None = None, handler=None) -> None:
        def deliver() -> None:
            if not handlers.is_muted():
                self.handled.append(name)
                if handler:
                    asyncio.create_task(handler())
        self.shard.receive(name, data or {"id": str(next(self.ids) << 22)}, deliver)

    def step(self, kind: str) -> asyncio.Task[None]:
        return asyncio.create_task(self.program.switching.on_step(
            {"type": kind, "shard": 0, "shards": 1, "limit": 100, "ages": True, "from": 1,
             "parts": [{"shard": 0, "from": 1, "keys": [], "is_partial": False}]}))

    def get_ready(self) -> asyncio.Task[bool]:
        return asyncio.create_task(switching.until(lambda: self.program.switching.prepare(is_loaded=True), 60))


@pytest.fixture
def new_bot(monkeypatch):
    return lambda is_standby=False: Bot(monkeypatch, is_standby)


def in_loop(test):
    return functools.wraps(test)(lambda **fixtures: asyncio.run(asyncio.wait_for(test(**fixtures), 20)))


async def still_runs(task: asyncio.Task) -> bool:
    await asyncio.wait([task], timeout=0.1)
    return not task.done()


@in_loop
async def test_the_gate_closes_after_the_answer_to_its_own_heartbeat(new_bot):
    (bot := new_bot()).answers_heartbeats = False
    await bot.command(1, None)
    assert await still_runs(closing := bot.step("close"))
    assert not claim_ack(bot.socket) and await still_runs(closing)
    bot.event()
    assert claim_ack(bot.socket)
    await closing
    bot.event()
    assert len(bot.handled) == 1 and bot.program.shards() == []
    await bot.step("reopen")
    assert len(bot.handled) == 2 and bot.program.shards() == [(0, 1)]


@in_loop
async def test_a_silent_gateway_and_an_endless_hook_do_not_stop_a_switch(new_bot, monkeypatch):
    monkeypatch.setattr(switching, "CATCH_UP_SECONDS", 0.05)
    monkeypatch.setattr("rollcall_adapters.together.peers.SWITCH_SECONDS", 0.05)
    (bot := new_bot()).answers_heartbeats = False
    bot.peers.before_switch(asyncio.Event().wait)
    await bot.step("close")
    assert list(bot.told)[-2:] == ["closed", "saved"]


@pytest.mark.parametrize("work", ["event", "call"])
@in_loop
async def test_finishing_waits_for_handlers_but_not_for_their_background_tasks(new_bot, work):
    bot, end, tasks = new_bot(), asyncio.Event(), []

    @bot.peers.handle("work")
    async def handler(_=None):
        tasks.append(asyncio.create_task(asyncio.Event().wait()))
        await end.wait()

    async def serve():
        await bot.peers._handlers["work"](None)

    if work == "event":
        bot.event(handler=handler)
    else:
        tasks.append(asyncio.create_task(serve()))
    await bot.step("close")
    assert await still_runs(finishing := bot.step("finish"))
    end.set()
    await finishing
    assert "finished" in bot.told


@pytest.mark.parametrize(("step", "count"), [("reopen", 1), ("finish", 0)])
@in_loop
async def test_voice_waits_for_the_outcome_of_a_switch(new_bot, step, count):
    (bot := new_bot()).event("VOICE_STATE_UPDATE", OWN_VOICE)
    await bot.step("close")
    await bot.command(4, {"guild_id": 1, "channel_id": None})
    bot.shard.receive("VOICE_STATE_UPDATE", OWN_VOICE, functools.partial((parsed := []).append, True))
    assert bot.commands == parsed == [] and bot.told["closed"]["parts"][0]["keys"] == [127]  # An age, and no key.
    await bot.step(step)
    assert len(bot.commands) == len(parsed) == count


@pytest.mark.parametrize("steps", [["restore", "begin"], ["begin"]])
@in_loop
async def test_a_restoring_standby_gets_only_its_own_voice_events(new_bot, steps):
    bot, end = new_bot(is_standby=True), asyncio.Event()
    bot.peers.after_switch(end.wait)
    await bot.get_ready()
    bot.event("VOICE_STATE_UPDATE", OWN_VOICE)
    assert await still_runs(restoring := bot.step(steps[0]))
    bot.event()
    bot.event("VOICE_STATE_UPDATE", OWN_VOICE | {"user_id": "7"})
    bot.event("VOICE_STATE_UPDATE", OWN_VOICE)
    bot.event("VOICE_SERVER_UPDATE", {"guild_id": "1"})
    assert bot.handled == ["VOICE_STATE_UPDATE", "VOICE_SERVER_UPDATE"]
    end.set()
    await restoring
    for step in steps[1:]:
        await bot.step(step)
    assert bot.handled[2:] == ["MESSAGE_CREATE", "VOICE_STATE_UPDATE"]


@in_loop
async def test_a_ready_handler_may_load_then_wait_then_loop(new_bot):
    bot, loaded = new_bot(is_standby=True), asyncio.Event()

    async def on_ready():
        await loaded.wait()
        await bot.peers.wait_until_active()
        await asyncio.Event().wait()

    handlers.collect(asyncio.create_task, on_ready())
    assert await still_runs(ready := bot.get_ready())
    loaded.set()
    assert await ready and await still_runs(restoring := bot.step("restore"))
    await restoring
    assert bot.told["restored"] == {"shard": 0}


@in_loop
async def test_an_endless_ready_handler_only_delays_a_standby(new_bot, monkeypatch, caplog):
    monkeypatch.setattr(switching, "READY_SECONDS", 0.1)
    endless = handlers.collect(asyncio.create_task, asyncio.Event().wait())
    assert await new_bot(is_standby=True).get_ready() and "A ready handler still runs" in caplog.text
    assert not endless.done()


@pytest.mark.parametrize("name", ["SOUNDBOARD_SOUNDS", "CHANNEL_INFO"])
@in_loop
async def test_a_reply_to_one_session_passes_a_gate_that_is_not_open(new_bot, name):
    old, standby = new_bot(), new_bot(is_standby=True)
    await standby.get_ready()
    await old.step("close")
    for bot in old, standby:
        bot.event("NOT_INVENTED_YET", {"guild_id": "1"})
        bot.event(name, {"guild_id": "1"})
        assert bot.handled == [name]


@in_loop
async def test_voice_waits_while_a_process_stands_aside(new_bot):
    steps = (bot := new_bot()).program.switching
    steps.on_lease({"until": 0, "milliseconds": 0}, 0)
    await bot.command(4, {"guild_id": 1, "channel_id": 2})
    assert bot.commands == []
    steps.on_skip({"shard": 0, "from": 1, "until": 2})
    steps.on_lease({"until": math.inf, "milliseconds": math.inf}, 0)
    assert await switching.until(lambda: len(bot.commands) == 1, 5)
    bot.event("VOICE_STATE_UPDATE", OWN_VOICE)
    assert bot.handled == ["VOICE_STATE_UPDATE"]


@in_loop
async def test_only_the_first_replay_after_a_comeback_loses_its_events_without_a_time(new_bot, monkeypatch):
    monkeypatch.setattr("rollcall_adapters.gate.LATE_SECONDS", 0)
    (bot := new_bot()).program.switching.on_skip({"shard": 0, "from": 1, "until": 2})
    for name in "FIRST", "SECOND":
        bot.shard.wrap(bot)
        bot.event(name)
        bot.event("RESUMED")
    assert bot.handled == ["RESUMED", "SECOND", "RESUMED"]


@pytest.mark.parametrize("is_standby", [False, True])
@in_loop
async def test_a_replaced_process_waits_for_its_resume_and_owns_nothing_as_a_standby(new_bot, monkeypatch, is_standby):
    monkeypatch.setattr("rollcall_adapters.gate.LATE_SECONDS", 0)
    (bot := new_bot(is_standby)).shard.on_disconnected()
    bot.program.switching.on_skip({"shard": 0, "from": 1 << 50})
    assert await still_runs(finishing := bot.step("finish"))
    bot.socket = bot.shard.wrap(bot)
    bot.event()
    bot.shard.on_event("RESUMED")
    await finishing
    assert bot.handled == ([] if is_standby else ["MESSAGE_CREATE"])


@in_loop
async def test_only_a_switch_computes_keys_and_it_does_so_before_the_gate_closes(new_bot, monkeypatch):
    bot, was_open = new_bot(), []
    for module in "marks", "delivery":
        monkeypatch.setattr(f"rollcall_adapters.{module}.keys_of",
                            lambda *_: was_open.append(bot.shard.handles_events) or (500, 500))
    for _ in range(300):
        bot.event("MESSAGE_UPDATE")
    assert len(bot.handled) == 300 and was_open == []
    await bot.step("close")
    assert was_open == [True] * 100


@pytest.mark.parametrize(("intents", "expected"), [(513, True), (4097, False)])
@in_loop
async def test_the_figures_have_the_message_intent_of_the_identify(new_bot, intents, expected):
    assert "message_intent" not in (bot := new_bot()).told["figures"]
    await bot.command(2, {"intents": intents})
    assert bot.program.figures.take()["message_intent"] is expected
