"""The rows of bench_outages.py about dead bots, dead hosts and short leases (docs/concepts/failover.md)."""

from __future__ import annotations

import contextlib
import os
import random
import signal
import statistics
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import judge
from outage_faults import row, twice, wait_moved
from drill import Drill
from fakes import BotProcess
from planes import Node

RUNS = 10
SHARDS = 2


def spread(seconds: list[float]) -> str:
    return f"median {statistics.median(seconds):.1f} s, worst {max(seconds):.1f} s of {len(seconds)}"


def ten_times(drill: Drill) -> Iterator[int]:
    """The pauses vary, so that faults fall anywhere between two beats."""
    drill.restarts_bots = False
    drill.fake.control("talk", rate=5 * SHARDS)
    for attempt in range(RUNS):
        drill.wait("the bot is up", drill.is_up)
        drill.run_for(random.uniform(10, 12))
        yield attempt


def seconds_until_reply(drill: Drill, shard: int) -> float:
    since = time.monotonic()
    wait_moved(drill, shard)
    drill.wait_replies()
    events = drill.fake.events(since)
    ready = next(event["at"] for event in events if event["event"] == "ready" and event["shard"] == shard)
    return float(next(event["at"] for event in events
                      if event["event"] == "reply" and event["at"] > ready and event["guild"] % SHARDS == shard) - since)


def coordinator(drill: Drill) -> Node:
    drill.wait("there is a coordinator", lambda: drill.pool()["coordinator"])
    name = drill.pool()["coordinator"]
    return next(node for node in drill.mesh.nodes if node.name == name)


@contextlib.contextmanager
def dropping(*rules: str) -> Iterator[None]:
    """Drops datagrams in this row's network namespace. HTTP and the fake Discord stay in reach."""
    chain = "".join(f"{rule} drop; " for rule in rules)
    subprocess.run(["nft", f"table inet faults {{ chain input {{ type filter hook input priority 0; {chain}}}; }}"],
                   check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table inet faults"], check=True)


def kill_bots(drill: Drill, kind: str, fault: str = "") -> str:
    drill.start(SHARDS, spares=1, kind=kind)
    seconds = []
    for bot in drill.bots:
        drill.set_fault(bot, fault)
    for attempt in ten_times(drill):
        bot = drill.holder(attempt % SHARDS)
        assert bot.process is not None
        bot.process.kill()
        try:
            seconds.append(seconds_until_reply(drill, attempt % SHARDS))
        finally:
            bot.process.wait()
            if fault:
                os.killpg(bot.process.pid, signal.SIGKILL)  # This fails if no child has survived.
        bot.start()
    return spread(seconds)


@contextlib.contextmanager
def host_lost(node: Node, bot: BotProcess, *, is_cut_off: bool) -> Iterator[None]:
    if is_cut_off:
        port = node.gossip.rpartition(":")[2]
        with dropping(f"udp sport {port}", f"udp dport {port}"):
            yield
    else:
        node.kill()
        bot.kill()
        yield
        node.start()
        bot.start()


def lose_hosts(drill: Drill, *, is_coordinator: bool, is_cut_off: bool) -> str:
    drill.start(SHARDS, spares=1, failover="fast")
    seconds = []

    def node_of(shard: int) -> Node:
        return drill.mesh.nodes[drill.bots.index(drill.holder(shard))]

    for attempt in ten_times(drill):
        shard = attempt % SHARDS
        if (node_of(shard) is coordinator(drill)) != is_coordinator:
            shard = (shard + 1) % SHARDS
        if (node_of(shard) is coordinator(drill)) != is_coordinator:  # The spare is beside the coordinator.
            former = drill.holder(shard)
            former.terminate()
            wait_moved(drill, shard)
            former.start()
            drill.run_for(8)
        with host_lost(node_of(shard), drill.holder(shard), is_cut_off=is_cut_off):
            seconds.append(seconds_until_reply(drill, shard))
    return spread(seconds)


@row(dark_max=20)
def fast_coordinator_crash(drill: Drill) -> str:
    """with --failover fast, the coordinator and its bot are killed"""
    return lose_hosts(drill, is_coordinator=True, is_cut_off=False)


@row(dark_max=20, may_overlap=True)  # The bot that is cut off keeps its connection, and must answer nothing.
def fast_coordinator_cut(drill: Drill) -> str:
    """with --failover fast, the coordinator is cut off, and its bot still reaches Discord"""
    return lose_hosts(drill, is_coordinator=True, is_cut_off=True)


@row(dark_max=15)
def fast_host_crash(drill: Drill) -> str:
    """with --failover fast, another node and its bot are killed"""
    return lose_hosts(drill, is_coordinator=False, is_cut_off=False)


@row(dark_max=15, may_overlap=True)
def fast_host_cut(drill: Drill) -> str:
    """with --failover fast, another node is cut off, and its bot still reaches Discord"""
    return lose_hosts(drill, is_coordinator=False, is_cut_off=True)


@row(dark_max=None, is_lossless=True)
def fast_hiccups(drill: Drill) -> None:
    """with --failover fast and a spare: a killed coordinator, a rolling restart, 30 % loss, 30 s without a majority"""
    drill.start(SHARDS, spares=1, failover="fast")
    for _ in twice(drill):
        node = coordinator(drill)
        node.kill()
        drill.run_for(5)
        node.start()
        drill.run_for(15)
        for node in drill.mesh.nodes:
            node.terminate()
            node.start()
            drill.run_for(5)
        with dropping("meta l4proto udp numgen random mod 100 < 30"):
            drill.run_for(60)
        with dropping("meta l4proto udp"):
            drill.run_for(30)
        drill.run_for(20)
    assert drill.identifies() == 0, "a bot identified"
    assert len(judge.lives(drill.events)) == SHARDS, "a bot reconnected"


@row(dark_max=2)
def killed(drill: Drill) -> str:
    """kill -9 of a bot with the package"""
    return kill_bots(drill, "package")


@row(dark_max=2)
def killed_after_fork(drill: Drill) -> str:
    """the same while a forked child of the bot lives on"""
    return kill_bots(drill, "package", "fork")


@row(dark_max=2)
def exec_killed(drill: Drill) -> str:
    """kill -9 of exec"""
    return kill_bots(drill, "exec")


@row(dark_max=None)
def etcd_lock(drill: Drill) -> str:
    """for comparison: kill -9 of the holder of `etcdctl lock`, with leases of 10 and 60 s, until the next one has it"""
    drill.start(1, spares=0, nodes=1)
    with contextlib.ExitStack() as stack:
        def start(*command: str) -> subprocess.Popen[bytes]:
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, cwd=drill.directory))
            stack.callback(process.kill)
            return process

        def wait_locked(process: subprocess.Popen[bytes]) -> None:
            assert process.stdout is not None and process.stdout.readline(), "etcdctl got no lock"

        def take_over(lease: int, name: int) -> float:
            command = ["etcdctl", "lock", f"--ttl={lease}", f"shard-{lease}-{name}"]
            holder = start(*command)
            wait_locked(holder)
            spare = start(*command)
            time.sleep(2 + random.uniform(0, lease / 3))  # It renews after a third of the lease.
            holder.kill()
            since = time.monotonic()
            wait_locked(spare)
            return time.monotonic() - since

        start("etcd")
        drill.wait("etcd runs", lambda: start("etcdctl", "endpoint", "health").wait() == 0)
        with ThreadPoolExecutor(RUNS) as pool:
            return "; ".join(
                f"lease {lease} s: {spread(list(pool.map(take_over, [lease] * RUNS, range(RUNS))))}" for lease in (10, 60))
