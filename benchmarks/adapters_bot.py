"""The bot of bench_adapters.py. It counts messages, prints their number after `?`, and answers each `!`."""

import os

import discord
import rollcall_adapters

bot = discord.AutoShardedClient(intents=discord.Intents.all(), shard_count=1)
if "ROLLCALL_EXEC" in os.environ:
    rollcall_adapters.attach(bot)
count = 0


@bot.event
async def on_ready() -> None:
    print(f"Process {os.getpid()} is ready")


@bot.event
async def on_message(message: discord.Message) -> None:
    global count
    count += not message.author.bot
    if message.content.startswith("!"):
        await message.channel.send("pong")
    elif message.content.startswith("?"):
        print(f"Counted {count} messages")


bot.run(os.environ["DISCORD_TOKEN"])
