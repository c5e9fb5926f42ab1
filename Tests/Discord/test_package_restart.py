"""`member-agent restart` reaches a bot whose program does not end by itself. The sidecar is scripted."""

from __future__ import annotations

import contextlib

import pytest

from fakes import PROGRAMS, BotProcess
from ordinary_stage import printed
from test_package import Answers, answer
from test_short_leases import in_loop, until


@contextlib.asynccontextmanager
async def restarted(directory, launcher: str):
    """A spare that is told once to restart."""
    async with (script := Answers(answer(401, Rollcall_Leave="restart"), answer(401))).open() as opened:
        bot = BotProcess("bot", directory, "http://127.0.0.1:1", {
            "ROLLCALL_URL": opened.url, "SECRET_KEY": "SECRET", "LAUNCHER": launcher}, program=PROGRAMS / "launching_bot.py")
        try:
            yield bot.start(), script
        finally:
            bot.kill()
            print(bot.tail())


@pytest.mark.parametrize("launcher", ["thread", "thread that atexit stops", "blocked atexit", "again", "run_forever"])
@in_loop
async def test_the_process_starts_again(tmp_path, launcher):
    async with restarted(tmp_path, launcher) as (bot, script):
        await until(lambda: len(script.requests) > 1 or bot.process.poll() is not None)
        assert bot.process.poll() is None and len(printed(bot, "started")) == 2
        assert len(printed(bot, "exited")) == (launcher != "blocked atexit")


@in_loop
async def test_a_later_sigterm_ends_it(tmp_path):
    async with restarted(tmp_path, "signal") as (bot, _):
        await until(lambda: printed(bot, "returned"))
        assert bot.terminate() == 0
        assert len(printed(bot, "started")) == len(printed(bot, "exited")) == 1
