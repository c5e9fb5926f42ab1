"""One node, the fake Discord, and bots of any library under `member-agent exec`."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import judge
import pytest
from fakes import BotProcess
from planes import ROOT
from shards import SECRET
from stage import Stage, under_exec
from waiting import eventually

LIBRARY_BOTS = ROOT / "Tests" / "Libraries"
ADAPTERS = ROOT / "clients" / "adapters"
ENVIRONMENTS = ROOT / ".venv" / "libraries"
PYTHON_LIBRARIES = ["discord.py", "py-cord", "disnake", "nextcord", "hikari", "interactions.py"]
GUILDS_A_SHARD = 2
TOKEN = "MTIz.fake"
"""hikari reads an id from the first part."""
ADAPTER_VARIABLES = {"DISCORD_TOKEN": TOKEN, "PYTHONPATH": str(ADAPTERS)}


def interpreter(library: str) -> str:
    if library == "discord.js":
        node = shutil.which("node")
        if not node or subprocess.run([node, "-e", "require.resolve('discord.js')"], timeout=60).returncode:
            pytest.skip("needs discord.js: Tests/Libraries/install-discord-js")
        return node
    return sys.executable if library == "discord.py" else str(ENVIRONMENTS / library / "bin" / "python")


def bot_command(library: str, kind: str = "plain", program: str | Path | None = None) -> list[str]:
    """Runs the echo bot, or another program, with a `plain` or `sharded` client of this library."""
    file = program or ("echo_bot.js" if library == "discord.js" else "echo_bot.py")
    return [interpreter(library), str(LIBRARY_BOTS / file), library, kind]


class Pool(Stage):
    def __init__(self, directory: Path, shard_count: int, max_concurrency: int) -> None:
        self.shard_count = shard_count
        # Discord recommends another number of shards, which no bot may use.
        fake = {"shards": shard_count + 1, "guilds": GUILDS_A_SHARD * shard_count, "max_concurrency": max_concurrency,
                "global_limit": 1000, "token": TOKEN, "strict": True}
        super().__init__(directory, shard_count=shard_count, fake=fake, max_concurrency=max_concurrency, max_seconds=600,
                         move_after=0)

    def start(self, library: str, *, shards: int = 1, wrapper: tuple[str, ...] = (), **environment: str) -> BotProcess:
        environment = ADAPTER_VARIABLES | {"ROLLCALL_HTTP": f"{self.node.host}:{self.node.port}", "SECRET_KEY": SECRET,
                                           "BLOCK": str(self.directory / "block")} | environment
        return self.new_bot(None, name=f"{library}-{len(self.bots)}", prefix=[*under_exec(f"--shards={shards}"), *wrapper],
                            command=bot_command(library, "plain" if shards == 1 else "sharded"), **environment).start()

    def wait_state(self, state: str, close_code: int | None = None) -> None:
        def check() -> bool:
            shown = self.pool()["shard_states"]
            assert [(each["state"], each["close_code"]) for each in shown] == [(state, close_code)] * self.shard_count, shown
            return True
        eventually(f"all shards are {state}", check, within=40, every=0.2)

    def wait_logged(self, text: str) -> None:
        for bot in self.bots:
            eventually(f"{bot.name} says {text!r}", lambda bot=bot: text in bot.log.read_text(), within=40, every=0.2)

    def wait_ready(self) -> None:
        self.wait_logged(f"is ready, with {GUILDS_A_SHARD * self.shard_count // len(self.bots)} guilds")
        self.wait_pool(self.shard_count, within=40)
        self.wait_state("connected")

    def wait_in_line(self) -> None:
        eventually("each shard has a connection without a session", within=30, every=0.2,
                   probe=lambda: not self.fake.control("sessions") and self.fake.control("connections") == self.shard_count)

    def programs(self) -> list[int]:
        """The ids of all processes that became ready, also of former ones."""
        return [int(pid) for bot in self.bots for pid in re.findall(r"Process (\d+) is ready", bot.log.read_text())]

    def signal_programs(self, number: int) -> None:
        assert len(programs := self.programs()) == len(self.bots), "a bot has restarted"
        for pid in programs:
            os.kill(pid, number)

    def end_sessions(self) -> None:
        for shard in range(self.shard_count):
            self.fake.control("op9", shard=shard)

    def count(self, kind: str) -> int:
        return sum(event["event"] == kind for event in self.fake.events())

    def identifies(self) -> int:
        return judge.identifies(self.fake.events())

    @contextlib.contextmanager
    def no_turns(self) -> Iterator[None]:
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.node.process.send_signal(signal.SIGCONT)

    def check_answers(self, identifies: int) -> None:
        """Writes in every guild. Checks all answers and identifies so far, and that no bot has restarted."""
        self.wait_ready()
        for guild in range(GUILDS_A_SHARD * self.shard_count):
            self.fake.control("send", kind="message", guild=guild)
        messages = [event for event in self.fake.events() if event["event"] == "message"]
        sent = Counter(str(message["id"]) for message in messages)

        def answers() -> Counter[str]:
            return Counter(event["content"] for event in self.fake.events() if event["event"] == "reply")
        eventually("every message is answered", lambda: answers() >= sent)
        events = self.fake.events()
        assert answers() == sent
        assert judge.identifies(events) == identifies and judge.wasted(events) == []
        assert judge.smallest_distance(events) >= 5 and judge.overlap_ms(events) == 0
        assert len(self.programs()) == len(self.bots)

    @contextlib.contextmanager
    def timed(self, what: str) -> Iterator[None]:
        begin = time.monotonic()
        yield
        print(f"{what}: all connected after {max(life.begin for life in self.live()) - begin:.1f} s")
