"""A standby that hangs in a switch costs no message (docs/internals/switching.md).
The story `hangs` checks how long messages wait."""

from __future__ import annotations

import os
import signal
from pathlib import Path
from typing import Any

import pytest
from moving import Moving
from waiting import eventually

pytestmark = pytest.mark.long


def stop_a_ready_standby(bots: Moving) -> None:
    eventually("two standbys are ready", lambda: (bots.pool().get("standbys") or {}).get("ready_shards") == 2, within=90)
    notes = map(str.split, bots.notes.read_text().splitlines())
    os.kill(next(int(words[0]) for words in notes if words[1:] == ["started", "standby"]), signal.SIGSTOP)


@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_no_holder_pauses_for_a_standby_that_has_stopped_answering(own: Any, tmp_path: Path, library: str) -> None:
    bots: Moving = own(Moving(tmp_path / "bots", library, 1, 2, 1))
    bots.wait_calm(2)
    bots.talk(10)
    # The third standby holds up the switch until the first one hangs.
    bots.deploy(f'while [ "$SHARDS" = "[2]" ] && [ ! -e "{tmp_path}/hung" ]; do sleep 0.2; done;')
    bots.command("resize", "3", "--live")
    stop_a_ready_standby(bots)
    (tmp_path / "hung").touch()
    bots.wait_calm(3)
    print(tally := bots.tally())
    assert tally.events > 0 and (tally.lost, tally.doubled) == (0, 0)
    assert len(bots.noted("leaving")) == 2 and bots.noted("started").count("standby") == 4
