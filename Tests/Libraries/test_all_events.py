"""Deploys under all kinds of events, which Discord delivers up to 4 s late. ROLLCALL_DEPLOYS sets their number."""

import os
import shlex
import time
from collections import Counter
from pathlib import Path

import pytest
from library_pool import bot_command
from moving import Moving
from waiting import eventually, throughout

KINDS = {"message", "reaction", "interaction", "member_update", "channel_update", "role_update", "voice_state",
         "message_update", "message_delete", "guild_update", "unknown"}
DISORDER_SECONDS = 4


@pytest.mark.long
@pytest.mark.parametrize(("library", "program"), [("discord.py", "listening_bot.py"), ("discord.js", "listening_bot.js")])
def test_deploys_in_a_row_lose_and_double_no_kind_of_event(own, tmp_path, library, program, record_property):
    deploys = int(os.environ.get("ROLLCALL_DEPLOYS", 10))
    command = shlex.join(["exec", *bot_command(library, program=Path(program))])
    bots = own(Moving(tmp_path / "bots", library, 1, 2, 2, command=command))
    bots.fake.control("set", json={"disorder_ms": 1000 * DISORDER_SECONDS})
    bots.wait_calm(2)
    since = time.monotonic()
    bots.talk(30, "all")
    for _ in range(deploys):
        assert "Standbys will take over" in bots.command("restart", "--all", "--soak", "1s")
    bots.talk(0)
    sent = {event["id"]: event["event"] for event in bots.fake.events(since) if event["event"] in KINDS}
    record_property("events", len(sent))

    def is_exact():
        handled = Counter(int(number) for number in bots.noted("event"))
        assert [(kind, number, handled[number]) for number, kind in sent.items() if handled[number] != 1] == []
        return True

    eventually("each event is handled once", is_exact, within=30, every=0.5)
    throughout("none is handled again", is_exact, seconds=DISORDER_SECONDS, every=0.5)
    assert set(sent.values()) == KINDS and len(bots.noted("sounds")) == deploys + 1
