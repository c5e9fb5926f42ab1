"""The bot of bench_large.py. It notes each message in the file NOTES, which costs far less than an answer by REST."""

import json
import os
import time

import discord
import rollcall_adapters

notes = os.open(os.environ["NOTES"], os.O_WRONLY | os.O_APPEND)
bot = discord.AutoShardedClient(intents=discord.Intents.default(), shard_ids=json.loads(os.environ["SHARDS"]),
                                shard_count=int(os.environ["SHARD_COUNT"]), max_messages=None)
rollcall_adapters.attach(bot)


@bot.event
async def on_message(message: discord.Message) -> None:
    os.write(notes, json.dumps({"event": "handled", "id": int(message.content), "at": time.monotonic()}).encode() + b"\n")


bot.run(os.environ["LOGIN"])
