"""A Python process that has left its shards is called back (docs/reference/channel.md, The way back)."""

import asyncio
import functools
import json
import math

import pytest
from rollcall_adapters import clicks, handlers, program, switching
from rollcall_adapters.gate import Event, Gate
from test_steps import OWN_VOICE, Bot, in_loop

LEASE = {"type": "lease", "until": math.inf, "milliseconds": math.inf}
LATER = {"id": str(1 << 63)}


async def soon(condition):
    assert await switching.until(condition, 10)


def read_at_once(bot, *messages):
    def lines():
        yield from map(json.dumps, messages)
        raise EOFError  # The channel stays open.

    bot.program._loop = asyncio.get_running_loop()
    with pytest.raises(EOFError):
        bot.program._listen(lines())


@pytest.mark.parametrize("is_finish_unread", [False, True])
@in_loop
async def test_everything_resumes_after_each_crash_of_a_successor(monkeypatch, is_finish_unread):
    monkeypatch.setattr("rollcall_adapters.gate.LATE_SECONDS", 0)
    bot, seen, end = Bot(monkeypatch, is_standby=False), [], asyncio.Event()
    bot.peers._attach(bot.program)
    bot.peers.after_switch(functools.partial(seen.append, "restored"))
    bot.peers.while_active(functools.partial(seen.append, "active"))
    bot.event(handler=end.wait)
    for count in 1, 2:
        await bot.step("close")
        read_at_once(bot, {"type": "leader", "is_leader": False}, {"type": "finish"})
        if not is_finish_unread:
            await soon(lambda: bot.program.switching.term.finishing)
        bot.event()
        former = bot.program.switching.term
        read_at_once(bot, {"type": "standby"}, LEASE, {"type": "begin", "shard": 0, "from": 0},
                     {"type": "leader", "is_leader": True})
        await soon(lambda count=count: seen == ["active", *["restored", "active"] * count])
        assert bot.peers.is_leader and not bot.peers.is_standby and bot.program.shards() == [(0, 1)]
        assert former.finishing.cancelled() and "finished" not in bot.told and len(handlers.of_events) == 1
        before = len(bot.handled)
        bot.event(data=LATER)
        assert len(bot.handled) == before + 1


@in_loop
async def test_a_recalled_process_is_an_ordinary_standby_each_time(monkeypatch):
    monkeypatch.setattr(program, "CALM_SECONDS", 0)
    monkeypatch.setattr("rollcall_adapters.gate.LATE_SECONDS", 0)
    bot = Bot(monkeypatch, is_standby=False)
    ready_handler = handlers.collect(asyncio.create_task, asyncio.Event().wait())
    bot.program._send_loading()
    for count in 1, 2:
        for step in "close", "finish", "standby":
            await bot.step(step)
        bot.told.clear()
        bot.program._tick()
        await soon(lambda: bot.program._send_loading() or "loading" in bot.told)
        assert bot.told == {"alive": {}, "loading": {"guilds": 0}}
        assert bot.peers.is_standby and bot.program.shards() == [] and clicks.VERDICT in bot.peers._handlers
        bot.event()
        await bot.step("restore")
        assert len(bot.handled) == count - 1
        await bot.step("begin")
        assert len(bot.handled) == count and not ready_handler.done()


@in_loop
async def test_old_voice_clients_neither_hear_nor_disturb_the_successor(monkeypatch):
    async def leave(guild):
        ended.append(guild)
        await bot.command(4, {"guild_id": guild, "channel_id": None})

    bot, ended, join = Bot(monkeypatch, is_standby=False), [], {"guild_id": 2, "channel_id": 3}
    bot.shard.end_voice_client = leave
    bot.peers.after_switch(lambda: bot.command(4, join))
    for step in "close", "finish", "standby":
        await bot.step(step)
        bot.shard.receive("VOICE_STATE_UPDATE", OWN_VOICE, pytest.fail)
        await bot.command(4, {"guild_id": 1, "channel_id": 2})
    await bot.step("restore")
    await bot.step("begin")
    assert (ended, bot.commands, bot.shard.has_voice_to_send) == ([1], [join], False)


def test_an_event_from_before_the_successors_start_does_not_double_its_repeat():
    def handlers_among(*gates):
        for gate in gates:
            gate.receive(Event("a reaction", 0, keys=(500, 501)))
        return [is_own for gate in gates for _, is_own in gate.drain(True)].count(True)

    now = 1_000
    assert handlers_among(old := Gate(False, lambda: now)) == 1
    now += 30_000
    old.close()
    old.finish()
    old.stand_by_again()
    old.is_armed = True
    assert handlers_among(old, new := Gate(False, lambda: now)) == 1
    old.restore(new.parts(0, 1, 1, 100, True), 1)
    old.begin(1, now)
    assert list(old.drain(True)) == [("a reaction", False)]
