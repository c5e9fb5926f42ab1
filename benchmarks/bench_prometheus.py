"""Compares the view of 5,000 clusters with and without Prometheus as a source.

    benchmarks/run prometheus

Two nodes hear the same clusters every 15 s. One also reads a stand-in for Prometheus, which answers each query with a row
for each cluster or shard. `simulations/load` reads `/api/fleet/view` from them in turn, for 4 s each, five times.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import statistics
import subprocess
import tempfile
from pathlib import Path

from crowd import Crowd
from planes import ROOT, TOKEN, Node
from services import serving, vector
from waiting import eventually

CLUSTERS = 5_000
SETTINGS = {"token": TOKEN, "register_limit": 0, "beat_limit": 0, "read_limit": 0, "ttl_factor": 100}


def views_per_second(node: Node) -> float:
    said = subprocess.check_output(
        [ROOT / ".build/release/load", node.host, str(node.port), "8", "4", "GET", "/api/fleet/view",
         "--header", f"Authorization: Bearer {TOKEN}"], text=True)
    result = json.loads(said.removeprefix("RESULT "))
    assert result["refused"] == result["broken"] == 0, result
    return float(result["requests"]) / 4


def main(stack: contextlib.ExitStack) -> None:
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    names = [f"asia-bot-{number + 1:04}" for number in range(CLUSTERS)]
    by_cluster = vector([({"cluster": name}, "7.123456789012345") for name in names])
    by_shard = vector([({"cluster": names[shard // 4], "shard": str(shard)}, "1") for shard in range(4 * CLUSTERS)])
    port = stack.enter_context(serving(lambda request: by_shard if "shard" in request.path else by_cluster))
    plain = Node("plain", directory / "plain", SETTINGS)
    reading = Node("reading", directory / "reading", SETTINGS | {"prometheus_url": f"http://127.0.0.1:{port}"})
    for node in (plain, reading):
        stack.callback(node.start().close)
        crowd = Crowd([node.url], {"asia": CLUSTERS}, token=TOKEN, hands=100)
        crowd.register(in_order=False)
        crowd.beat()
        crowd.start(every=15)
        stack.callback(crowd.close)
    eventually("all values are from Prometheus",
               lambda: {int(it["metrics"]["guilds"]) for it in reading.clusters().values()} == {7}, within=60, every=2)
    rounds = [(views_per_second(plain), views_per_second(reading)) for _ in range(5)]
    for without, with_source in rounds:
        print(f"{without:.0f} views a second without Prometheus, {with_source:.0f} with it")
    print(f"median ratio: {statistics.median(with_source / without for without, with_source in rounds):.2f}")


if __name__ == "__main__":
    argparse.ArgumentParser(prog="benchmarks/run prometheus", description=__doc__,
                            formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    with contextlib.ExitStack() as cleanup:
        main(cleanup)
