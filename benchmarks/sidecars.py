"""The agents of bench_fleet.py: starts them and reads their status."""

from __future__ import annotations

import asyncio
import json
import os
import secrets
import subprocess
import tempfile
import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from mesh import Mesh
from measuring import Connection, processor_seconds, resident_mib
from planes import Node, agent_binary, clean_environment
from waiting import eventually

TOKEN = secrets.token_hex(16)
HEADER_BYTES = 28
"""The headers of IPv4 and UDP, which a node's own count leaves out."""
DIE_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]
"""Linux then kills the started process when this one ends, for whatever reason."""


@contextmanager
def sidecars(count: int):
    """Starts this many agents, each at its own address, and waits until they have found each other."""
    with tempfile.TemporaryDirectory(prefix="rollcall-bench-") as directory:
        mesh = Mesh(Path(directory))
        token = mesh.directory / "token"
        token.write_text(TOKEN)
        # All bots and readers have the same address, so the limits for an address would refuse them.
        mesh.settings = {"token_file": token, "profile": "lan", "heartbeat_interval": 15, "read_limit": 0,
                          "max_shards": count, "max_concurrency": count}
        try:
            for i in range(count):
                node = mesh.add(start=False)  # joins the first, whose address is set by then
                node.host = node.gossip_host = f"127.77.{i // 250}.{i % 250 + 1}"
                node.port, node.gossip_port = 9190, 9189
                node.prefix = DIE_WITH_PARENT
            start(mesh.nodes)
            yield mesh.nodes
        finally:
            mesh.close()


def start(nodes: list[Node]) -> None:
    nodes[0].start()
    for i in range(1, len(nodes), 10):
        for node in nodes[i:i + 10]:
            node.launch()
        for node in nodes[i:i + 10]:
            node.wait_ready()
    voters_wanted = next(size for size in (5, 3, 1) if size <= len(nodes))
    before: set[tuple] = set()

    def nothing_changes() -> bool:
        """Whether all nodes agree, and the same was true last time."""
        nonlocal before
        former, before = before, {
            (status["members"]["alive"], len(status["voters"]), status["epoch"], status["map"]["fingerprint"])
            for status in (sample.status for sample in asyncio.run(sample_nodes(nodes)))}
        [(alive, voters, _, _)] = before
        return (alive, voters) == (len(nodes), voters_wanted) and before == former
    eventually("the nodes are one mesh with voters", nothing_changes, within=180, every=3)


@dataclass(frozen=True)
class NodeSample:
    """The status of a node, and the use of its process, at one moment."""

    name: str
    at: float
    status: dict[str, Any]
    processor_seconds: float
    resident_mib: float

    @property
    def sent_bytes(self) -> int:
        traffic = self.status["traffic"]
        return traffic["sent_bytes"] + HEADER_BYTES * traffic["sent_datagrams"]


async def sample_nodes(nodes: list[Node]) -> list[NodeSample]:
    async def one(node: Node) -> NodeSample:
        status = await read(node, "/v1/status")
        pid = node.process.pid
        return NodeSample(node.name, time.monotonic(), status, processor_seconds(pid), resident_mib(pid))
    return await asyncio.gather(*map(one, nodes))


async def read(node: Node, path: str) -> Any:
    connection = Connection(node.host, node.port, f"Bearer {TOKEN}")
    answer = await connection.ask("GET", path)
    connection.close()
    assert answer.status == 200, f"{node.name} answered {path} with {answer.status}"
    return json.loads(answer.body)


async def find_coordinator(node: Node) -> str | None:
    """The name of the coordinator, as soon as this node knows it. None if the agent does not show it."""
    for _ in range(10):
        [pool] = (await read(node, "/v1/shards"))["applications"]
        if "coordinator" not in pool:
            return None
        if pool["coordinator"] is not None:
            return pool["coordinator"]
        await asyncio.sleep(0.5)
    raise AssertionError(f"{node.name} knows no coordinator")


def find_non_voter(nodes: list[Node]) -> Node:
    """A node that is not a voter, if there is one."""
    samples = asyncio.run(sample_nodes(nodes))
    return next((node for node, sample in zip(nodes, samples) if not sample.status["is_voter"]), nodes[-1])


def favour_voters(nodes: list[Node]) -> None:
    """Raises the priority of the voters. Linux keeps one for each thread."""
    for node, sample in zip(nodes, asyncio.run(sample_nodes(nodes))):
        if sample.status["is_voter"]:
            for thread in os.listdir(f"/proc/{node.process.pid}/task"):
                with suppress(ProcessLookupError):
                    os.setpriority(os.PRIO_PROCESS, int(thread), -10)


@contextmanager
def readers_of(node: Node | None, count: int):
    """Starts this many processes that read the view of a node every two seconds."""
    where = {"ROLLCALL_HTTP": f"{node.host}:{node.port}", "ROLLCALL_TOKEN": TOKEN} if node else {}
    command = [*DIE_WITH_PARENT, agent_binary(), "view", "--watch", "--json"]
    started = [subprocess.Popen(command, env=clean_environment(where), stdin=subprocess.DEVNULL,
                                stdout=subprocess.DEVNULL) for _ in range(count)]
    try:
        yield
        assert all(reader.poll() is None for reader in started), "a process that reads the view ended"
    finally:
        for reader in started:
            reader.kill()
            reader.wait()
