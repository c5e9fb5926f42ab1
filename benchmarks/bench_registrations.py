"""Measures registrations with three agents on loopback, all of them voters.

    benchmarks/run registrations [--agent PATH] [--one-by-one N] [--at-once N] [--json FILE]

Method
- Each profile gets a new mesh of three nodes (`--bootstrap-expect 3`). Each node has its SQLite store on this machine's
  disk. A registration is answered with a number only after a majority of the voters has it on disk.
- one by one: requests go to the nodes in turn, over one open connection to each. The next one is sent after the answer.
  The time is that from the request to the answer with the number.
- at once: all bots register at the same moment, each over its own connection, spread over the nodes. The result has the
  times of the answers, how many of them said `"settled": false`, and when every node showed every number.
The client is written in Python and shares the cores. Exits with 1 if numbers are missing or given twice.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

import aiohttp
from mesh import Mesh
from planes import TOKEN, Node

HEADERS = {"Authorization": f"Bearer {TOKEN}"}


def quantile(times: list[float], share: float) -> float:
    return sorted(times)[min(len(times) - 1, int(share * len(times)))]


async def register(http: aiohttp.ClientSession, node: Node, identity: str, fleet: str) -> tuple[float, dict]:
    begin = time.perf_counter()
    async with http.post(f"{node.url}/fleet/register", json={"identity": identity, "fleet": fleet},
                         headers=HEADERS) as answer:
        assert answer.status == 200, await answer.text()
        registration = await answer.json()
    return time.perf_counter() - begin, registration


async def one_by_one(mesh: Mesh, count: int) -> dict:
    async with aiohttp.ClientSession() as http:
        for i in range(20):
            await register(http, mesh.nodes[i % 3], f"warm-{i}", "warm")
        answers = [await register(http, mesh.nodes[i % 3], f"one-{i}", "one") for i in range(count)]
    numbers = [registration["number"] for _, registration in answers]
    assert numbers == list(range(1, count + 1)), f"the numbers are out of order or have gaps: {numbers}"
    times = [seconds for seconds, _ in answers]
    return {"median": statistics.median(times), "p99": quantile(times, 0.99), "worst": max(times)}


async def at_once(mesh: Mesh, count: int) -> dict:
    connector = aiohttp.TCPConnector(limit=0, force_close=True)
    timeout = aiohttp.ClientTimeout(total=60)
    async with aiohttp.ClientSession(connector=connector, timeout=timeout) as http:
        begin = time.perf_counter()
        answers = await asyncio.gather(
            *(register(http, mesh.nodes[i % 3], f"many-{i}", "many") for i in range(count)))
        answered = time.perf_counter() - begin
    answered_numbers = {f"many-{i}": answer["number"] for i, (_, answer) in enumerate(answers)}
    while True:
        tables = [{i: n for i, (where, n) in node.numbers().items() if where == "many"} for node in mesh.nodes]
        if all(len(table) == count for table in tables) or time.perf_counter() - begin > 60:
            break
        await asyncio.sleep(0.05)
    numbered = time.perf_counter() - begin
    assert tables[0] == tables[1] == tables[2], "the nodes show different numbers"
    assert sorted(tables[0].values()) == list(range(1, count + 1)), "the numbers have gaps or duplicates"
    assert all(n is None or tables[0][i] == n for i, n in answered_numbers.items()), "an answer had a wrong number"
    times = [seconds for seconds, _ in answers]
    return {"answered": answered, "numbered": numbered, "pending": sum(n is None for n in answered_numbers.values()),
            "median": statistics.median(times), "p99": quantile(times, 0.99)}


def measure(profile: str, arguments: argparse.Namespace) -> dict:
    off = {"register_limit": 0, "beat_limit": 0, "read_limit": 0, "heartbeat_interval": 15}
    with tempfile.TemporaryDirectory(prefix="rollcall-bench-") as directory:
        mesh = Mesh(Path(directory), {"token": TOKEN, "profile": profile, "bootstrap_expect": 3} | off)
        try:
            mesh.grow(3)
            mesh.wait_voters(3)
            return {"one by one": asyncio.run(one_by_one(mesh, arguments.one_by_one)),
                    "at once": asyncio.run(at_once(mesh, arguments.at_once))}
        finally:
            mesh.close()


def main() -> int:
    parser = argparse.ArgumentParser(prog="benchmarks/run registrations", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--agent", default=os.environ["ROLLCALL_AGENT"])
    parser.add_argument("--one-by-one", type=int, default=500, metavar="N")
    parser.add_argument("--at-once", type=int, default=500, metavar="N")
    parser.add_argument("--profile", action="append", choices=["local", "lan", "wan"])
    parser.add_argument("--json", type=Path)
    arguments = parser.parse_args()
    os.environ["ROLLCALL_AGENT"] = str(arguments.agent)
    results = {}
    print("| profile | one by one: median, p99, worst | at once: median, p99 | pending | all numbered everywhere |")
    print("| --- | ---: | ---: | ---: | ---: |")
    for profile in arguments.profile or ["local", "lan"]:
        result = results[profile] = measure(profile, arguments)
        single, many = result["one by one"], result["at once"]
        print(f"| {profile} | {single['median'] * 1e3:.1f}, {single['p99'] * 1e3:.1f}, {single['worst'] * 1e3:.1f} ms"
              f" | {many['median'] * 1e3:.0f}, {many['p99'] * 1e3:.0f} ms of {arguments.at_once}"
              f" | {many['pending']} | {many['numbered']:.2f} s |", flush=True)
    if arguments.json:
        arguments.json.write_text(json.dumps(results, indent=1))
    return 0


if __name__ == "__main__":
    sys.exit(main())
