"""Puts a bot with fixed shards, and the same bot under Rollcall, through the same faults. Prints a Markdown table.

Each host is a network namespace, and starts with one process of a real bot that answers every message. With fixed shards,
that process is restarted after 5 s, as systemd would. Under Rollcall, each host has a node with `--without-majority witness
--failover fast` and default timings, and `exec` with the flags of the packaged unit and the bot's token.

Each shard has its own identify bucket, and one guild with two messages a second. Only the log of the fake Discord is
judged. A message without an answer within 3 s counts as half a second in which its shard was dark. One with two answers is
doubled.

Each fault happens twice in a row to the same hosts, and the table has both rounds. A round ends 40 s after the repair, or
later if a shard is still dark. Of three hosts, the fault hits the one that has shard 0 at that time. Of two, it hits the
voter. A host that loses power closes no connection, and returns with a new boot id. A host that is cut off still reaches
Discord.

With --realistic, a process has 16 shards and takes 30 s until it logs in, and all shards share one bucket. With fixed
shards, the library paces the identifies of its process, and repeats refused ones. A refusal delays no other identify, or
processes that start together would never connect. To fit the time and two cores, there is one round, and a guild has a
message every 4 s.

Exits with 1 if a run could not be measured.
"""

from __future__ import annotations

import argparse
import contextlib
import errno
import json
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from machines import RATE, Machine, Machines

ANSWER_SECONDS = 3
RECOVERY_SECONDS = 40
SEQUEL_SECONDS = 20
LAUNCH_SECONDS = 4
"""Between the starts of two runs, which take most of the processor time."""
SIDES = {"fixed": "fixed shards", "rollcall": "Rollcall"}
ISOLATED = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", 'ip link set lo up; "$@"', "-"]
"""The processes, links and mounts of a run end with it."""


@dataclass(frozen=True)
class Bot:
    shards: int = 1
    buckets: int | None = None
    start_seconds: int = 0
    rate: float = RATE
    rounds: int = 2
    takeover_seconds: int = 90
    """How long a permanent fault is watched."""


REALISTIC = Bot(shards=16, buckets=1, start_seconds=30, rate=0.25, rounds=1, takeover_seconds=240)


def fill_disk(host: Machine) -> None:
    assert host.node.state_dir.is_mount()
    try:
        with (host.node.state_dir / "ballast").open("wb", buffering=0) as file:
            while True:
                file.write(bytes(1 << 16))
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise


def free_disk(host: Machine) -> None:
    (host.node.state_dir / "ballast").unlink()


def power_off_and_cut(host: Machine) -> None:
    host.cut()
    host.power_off()


def power_on_all(hosts: list[Machine]) -> None:
    for host in hosts:
        host.power_on()


@dataclass(frozen=True)
class Fault:
    title: str
    hosts: int
    begin: Callable[[Machine], None]
    repair: Callable[[Machine], None]
    seconds: int = 90
    hits_all: bool = False
    is_permanent: bool = False
    """The repair only prepares the next round, and is not measured."""
    sequel: Callable[[list[Machine]], None] | None = None
    """Happens to the victims SEQUEL_SECONDS after the beginning."""


FAULTS = {
    "only-node": Fault("the only node is stopped for 90 s", 1, Machine.stop_node, Machine.start_node),
    "one-node": Fault("one node of three is stopped for 90 s", 3, Machine.stop_node, Machine.start_node),
    "disk": Fault("the only disk is full for 90 s", 1, fill_disk, free_disk),
    "only-reboot": Fault("the only host reboots in 20 s", 1, Machine.power_off, Machine.power_on, seconds=20),
    "one-reboot": Fault("one host of three reboots in 20 s", 3, Machine.power_off, Machine.power_on, seconds=20),
    "first-off": Fault("the first of two hosts is off for 90 s", 2, Machine.power_off, Machine.power_on),
    "all-cut": Fault("the network between the hosts is down for 90 s", 3, Machine.cut, Machine.heal, hits_all=True),
    "cut-crash": Fault("no majority for 90 s, and a process crashes after 20 s", 3, Machine.cut, Machine.heal, hits_all=True,
                       sequel=lambda hosts: hosts[0].crash_program()),
    "all-reboot": Fault("all hosts reboot in 20 s, without their network for 70 s more", 3, power_off_and_cut, Machine.heal,
                        hits_all=True, sequel=power_on_all),
    "one-cut": Fault("one host of three is cut off for 90 s", 3, Machine.cut, Machine.heal),
    "death": Fault("one host of three dies", 3, Machine.power_off, Machine.power_on, is_permanent=True),
}
SLOWEST = ("all-reboot", "death")
"""These rows start first."""


