"""When the functions of `while_active` run, and what a reloaded cog replaces."""

import asyncio
import sys
import time

import discord
import pytest
from discord.ext import commands
from rollcall_adapters import CallError, Peers
from rollcall_adapters.program import Program
from rollcall_adapters.switching import until

COG = """
import asyncio
from discord.ext import commands

class Scores(commands.Cog):
    async def save(self): self.log.append(f"save {self.number}")
    async def restore(self): self.log.append(f"restore {self.number}")
    async def run(self):
        self.log.append(f"start {self.number}")
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.2)
            self.log.append(f"end {self.number}")

async def setup(bot):
    await bot.add_cog(cog := Scores())
    cog.log, cog.number = bot.log, next(bot.numbers)
    bot.others.before_switch(cog.save), bot.others.after_switch(cog.restore), bot.others.while_active(cog.run)
"""


@pytest.fixture(autouse=True)
def environment(monkeypatch):
    monkeypatch.setenv("ROLLCALL_EXEC", '{"sessions":{"0":"a"},"shardCount":1}')
    monkeypatch.setenv("ROLLCALL_CHANNEL", "unused")


def ready_program(others: Peers) -> Program:
    others._attach(program := Program(others))
    program.on_ready(0)
    return program


def test_a_reload_replaces_hooks_and_waits_for_the_former_function(tmp_path, monkeypatch):
    async def run():
        bot = commands.Bot("!", intents=discord.Intents.none())
        bot.log, bot.numbers, bot.others = [], iter((1, 2)), Peers()
        ready_program(bot.others)
        await bot.load_extension("scores")
        assert await until(lambda: "start 1" in bot.log, 30)
        await bot.reload_extension("scores")
        assert await until(lambda: "start 2" in bot.log, 30)
        await bot.others._activate()
        await bot.others._save()
        assert bot.log == ["start 1", "end 1", "start 2", "restore 2", "save 2"]

    (tmp_path / "scores.py").write_text(COG)
    monkeypatch.syspath_prepend(tmp_path)
    asyncio.run(run())
    del sys.modules["scores"]


def test_a_function_follows_the_lease_and_a_failed_one_waits_for_the_next(caplog):
    others, running = Peers(), []

    @others.while_active
    async def _():
        running.append(True)
        try:
            await asyncio.Event().wait()
        finally:
            running.pop()

    @others.while_active
    def _():
        raise KeyError

    async def run():
        delivery = ready_program(others).delivery
        for change, count in ((lambda: None, 1), (lambda: delivery.renew(0, 0), 0),
                              (lambda: delivery.renew(time.time() + 600, time.monotonic() + 600), 1),
                              (lambda: delivery.give_way(0), 0)):
            change()
            assert await until(lambda count=count: len(running) == count, 30)

    asyncio.run(run())
    assert sum("has failed" in message for message in caplog.messages) == 2


def test_a_standby_that_has_not_connected_cannot_call_all(monkeypatch):
    monkeypatch.setenv("ROLLCALL_STANDBY", "1")
    Program(others := Peers())
    with pytest.raises(CallError, match="from a ready handler"):
        asyncio.run(others.call("anything"))
