"""Starts a large bot, deploys it, kills one of its hosts, and lets it grow. Needs root.

docs/measurements/large.md has the method. The figures of each phase are printed when it ends, and a table follows each size.
Exits with 1 if a phase has failed. The later phases still run.
"""

from __future__ import annotations

import argparse
import contextlib
import math
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from bench_fixed import ISOLATED, print_line
from large_costs import Costs
from large_record import Record
from machines import RESTARTING, Machine, Machines
from planes import agent_binary, clean_environment

SHARDS_A_PROCESS = 16
CONCURRENCY = 16
IDENTIFIES_A_DAY = 20_000
STALL_SECONDS = 150
BOTS = {"discord.py": "large_bot.py", "discord.js": "large_bot.js"}
NOTING_START = [
    "sh", "-c", r'echo "{\"event\": \"start\", \"shards\": \"$SHARDS/$SHARD_COUNT\"}" >>"$NOTES"; exec "$@"', "-"]
"""Also counts a process that is stopped while its library still loads."""


class Size(NamedTuple):
    shards: int
    grown: int
    hosts: int


SIZES = {"160": Size(160, 176, 4), "1024": Size(1024, 1152, 8)}


class PhaseFailed(Exception):
    pass


class Run:
    """One bot through all phases. A phase prepares itself, calls `begin`, and returns the time at which it was complete."""

    def __init__(self, stage: Machines, size: Size, given: argparse.Namespace) -> None:
        self.stage, self.size, self.given = stage, size, given
        notes = stage.directory / "bots.jsonl"
        notes.touch()
        self.record = Record(stage.fake.log, notes)
        # With so many guilds, each old shard shares one with every new shard that it can share one with.
        stage.fake.control("set", json={"shards": size.shards, "guilds": math.lcm(size.shards, size.grown),
                                        "max_concurrency": CONCURRENCY, "total": IDENTIFIES_A_DAY,
                                        "remaining": IDENTIFIES_A_DAY})
        for host in stage.hosts:
            # Nothing restarts `exec` during a phase, so that a crash shows.
            words = host.bot.command[len(host.node.prefix) + len(RESTARTING):-1]
            program = words.index("--") + 1
            host.bot.command = [*host.node.prefix, "prlimit", "--nofile=1024:", *words[:program], *NOTING_START,
                                *words[program:], str(Path(__file__).with_name(BOTS[given.library]))]
            host.bot.environment["NOTES"] = str(notes)
            host.node.prefix.insert(0, "setsid")
        self.coordinator, self.operator = stage.hosts[:2]
        self.dead: Machine | None = None
        self.costs: Costs | None = None
        self.began_at = self.limit = 0.0

    def start(self) -> float:
        for host in self.stage.hosts:
            host.start_node()
        voters = 5 if self.size.hosts >= 5 else 3
        self.stage.mesh.wait_voters(voters)
        self.wait(self.find_coordinator, 60)
        self.start_execs()
        self.begin(self.size.shards)
        return self.follow_connections()

    def deploy(self) -> float:
        try:
            return self.operate(self.size.shards, "restart", "--all")
        except PhaseFailed:
            self.command("restart", "--cancel").wait(60)
            raise

    def death(self) -> float:
        self.recover()
        shards = {host: self.record.connected(self.size.shards, host=host.node.host) for host in self.stage.hosts
                  if host is not self.coordinator}
        if not any(shards.values()):
            raise PhaseFailed("no host but the coordinator's has shards")
        self.dead = max(shards, key=lambda host: shards[host])
        self.choose_operator()
        self.begin(shards[self.dead])
        self.dead.power_off()
        self.record.read()
        self.record.forget(self.dead.node.host)
        return self.follow_connections()

    def growth(self) -> float:
        return self.operate(self.size.grown, "resize", str(self.size.grown), "--live", "--wait")

    def begin(self, identifies: int) -> None:
        self.began_at, self.limit = time.monotonic(), max(math.ceil(identifies / CONCURRENCY), 1) * 5
        self.costs = Costs(self.stage.hosts, self.stage.fake.process)

    def start_execs(self) -> None:
        for host in self.stage.hosts:
            if not is_running(host.bot.process):
                host.start_bot()
        # Until a process has entered its host's namespace, /proc shows other network devices.
        time.sleep(0.1)

    def find_coordinator(self) -> bool:
        with contextlib.suppress(AssertionError, OSError, LookupError, StopIteration):
            node = self.stage.coordinator()
            self.coordinator = next(host for host in self.stage.hosts if host.node is node)
            self.choose_operator()
            return True
        return False

    def choose_operator(self) -> None:
        """Chooses the host on which commands run."""
        self.operator = next(host for host in (self.operator, *self.stage.hosts)
                             if host not in (self.coordinator, self.dead))

    def recover(self) -> None:
        """Brings back what an earlier phase has killed, or has left unfinished."""
        if self.dead:
            self.dead.power_on()
            self.dead = None
        for host in self.stage.hosts:
            if not host.node.is_running:
                host.start_node()
        self.start_execs()
        self.wait(self.is_whole, STALL_SECONDS)
        self.wait(self.find_coordinator, 30)

    def is_whole(self) -> bool:
        return self.record.connected(self.size.shards) == self.size.shards

    def command(self, *words: str) -> subprocess.Popen[bytes]:
        node = self.operator.node
        with (self.stage.directory / "commands.log").open("a") as log:
            print(f"{time.strftime('%T')} $ member-agent", *words, file=log, flush=True)
            return subprocess.Popen([*node.prefix, agent_binary(), *words, "--state-dir", node.state_dir],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=clean_environment())

    def operate(self, shards: int, *words: str) -> float:
        """Runs a command, after which so many shards must have new connections."""
        had_dead = self.dead is not None
        self.recover()
        if had_dead:
            # The host's `exec` offers its room only when its node has rejoined.
            time.sleep(10)
        check = [word for word in words if word != "--wait"]
        self.wait(lambda: self.command(*check, "--dry-run").wait(60) == 0, 60, every=3)
        self.begin(shards)
        with self.command(*words) as command:
            try:
                self.follow(lambda: command.poll() is not None, shards)
            finally:
                command.kill()
        if command.returncode:
            said = (self.stage.directory / "commands.log").read_text().splitlines()[-2:]
            raise PhaseFailed(f"`{words[0]}` exited with {command.returncode}: {' '.join(said)}")
        self.follow(lambda: self.record.connected(shards, since=self.began_at) == shards, shards)
        return time.monotonic()

    def wait(self, is_done: Callable[[], bool], seconds: float, every: float = 0.5) -> bool:
        deadline = time.monotonic() + seconds
        while True:
            self.record.read()
            if is_done():
                return True
            if time.monotonic() >= deadline:
                return False
            time.sleep(every)

    def follow(self, is_done: Callable[[], bool], shards: int) -> None:
        """Waits while the phase makes progress, and samples its costs."""
        assert self.costs is not None
        told_at = time.monotonic()
        while not self.wait(is_done, 2):
            self.costs.sample()
            now = time.monotonic()
            progress = (f"after {now - self.began_at:.0f} s, {self.record.connected(shards)} of {shards} shards are "
                        f"connected, {self.record.connected(shards, since=self.began_at)} of them anew")
            if now - max(self.began_at, self.record.last_connected_at, self.record.last_closed_at) > STALL_SECONDS:
                raise PhaseFailed(f"stalled: {progress}")
            if now - self.began_at > self.given.patience * self.limit + STALL_SECONDS:
                raise PhaseFailed(f"too slow: {progress}")
            if now - told_at >= 30:
                told_at = now
                print(f"  ({progress})", file=sys.stderr, flush=True)

    def follow_connections(self) -> float:
        self.follow(self.is_whole, self.size.shards)
        return max(self.record.last_connected_at, self.began_at)

    def measure(self, phase: Callable[[Run], float]) -> dict[str, str]:
        self.costs, faults = None, []
        try:
            ended_at = phase(self)
        except Exception as error:
            if not isinstance(error, PhaseFailed):
                traceback.print_exc()
            ended_at = time.monotonic()
            faults.append(str(error) or repr(error))
        figures = self.times_and_costs(ended_at)
        if faults:
            figures["multiple of the limit"] = "-"
        faults += [f"{name} of {host.name} has ended" for host in self.stage.hosts if host is not self.dead
                   for name, process in (("the node", host.node.process), ("`exec`", host.bot.process))
                   if not is_running(process)]
        if phase is Run.start:
            self.stage.fake.control("talk", rate=self.given.rate)
        shards, since = self.size.grown if phase is Run.growth else self.size.shards, time.monotonic()
        if not self.wait(lambda: self.record.answering(shards, since) == shards, 30 + shards / self.given.rate, every=1):
            faults.append(f"only {self.record.answering(shards, since)} of {shards} shards handle messages")
        until = time.monotonic()
        self.record.read()
        due = max(until, self.record.last_due_at)
        # A shard handles messages as they arrive. So an earlier one that is still missing after this is lost, and not late.
        self.wait(lambda: self.record.answering(shards, due) == shards, due - until + 10 + shards / self.given.rate, every=1)
        figures |= self.record.take_figures(shards, until)
        return {"result": f"FAILED: {'; '.join(faults)}" if faults else "done"} | figures

    def times_and_costs(self, ended_at: float) -> dict[str, str]:
        if self.costs is None:
            return {}
        seconds, former = ended_at - self.began_at, self.coordinator
        figures = {"time, s": f"{seconds:.1f}", "Discord's limit, s": f"{self.limit:.0f}",
                   "multiple of the limit": f"{seconds / self.limit:.2f}",
                   "until the last new connection, s": f"{max(self.record.last_connected_at - self.began_at, 0):.1f}"}
        figures |= self.costs.figures(former, self.operator)
        is_same = self.find_coordinator() and self.coordinator is former
        return figures | {"same coordinator at the end": "yes" if is_same else "no"}


