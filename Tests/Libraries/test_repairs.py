"""A hung process gets a standby, and finishes or keeps its cluster when it wakes (docs/concepts/repairs.md)."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from crew import Crew
from fakes import BotProcess
from library_pool import ADAPTER_VARIABLES, bot_command
from replies import Replies
from stage import under_exec
from waiting import eventually

LIBRARIES = ["discord.py", "discord.js"]


class Cluster(Crew):
    """One host with one process, and room for a standby. Each shard has one guild."""

    def __init__(self, directory: Path, library: str, shards: int, flags: tuple[str, ...] = ("--processes=auto",)) -> None:
        super().__init__(directory, library, 1, shards, guilds=shards, max_concurrency=1, move_after=3, failover="fast")
        self.fake.control("set", json={"max_concurrency": 1, "global_limit": 10_000, "resumes_after_timeout": 1})
        self.shards, self._block = shards, directory / "block"
        self.add_exec(*flags, "--instance", "host")

    def add_exec(self, *flags: str, wrapper: tuple[str, ...] = ()) -> BotProcess:
        return self.add_bot(prefix=[*under_exec(f"--shards={self.shards}", "--watchdog=2", *flags), *wrapper],
                            command=bot_command(self.library, "sharded"), BLOCK=str(self._block), TOGETHER=str(self.notes),
                            **ADAPTER_VARIABLES)

    def holder(self) -> int:
        """The process that takes calls and leads, once no other has a session."""
        self.wait_pool(self.shards, within=120)
        pid: int = self.wait_all(1)[0]["pid"]
        eventually("it handles signals", lambda: f"Process {pid} is ready" in self.bots[0].log.read_text())
        return pid

    @contextlib.contextmanager
    def blocked(self, pid: int) -> Iterator[None]:
        """Users write from the block on: discord.js repeats a request whose answer it has not read in time."""
        count = self.bots[0].log.read_text().count("Blocked")
        self._block.touch()
        os.kill(pid, signal.SIGUSR2)
        eventually("it is blocked", lambda: self.bots[0].log.read_text().count("Blocked") > count)
        self.fake.control("talk", rate=max(2, self.shards // 2))
        yield
        self._block.unlink()

    def replies(self) -> Replies:
        replies = Replies()
        for event in self.fake.events():
            replies.add(event)
        return replies

    def wait_answers(self, guilds: int) -> None:
        """Until new messages are answered in so many guilds."""
        since = time.monotonic()

        def are_answered() -> bool:
            events = self.fake.events(since)
            sent = {str(each["id"]) for each in events if each["event"] == "message"}
            return len({each["guild"] for each in events if each["event"] == "reply" and each["content"] in sent}) >= guilds
        eventually(f"{guilds} guilds get answers", are_answered, within=150, every=0.2)


def has_ended(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return True
    return False


@pytest.mark.parametrize(("library", "rounds"),
                         [("discord.py", 1), *(pytest.param(each, 2, marks=pytest.mark.long) for each in LIBRARIES)])
def test_a_process_that_wakes_after_its_replacement_finishes(own: Any, tmp_path: Path, library: str, rounds: int) -> None:
    bots: Cluster = own(Cluster(tmp_path / "bots", library, shards=1))
    for _ in range(rounds):
        old = bots.holder()
        with bots.blocked(old):
            bots.wait_answers(1)
            assert bots.wait_all(1)[0]["pid"] != old and not has_ended(old), "the old process must stand aside"
        eventually("the old process exits", lambda old=old: has_ended(old), within=45)
        bots.fake.control("talk", rate=0)
        eventually("every message is answered", lambda: bots.replies().lost() == 0)
        assert bots.replies().doubled() == 0


@pytest.mark.long
@pytest.mark.parametrize("library", LIBRARIES)
def test_a_process_that_wakes_while_its_successor_starts_stays(own: Any, tmp_path: Path, library: str) -> None:
    bots: Cluster = own(Cluster(tmp_path / "bots", library, shards=10))
    old = bots.holder()
    for _ in range(2):
        since = time.monotonic()
        with bots.blocked(old):
            if library == "discord.js":  # It answers nothing until it has all its shards.
                eventually("the successor has three shards", within=150, every=0.2,
                           probe=lambda since=since: sum(life.begin > since for life in bots.live()) >= 3)
            else:
                bots.wait_answers(1)
            assert sum(life.begin > since for life in bots.live()) < bots.shards
        assert bots.holder() == old
        bots.wait_answers(bots.shards)
        bots.fake.control("talk", rate=0)
        eventually("the replies have ended", lambda: not bots.fake.events(time.monotonic() - 3), within=60)
        assert bots.replies().doubled() == 0


@pytest.mark.long
@pytest.mark.parametrize("library", LIBRARIES)
def test_without_processes_a_hung_program_gets_a_standby_at_a_spare(own: Any, tmp_path: Path, library: str) -> None:
    bots: Cluster = own(Cluster(tmp_path / "bots", library, shards=2, flags=()))
    old, sessions, go = bots.holder(), bots.live(), tmp_path / "go"
    script = 'echo "Held $$."; until [ -e "$0" ]; do sleep 0.2; done; exec "$@"'
    spare = bots.add_exec("--instance", "spare", wrapper=("sh", "-c", script, str(go)))

    def wait_standby(number: int) -> int:
        pid = eventually("the spare starts", lambda: re.findall(r"Held (\d+)\.", spare.log.read_text())[number], within=30)
        assert not has_ended(old) and bots.live() == sessions, "the hung program was stopped first"
        return int(pid)

    with bots.blocked(old):
        standby = wait_standby(0)
    eventually("the standby is stopped", lambda: has_ended(standby), within=30)
    bots.wait_answers(2)
    assert bots.holder() == old and bots.live() == sessions
    bots.fake.control("talk", rate=0)
    eventually("every message is answered", lambda: bots.replies().lost() == 0)

    with bots.blocked(old):
        standby = wait_standby(1)
        go.touch()
        bots.wait_answers(2)
    eventually("the old program exits", lambda: has_ended(old), within=45)
    assert bots.wait_all(1)[0]["pid"] == standby and bots.replies().doubled() == 0
