"""The example bot for `member-agent exec`. It writes the number of each message that it handles into HANDLED."""

from __future__ import annotations

import os

import discord
import rollcall_adapters

import sharded_bot


class Bot(sharded_bot.Bot):
    async def on_message(self, message: discord.Message) -> None:
        with open(os.environ["HANDLED"], "a") as handled:
            handled.write(f"{message.content}\n")


if __name__ == "__main__":
    bot = Bot()
    rollcall_adapters.peers(bot).handle("shards")(lambda _: sorted(bot.shards))
    bot.run(os.environ["DISCORD_TOKEN"])
