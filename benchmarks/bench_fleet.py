"""Measures nodes in a mesh in which each bot has its own sidecar. Their traffic must not grow with the number of nodes.

    benchmarks/run fleet [--agent PATH] [--sidecars N,N,...] [--seconds S] [--settle S]
                         [--others N] [--favour-voters] [--json FILE]

Method
- Real agents run on this machine with the profile `lan`. Each has its own address (127.77.x.y) and the usual ports.
  They join the first one, ten at a time. The bots start when all nodes know each other and the voters.
- The bot at each sidecar registers a cluster, sends a snapshot of some 4 KB every 15 s, asks for a shard, and sends a
  beat every 5 s. All bots start within a second. A bot without a shard asks again after `Retry-After`.
- The measurement lasts 60 s (`--seconds`). It begins 30 s (`--settle`) after the first bot.
- "not 204" counts all beats and heartbeats with another status, or without an answer in time, from the first bot on.
- The latency of `/beat` counts from when the beat was due. "while settling" is the time before the measurement. The
  client shares the cores with the nodes. "client late" is its own delay, which is part of the latency.
- Bytes a second are those that a node sent to other nodes: the difference in `/v1/status`, and 28 bytes for the IP and
  UDP headers of each datagram. Voters and the coordinator have their own columns. The coordinator is looked up after
  the measurement, because that causes traffic. Processor time and memory are those of all nodes.
- `--others N`: N processes of `member-agent view --watch --json` read a node that is not a voter. This node has its own
  column.
- `--favour-voters`: the voters get a higher priority, which needs root. On a saturated machine they otherwise get the same
  share of a core as any node, although they have several times the work. On hosts of their own they would not compete.

Exits with 1 if a limit is missed:
- All bots have a shard within 15 s.
- The first answer to each cluster has its number.
- No beat is refused, and no node is called dead.
- The 99th percentile of `/beat` is under 10 ms with up to 50 sidecars, and under 50 ms with more.
- A node that is not a voter sends at most 1,000 bytes a second.
- The median of these nodes differs by at most 20 % between the smallest and the largest mesh.
"""

from __future__ import annotations

import argparse
import asyncio
import gc
import json
import os
import re
import signal
import statistics
import sys
import time
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from fleet_bots import Beat, Bot, snapshots
from sidecars import (
    TOKEN, NodeSample, favour_voters, find_non_voter, find_coordinator, sample_nodes, readers_of, sidecars)
from measuring import quantile, wait_until
from planes import Node

GIVEN_SECONDS_MAX = 15.0
BYTES_A_SECOND_MAX = 1_000
GROWTH_MAX = 0.2


def beat_seconds_max(count: int) -> float:
    """The limit of the 99th percentile for so many sidecars. With more than 50 the machine is busy."""
    return 0.010 if count <= 50 else 0.050


@contextmanager
def high_priority():
    """Gives the client a higher priority than the nodes, if allowed, so that its delays do not count as theirs."""
    gc.disable()  # a garbage collection takes as long as ten beats
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, -10)
    try:
        yield
    finally:
        with suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, 0, 0)  # nodes that start later inherit the priority
        gc.enable()


async def measure(nodes: list[Node], watched: Node | None, arguments: argparse.Namespace) -> dict[str, Any]:
    series = snapshots(arguments.settle + arguments.seconds)
    bots = [Bot(f"bot-{i}", node, TOKEN, series[i % len(series)]) for i, node in enumerate(nodes)]
    log_ends = [node.log.stat().st_size for node in nodes]
    begin = time.monotonic() + 0.5
    lives = asyncio.gather(*(bot.live(begin + i / len(bots)) for i, bot in enumerate(bots)))
    try:
        await wait_until(begin + arguments.settle)
        before = await sample_nodes(nodes)
        await wait_until(time.monotonic() + arguments.seconds)
        after = await sample_nodes(nodes)
    finally:
        lives.cancel()
        with suppress(asyncio.CancelledError):
            await lives
    voters = {sample.name for sample in before + after if sample.status["is_voter"]}
    coordinator = await find_coordinator(next(node for node in nodes if node.name in voters))
    return {"sidecars": len(nodes), **starts(bots, begin),
            **beats(bots, max(sample.at for sample in before), min(sample.at for sample in after)),
            **traffic(before, after, voters, coordinator, watched), **usage(before, after), **alarms(nodes, log_ends)}


