"""discord.py clients whose connections to Discord follow Rollcall's leases."""

from __future__ import annotations

import asyncio
from typing import Any

import discord
import yarl
from discord.ext import commands
from discord.gateway import DiscordWebSocket

from .connection import launching
from .draining import closers
from .lease import Lease
from .runner import Runner
from .task_loops import wait_in_round
from .together import Peers


class Client(discord.AutoShardedClient):
    """A `discord.AutoShardedClient` that runs the shards that Rollcall gives it. Start it with `rollcall_discord.run`.

    The bot lives as long as its process. `shards`, `shard_ids`, `shard_count` and `guilds` change with its leases.
    """

    leases: tuple[Lease, ...] = ()
    """The rights to run its shards, by shard id. A spare has none."""
    lease: Lease
    """The first of `leases`, or the last one that was lost. It is not set before the first shard."""
    shard_count: int
    _rollcall: Runner | None = None
    _rollcall_peers: Peers | None = None

    def beat_details(self) -> dict[str, Any]:
        """What Rollcall's view shows about this bot. You may add `extra`: any JSON of up to 16 KiB."""
        return {"guild_count": len(self.guilds), "latency": self.latency}

    async def start(self, token: str, *, reconnect: bool = True) -> None:
        """Logs in, runs `setup_hook`, and connects. `rollcall_discord.run` calls this once."""
        runner = runner_of(self)
        try:
            await super().start(token, reconnect=reconnect)
        except Exception as error:
            await runner.report_failed_start(error)
            raise

    async def connect(self, *, reconnect: bool = True) -> None:
        """Runs whichever shards this process gets, until the bot is closed."""
        self._reconnect = reconnect
        await runner_of(self).serve()

    async def close(self) -> None:
        """Ends the bot. `rollcall_discord.run` then gives its shards back, and returns."""
        if self._rollcall is None:
            return await super().close()
        if task := asyncio.current_task():
            closers.add(task)
        try:
            await self._rollcall.stop()
            await super().close()
        finally:
            self._rollcall.end()

    async def wait_until_ready(self) -> None:
        """Also waits while the process has no shard. A task loop skips the rounds that it misses here."""
        if not self.is_ready():
            await wait_in_round(super().wait_until_ready, lambda: any(not lease.stands_by for lease in self.leases))

    async def before_identify_hook(self, shard_id: int | None, *, initial: bool = False) -> None:
        """Runs before each identify. The shard waits for its turn afterwards, so an override cannot skip that."""

    async def launch_shard(self, gateway: yarl.URL, shard_id: int, *, initial: bool = False) -> None:
        """Opens a socket, and identifies or resumes. The package calls this for each try."""
        await launching.get().open(gateway)

    def dispatch(self, event: str, /, *args: Any, **kwargs: Any) -> None:
        """Starts the event's handlers, unless another bot handles it in a live resize."""
        if self._rollcall is None or not self._rollcall.table.is_muted:
            super().dispatch(event, *args, **kwargs)

    async def change_presence(self, *, activity: discord.BaseActivity | None = None, status: discord.Status | None = None,
                              shard_id: int | None = None) -> None:
        """Without `shard_id`, this also applies to later connections."""
        if shard_id is None:
            self.activity, self.status = activity, status or discord.Status.online  # type: ignore[assignment]
        await super().change_presence(activity=activity, status=status, shard_id=shard_id)

    def _get_websocket(self, guild_id: int | None = None, *, shard_id: int | None = None) -> DiscordWebSocket:
        if guild_id is None:
            return super()._get_websocket(shard_id=shard_id)
        return runner_of(self).table.websocket(guild_id)  # In a resize, no one `shard_count` fits all guilds.


class Bot(Client, commands.AutoShardedBot):
    """The same for bots with commands: a `commands.AutoShardedBot`."""


def peers(bot: Client) -> Peers:
    """Calls, the leader and the totals of a bot."""
    if not isinstance(bot, Client):
        raise TypeError("peers() takes a rollcall_discord.Bot or a rollcall_discord.Client.")
    bot._rollcall_peers = bot._rollcall_peers or Peers()
    return bot._rollcall_peers


def runner_of(bot: Client) -> Runner:
    if bot._rollcall is None:
        raise RuntimeError("This bot has no shard yet. Start it with `rollcall_discord.run`, not with its own `run`.")
    return bot._rollcall
