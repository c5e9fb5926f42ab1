"""Two discord.js processes that call `broadcastEval` while operators move them (docs/bots/client-shard.md)."""

from __future__ import annotations

import json
import shlex
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from library_pool import bot_command
from moving import Moving
from planes import ROOT


class Ordering(Moving):
    def __init__(self, directory: Path, hosts: int, checkout: Path = ROOT, shards_each: int = 2) -> None:
        # With the usual profile of tests, nodes on a busy machine call each other dead.
        super().__init__(directory, "discord.js", hosts, 2 * shards_each, shards_each, command=self.version_of(checkout),
                         profile="lan")
        self.guilds = 8 * self.count
        self.wait_calm(self.count)
        self.wait_all(2)

    @staticmethod
    def version_of(checkout: Path) -> str:
        command = bot_command("discord.js", program="ordering_bot.js")
        return shlex.join(["exec", "env", f"ADAPTER={checkout}/clients/discord.js", *command])

    def order_during(self, *command: str, host: int = 0) -> None:
        """Each broadcast must succeed, and count every guild once."""
        with ThreadPoolExecutor(32) as threads:
            action = threads.submit(self.command, *command, host=host)
            calls = []
            while not action.done():
                calls.append(threads.submit(self.ask, "order", str(time.monotonic_ns()), guild=str(len(calls) % 8 << 22),
                                            timeout=25))
                time.sleep(0.05)
        assert "will stop" not in action.result()
        for answer in (call.result() for call in calls):
            assert answer["complete"] and answer["results"][0]["value"] == self.guilds, (command, answer)
        print(*command, len(calls), "calls")

    def send_orders_again(self) -> None:
        """Sends the last recorded orders with only the shard secret."""
        for signed in self.noted("sent")[-300:]:
            assert self.ask("rollcall:shard", json.loads(bytes.fromhex(signed)))["results"]

    def check_each_ran_once(self) -> None:
        guilds: Counter[str] = Counter()
        for tag, count in (run.split(":") for run in self.noted("ran")):
            guilds[tag] += int(count)
        assert set(guilds.values()) == {self.guilds}
