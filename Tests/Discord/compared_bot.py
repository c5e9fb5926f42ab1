"""Answers each message with its text, under `exec` or with the fixed shards in SHARDS.

Its token is in LOGIN, where `exec` does not look for one.
"""

import json
import os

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


print(f"Process {os.getpid()} has started")
bot.run(os.environ["LOGIN"])
