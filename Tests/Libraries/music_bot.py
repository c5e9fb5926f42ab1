"""The recipe of docs/bots/voice.md with Wavelink. A message starts a player, and STORE is the folder for the saved ones.

The file STORE/fault makes a new process `fail` its commands, or `crash` at the first.
"""

import asyncio
import json
import os
from pathlib import Path
from typing import Any

import discord
import rollcall_adapters
import wavelink
import yarl

FAKE, STORE = os.environ["FAKE_DISCORD"], Path(os.environ["STORE"])
FAULT = (STORE / "fault").read_text() if (STORE / "fault").exists() else ""
INFO = {"identifier": "song", "title": "song", "author": "band", "sourceName": "local", "length": 3_600_000, "position": 0,
        "isSeekable": True, "isStream": False}

discord.http.Route.BASE = f"{FAKE}/api/v10"
discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(f"{FAKE}/gateway-socket").with_scheme("ws")
bot = discord.AutoShardedClient(intents=discord.Intents.default())
rollcall_adapters.attach(bot)
others = rollcall_adapters.peers(bot)


async def play(channel: Any, track: dict[str, Any], position: int) -> None:
    player = channel.guild.voice_client or await channel.connect(cls=wavelink.Player)
    await player.play(wavelink.Playable(track), start=position)


@bot.event
async def setup_hook() -> None:
    await wavelink.Pool.connect(nodes=[wavelink.Node(uri=FAKE, password="fake")], client=bot)


@bot.event
async def on_message(message: Any) -> None:
    track = {"encoded": f"song-{message.guild.id}", "info": INFO, "pluginInfo": {}}
    await play(message.guild.voice_channels[0], track, 60_000)


@bot.event
async def on_interaction(interaction: Any) -> None:
    if FAULT == "crash":
        os._exit(1)
    if not FAULT:
        await interaction.response.defer()


@others.before_switch
async def save_players() -> None:
    for player in bot.voice_clients:
        if player.current:
            saved = [player.channel.id, player.current.raw_data, player.position]
            (STORE / str(player.guild.id)).write_text(json.dumps(saved))


@others.after_switch
async def restore_players() -> None:
    async def restore(guild: discord.Guild) -> None:
        if (file := STORE / str(guild.id)).exists():
            channel, track, position = json.loads(file.read_text())
            file.unlink()
            await play(guild.get_channel(channel), track, position)

    await asyncio.gather(*map(restore, bot.guilds))


bot.run(os.environ["DISCORD_TOKEN"])
