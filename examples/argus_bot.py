"""A discord.py bot that shows up in Rollcall's view, by argus-dpy.

    pip install argus-dpy
    DISCORD_TOKEN=... ARGUS_CLUSTER_ID=asia-0 ARGUS_FLEET_GROUP=asia \\
        ARGUS_FLEET_URL=http://127.0.0.1:9190 ARGUS_FLEET_TOKEN=... python argus_bot.py

Give each process an ARGUS_CLUSTER_ID of its own, and always the same: then it keeps its number. discord_bot.py is a bot
that gets its shard from Rollcall.
"""

from __future__ import annotations

import os

import discord
from argus import Argus
from discord.ext import commands

bot = commands.AutoShardedBot(command_prefix="!", intents=discord.Intents.default())
# Argus reads the ARGUS_ variables itself. CLUSTER_ID is optional, and overrides ARGUS_CLUSTER_ID.
Argus(bot, cluster_id=os.environ.get("CLUSTER_ID") or None)
bot.run(os.environ["DISCORD_TOKEN"])
