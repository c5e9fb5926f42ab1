"""A standby loses its connection while it loads members."""

from __future__ import annotations

import time

import pytest
from library_pool import PYTHON_LIBRARIES
from moving import Moving
from waiting import eventually

# interactions.py loads members by REST.
LIBRARIES = [library for library in [*PYTHON_LIBRARIES, "discord.js"] if library != "interactions.py"]


@pytest.mark.long
@pytest.mark.parametrize(("library", "way", "guilds"), [
    *((library, way, 8) for library in LIBRARIES for way in ("resume", "identify")),
    ("discord.py", "resume", 120),  # A request waits for the limit of commands, and then finds its socket closed.
])
def test_a_standby_that_reconnects_gets_all_members(own, tmp_path, library, way, guilds):
    bots = own(Moving(tmp_path / "bots", library, 1, 1, 1))
    bots.fake.control("set", json={"members_window_ms": 1000})
    bots.wait_calm(1)
    if guilds > 100:  # Discord's own interval. At the limit of commands, discord.py leaves room for only ten heartbeats.
        bots.fake.control("set", json={"heartbeat_ms": 41_250})
    since = time.monotonic()
    bots.fake.control("set", json={"guilds": guilds, "drop_at_request": 8, "drop_ends_session": way == "identify"})
    assert "Standbys will take over" in bots.command("restart", "--all")
    sessions = [event["event"] for event in bots.fake.events(since) if event["event"] in ("ready", "resumed")]
    assert sessions == ["ready", "resumed" if way == "resume" else "ready"]
    eventually("the standby has counted its members", lambda: bots.noted("members"))
    bots.check_members()
