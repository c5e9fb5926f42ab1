"""A fake Discord in its own process, and bots that use it."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import requests

import judge
from planes import ROOT, clean_environment, free_port
from waiting import BUSY, eventually

PROGRAMS = ROOT / "Tests" / "Discord"
DISCORD_BOT = ROOT / "examples" / "discord_bot.py"
PACKAGE = ROOT / "clients" / "python" / "rollcall_discord"
TOKEN = "fake-token"


class Fake:
    """The process of `fake_discord.py` or `strict_discord.py`. `events()` returns its log."""

    def __init__(self, directory: Path, *, host: str = "127.0.0.1", strict: bool = False, broken: Sequence[str] = (),
                 **settings: Any) -> None:
        """`broken` names rules of `deviant_discord.py`."""
        program = PROGRAMS / ("strict_discord.py" if strict else "deviant_discord.py" if broken else "fake_discord.py")
        directory.mkdir(parents=True, exist_ok=True)
        self.log = directory / "discord.jsonl"
        self._events: list[judge.Event] = []
        self._bytes_read, self._reading = 0, threading.Lock()
        self.port = free_port()
        flags = [part for key, value in settings.items() for part in (f"--{key.replace('_', '-')}", str(value))]
        self.errors = directory / "discord.log"
        with self.errors.open("wb") as errors:
            self.process = subprocess.Popen(
                [sys.executable, str(program), "--host", host, "--port", str(self.port),
                 "--log", str(self.log), "--token", TOKEN, *flags], stdout=errors, stderr=errors)
        try:
            eventually("the fake answers", lambda: requests.get(f"{self.url}/gateway", timeout=2).ok)
            if broken:
                self.control("deviate", rules=",".join(broken))
        except BaseException:
            self.close()
            raise

    @property
    def url(self) -> str:
        return self.seen_from("127.0.0.1")

    def seen_from(self, host: str) -> str:
        return f"http://{host}:{self.port}"

    def control(self, act: str, json: Any = None, **query: Any) -> Any:
        answer = requests.post(f"{self.url}/control/{act}", params=query, json=json, timeout=BUSY * 10)
        assert answer.ok, answer.text
        return answer.json()

    def events(self, since: float = 0.0) -> list[judge.Event]:
        """Parses only the new lines, because tests ask many times a second."""
        with self._reading, self.log.open("rb") as log:
            log.seek(self._bytes_read)
            *lines, _incomplete = log.read().split(b"\n")
            self._events += map(json.loads, lines)
            self._bytes_read += sum(len(line) + 1 for line in lines)
            return judge.since(self._events, since)

    def live(self) -> dict[int, judge.Life]:
        return judge.live_at(self.events(), time.monotonic())

    def close(self) -> None:
        self.process.kill()
        self.process.wait(10)


class BotProcess:
    """A process of a bot program that uses the fake. Its environment has the address of its sidecar."""

    def __init__(self, name: str, directory: Path, fake: str, environment: dict[str, str], *,
                 program: Path = DISCORD_BOT, prefix: list[str] | None = None) -> None:
        self.name = name
        self.log = directory / f"{name}.log"
        self.command = [*(prefix or []), sys.executable, str(PROGRAMS / "towards_fake.py"), str(program)]
        self.environment = clean_environment(
            {"FAKE_DISCORD": fake, "DISCORD_TOKEN": TOKEN, "PYTHONUNBUFFERED": "1"} | environment)
        if program.is_relative_to(ROOT / "Tests"):  # The tests' bots extend the examples.
            folders = [self.environment.get("PYTHONPATH"), str(DISCORD_BOT.parent)]
            self.environment["PYTHONPATH"] = os.pathsep.join(filter(None, folders))
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> BotProcess:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, env=self.environment, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, start_new_session=True)
        return self

    def kill(self) -> None:
        """Kills the bot and all processes that it started, as if its host died."""
        if self.process is not None and self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait(10)

    def terminate(self, within: float = 15.0) -> int:
        assert self.process is not None
        self.process.terminate()
        return self.process.wait(BUSY * within)

    def pause(self) -> None:
        assert self.process is not None
        os.killpg(self.process.pid, signal.SIGSTOP)

    def resume(self) -> None:
        assert self.process is not None
        os.killpg(self.process.pid, signal.SIGCONT)

    def tail(self, lines: int = 30) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:]) if self.log.exists() else ""


def handled(directory: Path) -> Counter[int]:
    """How many bots handled each message."""
    return Counter(int(line.split()[0]) for log in directory.glob("handled-*") for line in log.read_text().splitlines())
