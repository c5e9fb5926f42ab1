"""Experiments on keeping, resuming and ending a session."""

import asyncio

from .bot import Bot
from .connection import KEEP_SESSION, until
from .limits import LATE_SECONDS
from .report import Inconclusive

PINGS = 3


async def resume(bot: Bot) -> None:
    former = await bot.loaded_session()
    seen = await bot.post_to(former)
    await former.close(KEEP_SESSION)
    missed = (await bot.channel.post()).body["id"]
    await asyncio.sleep(bot.waits.before_resume)
    resumed = await bot.gateway.resume(former)
    is_exact = await resumed.gets("MESSAGE_CREATE", missed) and not resumed.find("MESSAGE_CREATE", seen)
    bot.report.record("resume", is_exact, resumed.ending)


async def main_address(bot: Bot) -> None:
    former = await bot.gateway.session()
    await former.close(KEEP_SESSION)
    resumed = await bot.gateway.resume(former, at_main_address=True)
    bot.report.record("main-address", bool(resumed.find("RESUMED")), resumed.ending)


async def end(bot: Bot) -> None:
    former = await bot.gateway.session()
    await former.close()
    await asyncio.sleep(bot.waits.for_strays)
    bot.report.record("session-end", not (await bot.gateway.resume(former)).find("RESUMED"))


async def signs_of_life(bot: Bot) -> None:
    session = await bot.gateway.session()
    await session.beat()
    bot.report.record("heartbeat", await until(session.ack.is_set, LATE_SECONDS), session.ending)
    if session.has_ended:
        raise Inconclusive(session.ending)
    for _ in range(PINGS):
        await session.ping()
        await until(lambda: session.pong.is_set() or session.has_ended, LATE_SECONDS)
        bot.report.record("pong", session.pong.is_set())
        await asyncio.sleep(bot.waits.between_pings)
        if session.has_ended or not session.pong.is_set():
            break
    bot.report.record("ping-close", not session.has_ended, session.ending)
