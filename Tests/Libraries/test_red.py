"""Red-DiscordBot, a real bot from PyPI, with one changed line."""

from __future__ import annotations

import os
import re
import signal
import time

import pytest
from fakes import PROGRAMS
from library_pool import ENVIRONMENTS
from moving import Moving
from waiting import eventually

LINE = '        red = Red(cli_flags=cli_flags, description="Red V3", dm_help=None)\n'
# Red asks PyPI for its latest version at each start, and has no setting against it.
OFFLINE = """
import aiohttp, runpy, unittest.mock
aiohttp.DefaultResolver.resolve = unittest.mock.AsyncMock(side_effect=OSError("this test resolves no names"))
runpy.run_module("main", run_name="__main__")
"""


@pytest.mark.long
def test_red_goes_through_two_restarts_and_two_failovers(own, tmp_path):
    if not (mains := list(ENVIRONMENTS.glob("red/lib/*/site-packages/redbot/__main__.py"))):
        pytest.skip("Red needs Python 3.11 or older")
    before, _, after = mains[0].read_text().rpartition(LINE)  # The first one is for flags that start no bot.
    assert before
    (offline := tmp_path / "offline.py").write_text(OFFLINE)
    (tmp_path / "main.py").write_text(
        f"{before}        red = __import__('rollcall_adapters').attach({LINE.partition('= ')[2].strip()})\n{after}")
    command = (f"echo $$ started red >>$MOVING; HOME={tmp_path} TMPDIR={tmp_path} exec {ENVIRONMENTS}/red/bin/python "
               f"{PROGRAMS}/towards_fake.py {offline} --no-instance --no-prompt --token $DISCORD_TOKEN --prefix '!'")
    bots = own(Moving(tmp_path / "bots", "discord.py", 1, 2, 2, command=command))

    def counts(since: float) -> tuple[int, int]:
        events = bots.fake.events(since)
        return sum(each["event"] == "message" for each in events), sum(each.get("content") == "Pong." for each in events)

    def check_each_is_answered(since: float) -> None:
        bots.fake.control("talk", rate=0)
        eventually("all are answered", lambda: len(set(counts(since))) == 1)
        time.sleep(2)  # For second answers, which must not come.
        assert counts(since)[0] == counts(since)[1] > 10
        print("commands and answers:", counts(since))

    bots.wait_calm(2)
    bots.fake.control("set", json={"message_prefix": "!ping "})
    since = time.monotonic()
    bots.talk(5)
    for _ in range(2):
        assert "Standbys will take over" in bots.command("restart", "--all")
    bots.wait_calm(2)
    check_each_is_answered(since)
    for _ in range(2):
        killed = time.monotonic()
        os.kill(int(re.findall(r"^\d+", bots.notes.read_text(), re.MULTILINE)[-1]), signal.SIGKILL)
        eventually("the next one is there", lambda at=killed: sum(life.begin > at for life in bots.live()) == 2, within=60)
        bots.wait_calm(2)
        since = time.monotonic()
        bots.talk(10)
        eventually("users have written", lambda at=since: counts(at)[0] > 30)
        check_each_is_answered(since)
