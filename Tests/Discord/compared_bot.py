"""Answers each message with its text and defers each command, under `exec` or with the fixed shards in SHARDS.

The file START_SECONDS says how long it takes until it logs in.
"""

import json
import os
import time
from pathlib import Path

import discord
import rollcall_adapters

bot = discord.AutoShardedClient(intents=discord.Intents.default(), shard_ids=json.loads(os.environ["SHARDS"]),
                                shard_count=int(os.environ["SHARD_COUNT"]))
if "ROLLCALL_EXEC" in os.environ:
    rollcall_adapters.attach(bot)


@bot.event
async def on_message(message):
    if not message.author.bot:
        await message.channel.send(message.content)


@bot.event
async def on_interaction(interaction):
    await interaction.response.defer()


print(f"Process {os.getpid()} has started")
time.sleep(float(Path(os.environ["START_SECONDS"]).read_text()))
bot.run(os.environ["LOGIN"])
