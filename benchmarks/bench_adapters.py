"""Measures a bot's processor time for each gateway event, with the adapter and without.

    benchmarks/run adapters [--library NAME] [--load NAME] [--rounds N] [--clients FOLDER] [--warm-up SECONDS] [--control]

Method
- The same bot runs twice, at the same time and on the same core: alone, and under `exec`. Each has its own fake Discord.
- Both get events at a steady rate. Each load has a warm-up, and then rounds of 2 s. The table has their medians.
- The time is that of all threads of the bot's process, with the kernel's part and the adapter's timers, without `exec`.
- The fake's events are smaller than Discord's and come without TLS, so the bare library has less to do than in production.
- The load `presences` has 70% presences, 10% messages, 8% typing, and updates of members, messages, reactions and voice.
- Each bot must have handled every message.
- With --control, neither bot is attached, so the ratios show the noise.
"""

from __future__ import annotations

import argparse
import os
import re
import statistics
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from fakes import Fake
from library_pool import ADAPTER_VARIABLES, TOKEN
from planes import ROOT
from stage import Stage, under_exec
from waiting import eventually

LIBRARIES = ["discord.py", "discord.js"]
WARM_SECONDS, ROUND_SECONDS = 4, 2
FAKE: dict[str, Any] = {"shards": 1, "guilds": 100, "token": TOKEN, "strict": True, "global_limit": 10_000,
                        "route_limit": 10_000, "disorder_ms": 0}


class Load(NamedTuple):
    name: str
    kind: str
    rate: int
    prefix: str = ""


LOADS = {"presences": Load("mostly presences", "busy", 500), "messages": Load("messages, only counted", "message", 500),
         "all": Load("all kinds of events", "all", 500), "answers": Load("messages, each answered", "message", 100, "!")}


class Subject:
    """A running bot and its fake Discord."""

    def __init__(self, stage: Stage, fake: Fake, library: str, clients: Path, is_attached: bool) -> None:
        program = Path(__file__).with_name("adapters_bot.py")
        command = ["node", str(program.with_suffix(".js"))] if library == "discord.js" else []
        variables = ADAPTER_VARIABLES | {"CLIENTS": str(clients), "PYTHONPATH": str(clients / "adapters")}
        self._fake = fake
        self._bot = stage.add_bot(stage.node, program, command=command, discord=fake.url,
                                  prefix=under_exec("--processes=1") if is_attached else [], **variables)
        self._threads = Path("/proc", self._wait_said(r"Process (\d+) is ready"), "task")
        for thread in self._threads.iterdir():
            os.sched_setaffinity(int(thread.name), {max(os.sched_getaffinity(0))})

    def _wait_said(self, pattern: str) -> str:
        return str(eventually(f"the bot says {pattern}", lambda: re.findall(pattern, self._bot.log.read_text()))[0])

    def begin(self, load: Load) -> None:
        self._fake.control("set", json={"message_prefix": load.prefix})
        self._fake.control("talk", rate=load.rate, kind=load.kind)

    def microseconds(self) -> float:
        return sum(int(file.read_text().split()[0]) for file in self._threads.glob("*/schedstat")) / 1000

    def check(self) -> None:
        self.begin(Load("the end", "message", 0, "?"))
        self._fake.control("send", kind="message")
        self._wait_said(f"Counted {sum(event['event'] == 'message' for event in self._fake.events())} messages")


def costs(subjects: list[Subject], load: Load, rounds: int) -> Iterator[list[float]]:
    """For each round, the microseconds that an event has cost each subject."""
    for subject in subjects:
        subject.begin(load)
    time.sleep(WARM_SECONDS)
    for _ in range(rounds):
        began, before = time.monotonic(), [subject.microseconds() for subject in subjects]
        time.sleep(ROUND_SECONDS)
        events = load.rate * (time.monotonic() - began)
        yield [(subject.microseconds() - used) / events for subject, used in zip(subjects, before, strict=True)]


def measure(library: str, options: argparse.Namespace) -> None:
    loads, clients = [LOADS[options.load]] if options.load else list(LOADS.values()), options.clients.resolve()
    with TemporaryDirectory() as directory, closing(Stage(Path(directory), shard_count=1, fake=FAKE)) as stage:
        subjects = [Subject(stage, stage.own(Fake(Path(directory, "bare"), **FAKE)), library, clients, is_attached=False),
                    Subject(stage, stage.fake, library, clients, is_attached=not options.control)]
        for subject in subjects:
            subject.begin(loads[0])
        time.sleep(options.warm_up)
        for load in loads:
            pairs = list(costs(subjects, load, options.rounds))
            bare, attached = map(statistics.median, zip(*pairs, strict=True))
            ratios = [second / first for first, second in pairs]
            print(f"| {library} | {load.name} | {bare:.0f} | {attached:.0f} | {statistics.median(ratios):.2f} "
                  f"({min(ratios):.2f} to {max(ratios):.2f}) |", flush=True)
        for subject in subjects:
            subject.check()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--library", choices=LIBRARIES)
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--load", choices=LOADS)
    parser.add_argument("--clients", type=Path, default=ROOT / "clients", metavar="FOLDER",
                        help="another copy of the folder clients, such as that of a release")
    parser.add_argument("--warm-up", type=float, default=0, metavar="SECONDS",
                        help="before the first load. The discord.js adapter of 0.7.0 costs more in its first 30 s")
    parser.add_argument("--control", action="store_true")
    options = parser.parse_args()
    print("| library | load | bare, µs | with the adapter, µs | ratio (range) |\n| --- | --- | ---: | ---: | ---: |")
    for library in [options.library] if options.library else LIBRARIES:
        measure(library, options)


if __name__ == "__main__":
    main()
