"""A discord.py bot with several shards in one process.

    DISCORD_TOKEN=... SECRET_KEY=... member-agent exec --shards 4 -- python sharded_bot.py

SECRET_KEY is the shard secret of the sidecars.
"""

import asyncio
import contextlib
import json
import os
import socket

import discord
from discord.ext import tasks


def notify(*lines: str) -> None:
    """Tells `exec` the state of the bot (docs/exec.md)."""
    if path := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender, contextlib.suppress(OSError):
            sender.settimeout(1)
            sender.sendto("\n".join(lines).encode(), "\0" + path[1:] if path.startswith("@") else path)


class Bot(discord.AutoShardedClient):
    """Your bot. For commands with a prefix, derive it from `commands.AutoShardedBot`."""

    def __init__(self) -> None:
        super().__init__(intents=discord.Intents.default(), shard_ids=json.loads(os.environ["SHARDS"]),
                         shard_count=int(os.environ["SHARD_COUNT"]))
        self.identified: set[int] = set()

    async def setup_hook(self) -> None:
        self.watchdog.start()

    @tasks.loop(seconds=2)
    async def watchdog(self) -> None:
        notify("WATCHDOG=1")

    async def on_shard_connect(self, shard_id: int) -> None:
        notify("READY=1", f"X_SHARD={shard_id}")

    on_shard_resumed = on_shard_connect

    async def on_shard_disconnect(self, shard_id: int) -> None:
        code = self._get_websocket(shard_id=shard_id).socket.close_code  # discord.py has no public way to get it.
        notify(f"X_DISCONNECTED={code or 0}", f"X_SHARD={shard_id}")

    async def before_identify_hook(self, shard_id: int, *, initial: bool = False) -> None:
        """Waits for the shard's turn to identify. `exec` has waited for the first one."""
        if shard_id not in self.identified:
            self.identified.add(shard_id)
            return await super().before_identify_hook(shard_id, initial=initial)
        turn = await asyncio.create_subprocess_exec("member-agent", "identify", str(shard_id))
        try:
            if await turn.wait() != 0:
                raise RuntimeError(f"Shard {shard_id} may not identify")
        finally:
            if turn.returncode is None:
                turn.kill()


if __name__ == "__main__":
    try:
        Bot().run(os.environ["DISCORD_TOKEN"])
    except discord.LoginFailure:
        notify("X_DISCONNECTED=4004")
        raise