PHASES = {"start": Run.start, "deploy": Run.deploy, "death": Run.death, "growth": Run.growth}


def is_running(process: subprocess.Popen[bytes] | None) -> bool:
    return process is not None and process.poll() is None


def measure(directory: Path, size: Size, given: argparse.Namespace) -> bool:
    # The fake Discord inherits this limit, and has a socket for each old and each new shard.
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    # Linux can share the cores by session. Each node and each `exec` has one. The fake Discord must not wait behind them.
    os.setsid()
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text("-10")
    columns: dict[str, dict[str, str]] = {}
    with contextlib.closing(Machines(directory, size.hosts, shards=SHARDS_A_PROCESS, max_shards=size.shards,
                                     max_concurrency=CONCURRENCY, identifies_per_day=IDENTIFIES_A_DAY,
                                     library=given.library)) as stage:
        run = Run(stage, size, given)
        for name in (name for name in PHASES if name not in given.skip):
            print(f"\n{time.strftime('%T')} ({time.monotonic():.0f}) {size.shards} shards: {name}", flush=True)
            columns[name] = run.measure(PHASES[name])
            print(*(f"  {row}: {cell}" for row, cell in columns[name].items()), sep="\n", flush=True)
        print()
        print_line(f"{given.library}, {size.shards:,} shards on {size.hosts} hosts, growing to {size.grown:,}", *columns)
        print_line("---", *["---:"] * len(columns))
        for row in max(columns.values(), key=len):
            print_line(row, *(column.get(row, "") for column in columns.values()))
    return all(column["result"] == "done" for column in columns.values())


