"""Nodes in their own network namespaces, so that the network between them can really be cut.

Each node has two links: one to a bridge, for gossip, and one to the test, for HTTP. A cut removes only the first from
the bridge, so the test still reaches both sides. Needs root and `ip`.
"""

from __future__ import annotations

import os
import random
import re
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from mesh import Mesh
from planes import Node


def available() -> bool:
    if os.geteuid() != 0 or not shutil.which("ip"):
        return False
    name = f"rc{random.randrange(16**5):05x}"
    made = subprocess.run(["ip", "netns", "add", name], capture_output=True)
    if made.returncode != 0:
        return False
    bridged = subprocess.run(["ip", "link", "add", name, "type", "bridge"], capture_output=True)
    subprocess.run(["ip", "link", "del", name], capture_output=True)
    subprocess.run(["ip", "netns", "del", name], capture_output=True)
    return bridged.returncode == 0


def free_net() -> int:
    """A number n so that no link of this host has an address 10.213.n.x or 10.214.n.x.

    Killed tests leave their links behind. With the same addresses, requests of this test would go there.
    """
    addresses = subprocess.run(["ip", "-o", "-4", "addr"], check=True, capture_output=True, text=True).stdout
    taken = {int(net) for net in re.findall(r"\b10\.21[34]\.(\d+)\.", addresses)}
    return random.choice([net for net in range(256) if net not in taken])


def ip(line: str) -> None:
    subprocess.run(["ip", *line.split()], check=True, capture_output=True)


@dataclass
class Host:
    """A network namespace, and the address at which the other hosts reach it."""

    name: str
    address: str
    space: str

    @property
    def prefix(self) -> list[str]:
        return ["ip", "netns", "exec", self.space]

    def ip(self, line: str) -> None:
        ip(f"-n {self.space} {line}")


class CutMesh(Mesh):
    """A mesh on a bridge, from which nodes can be removed."""

    tag = ""

    def build(self, count: int, of_host: Callable[[int], dict[str, Any]] = lambda i: {}) -> CutMesh:
        """Starts this many nodes, all of them voters. `of_host(i)` adds settings for a node."""
        self.wire(count, of_host)
        self.launch()
        self.wait_voters(count)
        return self

    def wire(self, count: int, of_host: Callable[[int], dict[str, Any]] = lambda i: {}) -> CutMesh:
        """Makes the network and the nodes, but does not start them."""
        self.tag = f"rc{random.randrange(16**5):05x}"
        self.net = free_net()
        self.hosts: list[Host] = []
        for bridge in (self.bridge, self.other_bridge):
            ip(f"link add {bridge} up type bridge")
        for _ in range(count):
            self.add_host(of_host)
        return self

    def add_host(self, of_host: Callable[[int], dict[str, Any]] = lambda i: {}) -> Node:
        """Adds a host, whose node joins the first one. It is not started yet."""
        i = len(self.hosts)
        self.hosts.append(host := Host(f"node-{i}", f"10.213.{self.net}.{i + 1}", f"{self.tag}n{i}"))
        node = Node(host.name, self.directory / host.name, self.settings | of_host(i),
                    key_file=self.key_file, join=[node.gossip for node in self.nodes[:1]])
        node.prefix, node.gossip_host, node.host = host.prefix, host.address, f"10.214.{self.net}.{4 * i + 2}"
        ip(f"netns add {host.space}")
        ip(f"link add {self.tag}g{i} up master {self.bridge} type veth peer name gossip netns {host.space}")
        ip(f"link add {self.tag}h{i} up type veth peer name http netns {host.space}")
        ip(f"addr add {self.us(i)}/30 dev {self.tag}h{i}")
        host.ip(f"addr add {host.address}/24 dev gossip")
        host.ip(f"addr add {node.host}/30 dev http")
        for device in ("lo", "gossip", "http"):
            host.ip(f"link set {device} up")
        self.nodes.append(node)
        return node

    def cut(self, *which: int) -> None:
        """Cuts these nodes off from all others, and from each other. Datagrams are lost without an error."""
        for i in which:
            ip(f"link set {self.tag}g{i} nomaster")

    def split(self, *which: int) -> None:
        """Cuts these nodes off from the rest. They still reach each other."""
        for i in which:
            ip(f"link set {self.tag}g{i} master {self.other_bridge}")

    def heal(self, *which: int) -> None:
        for i in which or range(len(self.nodes)):
            ip(f"link set {self.tag}g{i} master {self.bridge}")

    @property
    def bridge(self) -> str:
        return f"{self.tag}br"

    @property
    def other_bridge(self) -> str:
        """The bridge for the smaller part of a split network."""
        return f"{self.tag}b2"

    def us(self, i: int) -> str:
        """The address of the test, as seen from this node. No cut affects it."""
        return f"10.214.{self.net}.{4 * i + 1}"

    def close(self) -> None:
        super().close()
        if not self.tag:
            return
        for i, host in enumerate(self.hosts):
            for link in (f"{self.tag}g{i}", f"{self.tag}h{i}"):
                subprocess.run(["ip", "link", "del", link], capture_output=True)
            subprocess.run(["ip", "netns", "del", host.space], capture_output=True)
        for bridge in (self.bridge, self.other_bridge):
            subprocess.run(["ip", "link", "del", bridge], capture_output=True)
