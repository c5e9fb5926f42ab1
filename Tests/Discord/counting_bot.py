"""The example bot with another event handler.

For each message that it handles, it writes a line into HANDLED: the number, and the seconds since it arrived.
"""

from __future__ import annotations

import asyncio
import os
import time

import discord
import rollcall_discord
from rollcall_discord.events import Window

import discord_bot

arrivals: dict[int, float] = {}
stamp = Window.stamp


def note_arrival(window, name, data, *more):
    if name == "MESSAGE_CREATE":
        arrivals[int(data["id"])] = time.monotonic()
    return stamp(window, name, data, *more)


Window.stamp = note_arrival


class Bot(discord_bot.Bot):
    async def on_message(self, message: discord.Message) -> None:
        waited = time.monotonic() - arrivals[message.id]
        await asyncio.sleep(0.05)
        with open(os.environ["HANDLED"], "a") as handled:
            handled.write(f"{message.content} {waited}\n")


if __name__ == "__main__":
    rollcall_discord.run(Bot)
