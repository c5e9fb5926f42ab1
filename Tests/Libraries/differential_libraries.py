"""The same few operations in each Python library, for differential_bot.py.

`listen` adds a listener for messages, and returns a function that removes it. `ask` posts a button, and returns a future for
its click. Methods return the library's own awaitables where they can.
"""

from __future__ import annotations

import asyncio
import importlib
import io
import os
import sys
from collections.abc import Callable
from typing import Any

import yarl

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API = f"{FAKE}/api/v10"
Callback = Callable[..., Any]


def guild_of(channel_id: int) -> int:
    """The fake's number of the guild, without the offset that it adds to ids."""
    return (int(channel_id) >> 22) % 10_000


class DiscordPy:
    """Also its forks."""

    isolates_checks = True

    def __init__(self, name: str, is_sharded: bool) -> None:
        self._module = discord = importlib.import_module(name if name in ("disnake", "nextcord") else "discord")
        commands = importlib.import_module(f"{discord.__name__}.ext.commands")
        discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
        discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
        kind = commands.AutoShardedBot if is_sharded else commands.Bot
        self.bot = kind(commands.when_mentioned, intents=discord.Intents.default(), guild_ready_timeout=0.2)

    def run(self, ready: Callback, command: Callback, error: Callback) -> None:
        self._on_error = error

        @self.bot.event
        async def on_ready() -> None:
            ready()

        @self.bot.event
        async def on_interaction(interaction: Any) -> None:
            await command(self.bot.get_channel(interaction.channel_id), interaction)

        @self.bot.event
        async def on_application_command(_: Any) -> None:
            """disnake would answer that it does not know the command."""

        @self.bot.event
        async def on_error(*_: Any) -> None:
            error(sys.exc_info()[1])

        if hasattr(self.bot, "tree"):
            self.bot.tree.on_error = lambda *_: asyncio.sleep(0)  # discord.py would log the same.
        self.bot.run(TOKEN)

    def listen(self, listener: Callback) -> Callback:
        self.bot.add_listener(listener, "on_message")
        return lambda: self.bot.remove_listener(listener, "on_message")

    def channel_of(self, message: Any) -> Any:
        return message.channel

    def is_from_user(self, message: Any) -> bool:
        return not message.author.bot

    def file(self, name: str, content: bytes) -> dict[str, Any]:
        return {"file": self._module.File(io.BytesIO(content), name)}

    def reply(self, interaction: Any, text: str) -> Any:
        return interaction.response.send_message(text)

    def defer(self, interaction: Any) -> Any:
        return interaction.response.defer()

    def edit_reply(self, interaction: Any, text: str) -> Any:
        return (getattr(interaction, "edit_original_response", None) or interaction.edit_original_message)(content=text)

    def follow_up(self, interaction: Any, text: str) -> Any:
        return interaction.followup.send(text)

    def is_answered(self, interaction: Any) -> bool:
        return interaction.response.is_done()

    def wait_for_message(self, check: Callback, seconds: float) -> Any:
        return self.bot.wait_for("message", check=check, timeout=seconds)

    def wait_for_rename(self, channel_id: int) -> Any:
        return self.bot.wait_for("guild_channel_update", check=lambda _, after: after.id == channel_id)

    async def ask(self, channel: Any, guild: int, on_click: Callback) -> Any:
        async def callback(interaction: Any) -> None:
            click.set_result(interaction)
            view.stop()
            on_click()

        async def on_error(*arguments: Any) -> None:
            self._on_error(next(each for each in arguments if isinstance(each, Exception)))

        click, view = asyncio.Future(), self._module.ui.View(timeout=600)
        view.add_item(button := self._module.ui.Button(label="Yes", custom_id=f"button-{guild}"))
        button.callback, view.on_error = callback, on_error
        view.auto_defer = False  # nextcord's own answer would race with the command's.
        await channel.send(view=view)
        return click


