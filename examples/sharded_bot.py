"""A discord.py bot with several shards in one process. docs/bots/libraries.md has the other libraries.

    pip install discord.py ./clients/adapters        # in Rollcall's repository
    DISCORD_TOKEN=... SECRET_KEY=... member-agent exec --shards 4 -- python sharded_bot.py

SECRET_KEY is the shard secret of the sidecars.
"""

import os

import discord
import rollcall_adapters


class Bot(discord.AutoShardedClient):
    """Your bot. For commands with a prefix, derive it from `commands.AutoShardedBot`."""

    def __init__(self) -> None:
        super().__init__(intents=discord.Intents.default())
        rollcall_adapters.attach(self)


if __name__ == "__main__":
    Bot().run(os.environ["DISCORD_TOKEN"])