class Round(NamedTuple):
    """The figures as the table shows them. Times are those of the shard that was dark for longest."""

    dark: str
    others_dark: str
    doubled: str


def choose_victims(stage: Machines, fault: Fault, holders: dict[int, Machine]) -> list[Machine]:
    if fault.hits_all:
        return sorted(stage.hosts, key=lambda host: host is not holders[0])
    if fault.hosts == 2 and not stage.is_fixed:
        (voter,) = stage.node.status()["voters"]
        return [next(host for host in stage.hosts if host.node.name == voter)]
    return [holders[0]]


def run_round(stage: Machines, fault: Fault, bot: Bot) -> Round:
    holders = stage.wait_answers()
    victims = choose_victims(stage, fault, holders)
    began_at = time.monotonic()
    print(f"{time.strftime('%T')} ({began_at:.1f}): the fault hits", *(host.name for host in victims), file=sys.stderr)
    for host in victims:
        fault.begin(host)
    if fault.sequel:
        time.sleep(max(began_at + SEQUEL_SECONDS - time.monotonic(), 0))
        fault.sequel(victims)
    time.sleep(max(began_at + (bot.takeover_seconds if fault.is_permanent else fault.seconds) - time.monotonic(), 0))
    repaired_at = time.monotonic()
    for host in victims:
        fault.repair(host)
    stage.wait_answers(after=RECOVERY_SECONDS)
    ended_at = repaired_at if fault.is_permanent else time.monotonic()
    time.sleep(ANSWER_SECONDS)

    messages = [message for message in stage.messages(began_at) if message.sent_at < ended_at]
    sent = Counter(message.shard for message in messages)
    missed = Counter(message.shard for message in messages
                     if not any(at - message.sent_at <= ANSWER_SECONDS for _, at in message.answers))

    def dark(shards: set[int]) -> str:
        # The host may have answered a message or two while it was being switched off.
        if fault.is_permanent and any(sent[shard] - missed[shard] <= 2 for shard in shards):
            return "until someone acts"
        return f"{max(missed[shard] for shard in shards) / bot.rate:g}" if shards else "-"

    hit = {shard for shard, host in holders.items() if host in victims}
    return Round(dark(hit), dark(set(holders) - hit), str(sum(len(message.answers) > 1 for message in messages)))


def measure(directory: Path, given: argparse.Namespace) -> None:
    """Runs the fault and the side that the directory is named after. Prints a line of JSON for each round."""
    name, side = directory.name.split(".")
    fault, bot = FAULTS[name], given.bot
    with contextlib.closing(Machines(directory, fault.hosts, is_fixed=side == "fixed", shards=bot.shards,
                                     buckets=bot.buckets, library=given.library)) as stage:
        if fault.begin is fill_disk:
            stage.node.state_dir.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m,mode=700", "disk", stage.node.state_dir], check=True)
            stage.hosts[0].bot.environment["STATE_DIRECTORY"] = str(stage.node.state_dir / "exec")
        # The first start is not measured, so neither the fake nor the bot slows it down.
        stage.fake.control("set", json={"identify_window_ms": 0})
        stage.start(rate=bot.rate)
        stage.fake.control("set", json={"identify_window_ms": 5000, "refusals_restart_window": not given.realistic})
        stage.start_seconds_file.write_text(str(bot.start_seconds))
        stage.wait_answers(after=10)
        for _ in range(bot.rounds):
            print(json.dumps(run_round(stage, fault, bot)), flush=True)


