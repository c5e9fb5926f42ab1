"""Task loops that wait for a shard in their rounds."""

from __future__ import annotations

import asyncio
from datetime import timedelta

import discord
import pytest
import rollcall_discord
from discord.ext import tasks
from discord.utils import utcnow
from rollcall_discord import task_loops

from test_short_leases import in_loop, until


async def spare() -> rollcall_discord.Client:
    bot = rollcall_discord.Client(intents=discord.Intents.none())
    await bot._async_setup_hook()
    return bot


@in_loop
async def test_a_loop_does_not_make_up_for_the_rounds_of_a_spare():
    bot, rounds = await spare(), []

    @tasks.loop(seconds=0.05)
    async def pay() -> None:
        await bot.wait_until_ready()
        rounds.append(utcnow())

    pay.start()
    for _ in range(2):  # The second time, it has lost its shard.
        bot._ready.clear()
        await asyncio.sleep(0.5)
        rounds.clear()
        ready_at = utcnow()
        bot._ready.set()
        await until(lambda: len(rounds) >= 4)
        assert rounds[3] - ready_at > timedelta(seconds=0.14)
    pay.cancel()


@pytest.mark.parametrize(("late_seconds", "count"), [(60, 1), (0, 0)])
@in_loop
async def test_a_round_for_a_time_of_day_runs_late_only_after_a_short_wait(monkeypatch, late_seconds, count):
    monkeypatch.setattr(task_loops, "LATE_SECONDS", late_seconds)
    bot, begun, rounds, now = await spare(), [], [], utcnow()
    times = [now + timedelta(seconds=seconds) for seconds in (0.5, 0.6, 0.7, 3600)]

    @tasks.loop(time=[each.timetz() for each in times])
    async def pay() -> None:
        begun.append(utcnow())
        await bot.wait_until_ready()
        rounds.append(utcnow())

    pay.start()
    await until(lambda: begun and utcnow() > times[2])
    bot._ready.set()
    await until(lambda: pay.next_iteration == times[3])
    await asyncio.sleep(0.1)
    assert (len(begun), len(rounds)) == (1, count)
    pay.cancel()


@in_loop
async def test_waiting_before_the_loop_leaves_its_plan_alone():
    bot, plans = await spare(), []

    @tasks.loop(hours=1, count=1)
    async def pay() -> None:
        plans.append("round")

    @pay.before_loop
    async def wait() -> None:
        await bot.wait_until_ready()
        plans.append(pay.next_iteration)

    pay.start()
    await asyncio.sleep(0.05)
    bot._ready.set()
    await until(lambda: len(plans) == 2)
    assert plans == [None, "round"]
    pay.cancel()
