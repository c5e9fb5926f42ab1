"""Compares a member-agent with the original Argus control plane, on one machine.

    benchmarks/run argus [--agent PATH] [--seconds N] [--only beats,views,steady] [--json FILE]

Method
- The servers run one after the other, with the same requests, over loopback. Their limits are off. All else is at its
  default: the original's view cache of one second and its state file, and the agent's SQLite store.
- The load runs on the same machine. So both servers are slower than with a second machine, and only the ratio counts.
  Other load has the least effect on the processor time of the server for each request, which is also shown.
- Heartbeats are snapshots of the real Argus instrumentation (Tests/Harness/bots.py). The number of shards and
  commands gives them about the named size.
- `simulations/load` makes the requests with one thread, in a closed loop. It takes about a third of the processor time
  that a heartbeat takes.
- beats: 16 connections send heartbeats of 200 clusters in turn. Only those that are answered with 204 count.
- views: 1,000 and 5,000 registered clusters have a snapshot of 5 KB each. 8 connections read `/api/fleet/view`, first
  without heartbeats, then with one of each cluster in 15 s, so that the view keeps changing. They read it plain, with
  gzip if the server offers it, and with the last ETag in `If-None-Match` if the server sends one.
- steady: 5,000 clusters send a heartbeat of 14 KB every 15 s (333 a second) for 60 s. A second process sends them in an
  open loop. Latency counts from when a heartbeat was due, so it includes the delays of a stalled server. The same rate
  with 10 clusters shows the share of the client and the machine.
- memory: the resident size of the server after each part, after its first request, and 10 s later.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import aiohttp
import planes
from bots import SampleBot
from planes import ROOT, TOKEN, ArgusPlane, Node, Plane

LOAD = ROOT / ".build" / "release" / "load"
OFF = {"token": TOKEN, "register_limit": 0, "beat_limit": 0, "read_limit": 0}
SIZES = {"5 KB": (5, 0), "14 KB": (1, 2), "20 KB": (2, 3)}
"""For each size of a heartbeat, the shards and commands of a bot that has it."""
INTERVAL = 15.0
IDLE_SECONDS = 10


def body(identity: str, size: str) -> bytes:
    shards, commands = SIZES[size]
    bot = SampleBot(identity, shards=shards, commands=commands)
    bot.shard_connects()
    bot.work(3600, 60 * commands)
    return json.dumps({"identity": identity, "snapshot": bot.snapshot()}).encode()


def bodies(count: int, size: str) -> list[bytes]:
    """Returns the same heartbeat under many names of one length."""
    template = body("bench-00000", size)
    return [template.replace(b"bench-00000", b"bench-%05d" % i) for i in range(count)]


class Server:
    """A server with its process, and functions that measure it."""

    def __init__(self, kind: str, directory: Path, agent: Path | None) -> None:
        if kind == "argus":
            self.plane: Plane = ArgusPlane(kind, directory, dict(OFF))
            # The test harness shortens the original's cache. Here it gets its default again.
            own = self.plane.environment()
            del own["ARGUS_FLEET_VIEW_CACHE_MS"]
            self.plane.environment = lambda: own  # type: ignore[method-assign]
        else:
            os.environ["ROLLCALL_AGENT"] = str(agent)
            self.plane = Node(kind, directory, dict(OFF))

    def resident_mib(self) -> float:
        status = Path(f"/proc/{self.plane.process.pid}/status").read_text()
        return int(next(line for line in status.splitlines() if line.startswith("VmRSS")).split()[1]) / 1024

    def cpu_seconds(self) -> float:
        fields = Path(f"/proc/{self.plane.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def load(self, *, seconds: float, connections: int, method: str = "GET", path: str,
             headers: dict[str, str] | None = None, bodies_file: Path | None = None, follow: bool = False) -> dict:
        """Runs `simulations/load` against the server. Adds the processor time of both for each request."""
        host, port = self.plane.url.removeprefix("http://").split(":")
        line = [LOAD, host, port, str(connections), str(seconds), method, path]
        for name, value in ({"Authorization": f"Bearer {TOKEN}"} | (headers or {})).items():
            line += ["--header", f"{name}: {value}"]
        if bodies_file:
            line += ["--bodies", bodies_file]
        if follow:
            line += ["--follow"]
        before, own = self.cpu_seconds(), resource.getrusage(resource.RUSAGE_CHILDREN)
        ran = subprocess.run(line, capture_output=True, text=True, check=True)
        result = json.loads(ran.stdout.removeprefix("RESULT "))
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        each = 1e6 / max(1, result["requests"])
        result["cpu_us"] = (self.cpu_seconds() - before) * each
        result["load_cpu_us"] = (after.ru_utime + after.ru_stime - own.ru_utime - own.ru_stime) * each
        result["per_second"] = (result["requests"] - result["refused"]) / result["microseconds"] * 1e6
        return result

    def median(self, times: int, **load) -> dict:
        """Repeats a run, and returns the one with the median throughput."""
        runs = sorted((self.load(**load) for _ in range(times)), key=lambda run: run["per_second"])
        return runs[len(runs) // 2]

    async def populate(self, beats: list[bytes]) -> None:
        """Registers every cluster and sends its first heartbeat, 16 at a time."""
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
        queue = iter(enumerate(beats))

        async def worker(session: aiohttp.ClientSession) -> None:
            for i, beat in queue:
                registration = {"identity": f"bench-{i:05}", "fleet": f"region-{i % 10}"}
                async with session.post(f"{self.plane.url}/fleet/register", json=registration,
                                        headers=headers) as answer:
                    assert answer.status == 200, await answer.text()
                async with session.post(f"{self.plane.url}/fleet/heartbeat", data=beat, headers=headers) as answer:
                    assert answer.status == 204, await answer.text()

        async with aiohttp.ClientSession() as session:
            await asyncio.gather(*(worker(session) for _ in range(16)))
            async with session.get(f"{self.plane.url}/api/fleet/view", headers=headers) as answer:
                shown = sum(f["clusters_total"] for f in (await answer.json())["fleets"])
                assert shown == len(beats), f"{shown} of {len(beats)} clusters are shown"


async def beat_steadily(url: str, count: int, size: str, rate: float, seconds: float) -> dict:
    """Open loop: heartbeat i is due i/rate seconds after the start, whether the others were answered or not."""
    beats = bodies(count, size)
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
    latencies: list[float] = []
    failed = 0
    loop = asyncio.get_running_loop()

    async def beat(session: aiohttp.ClientSession, data: bytes, due: float) -> None:
        nonlocal failed
        try:
            async with session.post(f"{url}/fleet/heartbeat", data=data, headers=headers) as answer:
                ok = answer.status == 204
        except (aiohttp.ClientError, TimeoutError):
            ok = False
        failed += not ok
        latencies.append(loop.time() - due)

    print("begins", flush=True)
    connector = aiohttp.TCPConnector(limit=512)
    timeout = aiohttp.ClientTimeout(total=30)
    async with aiohttp.ClientSession(connector=connector, timeout=timeout) as session:
        pending: set[asyncio.Task] = set()
        start, sent = loop.time(), 0
        total = int(seconds * rate)
        while sent < total:
            due = start + sent / rate
            if (wait := due - loop.time()) > 0:
                await asyncio.sleep(wait)
            task = asyncio.create_task(beat(session, beats[sent % count], due))
            pending.add(task)
            task.add_done_callback(pending.discard)
            sent += 1
        if pending:
            await asyncio.wait(pending)
    # In the first second the client opens its connections.
    settled = latencies[int(rate):]
    cuts = statistics.quantiles(settled, n=1000)
    return {"sent": sent, "per_second": sent / seconds, "p50": cuts[499] * 1e6,
            "p99": cuts[989] * 1e6, "p999": cuts[998] * 1e6,
            "largest": max(settled) * 1e6, "failed": failed}


def start_steady_beats(url: str, count: int, size: str, rate: float, seconds: float) -> subprocess.Popen:
    """Starts `beat_steadily` in its own process, so that other load does not delay it. Returns when it has begun."""
    line = [sys.executable, __file__, "--steady-child", url, str(count), size, str(rate), str(seconds)]
    child = subprocess.Popen(line, stdout=subprocess.PIPE, text=True)
    assert child.stdout.readline() == "begins\n"
    return child


def measure(kind: str, arguments: argparse.Namespace, workspace: Path) -> dict[str, dict]:
    found: dict[str, dict] = {}

    def note(name: str, result: dict) -> None:
        found[name] = result
        line = ", ".join(f"{k} {v:,.0f}" for k, v in result.items() if isinstance(v, (int, float)))
        print(f"  {kind:9} {name}: {line}", file=sys.stderr, flush=True)

    def fresh(part: str) -> Server:
        return Server(kind, workspace / kind / part, arguments.agent)

    if "beats" in arguments.only:
        for size in SIZES:
            server = fresh(f"beats-{size.replace(' ', '')}")
            try:
                server.plane.start()
                if "memory just started" not in found:
                    note("memory just started", {"mib": server.resident_mib()})
                    time.sleep(IDLE_SECONDS)
                    note(f"memory after {IDLE_SECONDS} s idle", {"mib": server.resident_mib()})
                beats = bodies(200, size)
                asyncio.run(server.populate(beats))
                lines = workspace / "beats.txt"
                lines.write_bytes(b"\n".join(beats) + b"\n")
                post = dict(method="POST", path="/fleet/heartbeat", connections=16, bodies_file=lines,
                            headers={"Content-Type": "application/json"})
                server.load(seconds=2, **post)  # warm
                result = server.median(arguments.repeat, seconds=arguments.seconds, **post)
                note(f"beats of {size} ({len(beats[0]):,} bytes)", result | {"mib": server.resident_mib()})
            finally:
                server.plane.close()

    for count in arguments.clusters:
        if "views" not in arguments.only and not ("steady" in arguments.only and count == max(arguments.clusters)):
            continue
        server = fresh(f"views-{count}")
        try:
            server.plane.start()
            asyncio.run(server.populate(bodies(count, "5 KB")))
            if "views" in arguments.only:
                views(server, count, arguments.seconds, note)
            if "steady" in arguments.only and count == max(arguments.clusters):
                for beating in (10, count):
                    before = server.cpu_seconds()
                    child = start_steady_beats(
                        server.plane.url, beating, "14 KB", count / INTERVAL, arguments.steady_seconds)
                    result = json.loads(child.communicate()[0])
                    result["cpu_us"] = (server.cpu_seconds() - before) / result.pop("sent") * 1e6
                    note(f"steady beats of 14 KB, {beating:,} of {count:,} clusters",
                         result | {"mib": server.resident_mib()})
        finally:
            server.plane.close()
    return found


def views(server: Server, count: int, seconds: float, note) -> None:
    plain = server.plane.get("/api/fleet/view", headers={"Accept-Encoding": "identity"}, timeout=60)
    compressed = server.plane.get("/api/fleet/view", headers={"Accept-Encoding": "gzip"}, timeout=60)
    get = dict(seconds=seconds, connections=8, path="/api/fleet/view")
    for state in ("quiet", "beating"):
        child = None
        if state == "beating":
            child = start_steady_beats(server.plane.url, count, "5 KB", count / INTERVAL, 3 * (seconds + 5))
        try:
            label = f"{count:,} clusters, {state}"
            result = server.load(**get)
            note(f"views, {label}", result | {"kib": len(plain.content) / 1024, "mib": server.resident_mib()})
            if compressed.headers.get("Content-Encoding") == "gzip":
                note(f"views with gzip, {label}", server.load(**get, headers={"Accept-Encoding": "gzip"}))
            if "ETag" in plain.headers:
                note(f"views polled, {label}", server.load(**get, follow=True))
        finally:
            if child:
                child.terminate()
                child.communicate()


def table(results: dict[str, dict[str, dict]]) -> str:
    def pair(theirs: dict | None, ours: dict | None, key: str, scale: float = 1, digits: int = 0) -> str:
        shown = [f"{r[key] * scale:,.{digits}f}" if r and key in r else "-" for r in (theirs, ours)]
        return " / ".join(shown)

    def times(theirs: dict | None, ours: dict | None, key: str, inverse: bool = False) -> str:
        if not (theirs and ours and theirs.get(key) and ours.get(key)):
            return "-"
        ratio = theirs[key] / ours[key] if inverse else ours[key] / theirs[key]
        return f"{ratio:,.1f} x"

    names = list(dict.fromkeys(name for found in results.values() for name in found))
    lines = ["Each cell has Argus / Rollcall. Ratios say how many times better Rollcall is.", "",
             "| what | a second | ratio | p50 ms | p99 ms | p99 ratio | CPU us each | ratio | MiB |",
             "| --- | --- | --- | --- | --- | --- | --- | --- | --- |"]
    for name in names:
        both = [results.get(kind, {}).get(name) for kind in ("argus", "rollcall")]
        cells = [name, pair(*both, "per_second"), times(*both, "per_second"), pair(*both, "p50", 1e-3, 2),
                 pair(*both, "p99", 1e-3, 2), times(*both, "p99", inverse=True), pair(*both, "cpu_us"),
                 times(*both, "cpu_us", inverse=True), pair(*both, "mib")]
        lines.append("| " + " | ".join(cells) + " |")
    for kind, found in results.items():
        for name, result in found.items():
            if bad := result.get("refused", 0) + result.get("broken", 0) + result.get("failed", 0):
                lines.append(f"\n{kind}, {name}: {bad:,} requests failed")
    return "\n".join(lines)


def main() -> int:
    if sys.argv[1:2] == ["--steady-child"]:
        url, count, size, rate, seconds = sys.argv[2:]
        print(json.dumps(asyncio.run(beat_steadily(url, int(count), size, float(rate), float(seconds)))))
        return 0
    parser = argparse.ArgumentParser(prog="benchmarks/run argus", description=__doc__.splitlines()[0])
    parser.add_argument("--agent", type=Path, default=os.environ["ROLLCALL_AGENT"])
    parser.add_argument("--seconds", type=float, default=10, help="length of each closed-loop measurement")
    parser.add_argument("--repeat", type=int, default=1, help="how often beats are measured, to take the median")
    parser.add_argument("--steady-seconds", type=float, default=60)
    parser.add_argument("--clusters", type=lambda t: [int(x) for x in t.split(",")], default=[1000, 5000])
    parser.add_argument("--only", type=lambda t: t.split(","), default=["beats", "views", "steady"])
    parser.add_argument("--servers", type=lambda t: t.split(","), default=["argus", "rollcall"])
    parser.add_argument("--json", type=Path, help="write all results to this file")
    arguments = parser.parse_args()
    if not LOAD.is_file():
        print("no load generator: scripts/build --product load", file=sys.stderr)
        return 1
    if "rollcall" in arguments.servers and not arguments.agent.is_file():
        print(f"no agent at {arguments.agent}: scripts/build, or --agent", file=sys.stderr)
        return 1
    arguments.agent = arguments.agent.resolve()
    planes.START_SECONDS = 60
    with tempfile.TemporaryDirectory() as directory:
        results = {kind: measure(kind, arguments, Path(directory)) for kind in arguments.servers}
    if arguments.json:
        arguments.json.write_text(json.dumps(results, indent=1) + "\n")
    print(table(results))
    return 0


if __name__ == "__main__":
    sys.exit(main())
