"""The example bot for `member-agent exec`. It writes the number of each message that it handles into HANDLED."""

from __future__ import annotations

import os

import discord

import sharded_bot


class Bot(sharded_bot.Bot):
    async def on_message(self, message: discord.Message) -> None:
        with open(os.environ["HANDLED"], "a") as handled:
            handled.write(f"{message.content}\n")


if __name__ == "__main__":
    Bot().run(os.environ["DISCORD_TOKEN"])
