"""Measures how long bots and operators wait for a node in trouble. Exits with 1 if a goal is missed.

    benchmarks/run waits

Method
- Real nodes on loopback, with the profile `local`. Each row has its own mesh, of one or three voters.
- Each wait is measured once, and divided by a reference from the same mesh. The tests check only the answers.
"""

from __future__ import annotations

import argparse
import socket
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

import requests
import shards
from fakes import DISCORD_BOT
from stage import Stage, under_exec
from waiting import eventually


@dataclass(frozen=True)
class Wait:
    name: str
    seconds: float
    goal: float


def timed(ask: Callable[[], requests.Response], status: int) -> float:
    """The seconds until a request, which is repeated, gets this status."""
    began = time.monotonic()
    eventually(f"the answer is {status}", lambda: ask().status_code == status, within=30, every=0.05)
    return time.monotonic() - began


def stop(stage: Stage) -> tuple[Wait, Wait]:
    first, second, last = stage.mesh.nodes
    calm = Wait("in a healthy mesh", first.terminate(60)[1], 5)
    with ExitStack() as idle:
        for _ in range(10):
            idle.enter_context(socket.create_connection((last.host, last.port)))
        second.kill()
        return Wait("a stop with open connections and a dead peer", last.terminate(60)[1], 5), calm


def registration(stage: Stage) -> tuple[Wait, Wait]:
    node, *others = stage.mesh.nodes
    calm = Wait("with a majority", timed(lambda: node.register("first"), 200), 5)
    for other in others:
        other.pause()
    eventually("the others are dead", lambda: list(node.members().values()).count("dead") == 2, within=60)
    return Wait("a registration without a majority", timed(lambda: node.register("second"), 200), 5), calm


def lost_majority(stage: Stage) -> tuple[Wait, Wait]:
    session = shards.take(stage.node)["session_id"]
    node = eventually("there is a coordinator", stage.coordinator)
    for other in stage.mesh.nodes:
        if other is not node:
            other.kill()
    first, second = (timed(lambda: shards.beat(node, session), 503) for _ in range(2))
    # The coordinator's lease lasts 4 s, and a node tries a beat for 3 s.
    return Wait("the first refused beat after the majority is lost", first, 7.5), Wait("the next one", second, 3.5)


def change_of_coordinator(stage: Stage) -> tuple[Wait, Wait]:
    session = shards.take(stage.node)["session_id"]
    former = eventually("there is a coordinator", stage.coordinator)

    def longest_beat() -> float:
        until, longest = time.monotonic() + 10, 0.0
        while time.monotonic() < until:
            longest = max(longest, timed(lambda: shards.beat(former, session), 204))
            time.sleep(0.1)
        return longest
    shards.drain(former)
    planned = Wait("a beat while the coordinator is drained", longest_beat(), 5)
    eventually("another node coordinates", lambda: (node := stage.coordinator()) is not former and node).kill()
    return planned, Wait("while it is killed", longest_beat(), 8)


def spent_identifies(stage: Stage) -> tuple[Wait, Wait]:
    stage.fake.control("set", json={"remaining": 21})  # One more than the reserve.
    node = stage.mesh.add(settings=stage.discord_settings())
    eventually("the node knows the budget", lambda: stage.pool()["identify"]["left"] == 21)
    session = shards.take(node)["session_id"]
    calm = Wait("the last permit", timed(lambda: shards.identify(node, session), 200), 5)
    return Wait("a refused identify when the budget is spent", timed(lambda: shards.identify(node, session), 503), 5), calm


def silent_gateway(stage: Stage) -> tuple[Wait, Wait]:
    def seconds_until(state: str) -> float:
        began = time.monotonic()
        eventually(f"the shard is {state}", lambda: stage.pool()["states"][state] == 1, within=30, every=0.05)
        return time.monotonic() - began
    stage.add_bot(program=DISCORD_BOT.parent / "sharded_bot.py", prefix=under_exec())
    seconds_until("connected")
    time.sleep(3)  # The adapter relies on pings only after the first pong.
    stage.fake.control("say", shard=0)
    stage.fake.control("silence", shard=0)
    noticed = Wait("a silent gateway, until the node shows it", seconds_until("disconnected"), 10)
    stage.fake.control("unsilence")
    return noticed, Wait("its return", seconds_until("connected"), 2)


def main() -> int:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    print("| wait | s | goal, s | reference | s | goal, s | ratio |\n| --- | ---: | ---: | --- | ---: | ---: | ---: |")
    is_missed = False
    for measure, nodes in [(stop, 3), (registration, 3), (lost_majority, 3), (change_of_coordinator, 3),
                           (spent_identifies, 0), (silent_gateway, 1)]:
        with TemporaryDirectory() as directory, closing(Stage(Path(directory), nodes, shard_count=1)) as stage:
            pair = measure(stage)
        cells = " | ".join(f"{wait.name} | {wait.seconds:.3f} | {wait.goal:g}" for wait in pair)
        print(f"| {cells} | {pair[0].seconds / pair[1].seconds:.2f} |", flush=True)
        is_missed |= any(wait.seconds > wait.goal for wait in pair)
    return int(is_missed)


if __name__ == "__main__":
    sys.exit(main())
