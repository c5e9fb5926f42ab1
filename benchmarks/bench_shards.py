"""Measures beats of Discord shards with three agents on loopback, all of them voters, and 1,000 sessions.

    benchmarks/run shards [--agent PATH] [--sessions N] [--seconds S] [--json FILE]

Method
- Each session sends a beat with a report every 5 s, over its own open connection to the node where it connected. The
  beats are spread evenly. Latency counts from when a beat was due, so it includes the delays of a stalled node.
- "elsewhere": the same sessions send their beats to the next node. The first beat of each session has its own row.
  "other than 204" counts all beats.
- CPU is the mean processor time of the three nodes. "no sessions" is the same mesh before the first bot.
- connect: all bots ask for a shard within a second, each over its own connection, and again after `Retry-After`.
The client is written in Python and shares the cores. Exits with 1 if a beat is not answered with 204.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

from mesh import QUICK, Mesh
from measuring import Connection, processor_seconds, quantile, resident_mib, wait_until
from planes import Node
from shards import SECRET

PERIOD = 5.0


def connection(node: Node) -> Connection:
    return Connection(node.host, node.port, SECRET)


@dataclass
class Usage:
    """Measures the processor time and memory of all nodes from its creation on."""

    mesh: Mesh
    at: float = field(default_factory=time.monotonic)
    before: float = 0.0

    def __post_init__(self) -> None:
        self.before = self.spent()

    def spent(self) -> float:
        return sum(processor_seconds(node.process.pid) for node in self.mesh.nodes)

    def share(self) -> float:
        """The processor time of a node in one second, in seconds."""
        return (self.spent() - self.before) / (time.monotonic() - self.at) / len(self.mesh.nodes)

    def memory(self) -> float:
        """The resident memory of the largest node in MiB."""
        return max(resident_mib(node.process.pid) for node in self.mesh.nodes)


@dataclass
class ConnectRush:
    """Bots that all ask for a shard within a second."""

    answered: list[float] = field(default_factory=list)
    """The seconds until each answer, including those with 503."""
    refused: int = 0
    given: list[float] = field(default_factory=list)
    """The seconds from each bot's first request until it had its shard."""

    async def connect(self, node: Node, begin: float) -> str:
        line = connection(node)
        await wait_until(begin)
        while True:
            asked = time.monotonic()
            answer = await line.ask("GET", "/connect")
            self.answered.append(time.monotonic() - asked)
            if answer.status == 200:
                line.close()
                self.given.append(time.monotonic() - begin)
                return json.loads(answer.body)["session_id"]
            assert answer.status == 503 and time.monotonic() < begin + 300, answer
            self.refused += 1
            await asyncio.sleep(float(answer.header(b"retry-after")))


async def beat(line: Connection, session: str, begin: float, end: float, times: list[float], others: list[int]) -> None:
    due = begin
    body = json.dumps({"session_id": session, "guild_count": 1200, "latency": 0.08}).encode()
    while due < end:
        await wait_until(due)
        status = (await line.ask("POST", "/beat", body)).status
        times.append(time.monotonic() - due)
        if status != 204:
            others.append(status)
        due += PERIOD


async def beats(mesh: Mesh, sessions: list[list[str]], seconds: float, away: int) -> dict:
    """Lets all sessions beat, each `away` nodes from where it connected. First beats are measured separately."""
    lines = [(connection(mesh.nodes[(place + away) % 3]), session)
             for place, of_node in enumerate(sessions) for session in of_node]
    first: list[float] = []
    times: list[float] = []
    others: list[int] = []
    begin = time.monotonic() + 0.5
    for span, into in ((PERIOD, first), (seconds, times)):
        usage = Usage(mesh)
        await asyncio.gather(*(beat(line, session, begin + PERIOD * i / len(lines), begin + span, into, others)
                               for i, (line, session) in enumerate(lines)))
        begin += span
    result = {"rate": len(times) / seconds, "p50": quantile(times, 0.5), "p99": quantile(times, 0.99),
              "worst": max(times), "others": len(others), "cpu": usage.share(), "memory": usage.memory(),
              "first": [quantile(first, 0.5), quantile(first, 0.99), max(first)]}
    for line, _ in lines:
        line.close()
    return result


async def measure(mesh: Mesh, count: int, seconds: float) -> dict[str, dict]:
    quiet = Usage(mesh)
    await asyncio.sleep(10)
    results = {"no sessions": {"cpu": quiet.share(), "memory": quiet.memory()}}
    rush, begin = ConnectRush(), time.monotonic() + 0.5
    given = await asyncio.gather(*(rush.connect(mesh.nodes[i % 3], begin + i / count) for i in range(count)))
    sessions = [given[i::3] for i in range(3)]
    results["connect"] = {"refused": rush.refused, "answered": max(rush.answered),
                          "given": [quantile(rush.given, 0.5), max(rush.given)]}
    assert len({session for of_node in sessions for session in of_node}) == count
    results["where they connected"] = await beats(mesh, sessions, seconds, away=0)
    results["elsewhere"] = await beats(mesh, sessions, seconds, away=1)
    return results


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks/run shards", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agent", default=os.environ["ROLLCALL_AGENT"])
    parser.add_argument("--sessions", type=int, default=1000, metavar="N")
    parser.add_argument("--seconds", type=float, default=30, metavar="S")
    parser.add_argument("--json", type=Path)
    arguments = parser.parse_args()
    os.environ["ROLLCALL_AGENT"] = str(arguments.agent)
    with tempfile.TemporaryDirectory(prefix="rollcall-bench-") as directory:
        mesh = Mesh(Path(directory), QUICK | {
            "profile": "lan", "bootstrap_expect": 3, "shard_secret": SECRET, "heartbeat_interval": 15,
            "max_shards": arguments.sessions, "max_concurrency": arguments.sessions})
        try:
            mesh.grow(3)
            mesh.wait_voters(3)
            results = asyncio.run(measure(mesh, arguments.sessions, arguments.seconds))
        finally:
            mesh.close()
    print(f"| {arguments.sessions:,} sessions | beats a second | p50, p99, worst of /beat | other than 204"
          " | CPU a node a second | memory |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    for name, result in results.items():
        if name == "connect":
            continue
        rest = "- | - | -"
        if "rate" in result:
            times = ", ".join(f"{result[key] * 1e3:.1f}" for key in ("p50", "p99", "worst"))
            rest = f"{result['rate']:.0f} | {times} ms | {result['others']}"
        if "first" in result:
            first = ", ".join(f"{value * 1e3:.1f}" for value in result["first"])
            print(f"| {name}, first beats | - | {first} ms | - | - | - |")
        print(f"| {name} | {rest} | {result['cpu'] * 1e3:.1f} ms | {result['memory']:.0f} MiB |")
    rush = results["connect"]
    print(f"\nAll bots asked within a second. Each request was answered within {rush['answered']:.1f} s,"
          f" {rush['refused']} of them with 503. The median bot had its shard after {rush['given'][0]:.1f} s,"
          f" the last after {rush['given'][1]:.1f} s.")
    if arguments.json:
        arguments.json.write_text(json.dumps(results, indent=1))
    return 1 if any(result.get("others") for result in results.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
