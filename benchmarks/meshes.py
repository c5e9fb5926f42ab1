"""The two programs of bench_crash.py: how their nodes are started, and asked whom they list."""

from __future__ import annotations

import base64
import http.client
import json
import re
import secrets
import socket
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import msgpack
from sidecars import DIE_WITH_PARENT
from waiting import eventually

wait_until = partial(eventually, "the nodes agree", within=60, every=0.01)


@dataclass
class Node:
    name: str
    host: str
    log: Path
    process: subprocess.Popen[bytes] | None = None

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def processor_seconds(self) -> float:
        """Of all threads, to the nanosecond. The number is that of clock_getcpuclockid(3)."""
        assert self.process is not None
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def memory_mib(self, field: str) -> float:
        """A field of smaps_rollup in proc(5), such as Rss."""
        assert self.process is not None
        return int(Path(f"/proc/{self.process.pid}/smaps_rollup").read_text().partition(f"\n{field}:")[2].split()[0]) / 1024


class Mesh(ABC):
    """Nodes of one program on this machine, each with its own address. All join the first one."""

    #: What the log says of a member that is new or back, and of a dead one. The member's name follows in that line.
    says_alive: str
    says_dead: str

    def __init__(self, program: str, directory: Path) -> None:
        self.program = program
        self.directory = directory
        self.key = base64.b64encode(secrets.token_bytes(32)).decode()
        self.nodes: list[Node] = []

    @abstractmethod
    def command(self, node: Node) -> list[str]: ...

    @abstractmethod
    def count_alive(self, node: Node) -> int:
        """How many members the node's interface lists as alive, with itself."""

    def add(self, count: int) -> None:
        for i in range(len(self.nodes), len(self.nodes) + count):
            self.nodes.append(Node(f"node-{i}", f"127.77.{i // 250}.{i % 250 + 1}", self.directory / f"{i}.log"))
            self.start(self.nodes[-1])

    def start(self, node: Node) -> None:
        with node.log.open("ab") as log:
            command = [*DIE_WITH_PARENT, *self.command(node)]
            node.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={})

    def close(self) -> None:
        # A process needs the processor to die, so the others must not keep running meanwhile.
        for node in self.nodes:
            if node.process is not None:
                node.process.kill()
        for node in self.nodes:
            node.kill()

    def processor_seconds(self) -> float:
        return sum(node.processor_seconds() for node in self.nodes)

    def log_ends(self) -> dict[str, int]:
        return {node.name: node.log.stat().st_size for node in self.nodes}

    def wait_until_all_list_all(self) -> None:
        # Asking costs the nodes time, so the logs say when that is worth it.
        # Names count, not lines: serf logs its own join too, and a member may be logged twice.
        joined = re.compile(rf"{self.says_alive}.*?(node-\d+)")
        wait_for_each(self.nodes, lambda node: len({node.name, *joined.findall(node.log.read_text())}) == len(self.nodes))
        self.ask_until(self.nodes, len(self.nodes))

    def wait_until_known(self, victim: Node, since: dict[str, int], *, is_alive: bool) -> None:
        """Waits until all other nodes have logged the victim's death or return, and list it so."""
        line = re.compile(rf"(?:{self.says_alive if is_alive else self.says_dead}).*\b{victim.name}\b".encode())
        others = [node for node in self.nodes if node is not victim]
        wait_for_each(others, lambda node: line.search(node.log.read_bytes(), since[node.name]) is not None)
        self.ask_until(others, len(others) + is_alive)

    def ask_until(self, nodes: list[Node], alive: int) -> None:
        waiting = list(nodes)

        def do_all_agree() -> bool:
            waiting[:] = [node for node in waiting if self._count_if_up(node) != alive]
            return not waiting

        wait_until(do_all_agree)

    def _count_if_up(self, node: Node) -> int:
        try:
            return self.count_alive(node)
        except ConnectionError:
            return 0


def wait_for_each(nodes: list[Node], is_done: Callable[[Node], bool]) -> None:
    for node in nodes:
        wait_until(partial(is_done, node))


class Rollcall(Mesh):
    says_alive = "member alive"
    says_dead = "member dead"

    def command(self, node: Node) -> list[str]:
        key = self.directory / "gossip.key"
        if not key.exists():
            key.touch(0o600)
            key.write_text(self.key)
        return [self.program, "run", "--name", node.name, "--gossip", f"{node.host}:9189", "--http", f"{node.host}:9190",
                "--state-dir", str(self.directory / node.name), "--group-key-file", str(key),
                "--join", f"{self.nodes[0].host}:9189", "--read-limit", "0"]

    def count_alive(self, node: Node) -> int:
        return self.ask(node, "GET", "/v1/members").count(b'"state":"alive"')

    def count_voters(self) -> int:
        return len(json.loads(self.ask(self.nodes[-1], "GET", "/v1/status"))["voters"])

    def ask(self, node: Node, method: str, path: str, body: object = None) -> bytes:
        connection = http.client.HTTPConnection(node.host, 9190, timeout=10)
        try:
            connection.request(method, path, None if body is None else json.dumps(body), {"Host": "localhost"})
            answer = connection.getresponse()
            assert answer.status == 200, f"{node.name} answered {path} with {answer.status}"
            return answer.read()
        finally:
            connection.close()


class Serf(Mesh):
    says_alive = "EventMemberJoin:"
    says_dead = "EventMemberFailed:"

    def command(self, node: Node) -> list[str]:
        # Its own pause of 30 s would punish a node that starts before the first one listens.
        join = [f"-retry-join={self.nodes[0].host}:7946", "-retry-interval=200ms"] if node is not self.nodes[0] else []
        return [self.program, "agent", f"-node={node.name}", f"-bind={node.host}:7946", f"-rpc-addr={node.host}:7373",
                f"-encrypt={self.key}", "-profile=lan", *join]

    def count_alive(self, node: Node) -> int:
        request = [{"Command": "handshake", "Seq": 0}, {"Version": 1}, {"Command": "members", "Seq": 1}]
        with socket.create_connection((node.host, 7373), timeout=10) as connection:
            connection.sendall(b"".join(map(msgpack.packb, request)))
            answers = msgpack.Unpacker(connection.makefile("rb", buffering=0), raw=True)
            _, _, listing = next(answers), next(answers), next(answers)
        return sum(member[b"Status"] == b"alive" for member in listing[b"Members"])
