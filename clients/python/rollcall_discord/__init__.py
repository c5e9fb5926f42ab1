"""Runs a discord.py bot on the shards that Rollcall gives it.

Create your bot with `Client` or `Bot`, and start it with `run`. With another library than discord.py, use `Sidecar`.
"""

from .client import Bot, Client, peers
from .lease import Lease, now
from .running import run, start
from .sidecar import ShardLost, Sidecar
from .together import CallError, Peers, Result, Totals

__all__ = ["Bot", "CallError", "Client", "Lease", "Peers", "Result", "ShardLost", "Sidecar", "Totals", "now", "peers", "run",
           "start"]
