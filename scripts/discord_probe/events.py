"""Experiments on the events that several sessions get at once, as in a deploy or a resize."""

import asyncio
import json
from email.utils import parsedate_to_datetime
from typing import Any

from .bot import Bot
from .connection import Connection, until
from .limits import LATE_SECONDS
from .report import Inconclusive, Report
from .rest import Answer

DISCORD_EPOCH = 1_420_070_400_000
MESSAGES = 4
CONTEXT = ("member", "presence", "referenced_message")
"""The adapters leave these fields out of an event's key."""

Causes = dict[tuple[str, str], Answer]
"""The request that caused each event, by the event's name and id."""


async def own_message(bot: Bot) -> None:
    session = await bot.loaded_session()
    post = await bot.channel.post()
    id = post.body["id"]
    if await session.gets("MESSAGE_CREATE", id):
        bot.report.record("nonce", session.find("MESSAGE_CREATE", id)[0].data.get("nonce") == bot.channel.nonces[id])
    else:
        bot.report.record("nonce", False, "the message did not come back")
    if "Date" not in post.headers:
        raise Inconclusive("no Date header")
    offset = abs(((int(id) >> 22) + DISCORD_EPOCH) / 1000 - parsedate_to_datetime(post.headers["Date"]).timestamp())
    bot.report.record("id-time", offset <= LATE_SECONDS, f"{offset:.0f} s off Discord's clock")


async def two_sessions(bot: Bot) -> None:
    holder = await bot.loaded_session()
    await bot.gateway.wait_for_turn()  # So the message comes just before the identify.
    earlier = await bot.post_to(holder)
    standby = await bot.loaded_session()
    sessions = (holder, standby)
    causes: Causes = {}
    for _ in range(MESSAGES):
        post = await bot.channel.post()
        id = post.body["id"]
        causes["MESSAGE_CREATE", id] = post
        causes["MESSAGE_UPDATE", id] = await bot.channel.edit(id)
        causes["MESSAGE_DELETE", id] = await bot.channel.delete(id)
    await until(lambda: all(each.has_ended or each.find(*key) for each in sessions for key in causes))
    await asyncio.sleep(bot.waits.for_strays)
    if holder.must_reconnect and standby.must_reconnect:
        raise Inconclusive("Discord asked both sessions to reconnect")
    bot.report.record("no-history", not standby.find("MESSAGE_CREATE", earlier))
    compare(bot.report, holder, standby, causes)
    bot_id = holder.find("READY")[0].data["user"]["id"]
    for id, nonce in bot.channel.nonces.items():
        for message in (event.data for each in sessions for event in each.find("MESSAGE_CREATE", id)):
            is_own = message["author"]["id"] == bot_id and not message.get("webhook_id")
            bot.report.record("marks", is_own and message.get("nonce") == nonce)


def compare(report: Report, holder: Connection, standby: Connection, causes: Causes) -> None:
    once = [key for key in causes if len(holder.find(*key)) == len(standby.find(*key)) == 1]
    report.record("two-sessions", len(once) == len(causes), holder.ending or f"{len(once)} of {len(causes)} events")
    if len(once) < 2:
        raise Inconclusive("too few events reached both sessions")
    first, second = ({key: each.find(*key)[0] for key in once} for each in (holder, standby))
    delay = max(max(first[key].at, second[key].at) - min(first[key].at, second[key].at, causes[key].at) for key in once)
    report.record("delay", delay <= LATE_SECONDS, f"at most {delay:.2f} s")
    report.record("order", sorted(once, key=lambda key: holder.events.index(first[key]))
                  == sorted(once, key=lambda key: standby.events.index(second[key])))
    payloads = [(canonical(first[key].data), canonical(second[key].data)) for key in once]
    fields = {field for one, other in payloads for field in one | other if one.get(field) != other.get(field)}
    report.record("payloads", not fields, ", ".join(sorted(fields)))


def canonical(value: Any) -> Any:
    """Removes the differences that an event's key ignores."""
    if isinstance(value, dict):
        return {name: canonical(each) for name, each in sorted(value.items()) if each is not None and name not in CONTEXT}
    return sorted(map(canonical, value), key=json.dumps) if isinstance(value, list) else value


async def replies(bot: Bot) -> None:
    asker, other = await bot.loaded_session(), await bot.loaded_session()
    requests = {
        "GUILD_MEMBERS_CHUNK": (8, {"guild_id": bot.guild_id, "user_ids": [asker.find("READY")[0].data["user"]["id"]]}),
        "SOUNDBOARD_SOUNDS": (31, {"guild_ids": [bot.guild_id]}),
        "CHANNEL_INFO": (43, {"guild_id": bot.guild_id, "fields": ["status"]})}
    for name, request in requests.items():
        await asker.send(*request)
        await asker.gets(name)
    await asyncio.sleep(bot.waits.for_strays)
    strays, missing = [name for name in requests if other.find(name)], [name for name in requests if not asker.find(name)]
    if not strays and (missing or other.has_ended):
        raise Inconclusive(other.ending or f"no {', '.join(missing)}")
    bot.report.record("replies", not strays, ", ".join(strays))


async def routing(bot: Bot) -> None:
    shard = (int(bot.guild_id) >> 22) % 2
    whole = await bot.loaded_session()
    right, wrong = await bot.gateway.session(shard, 2), await bot.gateway.session(1 - shard, 2)
    if whole.has_ended or not await right.gets("GUILD_CREATE", bot.guild_id):
        return bot.report.record("routing", False, whole.ending or "the guild is not on its shard")
    id = await bot.post_to(whole)
    has_arrived = await right.gets("MESSAGE_CREATE", id)
    await asyncio.sleep(bot.waits.for_strays)
    bot.report.record("routing", has_arrived and not wrong.find("MESSAGE_CREATE", id))
