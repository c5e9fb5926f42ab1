"""The rows of bench_outages.py about regions (docs/operating/regions.md)."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator

from outage_faults import row, twice
from distances import Distances
from drill import Drill
from fakes import BotProcess
from planes import Node

REGIONS = ["asia", "europe", "america"]
SHARDS = 3
WINDOW_SECONDS = 15


def start(drill: Drill, regions: list[str]) -> Distances:
    """Each host gets a bot, and those without a shard are spares."""
    drill.start(SHARDS, spares=len(regions) - SHARDS, concurrency=SHARDS, regions=regions, failover="fast")
    drill.restarts_bots = False
    wait_spread(drill, 60)
    assert drill.distances
    return drill.distances


def wait_spread(drill: Drill, within: float) -> None:
    spread = [{"name": region, "may_fail": True} for region in sorted(REGIONS)]
    drill.wait("any region may fail",
               lambda: all(node.status()["margin"]["regions"] == spread for node in drill.mesh.nodes), within)


def node_of(drill: Drill, bot: BotProcess) -> Node:
    return drill.mesh.nodes[drill.bots.index(bot)]


@contextlib.contextmanager
def sparing(drill: Drill, faulty: list[Node]) -> Iterator[None]:
    """The bots outside the fault must lose no event."""
    hit = {shard for shard in range(SHARDS) if node_of(drill, drill.holder(shard)) in faulty}
    began = time.monotonic()
    yield
    ended = time.monotonic()
    drill.run_for(2)
    losses = drill.replies.guilds_with_losses(began, ended) - hit
    assert not losses, f"the shards {losses} lost events outside the fault"


@row(dark_max=20)
def regions_die(drill: Drill) -> str:
    """each of three regions with three hosts dies in turn for 40 s, twice"""
    start(drill, REGIONS * 3)
    windows = []
    for _ in twice(drill):
        for region in REGIONS:
            hosts = [(node, bot) for node, bot in zip(drill.mesh.nodes, drill.bots, strict=True) if node.region == region]
            with sparing(drill, [node for node, _ in hosts]):
                for node, bot in hosts:
                    node.kill()
                    bot.kill()
                drill.run_for(40)
                assert drill.names(f"Region {region} is gone"), "the region is not named"
                for node, bot in hosts:
                    node.start()
                    bot.start()
                back = time.monotonic()
                drill.run_for(1)
                wait_spread(drill, WINDOW_SECONDS)
                windows.append(time.monotonic() - back)
    return f"any region may fail again within {max(windows):.1f} s"


@row(dark_max=20, is_lossless=True)
def regions_cut(drill: Drill) -> None:
    """each pair of three regions is cut for 40 s, twice; one region has a single host"""
    distances = start(drill, ["asia", "europe", "america", "asia", "europe", "asia", "europe"])
    for _ in twice(drill):
        for third in REGIONS:
            pair = sorted(set(REGIONS) - {third})
            with distances.cut(*pair):
                drill.run_for(40)
                assert drill.names(f"The link between {' and '.join(pair)} is broken"), "the link is not named"
            drill.run_for(10)
    assert drill.identifies() == 0, "a bot lost its shard"


@row(dark_max=15, may_overlap=True)
def deaf_host(drill: Drill) -> None:
    """the host of each shard in turn receives nothing for 30 s, while it can send, twice"""
    distances = start(drill, ["asia", "europe", "america", "asia", "europe"])
    drill.restarts_bots = True
    for _ in twice(drill):
        for shard in range(SHARDS):
            deaf = node_of(drill, drill.holder(shard))
            with sparing(drill, [deaf]), distances.deaf(deaf):
                drill.run_for(30)
            wait_spread(drill, 2 * WINDOW_SECONDS)
            drill.run_for(10)
