"""A bad version stops its own deploy, and the old process answers again (docs/operating/deploying.md)."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count, pairwise, product
from pathlib import Path
from threading import Event
from typing import Any

import judge
import pytest
from goals import goal
from library_pool import PYTHON_LIBRARIES, bot_command
from moving import Moving
from waiting import eventually

pytestmark = pytest.mark.goals
long = pytest.mark.long
KINDS = ("interaction", "message")
VERDICTS = {"crash": "has ended", "hang": "hangs",
            "fail": r"has failed (\d+) of \1 commands, against \d+ of [1-9]\d* for the old version"}
GOAL_SECONDS = {"crash": 5, "hang": 60, "fail": 20}


def version(library: str, fault: str = "") -> str:
    program = "canary_bot.js" if library == "discord.js" else "canary_bot.py"
    return f"FAULT={fault} exec {' '.join(bot_command(library, 'sharded', program))}"


class Bots(Moving):
    """Cluster 0 is the canary."""

    def __init__(self, directory: Path, library: str, hosts: int, clusters: int, shards_each: int) -> None:
        self.clusters, self.shards_each = clusters, shards_each
        super().__init__(directory, library, hosts, clusters * shards_each, shards_each, command=version(library),
                         profile="lan")

    @contextmanager
    def users(self) -> Iterator[None]:
        """Each cluster gets two commands and two messages a second."""
        def write() -> None:
            for turn in count():
                guilds = range(turn % self.shards_each, self.count, self.shards_each)
                self.fake.control("send_all", json=list(product(KINDS, guilds)))
                if done.wait(0.5 - time.monotonic() % 0.5):
                    return

        done = Event()
        with ThreadPoolExecutor(1) as threads:
            writing = threads.submit(write)
            try:
                yield
            finally:
                done.set()
                writing.result()

    def notes_of(self, word: str) -> list[tuple[str, str]]:
        return [(pid, value) for pid, kind, value in map(str.split, self.notes.read_text().splitlines()) if kind == word]

    def hooks(self, process: str) -> list[str]:
        return [hook for pid, hook in self.notes_of("hook") if pid == process]

    def sent(self, since: float, cluster: int) -> set[int]:
        return {event["id"] for event in self.fake.events(since)
                if event["event"] in KINDS and event["guild"] // self.shards_each == cluster}

    def answers(self, since: float, cluster: int) -> list[dict[str, Any]]:
        sent = self.sent(since, cluster)
        return [event for event in self.fake.events(since) if event["event"] == "acknowledged" and event["id"] in sent]

    def processes(self, commands: int = 1) -> list[str]:
        """Waits until each cluster has answered so many new commands, and returns the process that has answered them."""
        def process(cluster: int) -> str:
            eventually("it answers", lambda: len(self.answers(since, cluster)) >= commands, within=60, every=0.5)
            numbers = {str(event["id"]) for event in self.answers(since, cluster)}
            (pid,) = {pid for pid, number in self.notes_of("handled") if number in numbers}
            return pid

        since = time.monotonic()
        return [process(cluster) for cluster in range(self.clusters)]

    def check_handled(self, since: float, whole: range) -> None:
        """No event was handled twice, and these clusters have lost none."""
        def check() -> bool:
            assert not sent - set(map(int, self.noted("handled")))
            return True

        sent = {number for cluster in whole for number in self.sent(since, cluster)}
        eventually("all events are handled", check, within=20, every=0.5)
        assert [number for number, times in Counter(self.noted("handled")).items() if times > 1] == []

    def deploy_bad_version(self, fault: str) -> None:
        since = time.monotonic()
        old = self.processes(commands=20 if fault == "fail" else 1)  # The verdict needs a baseline.
        hooks = self.hooks(old[0])
        self.version.write_text(version(self.library, fault))
        said = self.command("restart", "--all", code=1)
        assert self.processes(commands=self.shards_each) == old
        gaps = [later["at"] - earlier["at"] for earlier, later in pairwise(self.answers(since, 0))]
        goal("seconds without an answer", max(gaps), at_most=GOAL_SECONDS[fault])

        assert f"Stopped after 0 of {self.clusters} cluster" in said
        assert re.search(rf"The new process of \S+ #\d+ {VERDICTS[fault]}", said)
        assert re.search(r"The old process runs \S+ #\d+ again\. The bad code is still on the disks", said)
        if fault != "hang":
            assert "a renamed column" in said and re.search("in look_up|at lookUp", said)
        assert judge.identifies(self.fake.events(since)) == self.shards_each, "only the new process identifies"
        new = [pid for pid, hook in self.notes_of("hook") if hook == "ready"][-1]
        assert self.hooks(old[0]) == [*hooks, "saved", "restored"]
        assert self.hooks(new) == ["ready", "restored", *(["saved"] if fault == "fail" else [])]
        self.wait_calm(self.count)
        self.check_handled(since, range(0 if fault == "fail" else 1, self.clusters))

    def deploy_good_version(self) -> float:
        """Returns the command's duration."""
        old, since = self.processes(), time.monotonic()
        self.version.write_text(version(self.library))
        self.command("restart", "--all")
        seconds = time.monotonic() - since
        assert not set(self.processes()) & set(old)
        self.wait_calm(self.count)
        self.check_handled(since, range(self.clusters))
        return seconds


Start = Callable[..., Bots]


@pytest.fixture
def start(own: Any, tmp_path: Path) -> Start:
    def make(library: str, hosts: int = 1, clusters: int = 1, shards_each: int = 1) -> Bots:
        bots: Bots = own(Bots(tmp_path / "bots", library, hosts, clusters, shards_each))
        bots.wait_calm(bots.count)
        eventually("there is room", lambda: "Standbys would take over" in bots.command("restart", "--all", "--dry-run"),
                   within=30, every=1)
        return bots
    return make


def test_the_old_process_answers_again_after_a_crash(start: Start) -> None:
    bots = start("discord.py")
    with bots.users():
        bots.deploy_bad_version("crash")


@long
@pytest.mark.parametrize(("hosts", "clusters", "shards_each"), [(3, 3, 1), (1, 2, 16)])
@pytest.mark.parametrize("fault", VERDICTS)
@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_a_bad_version_is_stopped_twice_and_its_fix_deploys(start: Start, library: str, fault: str, hosts: int,
                                                            clusters: int, shards_each: int) -> None:
    bots = start(library, hosts, clusters, shards_each)
    with bots.users():
        for _ in range(2):
            bots.deploy_bad_version(fault)
        bots.deploy_good_version()


@long
@pytest.mark.parametrize("library", PYTHON_LIBRARIES[1:])
def test_other_libraries_stop_a_version_without_answers(start: Start, library: str) -> None:
    bots = start(library)
    with bots.users():
        bots.deploy_bad_version("fail")


@long
@pytest.mark.parametrize("clusters", [1, 3])
def test_a_good_version_loses_nothing(start: Start, clusters: int, record_property: Any) -> None:
    bots = start("discord.py", clusters=clusters)
    with bots.users():
        record_property("seconds for each deploy", [round(bots.deploy_good_version(), 1) for _ in range(3)])