def alarms(nodes: list[Node], log_ends: list[int]) -> dict[str, Any]:
    """How many nodes were called suspect or dead by any other, although all are healthy."""
    logs = b"".join(node.log.read_bytes()[end:] for node, end in zip(nodes, log_ends, strict=True))
    return {f"called_{state}": len(set(re.findall(rf"member {state}.*\b(node-\d+)\b".encode(), logs)))
            for state in ("suspect", "dead")}


def starts(bots: list[Bot], begin: float) -> dict[str, Any]:
    connects = [connect for bot in bots for connect in bot.connects]
    return {"shards_given": len({bot.shard for bot in bots if bot.shard is not None}),
            "given_seconds": max(bot.shard_at or begin for bot in bots) - begin,
            "connects_refused": sum(status != 200 for status, _ in connects),
            "connect_seconds_worst": max((seconds for _, seconds in connects), default=0.0),
            "numbered_at_once": sum(bot.is_numbered_at_once for bot in bots)}


def beats(bots: list[Bot], begin: float, end: float) -> dict[str, Any]:
    """The beats of the measurement are those between the two readings of all nodes, which keep the client busy."""
    every = [beat for bot in bots for beat in bot.beats]
    settled = [beat for beat in every if begin <= beat.due < end]
    statuses = [beat.status for beat in every] + [status for bot in bots for status in bot.reports]

    def latency(of: list[Beat], share: float) -> float | None:
        return quantile([beat.latency for beat in of], share) if of else None
    return {"beats": {str(status): statuses.count(status) for status in sorted(set(statuses))},
            "beat_seconds_p50": latency(settled, 0.5), "beat_seconds_p99": latency(settled, 0.99),
            "beat_seconds_p99_while_settling": latency([beat for beat in every if beat.due < begin], 0.99),
            "client_late_seconds_p99": quantile([beat.sent - beat.due for beat in settled], 0.99) if settled else None}


def traffic(before: list[NodeSample], after: list[NodeSample], voters: set[str], coordinator: str | None,
            watched: Node | None) -> dict[str, Any]:
    """The bytes a second that nodes send, median and largest, by their role."""
    rates: dict[str, list[float]] = {"ordinary": [], "voter": [], "coordinator": [], "watched": []}
    for one, other in zip(before, after):
        role = ("watched" if watched and one.name == watched.name else "coordinator" if one.name == coordinator
                else "voter" if one.name in voters else "ordinary")
        rates[role].append((other.sent_bytes - one.sent_bytes) / (other.at - one.at))
    return {f"{role}_bytes_a_second": [statistics.median(found), max(found)] if found else None
            for role, found in rates.items()}


def usage(before: list[NodeSample], after: list[NodeSample]) -> dict[str, Any]:
    shares = [(other.processor_seconds - one.processor_seconds) / (other.at - one.at)
              for one, other in zip(before, after)]
    return {"processor_share": statistics.mean(shares), "processor_share_worst": max(shares),
            "resident_mib": statistics.median(sample.resident_mib for sample in after)}


def milliseconds(seconds: float | None) -> str:
    return "-" if seconds is None else f"{seconds * 1e3:.1f}"


def pair(rates: list[float] | None) -> str:
    return "-" if not rates else ", ".join(f"{rate:,.0f}" for rate in rates)


COLUMNS = {
    "sidecars": lambda result: result["sidecars"],
    "shards given": lambda result: f"{result['shards_given']} in {result['given_seconds']:.1f} s",
    "connects refused, slowest": lambda result:
        f"{result['connects_refused']}, {result['connect_seconds_worst']:.2f} s",
    "numbered at once": lambda result: result["numbered_at_once"],
    "beats, not 204": lambda result: f"{sum(result['beats'].values())}, {refused(result)}",
    "called suspect, dead": lambda result: f"{result['called_suspect']}, {result['called_dead']}",
    "p50, p99 of `/beat`, ms": lambda result:
        f"{milliseconds(result['beat_seconds_p50'])}, {milliseconds(result['beat_seconds_p99'])}",
    "p99 while settling": lambda result: milliseconds(result["beat_seconds_p99_while_settling"]),
    "p99 of client late": lambda result: milliseconds(result["client_late_seconds_p99"]),
    "bytes/s a node: median, worst": lambda result: pair(result["ordinary_bytes_a_second"]),
    "a voter": lambda result: pair(result["voter_bytes_a_second"]),
    "the coordinator": lambda result: pair((result["coordinator_bytes_a_second"] or [])[:1]),
    "the node that is read": lambda result: pair((result["watched_bytes_a_second"] or [])[:1]),
    "CPU a node a second": lambda result: f"{milliseconds(result['processor_share'])} ms",
    "memory": lambda result: f"{result['resident_mib']:.0f} MiB",
}


