"""Incidents on real nodes, for the pictures of the history and of an outage."""

from __future__ import annotations

import time
from contextlib import ExitStack, closing
from pathlib import Path

import shards
from holders import Holders, begin, wait_up
from mesh import Mesh
from waiting import eventually

SHARDS = 12


def play(directory: Path, ending: ExitStack) -> tuple[Mesh, Holders]:
    """Plays a deploy, an outage of Discord and a dead host. In the end shard 3 has no process."""
    settings = {"max_shards": SHARDS, "max_concurrency": 16, "shard_secret": shards.SECRET, "profile": "lan"}
    mesh = ending.enter_context(closing(Mesh(directory, settings))).grow(4)
    mesh.wait_voters(3, within=90)
    first, second, *_, last = mesh.nodes
    holders = ending.enter_context(closing(Holders(mesh.nodes * (SHARDS // 4))))
    wait_up(first)

    begin(second, "/v1/shards/default/restart?all=true&soak=1s")
    eventually("the deploy is done", lambda: second.native("/v1/action")["state"] == "done", within=300, every=1)

    for close_code in (4000, None):
        for holder in holders.all[:8]:
            holder.close_code = close_code
        time.sleep(12)

    last.kill()
    for holder in holders.all:
        if holder.node is last:
            holder.session = None
    eventually("the node is dead", lambda: first.members()[last.name] == "dead", within=60)
    time.sleep(30)  # The host reboots.
    last.start()
    eventually("its shards run again", lambda: all(it.session for it in holders.all), within=120)
    wait_up(first)

    # The manual's caption names this shard and this node.
    crashing = next(it for it in holders.all if it.shard == 3)
    crashing.node = second
    time.sleep(10)
    crashing.is_stopped = True
    eventually("the bot is down", lambda: first.native("/v1/overview")["bots"] == "down", within=60)
    return mesh, holders
