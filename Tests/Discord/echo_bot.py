"""The bot for trying Rollcall at the fake Discord (README.md). It repeats every message."""

import os

import discord
import rollcall_adapters

bot = discord.AutoShardedClient(intents=discord.Intents.default())
rollcall_adapters.attach(bot)


@bot.event
async def on_message(message: discord.Message) -> None:
    if not message.author.bot:
        await message.channel.send(message.content)


bot.run(os.environ["DISCORD_TOKEN"])
