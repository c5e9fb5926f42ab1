"""Handlers and a job for echo_bot.py, and as a program a bot of `rollcall_discord` that has them."""

import asyncio
import os
import time


def add(peers, count_guilds):
    def note(text):
        with open(os.environ["TOGETHER"], "a") as log:
            log.write(f"{time.time()} {os.getpid()} {text}\n")

    @peers.handle("who")
    def who(_):
        return {"pid": os.getpid(), "guilds": count_guilds(), "leads": peers.is_leader}

    @peers.handle("fail")
    async def fail(_):
        raise KeyError("on purpose")

    @peers.handle("relay")
    async def relay(call):
        try:
            return await peers.call(call.pop("name"), **call)
        except Exception as error:
            return [error.code, error.missing]

    @peers.handle("crowd")
    async def crowd(count):
        return len(await asyncio.gather(*(peers.call("who") for _ in range(count))))

    @peers.handle("totals")
    async def totals(_):
        found = await peers.totals()
        return [found.guilds, found.shards, found.complete]

    @peers.on_leadership
    def on_leadership(is_leader):
        note("gained" if is_leader else "lost")

    @peers.every(1)
    async def job():
        note("begin")
        await asyncio.sleep(0.5)
        note("end")


if __name__ == "__main__":
    import discord
    import rollcall_discord

    bot = rollcall_discord.Client(intents=discord.Intents.default())
    add(rollcall_discord.peers(bot), lambda: len(bot.guilds))

    @bot.event
    async def on_message(message):
        if not message.author.bot:
            await message.channel.send(message.content)

    rollcall_discord.run(bot)
