"""Measures Rollcall beside serf: a mass start, crashes, returns, idle cost and memory.

    benchmarks/run crash [--agent PATH] [--nodes N] [--rounds N] [--only-start]

Method
- A round runs a new mesh of each program, one after the other, so that neither takes processor time from the other. Both
  encrypt, and use their profile `lan`. The table has the medians of all rounds.
- lone: the processor time of a node with a new state, until its interface first answers. This happens five times in a round.
- start: all processes are started at once. The time ends when every node's interface has listed all nodes as alive. The
  processor time is that of all processes until then. A start that takes over a minute ends its round,
  and counts as the slowest.
- settled: 8 s later.
  Rollcall has then also chosen its voters, and spread the announcements that it postpones in a mass start.
- idle: processor time and IP bytes on the loopback interface in 10 s, after the mesh has settled.
- memory: the mean of all nodes after that. The proportional size divides shared pages, such as code, among the nodes.
- crash: a random node is killed (SIGKILL), until all others list it as dead. Three seconds later it is started again, until
  all list it as alive, and until it lists them too. This happens twice in a round.
- A node is asked once all logs tell of the change. All times include asking each node once.
- registration: before the crashes, eight bots register, a second apart, at random nodes of Rollcall. The row has the IP
  bytes beyond the idle ones, for each node and registration.
"""

from __future__ import annotations

import argparse
import math
import os
import random
import shutil
import signal
import statistics
import sys
import time
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

from meshes import Mesh, Rollcall, Serf, wait_until

IDLE_SECONDS = 10
PAUSE_SECONDS = 3
REGISTRATIONS = 8
START_SECONDS_MAX = 60
ROWS = {
    "lone": "a lone node starts: processor time, ms",
    "start": "all start at once, until all list all, s",
    "start cost": "processor time for that, s",
    "settling cost": "processor time until the mesh has settled, s",
    "crash": "a crash, until all list it, s",
    "return": "back after a crash, until all list it, s",
    "return both": "the same, until it also lists all, s",
    "idle cost": "idle: processor time of a node, ms/s",
    "idle bytes": "idle: bytes to a node, per second",
    "Rss": "idle: resident memory of a node, MiB",
    "Pss": "idle: proportional memory of a node, MiB",
    "registration": "bytes to each node for one registration",
}
Figures = dict[str, list[float]]


def received_bytes() -> int:
    names, values = [line.split() for line in Path("/proc/net/netstat").read_text().splitlines() if line.startswith("IpExt")]
    return int(values[names.index("InOctets")])


def settle(mesh: Mesh) -> None:
    """Waits until a mesh of Rollcall has all its voters, and then until the last news has spread."""
    if isinstance(mesh, Rollcall):
        wanted = next(size for size in (5, 3, 1) if size <= len(mesh.nodes))
        wait_until(lambda: mesh.count_voters() == wanted)
    time.sleep(8)


def idle(mesh: Mesh) -> tuple[float, float]:
    """The processor seconds and the bytes of a node in a second."""
    cost, received = mesh.processor_seconds(), received_bytes()
    time.sleep(IDLE_SECONDS)
    share = IDLE_SECONDS * len(mesh.nodes)
    return (mesh.processor_seconds() - cost) / share, (received_bytes() - received) / share


def crash_and_return(mesh: Mesh, figures: Figures) -> None:
    victim = random.choice(mesh.nodes[1:])
    for row, act in (("crash", victim.kill), ("return", lambda: mesh.start(victim))):
        since, begin = mesh.log_ends(), time.monotonic()
        act()
        mesh.wait_until_known(victim, since, is_alive=row == "return")
        figures[row].append(time.monotonic() - begin)
        if row == "return":
            mesh.ask_until([victim], len(mesh.nodes))
            figures["return both"].append(time.monotonic() - begin)
        else:
            time.sleep(PAUSE_SECONDS)