class Hikari:
    isolates_checks = True

    def __init__(self) -> None:
        self._module = importlib.import_module("hikari")
        self.bot = self._module.GatewayBot(TOKEN, rest_url=API, banner=None, logs="WARNING")

    def run(self, ready: Callback, command: Callback, error: Callback) -> None:
        @self.bot.listen(self._module.StartedEvent)
        async def on_ready(_: Any) -> None:
            ready()

        @self.bot.listen(self._module.InteractionCreateEvent)
        async def on_interaction(event: Any) -> None:
            await command(self.bot.cache.get_guild_channel(event.interaction.channel_id), event.interaction)

        @self.bot.listen(self._module.ExceptionEvent)
        async def on_error(event: Any) -> None:
            error(event.exception)

        self.bot.run(check_for_updates=False)

    def listen(self, listener: Callback) -> Callback:
        self.bot.subscribe(self._module.GuildMessageCreateEvent, listener)
        return lambda: self.bot.unsubscribe(self._module.GuildMessageCreateEvent, listener)

    def channel_of(self, event: Any) -> Any:
        return event.get_channel()

    def is_from_user(self, event: Any) -> bool:
        return event.is_human

    def file(self, name: str, content: bytes) -> dict[str, Any]:
        return {"attachment": self._module.Bytes(content, name)}

    def reply(self, interaction: Any, text: str) -> Any:
        return interaction.create_initial_response(self._module.ResponseType.MESSAGE_CREATE, text)

    def defer(self, interaction: Any) -> Any:
        return interaction.create_initial_response(self._module.ResponseType.DEFERRED_MESSAGE_CREATE)

    def edit_reply(self, interaction: Any, text: str) -> Any:
        return interaction.edit_initial_response(text)

    def follow_up(self, interaction: Any, text: str) -> Any:
        return interaction.execute(text)

    def is_answered(self, _: Any) -> None:
        """hikari does not keep track."""

    def wait_for_message(self, check: Callback, seconds: float) -> Any:
        return self.bot.wait_for(self._module.GuildMessageCreateEvent, seconds, check)

    async def wait_for_rename(self, channel_id: int) -> Any:
        with self.bot.stream(self._module.GuildChannelUpdateEvent, None).filter(channel_id=channel_id) as stream:
            event = await stream.next()
        return event.old_channel, event.channel

    async def ask(self, channel: Any, guild: int, on_click: Callback) -> Any:
        async def callback(event: Any) -> None:
            if event.interaction.custom_id == name:
                click.set_result(event.interaction)
                self.bot.unsubscribe(kind, callback)
                on_click()

        click, name, kind = asyncio.Future(), f"button-{guild}", self._module.ComponentInteractionCreateEvent
        self.bot.subscribe(kind, callback)
        await channel.send(component=self.bot.rest.build_message_action_row().add_interactive_button(1, name, label="Yes"))
        return click


class InteractionsPy:
    isolates_checks = False
    """A check that throws leaves its waiter waiting, and keeps the event from other waiters."""

    def __init__(self, is_sharded: bool) -> None:
        self._module = interactions = importlib.import_module("interactions")
        interactions.api.http.route.Route.BASE = API
        kind = interactions.AutoShardedClient if is_sharded else interactions.Client
        self.bot = kind(intents=interactions.Intents.GUILDS | interactions.Intents.GUILD_MESSAGES)

    def run(self, ready: Callback, command: Callback, error: Callback) -> None:
        async def on_ready() -> None:
            ready()

        async def ping(context: Any) -> None:
            await command(context.channel, context)

        async def on_error(event: Any) -> None:
            error(event.error)

        self.bot.add_listener(self._module.listen("startup")(on_ready))
        self.bot.add_interaction(slash_command := self._module.slash_command("ping")(ping))
        self.bot._interaction_lookup["ping"] = slash_command  # The fake does not register commands.
        for name in ("error", "command_error", "component_error"):
            self.bot.add_listener(self._module.listen(name, disable_default_listeners=True)(on_error))
        self.bot.start(TOKEN)

    def listen(self, listener: Callback) -> Callback:
        self.bot.add_listener(added := self._module.listen("message_create")(listener))
        return lambda: self.bot.listeners["message_create"].remove(added)

    def channel_of(self, event: Any) -> Any:
        return event.message.channel

    def is_from_user(self, event: Any) -> bool:
        return not event.message.author.bot

    def file(self, name: str, content: bytes) -> dict[str, Any]:
        return {"file": self._module.File(io.BytesIO(content), name)}

    def reply(self, context: Any, text: str) -> Any:
        return context.send(text)

    follow_up = reply

    def defer(self, context: Any) -> Any:
        return context.defer()

    def edit_reply(self, context: Any, text: str) -> Any:
        return context.edit(content=text)

    def is_answered(self, context: Any) -> bool:
        return context.responded or context.deferred

    def wait_for_message(self, check: Callback, seconds: float) -> Any:
        return self.bot.wait_for("message_create", check, seconds)

    async def wait_for_rename(self, channel_id: int) -> Any:
        event = await self.bot.wait_for("channel_update", lambda event: event.after.id == channel_id)
        return event.before, event.after

    async def ask(self, channel: Any, guild: int, on_click: Callback) -> Any:
        async def callback(context: Any) -> None:
            click.set_result(context)
            on_click()

        click, name = asyncio.Future(), f"button-{guild}"
        self.bot.add_component_callback(self._module.component_callback(name)(callback))
        await channel.send(components=self._module.Button(style=1, label="Yes", custom_id=name))
        return click


def library_named(name: str, is_sharded: bool) -> DiscordPy | Hikari | InteractionsPy:
    if name == "hikari":
        return Hikari()
    return InteractionsPy(is_sharded) if name == "interactions.py" else DiscordPy(name, is_sharded)
