"""A bot whose `on_ready` blocks its event loop for BLOCK_SECONDS."""

import os
import time

import discord
import rollcall_discord

bot = rollcall_discord.Client(intents=discord.Intents.default())


@bot.event
async def on_ready():
    print("on_ready")
    time.sleep(float(os.environ["BLOCK_SECONDS"]))


@bot.event
async def on_message(message):
    if not message.author.bot:
        await message.channel.send(message.content)


rollcall_discord.run(bot)
