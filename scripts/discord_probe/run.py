"""One run: checks that the bot is fit for it, makes the experiments, and cleans up."""

import asyncio
import contextlib
import signal
import sys
from collections.abc import Awaitable, Callable

import aiohttp

from . import events, sessions, starts
from .bot import Bot
from .channel import Channel
from .gateway import Gateway
from .limits import ANSWER_SECONDS, GUILDS_MAX, IDENTIFIES_LEFT_MIN, Waits
from .report import Inconclusive, ProbeError, Report, describe
from .rest import Answer, Rest

DIFFERS, FAILED, INTERRUPTED = 1, 2, 130
EXPERIMENTS: list[tuple[Callable[[Bot], Awaitable[None]], list[str]]] = [
    (starts.routes, ["address", "route-limit"]),
    (starts.first_session, ["guilds"]),
    (events.own_message, ["nonce", "id-time"]),
    (events.two_sessions, ["two-sessions", "no-history", "delay", "order", "payloads", "marks"]),
    (events.replies, ["replies"]),
    (events.routing, ["routing"]),
    (sessions.resume, ["resume"]),
    (sessions.main_address, ["main-address"]),
    (sessions.end, ["session-end"]),
    (sessions.signs_of_life, ["heartbeat", "pong", "ping-close"]),
    (starts.late_identify, ["late-identify"]),
    (starts.final_count, ["count"]),
]
"""Each has its own sessions, so that a false assumption spoils few other checks."""


def say(text: str) -> None:
    with contextlib.suppress(OSError):  # A closed terminal must not prevent the clean-up.
        print(text, file=sys.stderr, flush=True)


async def run(api: str, token: str, channel_id: str, waits: Waits) -> int:
    """Returns the exit status."""
    report, status = Report(), 0
    async with aiohttp.ClientSession(headers={"User-Agent": "DiscordBot (rollcall-probe, 1)"},
                                     timeout=aiohttp.ClientTimeout(total=ANSWER_SECONDS)) as http:
        rest = Rest(http, api, token)
        gateway, channel = Gateway(http, token, waits.between_identifies, report), Channel(rest, channel_id)

        async def check() -> None:
            guild_id, reading = await inspect_bot(rest, channel_id)
            gateway.url = reading.body["url"]
            await make_experiments(Bot(rest, gateway, channel, report, waits, guild_id, reading))

        checking = asyncio.create_task(check())
        for each in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            asyncio.get_running_loop().add_signal_handler(each, checking.cancel)
        try:
            await checking
        except asyncio.CancelledError:
            say("Interrupted. Cleaning up.")
            status = INTERRUPTED
        except Exception as error:
            say(f"The probe cannot continue: {describe(error)}.")
            status = FAILED
        is_clean, _ = await asyncio.gather(channel.clean(), gateway.close_all())
    if gateway.identifies or not status:
        print(f"\n{report.table()}\n\nIdentifies: {gateway.identifies}. Messages: {len(channel.nonces)}"
              f"{', all deleted' if is_clean else ''}. docs/internals/assumptions.md says what each difference means.")
    if not is_clean:
        say(f'Some messages may be left in the channel. Delete those that begin with "{channel.text}".')
        return FAILED
    return status or (DIFFERS if report.count("differs") else FAILED if report.count("not checkable") else 0)


async def inspect_bot(rest: Rest, channel_id: str) -> tuple[str, Answer]:
    """Returns the channel's guild, and the answer of `GET /gateway/bot`. That comes last, because of its low limit."""
    if len((await rest.request("GET", "/users/@me/guilds")).body) > GUILDS_MAX:
        raise ProbeError(f"The bot is in more than {GUILDS_MAX} guilds. Use a test bot")
    channel = (await rest.request("GET", f"/channels/{channel_id}")).body
    if channel["type"] != 0 or channel.get("rate_limit_per_user"):
        raise ProbeError("--channel must be a guild's text channel without slow mode")
    reading = await rest.request("GET", "/gateway/bot")
    limit = reading.body["session_start_limit"]
    if limit["remaining"] < IDENTIFIES_LEFT_MIN:
        raise ProbeError(f"The bot has only {limit['remaining']} identifies left, and needs {IDENTIFIES_LEFT_MIN} to be "
                         f"safe. Discord refills them in {limit['reset_after'] / 3_600_000:.1f} hours")
    return channel["guild_id"], reading


async def make_experiments(bot: Bot) -> None:
    for number, (experiment, names) in enumerate(EXPERIMENTS, 1):
        say(f"{number}/{len(EXPERIMENTS)} {', '.join(names)}")
        try:
            await experiment(bot)
        except Inconclusive as error:
            for name in names:
                bot.report.skip(name, str(error))
        await bot.gateway.close_all()
    bot.report.skip("pace", "no two identifies were that close")
