"""What users do: messages, direct messages, slash commands, joining a guild, and adding or removing the bot."""

from __future__ import annotations

import asyncio
import time
from itertools import count
from typing import Any

from .busy_guilds import BusyGuilds
from .objects import (direct_message_object, guild_create_object, interaction_object, member_object, message_object,
                      thread_object)
from .protocol import DIRECT_MESSAGES, GUILD_MEMBERS, GUILD_MESSAGES, GUILDS
from .state import Interaction, State
from .updates import UPDATES, update

ALL_KINDS = ("message", "reaction", "interaction", *UPDATES)


def filled_in(part: dict[str, Any], text: str) -> dict[str, Any]:
    """A row, a label or a text field of a form, as a user submits it."""
    common = {"type": part["type"], "id": part.get("id") or 1}
    if "components" in part:
        return common | {"components": [filled_in(each, text) for each in part["components"]]}
    if "component" in part:
        return common | {"component": filled_in(part["component"], text)}
    return common | {"custom_id": part["custom_id"], "value": text}


class Traffic:
    """Numbers each event, logs it under its kind, and sends it to every session with its guild and its intent."""

    def __init__(self, state: State) -> None:
        self.state = state
        self.numbers = count(1)
        self.busy_guilds = BusyGuilds()
        self.talking: asyncio.Task[None] | None = None

    def set_rate(self, rate: float, kind: str) -> None:
        if self.talking is not None:
            self.talking.cancel()
        self.talking = asyncio.create_task(self.talk(rate, kind)) if rate > 0 else None

    async def talk(self, rate: float, kind: str) -> None:
        begin = time.monotonic()
        for sent in count():
            await asyncio.sleep(begin + sent / rate - time.monotonic())
            await self.send(kind)

    async def send(self, kind: str, guild: int | None = None, custom_id: str | None = None) -> None:
        """Without `guild`, the guilds take turns. Nothing comes from a guild that the bot has left."""
        number = next(self.numbers)
        if guild is None:
            guild = number % max(self.state.settings.guilds, 1)
        if kind == "all":  # Each guild gets the next kind at its next turn, whatever the number of guilds.
            kind = ALL_KINDS[sum(divmod(number, max(self.state.settings.guilds, 1))) % len(ALL_KINDS)]
        elif kind == "busy":
            kind = self.busy_guilds.next_kind(guild)
        match kind:
            case "message":
                event, intent, data = "MESSAGE_CREATE", GUILD_MESSAGES, message_object(guild, number)
            case "thread_message":
                event, intent = "MESSAGE_CREATE", GUILD_MESSAGES
                data = message_object(guild, number) | {"channel_id": thread_object(guild)["id"]}
            case "reaction" | "reaction_to_bot":
                event, intent = "MESSAGE_REACTION_ADD", 1 << 10
                data = {"guild_id": str(guild << 22), "channel_id": str((guild << 22) + 1), "message_id": str(number),
                        "user_id": "7", "emoji": {"id": None, "name": "+"}, "burst": False, "type": 0}
                if kind == "reaction_to_bot":
                    member = member_object(1)
                    data |= {"message_id": self.state.last_replies[guild], "member": member, "user_id": member["user"]["id"]}
            case "direct_message":
                event, intent, data, guild = "MESSAGE_CREATE", DIRECT_MESSAGES, direct_message_object(number), None
            case "member":
                event, intent = "GUILD_MEMBER_ADD", GUILD_MEMBERS
                data = member_object(self.state.settings.members + number) | {"guild_id": str(guild << 22)}
            case "interaction" | "button" | "form":
                event, intent, data = "INTERACTION_CREATE", 0, interaction_object(guild, number)
                self.state.interactions[data["token"]] = Interaction(number, guild)
                if kind == "button":
                    message = self.state.messages_by_button.get(custom_id or "", self.state.message_with_button)
                    custom_id = custom_id or message["components"][0]["components"][0]["custom_id"]
                    data |= {"type": 3, "message": message, "data": {"component_type": 2, "id": 2, "custom_id": custom_id}}
                elif kind == "form":
                    rows = [filled_in(row, str(number)) for row in self.state.form.get("components", ())]
                    data |= {"type": 5, "data": {"custom_id": custom_id or self.state.form["custom_id"], "components": rows}}
            case "presence" | "typing" | "nickname" | "embed_edit":
                event, intent, data = self.busy_guilds.event(kind, guild, number)
            case _:
                event, intent, data = update(kind, guild, number)
        if event == "MESSAGE_CREATE":
            data["content"] = self.state.settings.message_prefix + data["content"]
        if guild not in self.state.left_guilds:
            await self.deliver(kind, number, guild, event, intent, data)

    async def join(self, guild: int) -> None:
        """Adds the bot to a guild: the next new one, or one that it has left."""
        settings = self.state.settings
        if guild == settings.guilds:
            settings.guilds += 1
        else:
            self.state.left_guilds.remove(guild)
        data = guild_create_object(guild, settings.members)
        await self.deliver("join", next(self.numbers), guild, "GUILD_CREATE", GUILDS, data)

    async def leave(self, guild: int) -> None:
        self.state.left_guilds.add(guild)
        await self.deliver("leave", next(self.numbers), guild, "GUILD_DELETE", GUILDS, {"id": str(guild << 22)})

    async def deliver(self, kind: str, number: int, guild: int | None, event: str, intent: int, data: Any) -> None:
        await self.state.publish(guild, event, intent, data, kind, number)
