"""Errors in a Python bot's hooks for a switch (docs/operating/deploying.md)."""

import pytest
from test_steps import Bot, in_loop


def fail() -> None:
    raise OSError("no database")


async def fail_later() -> None:
    fail()


@pytest.mark.parametrize("hook", [fail, fail_later])
@in_loop
async def test_an_error_in_before_switch_is_only_logged(monkeypatch, caplog, hook):
    bot, saved = Bot(monkeypatch, is_standby=False), []
    bot.peers.before_switch(hook)
    bot.peers.before_switch(lambda: saved.append("the other hook"))
    await bot.step("close")
    await bot.step("finish")
    assert list(bot.told)[-3:] == ["closed", "saved", "finished"]
    assert saved == ["the other hook"] and "OSError: no database" in caplog.text
