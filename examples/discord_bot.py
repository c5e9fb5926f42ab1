"""A discord.py bot that runs the shard that Rollcall gives it.

    pip install ./clients/python        # in Rollcall's repository
    DISCORD_TOKEN=... SECRET_KEY=... python discord_bot.py

Start one process for each shard, and a few more as spares. SECRET_KEY is the shard secret of the sidecars.
clients/python/README.md has the other variables.
"""

import logging

import discord
import rollcall_discord


class Bot(rollcall_discord.Client):
    """Your bot. For commands with a prefix, derive it from `rollcall_discord.Bot`."""

    def __init__(self) -> None:
        super().__init__(intents=discord.Intents.default())

    async def on_ready(self) -> None:
        logging.info("Ready, with %d guilds", len(self.guilds))

    async def on_message(self, message: discord.Message) -> None:
        if self.user in message.mentions:
            await message.reply("Hello!")


if __name__ == "__main__":
    rollcall_discord.run(Bot())
