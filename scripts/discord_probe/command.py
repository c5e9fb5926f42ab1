"""The command line: checks the input, shows the plan, and asks for consent."""

import argparse
import asyncio
import os
import re
from typing import NoReturn
from urllib.parse import urlsplit

from .limits import IDENTIFIES_MAX, QUICK, Waits
from .run import FAILED, INTERRUPTED, run, say

PLAN = """\
The probe checks Rollcall's assumptions about Discord, at {host}, in about three minutes. It will:
- start 14 gateway sessions, over 5 s apart, and never use more than {identifies} of the bot's daily identifies
- post 9 messages in the channel, edit 4, and delete them all, also after an error or Ctrl-C
- resume sessions, send 3 WebSocket pings, and request the bot's member, the guild's sounds and its channels' status
- read rate limits from headers, and exceed none
Use a test bot in a test guild. No other program may use its token meanwhile."""


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        """argparse quotes wrong arguments, and one of them may be a token."""
        super().error(re.sub(r"[\w.-]{30,}", "...", message))


def main() -> int:
    parser = Parser(description="Checks Rollcall's assumptions about Discord. DISCORD_TOKEN has the token of a test bot.",
                    epilog="Exits with 0 if all checks hold, 1 if one differs, 2 if the run is incomplete, "
                           "and 130 after Ctrl-C.")
    parser.add_argument("--channel", required=True, metavar="ID", help="a text channel in a test guild")
    parser.add_argument("--yes", action="store_true", help="begin without asking")
    parser.add_argument("--api", default="https://discord.com/api/v10", metavar="URL", help="default: %(default)s")
    parser.add_argument("--quick", action="store_true", help="shorten the waits; only for a fake Discord on this host")
    given = parser.parse_args()
    token = os.environ.get("DISCORD_TOKEN", "").strip()
    if not re.fullmatch(r"[!-~]+", token):
        parser.error('set DISCORD_TOKEN to the token of a test bot, without "Bot "')
    if not re.fullmatch(r"[0-9]{1,20}", given.channel):
        parser.error('--channel takes a number: turn on Developer Mode in Discord, and use "Copy Channel ID"')
    try:
        api = urlsplit(given.api)
    except ValueError:
        parser.error("--api is not a URL")
    is_local = api.hostname in ("127.0.0.1", "::1", "localhost")
    if not api.hostname or api.scheme not in (("http", "https") if is_local else ("https",)):
        parser.error("--api must begin with https://, or with http:// for localhost")
    if given.quick and not is_local:
        parser.error("--quick would exceed Discord's limits. It needs a fake Discord at localhost")
    say(PLAN.format(host=api.hostname, identifies=IDENTIFIES_MAX))
    try:
        if not (given.yes or has_consent()):
            say("Nothing was sent. Answer yes, or pass --yes.")
            return FAILED
        return asyncio.run(run(given.api.rstrip("/"), token, given.channel, QUICK if given.quick else Waits()))
    except KeyboardInterrupt:
        return INTERRUPTED


def has_consent() -> bool:
    say("Continue? [y/N]")
    try:
        return input().strip().lower() in ("y", "yes")
    except EOFError:
        return False
