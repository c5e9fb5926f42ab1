"""At each message, it calls all processes 300 times. Their handlers wait for `rollcall:open`, and then make a call too."""

import asyncio
import os

import discord
import yarl
from rollcall_adapters import attach, peers

discord.http.Route.BASE = f"{os.environ['FAKE_DISCORD']}/api/v10"
discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(os.environ["FAKE_DISCORD"]).with_scheme("ws") / "gateway-socket"
bot = attach(discord.AutoShardedClient(intents=discord.Intents.default()))
others, opened, runs = peers(bot), asyncio.Event(), []
others.handle("who")(lambda _: {"leads": others.is_leader, "runs": len(runs)})
others.handle("rollcall:open")(lambda _: opened.set())


@others.handle("look_up")
async def look_up(_):
    runs.append(None)
    if len(runs) == 512:
        print("Held 512", flush=True)
    await opened.wait()
    await others.call("who", shard=0, timeout=100)


@bot.event
async def on_message(_):
    outcomes = await asyncio.gather(*(others.call("look_up", timeout=100) for _ in range(300)), return_exceptions=True)
    print("Failed", sum(isinstance(each, Exception) for each in outcomes), flush=True)


bot.run(os.environ["DISCORD_TOKEN"])