def read_size(text: str) -> Size:
    if text in SIZES:
        return SIZES[text]
    if re.fullmatch(r"\d+:\d+:\d+", text):
        size = Size(*map(int, text.split(":")))
        if 0 < size.shards < size.grown and 3 <= size.hosts <= 64:
            return size
    raise argparse.ArgumentTypeError("use 160, 1024 or SHARDS:GROWN:HOSTS, with 0 < SHARDS < GROWN and 3 to 64 hosts")


def has_discord_js() -> bool:
    command = ["node", "-e", "require.resolve('discord.js')"]
    return shutil.which("node") is not None and subprocess.run(command, capture_output=True).returncode == 0


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="benchmarks/run large", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sizes", nargs="*", type=read_size, default=list(SIZES.values()), metavar="SIZE",
                        help="160, 1024, or SHARDS:GROWN:HOSTS such as 32:48:3 (default: 160 1024)")
    parser.add_argument("--library", choices=list(BOTS), default="discord.py",
                        help="discord.js must be in NODE_PATH (default: discord.py)")
    parser.add_argument("--skip", action="append", default=[], choices=list(PHASES)[1:], help="leave out a phase")
    parser.add_argument("--rate", type=int, default=160, help="messages a second to the whole bot (default: 160)")
    parser.add_argument("--patience", type=float, default=3,
                        help=f"a phase fails after so many times Discord's limit, plus {STALL_SECONDS} s (default: 3)")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.rate <= 0 or given.patience <= 0:
        parser.error("--rate and --patience must be above 0")
    if given.library == "discord.js" and not has_discord_js():
        parser.error("--library discord.js needs Node.js, and discord.js 14 in NODE_PATH")
    if subprocess.run([*ISOLATED, "true"]).returncode != 0:
        parser.error("cannot create namespaces: run this as root")
    return given


def main() -> bool:
    given = read_arguments()
    if given.inside:
        return measure(Path(given.inside[0]), given.sizes[int(given.inside[1])], given)
    codes = []
    for index, size in enumerate(given.sizes):
        logs = tempfile.mkdtemp(prefix=f"bench-large-{size.shards}-")
        print(f"The logs are in {logs}", flush=True)
        command = [*ISOLATED, sys.executable, __file__, "--inside", logs, str(index), *sys.argv[1:]]
        codes.append(subprocess.run(command).returncode)
    return not any(codes)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
