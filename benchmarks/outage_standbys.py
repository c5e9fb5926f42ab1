"""The rows of the outage benchmark in which real libraries go through every planned move under `exec`."""

from __future__ import annotations

import contextlib
import sys
from pathlib import Path

import judge
from moving import DEADLINE_SECONDS, Moving

ROWS = {f"standby-{library}": library for library in ("discord.py", "discord.js")}
DESCRIPTION = "two restarts, an evacuation, a rebalance and two doublings, at 200 events a second"


def measure(name: str, directory: Path) -> tuple[list[str], bool]:
    """Returns the cells of the row, and whether it met its goals."""
    with contextlib.redirect_stdout(sys.stderr), contextlib.closing(Moving(directory, ROWS[name], 3, 12, 4)) as bots:
        bots.wait_calm(12)
        before = judge.identifies(bots.fake.events())
        bots.talk(200, "mixed")
        bots.tour()
        tally, identifies = bots.tally(), judge.identifies(bots.fake.events()) - before
    is_met = tally.lost == tally.doubled == 0 and tally.slowest < DEADLINE_SECONDS
    result = (f"{'met' if is_met else 'MISSED'}; {tally.events} messages and interactions; of {tally.reactions} reactions, "
              f"{tally.reactions_lost} lost and {tally.reactions_doubled} doubled")
    slowest = f"{tally.slowest:.1f} ({DEADLINE_SECONDS})"
    return [f"`{name}`", slowest, str(tally.lost), str(tally.doubled), str(identifies), "", result], is_met
