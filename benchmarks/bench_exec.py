"""Measures the processor time of an idle `exec --processes auto` with 128 shards.

    benchmarks/run exec [--seconds N] [--other AGENT]

Method
- One node at the default timings, and programs that say on their channel what an idle adapter says: `alive` and
  `figures`, at its periods.
- The time is that of all threads of `exec`, from when all shards are connected. The guards are counted apart.
- With --other, that executable's `exec` runs afterwards at an equal node, and the ratio is printed.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import shards
from mesh import Mesh
from planes import agent_binary, clean_environment
from waiting import eventually

SHARDS = 128
PROGRAM = """
import json, os, socket, threading, time
channel, numbers = socket.socket(socket.AF_UNIX), json.loads(os.environ["SHARDS"])
channel.connect(os.environ["ROLLCALL_CHANNEL"])
def send(type, **fields): channel.sendall(json.dumps({"type": type, **fields}).encode() + b"\\n")
def repeat(seconds, type, **fields):
    while True: send(type, **fields); time.sleep(seconds)
send("hello", gate=True); send("loading", guilds=0)
for number in numbers: send("identify", shard=number)
figures = {"shards": [{"id": number, "guilds": 1000, "latency": 0.04} for number in numbers], "cached_users": 9000}
threading.Thread(target=repeat, args=(5, "figures"), kwargs=figures).start()
threading.Thread(target=repeat, args=(int(os.environ["WATCHDOG_USEC"]) / 5e6, "alive")).start()
for line in map(json.loads, channel.makefile()):
    if line["type"] == "turn": send("state", shard=line["shard"], state="connected")
"""


def processor_seconds(processes: list[int]) -> float:
    stats = (Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split() for process in processes)
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def measure(agent: Path, size: int, is_fast: bool, seconds: float) -> list[float]:
    """Percent of a core, for `exec` and for all its guards."""
    settings = {"max_shards": SHARDS, "max_concurrency": SHARDS, "shard_secret": shards.SECRET, "heartbeat_interval": 15}
    with TemporaryDirectory() as directory:
        mesh = Mesh(Path(directory), settings | ({"failover": "fast"} if is_fast else {}))
        node = mesh.grow(1).nodes[0]
        host = subprocess.Popen(
            [str(agent), "exec", "--processes", "auto", "--shards", str(size), "--", sys.executable, "-c", PROGRAM],
            env=clean_environment({"ROLLCALL_URL": node.url, "SECRET_KEY": shards.SECRET}), stderr=subprocess.DEVNULL)
        try:
            eventually("all shards are connected", lambda: node.native("/v1/overview")["bots"] == "up", within=300, every=1)
            time.sleep(5)
            groups = [[host.pid], [int(it) for it in subprocess.check_output(["pgrep", "-P", str(host.pid)]).split()]]
            before = [processor_seconds(group) for group in groups]
            time.sleep(seconds)
            assert node.native("/v1/overview")["bots"] == "up"
            return [100 * (processor_seconds(group) - used) / seconds for group, used in zip(groups, before, strict=True)]
        finally:
            host.terminate()
            host.wait(60)
            mesh.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=45)
    parser.add_argument("--other", type=Path, metavar="AGENT")
    options = parser.parse_args()
    for size in (16, 4):
        for is_fast in (False, True):
            own, guards = measure(agent_binary(), size, is_fast, options.seconds)
            line = f"{SHARDS // size} processes, {'short' if is_fast else 'long'} leases: "
            line += f"exec {own:.2f} %, guards {guards:.2f} %"
            if options.other:
                other, _ = measure(options.other, size, is_fast, options.seconds)
                line += f"; the other exec {other:.2f} %, ratio {own / other:.2f}"
            print(line, flush=True)


if __name__ == "__main__":
    main()
