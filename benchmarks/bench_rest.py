"""Measures how much of Discord's global limit several processes use together. Exits with 1 if a goal is missed.

    benchmarks/run rest [--library NAME]...

Method
- Real bots answer each message with one request. They share a limit of 50 a second, which the fake Discord enforces.
- Four processes run on three hosts. First one of them gets 50 messages a second, and then all together get 80.
- Each row is the median of five consecutive periods, of 10 s for one process and of 20 s for four. A stall of the machine
  spoils single periods, because the fake reads its backlog as a burst.
- For bursts, 16 idle processes run on one host. Twelve of them get ten messages at once, one process every 5.3 s.
"""

from __future__ import annotations

import argparse
import itertools
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from crew import PACKAGE, Crew
from library_pool import PYTHON_LIBRARIES
from waiting import eventually

LIMIT = 50
REFUSED_SHARE_MAX = 0.01
BURST = 10


@contextmanager
def running(library: str, processes: tuple[int, ...], guilds: int) -> Iterator[Crew]:
    """`processes` has the number for each host."""
    with (TemporaryDirectory() as directory,
          closing(Crew(Path(directory, "crew"), library, len(processes), sum(processes), guilds=guilds)) as crew):
        for host, count in enumerate(processes):
            crew.start(host, count, ROLLCALL_REST_LIMIT=str(LIMIT))
        crew.wait_all(sum(processes), within=180)
        yield crew


@contextmanager
def talking_on_shard_0(crew: Crew) -> Iterator[None]:
    def talk() -> None:
        begin = time.monotonic()
        for sent in itertools.takewhile(lambda _: not is_over.is_set(), itertools.count()):
            time.sleep(max(0, begin + sent / LIMIT - time.monotonic()))
            crew.fake.control("send", kind="message", guild=sent % 12 * 4)

    is_over, talker = threading.Event(), threading.Thread(target=talk)
    talker.start()
    try:
        yield
    finally:
        is_over.set()
        talker.join()


def period(crew: Crew, seconds: int) -> tuple[float, float]:
    """The replies a second, and the share of all requests that got 429."""
    since = time.monotonic()
    time.sleep(seconds)
    counts = Counter(event["event"] for event in crew.fake.events(since) if event["at"] < since + seconds)
    return counts["reply"] / seconds, counts["limited"] / max(counts["reply"] + counts["limited"], 1)


def report_rate(crew: Crew, who: str, goal: int, seconds: int) -> bool:
    time.sleep(10)  # The shares follow the demand.
    rate, refused = map(median, zip(*(period(crew, seconds) for _ in range(5)), strict=True))
    print(f"| {crew.library} | {who} | {rate:.1f} a second, {rate / LIMIT:.2f} of the limit | {goal} | {refused:.1%} |",
          flush=True)
    return bool(rate >= goal and refused < REFUSED_SHARE_MAX)


def measure_rates(library: str) -> bool:
    with running(library, (2, 1, 1), guilds=48) as crew:
        with talking_on_shard_0(crew):
            is_met = report_rate(crew, "one busy process", goal=40, seconds=10)
        crew.fake.control("talk", rate=80)
        return report_rate(crew, "four busy processes", goal=45, seconds=20) and is_met


def burst_seconds(crew: Crew, guild: int) -> float:
    time.sleep(5.3)
    since = time.monotonic()
    for _ in range(BURST):
        crew.fake.control("send", kind="message", guild=guild)

    def times(kind: str) -> list[float]:
        return [event["at"] for event in crew.fake.events(since) if event["event"] == kind]
    eventually("all are answered", lambda: len(times("reply")) == BURST, within=30, every=0.3)
    return times("reply")[-1] - times("message")[0]


def measure_bursts(library: str) -> bool:
    with running(library, (16,), guilds=16) as crew:
        time.sleep(10)  # Until the demand of the logins is forgotten.
        since = time.monotonic()
        seconds = [burst_seconds(crew, guild) for guild in range(12)]
        refused = sum(event["event"] == "limited" for event in crew.fake.events(since))
    result = f"{median(seconds):.2f} s, at worst {max(seconds):.2f} s"
    print(f"| {library} | bursts among 16 processes | {result} | | {refused} |", flush=True)
    return not refused


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--library", action="append", choices=[*PYTHON_LIBRARIES, "discord.js", PACKAGE],
                        help="discord.js must be in NODE_PATH (default: discord.py)")
    libraries = parser.parse_args().library or ["discord.py"]
    print("| library | load | result | goal | refused |\n| --- | --- | --- | ---: | ---: |")
    results = [measure(library) for library in libraries for measure in (measure_rates, measure_bursts)]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
