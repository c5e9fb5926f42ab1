"""Runs a discord.py bot on the shards that Rollcall gives it.

Create your bot with `Client` or `Bot`, and start it with `run`. With another library than discord.py, use `Sidecar`.
"""

from .client import Bot, Client
from .lease import Lease, now
from .running import run, start
from .sidecar import ShardLost, Sidecar

__all__ = ["Bot", "Client", "Lease", "ShardLost", "Sidecar", "now", "run", "start"]
