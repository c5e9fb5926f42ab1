"""A bot with voice players in the test's process, and a scripted sidecar that gives it orders."""

from __future__ import annotations

import asyncio
import contextlib

import discord
import rollcall_discord
from discord.ext import commands

from fakes import TOKEN
from test_short_leases import Script, until


class Orders(Script):
    """Adds `headers` to its answers."""

    def __init__(self, handover=None) -> None:
        super().__init__(handover)
        self.headers: dict[str, str] = {}

    async def handle(self, request):
        said = await super().handle(request)
        said.headers.update(self.headers)
        return said

    def order(self, bot, **headers: str) -> None:
        self.headers = {f"Rollcall-{name.title()}": value for name, value in headers.items()}
        bot.lease._changed.set()

    def loading(self) -> list[int | None]:
        """What the beats of a connected bot have said."""
        return [body.get("loading_guilds") for body in self.bodies if body.get("gateway_state") == "connected"]

    @contextlib.asynccontextmanager
    async def running(self, bot, *, hands_over: bool = False, is_ready: bool = True):
        """Gives the task of `start`. At the end it is cancelled, as for SIGTERM."""
        async with self.open() as opened:
            sidecar = rollcall_discord.Sidecar("SECRET", opened.url, hands_over=hands_over)
            task = asyncio.create_task(rollcall_discord.start(bot, TOKEN, sidecar))
            await until(bot.is_ready if is_ready else lambda: bot.shards)
            try:
                yield task
            finally:
                task.cancel()
                await asyncio.wait({task})
                if not task.cancelled():
                    task.result()


class Player(discord.VoiceProtocol):
    """Like a player for Lavalink, it only sends voice states."""

    async def connect(self, **_) -> None:
        await self.channel.guild.change_voice_state(channel=self.channel)

    async def disconnect(self, *, force: bool) -> None:
        await self.channel.guild.change_voice_state(channel=None)
        self.client.story.append(f"left {self.channel.guild.id >> 22}")
        self.cleanup()


class MusicBot(rollcall_discord.Bot):
    def __init__(self, *, members: bool = False, **options) -> None:
        super().__init__("!", intents=discord.Intents.default() | discord.Intents(members=members), **options)
        self.story: list[str] = []
        self.messages: list[int] = []
        self.interaction_count = 0

    async def setup_hook(self) -> None:
        await self.add_cog(Music(self))

    async def on_message(self, message) -> None:
        self.messages.append(int(message.content))

    async def on_interaction(self, interaction) -> None:
        self.interaction_count += 1

    async def join(self, number: int) -> None:
        guild = self.get_guild(number << 22)
        data = {"id": guild.id + 5, "type": 2, "name": "voice", "position": 0, "bitrate": 64_000, "user_limit": 0}
        await discord.VoiceChannel(state=guild._state, guild=guild, data=data).connect(cls=Player)


class Music(commands.Cog):
    def __init__(self, bot: MusicBot) -> None:
        self.bot = bot

    async def cog_unload(self) -> None:
        self.bot.story.append(f"saved {len(self.bot.voice_clients)}")

    @discord.app_commands.command()
    async def ping(self, interaction: discord.Interaction) -> None:
        await interaction.response.send_message("pong")


def seen(fake, kind: str) -> list[dict]:
    return [event for event in fake.events() if event["event"] == kind]
