"""A bot that answers each message with its number, so the fake's log shows what users would see.

KIND says how it gets its shard: `package`, `exec`, `plain` (shardman's requests only) or `argus` (plain, with Argus).
While the file FAULT exists, the bot has the fault that it names: `hang`, `crash`, `crash SHARD`, `linger` or `fork`.
`broken`, `unstartable` and `slow start` stand for a new version: they count only when the program starts.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import os
import sys
import time
from pathlib import Path

import discord
import rollcall_discord
from discord.ext import commands

import sharded_bot


def has_fault(name: str) -> bool:
    with contextlib.suppress(FileNotFoundError):
        return Path(os.environ["FAULT"]).read_text() == name
    return False


IS_BROKEN = has_fault("broken")
if has_fault("slow start"):
    time.sleep(3)


@functools.cache
def fork_worker() -> None:
    if os.fork() == 0:
        time.sleep(600)
        os._exit(0)


class Answering:
    async def on_message(self, message: discord.Message) -> None:
        if message.author.bot:
            return
        while has_fault("hang"):
            time.sleep(0.2)
        if IS_BROKEN or has_fault("crash") or message.guild and has_fault(f"crash {message.guild.shard_id}"):
            os._exit(1)
        if has_fault("fork"):
            fork_worker()
        await message.channel.send(message.content)


class PackageBot(Answering, rollcall_discord.Client):
    def __init__(self) -> None:
        super().__init__(intents=discord.Intents.default())

    async def start(self, token: str, *, reconnect: bool = True) -> None:
        try:
            await super().start(token, reconnect=reconnect)
        except discord.ConnectionClosed:
            while has_fault("linger"):  # It keeps its shard after a fatal close code.
                await asyncio.sleep(0.2)
            raise


class ExecBot(Answering, sharded_bot.Bot):
    pass


class PlainBot(Answering, commands.AutoShardedBot):
    pass


async def run_plain(*, with_argus: bool) -> None:
    sidecar = rollcall_discord.Sidecar.from_environment()
    if with_argus:
        sidecar._headers["Rollcall-Cluster"] = os.environ["CLUSTER_ID"]
    async with sidecar:
        lease = await sidecar.connect()
        bot = PlainBot("!", intents=discord.Intents.default(), shard_ids=[lease.shard_id], shard_count=lease.shard_count)
        if with_argus:
            from argus import Argus
            Argus(bot, cluster_id=os.environ["CLUSTER_ID"])
        async with bot:
            running = asyncio.create_task(bot.start(os.environ["DISCORD_TOKEN"]))
            await sidecar.keep(lease)
            running.cancel()


if __name__ == "__main__":
    if has_fault("unstartable"):
        sys.exit("This version cannot start.")
    print("The program has started")
    match os.environ["KIND"]:
        case "package":
            rollcall_discord.run(PackageBot)
        case "exec":
            ExecBot().run(os.environ["DISCORD_TOKEN"])
        case kind:
            asyncio.run(run_plain(with_argus=kind == "argus"))
