"""What the probe may use, and how long it waits."""

from dataclasses import dataclass

IDENTIFIES_MAX = 20
IDENTIFIES_LEFT_MIN = 100
"""Far more than the probe uses, because Discord's count may lag, and one identify too many resets the token."""
GUILDS_MAX = 10
"""A bot in more guilds probably has users."""
ANSWER_SECONDS = 10
LATE_SECONDS = 5
"""How late the adapters allow an event or a pong to be."""
GUILD_SECONDS = 2
"""discord.py's `guild_ready_timeout`."""


@dataclass(frozen=True)
class Waits:
    """In seconds."""

    between_identifies: float = 5.25
    before_identify: float = 60
    before_resume: float = 15
    for_count: float = 30
    for_strays: float = LATE_SECONDS
    """For an event that should not come."""
    between_pings: float = 3


QUICK = Waits(between_identifies=0.2, before_identify=3, before_resume=0.2, for_count=0, for_strays=0.5, between_pings=0)
"""For a fake Discord."""