def registration_bytes(mesh: Rollcall, idle_bytes: float) -> float:
    received, begin = received_bytes(), time.monotonic()
    for i in range(REGISTRATIONS):
        mesh.ask(random.choice(mesh.nodes), "POST", "/fleet/register", {"identity": f"bot-cluster-{i}", "fleet": "asia"})
        time.sleep(1)
    time.sleep(4)
    each = (received_bytes() - received) / len(mesh.nodes)
    return (each - idle_bytes * (time.monotonic() - begin)) / REGISTRATIONS


def lone_start(kind: type[Mesh], program: str) -> float:
    with TemporaryDirectory(prefix="rollcall-bench-") as directory, closing(kind(program, Path(directory))) as mesh:
        mesh.add(1)
        mesh.ask_until(mesh.nodes, 1)
        return mesh.processor_seconds() * 1e3


class UnfinishedError(Exception):
    """Not a TimeoutError, which `wait_until` takes for "not yet"."""


def mass_start(mesh: Mesh, count: int) -> tuple[float, float]:
    """The seconds and the processor seconds. Both are infinite if the start does not finish in time."""
    def give_up(*_: object) -> None:
        raise UnfinishedError

    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(START_SECONDS_MAX)
    begin = time.monotonic()
    try:
        mesh.add(count)
        mesh.wait_until_all_list_all()
        return time.monotonic() - begin, mesh.processor_seconds()
    except UnfinishedError:
        return math.inf, math.inf
    finally:
        signal.alarm(0)


def measure(mesh: Mesh, count: int, figures: Figures, *, only_start: bool) -> None:
    seconds, cost = mass_start(mesh, count)
    figures["start"].append(seconds)
    figures["start cost"].append(cost)
    if only_start or math.isinf(seconds):
        return
    settle(mesh)
    figures["settling cost"].append(mesh.processor_seconds())
    cost, received = idle(mesh)
    figures["idle cost"].append(cost * 1e3)
    figures["idle bytes"].append(received)
    for field in ("Rss", "Pss"):
        figures[field].append(statistics.mean(node.memory_mib(field) for node in mesh.nodes))
    if isinstance(mesh, Rollcall):
        figures["registration"].append(registration_bytes(mesh, received))
    crash_and_return(mesh, figures)
    time.sleep(PAUSE_SECONDS)
    crash_and_return(mesh, figures)


def text(figure: float) -> str:
    if math.isinf(figure):
        return "unfinished"
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.2f}"


def main() -> None:
    parser = argparse.ArgumentParser(prog="benchmarks/run crash", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agent", type=Path, default=os.environ["ROLLCALL_AGENT"])
    parser.add_argument("--nodes", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only-start", action="store_true", help="measure only the lone start and the mass start")
    arguments = parser.parse_args()
    programs: list[tuple[type[Mesh], str]] = [
        (Serf, shutil.which("serf") or sys.exit("serf is not installed")), (Rollcall, str(arguments.agent.resolve()))]
    figures: dict[type[Mesh], Figures] = {kind: defaultdict(list) for kind, _ in programs}
    for _ in range(arguments.rounds):
        for kind, program in programs:
            figures[kind]["lone"] += [lone_start(kind, program) for _ in range(5)]
            with TemporaryDirectory(prefix="rollcall-bench-") as directory, closing(kind(program, Path(directory))) as mesh:
                measure(mesh, arguments.nodes, figures[kind], only_start=arguments.only_start)
            print(kind.__name__, {row: text(values[-1]) for row, values in figures[kind].items()}, file=sys.stderr)
        programs.reverse()
    print(f"| {arguments.nodes} nodes, median of {arguments.rounds} rounds | serf | Rollcall | ratio |")
    print("| --- | ---: | ---: | ---: |")
    for row, title in ROWS.items():
        if not figures[Rollcall][row]:
            continue
        own = statistics.median(figures[Rollcall][row])
        other = statistics.median(figures[Serf][row]) if figures[Serf][row] else None
        ratio = f"{own / other:.2f}" if other is not None and math.isfinite(own + other) else ""
        cells = ("" if other is None else text(other), text(own), ratio)
        print(f"| {title} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
