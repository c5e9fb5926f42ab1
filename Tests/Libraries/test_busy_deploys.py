"""Deploys cost a busy bot nothing. ROLLCALL_DEPLOYS sets their number."""

from __future__ import annotations

import os
import shlex
from pathlib import Path

import pytest
from library_pool import PYTHON_LIBRARIES, bot_command
from moving import Moving
from waiting import eventually

pytestmark = pytest.mark.long
MAIN = ["discord.py", "discord.js"]


def program(library: str) -> Path:
    return Path("busy_bot.js" if library == "discord.js" else "busy_bot.py")


@pytest.fixture
def bots(own, tmp_path, library) -> Moving:
    command = shlex.join(["exec", *bot_command(library, program=program(library))])
    bots = own(Moving(tmp_path / "bots", library, 1, 2, 2, command=command))
    bots.wait_calm(2)
    bots.talk(14, "mixed")
    return bots


def check_exact(bots: Moving, record_property) -> None:
    def ids(kind: str) -> list[int]:
        return sorted(event["id"] for event in bots.fake.events() if event["event"] == kind)

    record_property("tally", str(tally := bots.tally()))
    assert (tally.lost, tally.doubled, tally.reactions_lost, tally.reactions_doubled) == (0, 0, 0, 0)
    eventually("each command is followed up once", lambda: ids("followed_up") == ids("interaction"))
    assert bots.value("count") == tally.events + tally.reactions > 50
    assert not bots.noted("early")


@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_deploys_in_a_row_lose_and_double_nothing(bots, library, record_property):
    deploys = int(os.environ.get("ROLLCALL_DEPLOYS", 20 if library in MAIN else 2))
    for _ in range(deploys):
        assert "Standbys will take over" in bots.command("restart", "--all", "--soak", "1s")
    assert len(bots.noted("restoring")) == deploys
    check_exact(bots, record_property)


@pytest.mark.parametrize("library", MAIN)
def test_the_old_process_goes_on_if_its_standby_dies_while_restoring(bots, library, record_property):
    bots.deploy("CRASH=1", program(library))
    bots.command("restart", "--all", code=1)
    assert len(bots.noted("restoring")) == 1
    bots.deploy(program=program(library))
    assert "Standbys will take over" in bots.command("restart", "--all", "--soak", "1s")
    check_exact(bots, record_property)
