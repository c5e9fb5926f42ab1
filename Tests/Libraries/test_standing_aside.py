"""Real libraries follow the lines of a repair (docs/reference/channel.md, Standing aside).
The tests take the place of `exec`."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from fakes import BotProcess, Fake
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from waiting import eventually

pytestmark = pytest.mark.long
BOTH = ["discord.py", "discord.js"]
Line = dict[str, Any]


def now() -> int:
    return round(time.time() * 1000)


def lease(milliseconds: int) -> Line:
    return {"type": "lease", "until": now() + milliseconds, "milliseconds": milliseconds}


class Scripted:
    """The echo bot with two shards. Guild 0 is on shard 0, and guild 1 on shard 1."""

    def __init__(self, directory: Path, library: str, fake: Fake, is_standby: bool) -> None:
        command = bot_command(library, "sharded")
        self.fake, self.notes = fake, directory / "notes"
        self.lines: list[Line] = []
        self._folder = tempfile.TemporaryDirectory()  # The path of a socket must be short.
        self._server = socket.create_server(path := f"{self._folder.name}/channel", family=socket.AF_UNIX)
        threading.Thread(target=self._accept, daemon=True).start()
        self.bot = BotProcess("bot", directory, fake.url, ADAPTER_VARIABLES | {
            "ROLLCALL_EXEC": "1", "ROLLCALL_CHANNEL": path, "SHARDS": "[0,1]", "SHARD_COUNT": "2", "MOVING": str(self.notes),
            "TOGETHER": str(self.notes), "ROLLCALL_STANDBY": "1" if is_standby else ""})
        self.bot.command = command
        self.bot.start()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._read, args=(self._server.accept()[0],), daemon=True).start()

    def _read(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError), connection, connection.makefile() as lines:
            for line in map(json.loads, lines):
                if line["type"] == "hello":
                    self._channel = connection
                    self.tell({"type": "welcome"}, {"type": "clock"}, {"type": "leader", "is_leader": True})
                elif line["type"] == "calls":
                    connection.sendall(b'{"type":"welcome"}\n')
                self.lines.append(line)

    def tell(self, *lines: Line) -> None:
        self._channel.sendall("".join(f"{json.dumps(line)}\n" for line in lines).encode())

    def wait(self, kind: str, count: int = 1, **fields: object) -> list[Line]:
        def found() -> list[Line]:
            lines = [line for line in self.lines if line["type"] == kind and fields.items() <= line.items()]
            return lines if len(lines) >= count else []
        return eventually(f"it says {kind} {fields}", found, within=60)

    def connect(self, *shards: int) -> None:
        for shard in shards:
            self.wait("identify", shard=shard)
            self.tell({"type": "turn", "shard": shard, "until": now() + 60_000})
            eventually("it has a session", lambda shard=shard: len(self.fake.control("sessions")) > shard, within=30)

    @contextlib.contextmanager
    def stopped(self) -> Iterator[None]:
        os.kill(self.bot.process.pid, signal.SIGSTOP)
        yield
        os.kill(self.bot.process.pid, signal.SIGCONT)

    def write(self, guild: int, kind: str = "message") -> int:
        """Returns the event's id. No other reading of the clock falls into its millisecond."""
        time.sleep(0.005)
        self.fake.control("send", kind=kind, guild=guild)
        time.sleep(0.005)
        return [event["id"] for event in self.fake.events() if event["event"] == kind][-1]

    def check_replies(self, *ids: int) -> None:
        def replies() -> list[int]:
            return sorted(int(event["content"]) for event in self.fake.events() if event["event"] == "reply")
        eventually("it has answered", lambda: set(ids) <= set(replies()), within=30)
        assert replies() == sorted(ids)

    def noted(self, *words: str) -> list[str]:
        return [word for word in self.notes.read_text().split() if word in words]

    def logs(self) -> str:
        return self.bot.tail(60)

    def close(self) -> None:
        self.bot.kill()
        self._server.close()
        self._folder.cleanup()


@pytest.fixture
def new_bot(own: Any, tmp_path: Path, library: str) -> Callable[..., Scripted]:
    fake = own(Fake(tmp_path / "discord", shards=2, guilds=4, max_concurrency=2, token=TOKEN, route_limit=100, strict=True))
    return lambda is_standby=False: own(Scripted(tmp_path, library, fake, is_standby))


@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_a_process_sleeps_through_a_comeback_and_then_through_its_replacement(new_bot: Callable[..., Scripted]) -> None:
    (bot := new_bot()).wait("clock")
    bot.connect(0, 1)
    bot.wait("serve")
    bot.tell(lease(1000), {"type": "clock"})
    bot.wait("clock", 2)
    with bot.stopped():
        time.sleep(1)  # The lease lapses.
        own, start = [bot.write(0)], now()
        bot.write(0)
        bot.write(0, "reaction")
        own.append(bot.write(1))
        bot.tell(lease(0), {"type": "skip", "shard": 0, "from": start, "until": now()}, lease(60_000))
        own.append(bot.write(0))
        time.sleep(2)  # The backlog ages.
    bot.check_replies(*own)
    asked_at = now()
    bot.tell({"type": "clock"})
    assert asked_at <= bot.wait("clock", 3)[-1]["time"] <= now() + 1
    assert [len(line["shards"]) for line in bot.wait("serve", 3)] == [2, 0, 2]

    eventually("it leads again", lambda: len(bot.noted("gained")) == 2)
    bot.tell(lease(0), {"type": "clock"})
    bot.wait("clock", 4)
    with bot.stopped():
        bot.fake.control("close", shard=0, code=4000)
        own += [bot.write(0), bot.write(1)]
        bot.tell(*({"type": "skip", "shard": shard, "from": now()} for shard in (0, 1)), {"type": "finish"})
        bot.write(0)
        bot.write(1)
    bot.wait("finished")
    bot.bot.kill()
    bot.check_replies(*own)
    assert bot.noted("gained", "lost", "leaving", "reaction") == ["gained", "lost"] * 2


@pytest.mark.parametrize("library", BOTH)
def test_a_loading_standby_begins_and_closes_with_a_shard_missing(new_bot: Callable[..., Scripted], library: str) -> None:
    (bot := new_bot(is_standby=True)).connect(0)
    bot.tell(*({"type": "begin", "shard": shard, "from": now()} for shard in (0, 1)), {"type": "clock"})
    bot.wait("clock", 2)
    begun_at, first = now(), bot.write(0)
    if library != "discord.js":
        bot.check_replies(first)
    bot.tell({"type": "close", "shards": 2, "limit": 100, "ages": True})
    bot.wait("saved")
    assert bot.wait("closed", shard=1)[0]["parts"][0]["from"] <= begun_at
    bot.tell({"type": "reopen"})
    bot.connect(1)
    bot.check_replies(first, bot.write(1))


@pytest.mark.parametrize("library", ["discord.js"])
def test_the_queue_of_a_library_that_gets_ready_while_aside_passes_the_gate(new_bot: Callable[..., Scripted]) -> None:
    (bot := new_bot()).connect(0)
    first, start = bot.write(0), now()
    bot.write(0)
    bot.write(0, "reaction")
    eventually("the library has the events", lambda: bot.noted("reaction"))
    bot.tell(lease(0))
    bot.connect(1)
    bot.wait("state", state="connected")
    bot.tell(*({"type": "skip", "shard": shard, "from": start} for shard in (0, 1)), {"type": "finish"})
    bot.wait("finished")
    bot.check_replies(first)