def run_isolated(directory: Path) -> list[Round]:
    directory.mkdir()
    with (directory / "run.log").open("w") as log:
        done = subprocess.run([*ISOLATED, sys.executable, __file__, "--inside", str(directory), *sys.argv[1:]],
                              stdout=subprocess.PIPE, stderr=log, text=True)
    if done.returncode != 0:
        print(f"{directory.name} has failed: see {log.name}", file=sys.stderr)
    return [Round(*json.loads(line)) for line in done.stdout.splitlines()]


def cells(rounds: list[Round], count: int) -> list[str]:
    rounds = rounds + [Round("FAILED", "FAILED", "FAILED")] * (count - len(rounds))
    return [column[0] if len(set(column)) == 1 and not column[0][0].isdigit() else ", ".join(column)
            for column in zip(*rounds, strict=True)]


def print_line(*texts: str) -> None:
    print(f"| {' | '.join(texts)} |", flush=True)


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="benchmarks/run fixed", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="rows:\n" + "\n".join(f"  {name:14}{fault.title}" for name, fault in FAULTS.items()))
    parser.add_argument("rows", nargs="*", metavar="ROW", help="default: all")
    parser.add_argument("--jobs", type=int, default=len(FAULTS) * len(SIDES),
                        help="how many runs go side by side; a row has two (default: all)")
    size = parser.add_mutually_exclusive_group()
    size.add_argument("--realistic", action="store_true", help="16 shards a process, max_concurrency 1, and 30 s to start")
    size.add_argument("--shards", type=int, default=1, choices=range(1, 5), help="of each process (default: 1)")
    parser.add_argument("--library", choices=["discord.py", "discord.js"], default="discord.py",
                        help="discord.js must be in NODE_PATH (default: discord.py)")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    given.bot = REALISTIC if given.realistic else Bot(shards=given.shards)
    if unknown := [name for name in given.rows if name not in FAULTS]:
        parser.error(f"no such row: {', '.join(unknown)}")
    if given.jobs < 1:
        parser.error("--jobs must be at least 1")
    if subprocess.run([*ISOLATED, "true"]).returncode != 0:
        parser.error("cannot create namespaces: run this as root")
    if given.library == "discord.js" and (not shutil.which("node") or subprocess.run(
            ["node", "-e", "require.resolve('discord.js')"], capture_output=True).returncode != 0):
        parser.error("needs Node.js, and discord.js in NODE_PATH")
    return given


def main() -> bool:
    given = read_arguments()
    if given.inside:
        measure(given.inside, given)
        return True
    logs = Path(tempfile.mkdtemp(prefix="bench-fixed-"))
    print(f"The logs are in {logs}\n\nSeconds without an answer within {ANSWER_SECONDS} s, for the shards of the faulty "
          "host and for the others; and doubled messages.\nEach cell has a figure for each round.\n")
    columns = ["fault", *(column for side in SIDES.values() for column in (f"{side}: dark, s", "others, s", "doubled"))]
    print_line(*columns)
    print_line(*["---"] * len(columns))
    with ThreadPoolExecutor(given.jobs) as pool:
        rows: dict[str, list[Future[list[Round]]]] = {name: [] for name in given.rows or FAULTS}
        for name in sorted(rows, key=lambda name: name not in SLOWEST):
            for side in SIDES:
                rows[name].append(pool.submit(run_isolated, logs / f"{name}.{side}"))
                time.sleep(LAUNCH_SECONDS)
        for name, runs in rows.items():
            print_line(FAULTS[name].title, *(cell for run in runs for cell in cells(run.result(), given.bot.rounds)))
    return all(len(run.result()) == given.bot.rounds for runs in rows.values() for run in runs)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
