"""The bot of test_differential.py: `differential_bot.py LIBRARY plain|sharded`. It has its adapter only with ATTACH.

A user's first event in a guild starts that guild's command in SCRIPT. The bot writes all that it sees to the file NOTES.
"""

from __future__ import annotations

import asyncio
import gc
import json
import os
import sys
import traceback
from collections.abc import Coroutine
from typing import Any

from differential_libraries import guild_of, library_named

SCRIPT = {int(guild): command for guild, command in json.loads(os.environ["SCRIPT"]).items()}
NOTES = open(os.environ["NOTES"], "a", buffering=1)
LONG = 600
borrowed: set[int] = set()
"""The guilds whose commands hold a connection of the pool."""


def note(guild: int, track: str, text: str) -> None:
    NOTES.write(json.dumps([guild, track, text]) + "\n")


def described(value: Any) -> str:
    if not isinstance(value, BaseException):
        return repr(value) if isinstance(value, str | list | bool | None) else type(value).__name__
    stack = [frame.f_code.co_name for frame, _ in traceback.walk_tb(value.__traceback__)
             if frame.f_code.co_filename == __file__]
    return (f"{type(value).__name__} status={getattr(value, 'status', None)} code={getattr(value, 'code', None)} "
            f"cause={type(value.__cause__).__name__} stack={stack} {value}")


class Command:
    """Its public methods are the actions of the script."""

    def __init__(self, guild: int, channel: Any, interaction: Any, trigger: Any) -> None:
        self._guild, self._channel, self._interaction, self._trigger = guild, channel, interaction, trigger
        self._message: Any = None

    async def reply(self) -> Any:
        return await library.reply(self._interaction, "answer")

    async def defer(self) -> Any:
        return await library.defer(self._interaction)

    async def edit_reply(self) -> Any:
        return await library.edit_reply(self._interaction, "edited")

    async def follow_up(self) -> Any:
        return await library.follow_up(self._interaction, "more")

    async def defer_twice_at_once(self) -> list[str]:
        return sorted(map(described, await asyncio.gather(self.defer(), self.defer(), return_exceptions=True)))

    async def reply_in_background(self) -> None:
        await self._in_background(self.reply())

    async def send(self) -> str:
        self._message = await self._channel.send("text")
        return self._message.content

    async def send_with_nonce(self) -> Any:
        return (await self._channel.send("with nonce", nonce=f"chosen-{self._guild}")).nonce

    async def send_file(self) -> Any:
        return await self._channel.send("with file", **library.file("scores.txt", b"1 2 3"))

    async def edit(self) -> str:
        return (await self._message.edit(content="edited")).content

    async def remove(self) -> Any:
        return await self._message.delete()

    async def await_message(self) -> Any:
        return await self._await("message", library.wait_for_message(self._is_from_user, LONG))

    async def await_in_vain(self) -> Any:
        return await library.wait_for_message(self._is_from_user, 0.01)

    async def await_in_background(self) -> None:
        await self._in_background(self.await_message())

    async def await_rename(self) -> list[bool]:
        before, after = await self._await("channel_update", library.wait_for_rename(self._channel.id))
        return [before.name == "general", after.name == "general"]

    async def await_click(self) -> None:
        self._interaction = await self._await("button", await library.ask(self._channel, self._guild, lambda: None))

    async def listen_once(self, crashes: bool = False) -> None:
        async def listener(message: Any) -> None:
            if self._is_from_user(message):
                note(self._guild, "added listener", "message")
                remove()
                heard.set()
                if crashes:
                    self._crash()

        heard, remove = asyncio.Event(), library.listen(listener)
        await self._await("message", heard.wait())

    async def crash(self) -> None:
        self._crash()

    async def crash_in_background(self) -> None:
        await self._in_background(self.crash())

    async def crash_in_listener(self) -> None:
        await self.listen_once(crashes=True)

    async def crash_in_check(self) -> None:
        if library.isolates_checks:
            await self._await("message", library.wait_for_message(lambda it: self._is_from_user(it) and self._crash(), LONG))

    async def crash_in_collector(self) -> None:
        await self._await("button", await library.ask(self._channel, self._guild, self._crash))

    async def reload_listeners(self) -> None:
        global remove_listener
        remove_listener()
        remove_listener = library.listen(on_message)

    async def count_connections(self) -> str:
        gc.collect()  # asyncio reports the error of a forgotten task when it frees the task.
        return f"{len(borrowed) - 1} not returned"

    def _crash(self) -> None:
        raise blamed(ValueError("on purpose"), self._guild)

    def _is_from_user(self, message: Any) -> bool:
        is_new = message is not self._trigger  # interactions.py runs waiters after listeners.
        return is_new and guild_of(library.channel_of(message).id) == self._guild and library.is_from_user(message)

    async def _await(self, kind: str, waiter: Any) -> Any:
        """Asks the test for an event, once the waiter is registered."""
        asyncio.get_running_loop().call_soon(note, self._guild, "awaits", kind)
        return await waiter

    async def _in_background(self, work: Coroutine[Any, Any, Any]) -> None:
        """Nothing retrieves the task's error."""
        await asyncio.wait([asyncio.create_task(work, name=str(self._guild))])


def blamed(error: Any, guild: int) -> Any:
    error.guild = guild
    return error


async def run_command(channel: Any, interaction: Any = None, message: Any = None) -> None:
    if not (script := SCRIPT.pop(guild := guild_of(channel.id), None)):
        return
    command = Command(guild, channel, interaction, message)
    borrowed.add(guild)
    try:
        for action in script["actions"].split():
            try:
                note(guild, "command", f"{action} returns {described(await getattr(command, action)())}")
            except Exception as error:
                note(guild, "command", f"{action} throws {described(blamed(error, guild))}")
                if not script["catches"]:
                    raise
            if interaction:
                note(guild, "command", f"answered: {library.is_answered(interaction)}")
    finally:
        borrowed.remove(guild)
        note(guild, "command", "finally")


async def on_message(message: Any) -> None:
    channel = library.channel_of(message)
    if guild_of(channel.id) == 0:
        if library.is_from_user(message):
            await channel.send("hello")
    elif library.is_from_user(message):
        note(guild_of(channel.id), "listener", "message")
        await run_command(channel, message=message)
    elif SCRIPT:  # The test does not wait for the last command's echo.
        note(guild_of(channel.id), "echo", "message")


def on_error(error: BaseException) -> None:
    note(getattr(error, "guild", 0), "unhandled in the library", described(error))


def on_loop_error(_: object, context: dict[str, Any]) -> None:
    name = task.get_name() if isinstance(task := context.get("future"), asyncio.Task) else ""
    guild = int(name) if name.isdecimal() else getattr(context.get("exception"), "guild", 0)
    note(guild, "unhandled in the loop", described(context.get("exception", context["message"])))


def on_ready() -> None:
    asyncio.get_running_loop().set_exception_handler(on_loop_error)
    note(0, "command", "ready")


library = library_named(sys.argv[1], is_sharded=sys.argv[2] == "sharded")
if os.environ["ATTACH"]:
    import rollcall_adapters

    rollcall_adapters.attach(library.bot)
remove_listener = library.listen(on_message)
library.run(on_ready, run_command, on_error)
