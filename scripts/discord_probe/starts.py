"""Experiments on the start of a session, and on the count of identifies."""

import asyncio
import time
from itertools import pairwise

from .bot import Bot
from .connection import until
from .limits import GUILD_SECONDS
from .report import Inconclusive


async def routes(bot: Bot) -> None:
    reading = bot.first_reading
    bot.report.record("address", (await bot.rest.request("GET", "/gateway")).body["url"] == reading.body["url"])
    if not all(f"X-RateLimit-{name}" in reading.headers for name in ("Limit", "Remaining", "Reset-After")):
        raise Inconclusive("the headers name no limit")
    limit, seconds = int(reading.headers["X-RateLimit-Limit"]), float(reading.headers["X-RateLimit-Reset-After"])
    if int(reading.headers["X-RateLimit-Remaining"]) != limit - 1:
        raise Inconclusive("another program has used the route")
    bot.report.record("route-limit", limit >= 2 and round(seconds, 1) / limit <= 5 / 2, f"{limit} in {seconds:.1f} s")


async def first_session(bot: Bot) -> None:
    session = await bot.gateway.session()
    [ready] = session.find("READY")
    if await until(lambda: len(session.find("GUILD_CREATE")) >= len(ready.data["guilds"])):
        gap = max((later.at - earlier.at for earlier, later in pairwise([ready, *session.find("GUILD_CREATE")])), default=0)
        bot.report.record("guilds", gap <= GUILD_SECONDS, f"at most {gap:.2f} s")
    else:
        bot.report.record("guilds", False, "a guild did not arrive")


async def late_identify(bot: Bot) -> None:
    idle = await bot.gateway.connect()
    if await until(lambda: idle.has_ended, bot.waits.before_identify):
        bot.report.record("late-identify", False, f"{idle.ending} after {time.monotonic() - idle.opened_at:.0f} s")
    else:
        bot.report.record("late-identify", await bot.gateway.identify(idle), idle.ending)


async def final_count(bot: Bot) -> None:
    await asyncio.sleep(bot.gateway.answered_at + bot.waits.for_count - time.monotonic())
    fall, identifies = await fall_of_count(bot), bot.gateway.identifies
    if not bot.gateway.sessions:
        raise Inconclusive("no session began")
    bot.report.record("count", bot.gateway.sessions <= fall <= identifies, f"{fall} of {identifies} identifies counted")


async def fall_of_count(bot: Bot) -> int:
    reading = await bot.rest.request("GET", "/gateway/bot")
    before, after = (each.body["session_start_limit"] for each in (bot.first_reading, reading))
    if 0 < before["reset_after"] / 1000 <= reading.at - bot.first_reading.at or after["remaining"] > before["remaining"]:
        raise Inconclusive("the daily reset came in between")
    return int(before["remaining"] - after["remaining"])
