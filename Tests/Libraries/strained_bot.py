"""Answers each message with its text, after it has blocked for BLOCK_SECONDS. SIGUSR2 makes it leak 200 MiB."""

import os
import signal
import time

import discord
import rollcall_adapters
import yarl

fake = yarl.URL(os.environ["FAKE_DISCORD"])
discord.http.Route.BASE = str(fake / "api/v10")
discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = fake.with_scheme("ws") / "gateway-socket"
bot = discord.AutoShardedClient(intents=discord.Intents.default())
rollcall_adapters.attach(bot)


@bot.event
async def on_message(message):
    if not message.author.bot:
        time.sleep(float(os.environ["BLOCK_SECONDS"]))
        await message.channel.send(message.content)


leak = []
signal.signal(signal.SIGUSR2, lambda *_: leak.append(b"x" * (200 << 20)))
with open(os.environ["MOVING"], "a") as notes:
    print(os.getpid(), "started", os.getpid(), file=notes)
bot.run(os.environ["DISCORD_TOKEN"])
