"""This process as a program of `member-agent exec`: its shards, its turns and its notifications (docs/exec.md)."""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import os
import shutil
import socket
import subprocess
import threading
import time

PERMIT_SECONDS = 0.5
"""An identify must follow the exit of `member-agent identify` within this time."""
RETRY_SECONDS = 5
AUTHENTICATION_FAILED = 4004

log = logging.getLogger("rollcall_adapters")


class UsageError(RuntimeError):
    """The bot cannot be attached. The message says what to change."""


def require_unstarted(has_started: object) -> None:
    if has_started:
        raise UsageError("Call attach() before the bot starts.")


class Program:
    def __init__(self) -> None:
        self._environment = dict(os.environ)
        if "ROLLCALL_EXEC" not in self._environment:
            raise UsageError("Start this bot with `member-agent exec -- python bot.py`, which gives it its shards.")
        try:
            self.shard_ids: list[int] = json.loads(self._environment["SHARDS"])
            self.shard_count = int(self._environment["SHARD_COUNT"])
            is_valid = bool(self.shard_ids) and all(shard in range(self.shard_count) for shard in self.shard_ids)
        except (KeyError, TypeError, ValueError):
            is_valid = False
        if not is_valid:
            raise UsageError("SHARDS and SHARD_COUNT are not as `member-agent exec` sets them. Does a .env file set them?")
        if (agent := shutil.which("member-agent")) is None:
            raise UsageError("member-agent is not in PATH. The bot runs it before every identify.")
        self._agent = os.path.abspath(agent)
        self._has_asked = False
        self._watchdog: asyncio.TimerHandle | None = None

    def only_shard(self, bot: object) -> int:
        if len(self.shard_ids) > 1:
            raise UsageError(f"{type(bot).__name__} runs one shard, but this process has {self.shard_ids}. "
                             "Use the library's auto-sharded class, or `member-agent exec` without --shards.")
        return self.shard_ids[0]

    def notify(self, *lines: str) -> None:
        if not (path := self._environment.get("NOTIFY_SOCKET")):
            return
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
                sender.settimeout(1)  # The queue may hold only ten datagrams, and many shards can report at once.
                sender.sendto("\n".join(lines).encode(), "\0" + path[1:] if path.startswith("@") else path)
        except OSError as error:
            log.warning("Cannot report %s to member-agent exec: %s", lines[0], error)

    def on_login_refused(self) -> None:
        self.notify(f"X_DISCONNECTED={AUTHENTICATION_FAILED}")

    def feed_watchdog(self) -> None:
        """Sends a sign of life now, and again for as long as the current event loop runs."""
        if self._watchdog is not None:
            self._watchdog.cancel()
        self.notify("WATCHDOG=1")
        seconds = int(self._environment.get("WATCHDOG_USEC", "10000000")) / 1e6
        self._watchdog = asyncio.get_running_loop().call_later(seconds / 5, self.feed_watchdog)

    async def wait_for_turn(self, shard_id: int) -> None:
        """Returns only when the shard may identify. It never gives up: `exec` ends a program that has lost its shard."""
        while True:
            try:
                permitted_at = await self._ask(shard_id)
            except (OSError, subprocess.CalledProcessError) as error:
                log.error("Shard %d got no turn to identify, and asks again in %d s: %s", shard_id, RETRY_SECONDS, error)
                await asyncio.sleep(RETRY_SECONDS)
                continue
            if time.monotonic() - permitted_at <= PERMIT_SECONDS:
                return
            log.warning("Shard %d missed its turn to identify, because the event loop was blocked", shard_id)

    async def _ask(self, shard_id: int) -> float:
        """Returns when the command exited. A thread notes that time, because the event loop may be blocked then."""
        first = {} if self._has_asked else {"ROLLCALL_FIRST_IDENTIFY": "1"}
        self._has_asked = True
        command = subprocess.Popen([self._agent, "identify", str(shard_id)], env=self._environment | first,
                                   stdin=subprocess.DEVNULL)
        loop = asyncio.get_running_loop()
        exits: asyncio.Queue[float] = asyncio.Queue()

        def wait() -> None:
            command.wait()
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(exits.put_nowait, time.monotonic())

        # Not the loop's executor: many waiting shards would occupy all of its threads, which also resolve names.
        threading.Thread(target=wait, name=f"rollcall-identify-{shard_id}", daemon=True).start()
        try:
            exited_at = await exits.get()
        finally:
            command.kill()
        if command.returncode != 0:
            raise subprocess.CalledProcessError(command.returncode, command.args)
        return exited_at