def refused(result: dict[str, Any]) -> int:
    return sum(count for status, count in result["beats"].items() if status != "204")


def missed(result: dict[str, Any]) -> list[str]:
    """The limits that were missed with one number of sidecars."""
    count = result["sidecars"]
    p99, ordinary = result["beat_seconds_p99"], result["ordinary_bytes_a_second"]
    limits = {
        f"{result['shards_given']} of {count} shards given": result["shards_given"] == count,
        f"shards given in {result['given_seconds']:.1f} s, not {GIVEN_SECONDS_MAX:.0f}":
            result["given_seconds"] <= GIVEN_SECONDS_MAX,
        f"{result['numbered_at_once']} of {count} clusters had their number in the first answer":
            result["numbered_at_once"] == count,
        f"beats by status: {result['beats']}": refused(result) == 0,
        f"{result['called_dead']} healthy nodes were called dead": result["called_dead"] == 0,
        f"p99 of /beat {milliseconds(p99)} ms, not {milliseconds(beat_seconds_max(count))}":
            p99 is not None and p99 < beat_seconds_max(count),
        f"a node that does not vote sends {pair(ordinary)} bytes a second, not {BYTES_A_SECOND_MAX:,}":
            ordinary is None or ordinary[1] <= BYTES_A_SECOND_MAX,
    }
    return [f"{count} sidecars: {what}" for what, holds in limits.items() if not holds]


def growth_missed(results: list[dict[str, Any]]) -> list[str]:
    """Whether a node without a vote sends more in the largest mesh than in the smallest."""
    known = sorted((result["sidecars"], result["ordinary_bytes_a_second"][0])
                   for result in results if result["ordinary_bytes_a_second"])
    if len(known) < 2:
        return []
    (few, small), (many, large) = known[0], known[-1]
    if abs(large / small - 1) <= GROWTH_MAX:
        return []
    return [f"a node sends {small:,.0f} bytes a second with {few} sidecars and {large:,.0f} with {many}:"
            " more than 20 % apart"]


def end(number: int, _: Any) -> None:
    """Ends the program through every `finally`. Further signals are ignored meanwhile."""
    for other in (signal.SIGINT, signal.SIGTERM):
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks/run fleet", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agent", type=Path, default=os.environ["ROLLCALL_AGENT"])
    parser.add_argument("--sidecars", default="50,100,150", metavar="N,N,...")
    parser.add_argument("--seconds", type=float, default=60, metavar="S")
    parser.add_argument("--settle", type=float, default=30, metavar="S")
    parser.add_argument("--others", type=int, default=0, metavar="N")
    parser.add_argument("--favour-voters", action="store_true")
    parser.add_argument("--json", type=Path)
    arguments = parser.parse_args()
    os.environ["ROLLCALL_AGENT"] = str(arguments.agent.resolve())
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, end)

    results, misses = [], []
    print(f"| {' | '.join(COLUMNS)} |\n|{' ---: |' * len(COLUMNS)}", flush=True)
    for count in map(int, arguments.sidecars.split(",")):
        with sidecars(count) as nodes:
            if arguments.favour_voters:
                favour_voters(nodes)
            watched = find_non_voter(nodes) if arguments.others else None
            with readers_of(watched, arguments.others), high_priority():
                result = asyncio.run(measure(nodes, watched, arguments))
        print(f"| {' | '.join(str(of(result)) for of in COLUMNS.values())} |", flush=True)
        results.append(result)
        misses += missed(result)
        if arguments.json:
            arguments.json.write_text(json.dumps(results, indent=1))
    misses += growth_missed(results)
    print("\n" + "\n".join(f"Missed: {miss}" for miss in misses) if misses else "\nNo limit was missed.")
    return 1 if misses else 0


if __name__ == "__main__":
    sys.exit(main())
