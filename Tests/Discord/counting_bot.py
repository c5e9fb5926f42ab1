"""The example bot with another event handler. It writes the number of each message that it handles into HANDLED, and the time."""

from __future__ import annotations

import asyncio
import os
import time

import discord
import rollcall_discord

import discord_bot


class Bot(discord_bot.Bot):
    async def on_message(self, message: discord.Message) -> None:
        at = time.monotonic()
        await asyncio.sleep(0.05)
        with open(os.environ["HANDLED"], "a") as handled:
            handled.write(f"{message.content} {at}\n")


if __name__ == "__main__":
    rollcall_discord.run(Bot)
