"""A mesh of sidecars on loopback, and the original control plane with the same methods."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

from planes import TOKEN, ArgusPlane, Node, Plane, agent_binary, clean_environment
from waiting import eventually

QUICK = {"token": TOKEN, "heartbeat_interval": 1, "ttl_factor": 3,
         "register_limit": 0, "beat_limit": 0, "read_limit": 0}
"""Clusters are down after 3 s, and no limits stop a test that polls."""
LONG_LIVED = QUICK | {"ttl_factor": 600}
"""Settings for servers that tests share: clusters do not go down, and reports are published each second."""


def keygen() -> str:
    made = subprocess.run([agent_binary(), "keygen"], capture_output=True, text=True, timeout=20,
                          env=clean_environment())
    assert made.returncode == 0, made.stderr
    return made.stdout.strip()


class Mesh:
    """A mesh. It starts and stops nodes and waits for them. Nodes that still run at the end of a test are killed."""

    is_original = False

    def __init__(self, directory: Path, settings: dict[str, Any] | None = None) -> None:
        self.directory = directory
        self.directory.mkdir(parents=True, exist_ok=True)
        self.settings = QUICK | (settings or {})
        self.nodes: list[Node] = []
        self._key_file: Path | None = None

    @property
    def key_file(self) -> Path:
        if self._key_file is None:
            self._key_file = self.directory / "group.key"
            self._key_file.write_text(keygen() + "\n")
            self._key_file.chmod(0o600)
        return self._key_file

    def add(self, name: str | None = None, *, start: bool = True, settings: dict[str, Any] | None = None,
            **more: Any) -> Node:
        """Adds a node that joins the first one. It has the settings of the mesh."""
        name = name or f"node-{len(self.nodes)}"
        more.setdefault("key_file", self.key_file)
        more.setdefault("join", [self.nodes[0].gossip] if self.nodes else [])
        node = Node(name, self.directory / name, self.settings | (settings or {}), **more)
        self.nodes.append(node)
        if start:
            node.start()
        return node

    def grow(self, count: int) -> Mesh:
        for _ in range(count):
            self.add()
        self.wait_whole()
        return self

    def launch(self, within: float = 30.0) -> None:
        """Starts all nodes at once, and waits until they are one mesh."""
        for node in self.nodes:
            node.launch()
        for node in self.nodes:
            node.wait_ready(within=within)
        self.wait_whole(within=within)

    def wait_whole(self, nodes: list[Node] | None = None, within: float = 30.0) -> None:
        """Waits until each node holds all others alive, and their maps are equal."""
        nodes = nodes or [n for n in self.nodes if n.is_running]
        names = {n.name for n in nodes}

        def whole() -> bool:
            for node in nodes:
                alive = {name for name, state in node.members().items() if state == "alive"}
                if not names <= alive:
                    return False
            return len({n.status()["map"]["fingerprint"] for n in nodes}) == 1
        eventually(f"{sorted(names)} are one mesh", whole, within=within)

    def wait_voters(self, count: int, within: float = 30.0) -> None:
        """Waits until all nodes know the same voters, and there are this many."""
        def known() -> bool:
            seen = [node.status() for node in self.nodes]
            return all(len(s["voters"]) == count and s["has_majority"] for s in seen) and len(
                {s["epoch"] for s in seen}) == 1
        eventually(f"there are {count} voters", known, within=within)

    def everywhere(self, thing: str, probe: Any, within: float = 15.0,
                   nodes: list[Node] | None = None) -> None:
        """Waits until `probe(node)` is true at every running node."""
        for node in nodes or [n for n in self.nodes if n.is_running]:
            eventually(f"{thing}, at {node.name}", lambda node=node: probe(node), within=within)

    def same_everywhere(self, thing: str, question: Any, expected: Any, within: float = 15.0) -> None:
        def agrees(node: Plane) -> bool:
            answer = question(node)
            assert answer == expected, f"{answer} instead of {expected}"
            return True
        self.everywhere(thing, agrees, within)

    def close(self) -> None:
        for node in self.nodes:
            node.close()

    def logs(self) -> str:
        return "\n".join(node.logs() for node in self.nodes)


class OriginalMesh(Mesh):
    """The original control plane. It has one node, which gets the requests of all bots."""

    is_original = True

    def grow(self, count: int) -> Mesh:
        node = ArgusPlane("argus", self.directory / "argus", self.settings)
        self.nodes = [node] * count  # type: ignore[list-item]
        node.start()
        return self

    def close(self) -> None:
        self.nodes[0].close() if self.nodes else None

    def logs(self) -> str:
        return self.nodes[0].tail() if self.nodes else ""


def start_apart(mesh: Mesh, count: int) -> list[Node]:
    """Adds nodes that found a mesh of their own."""
    others = [mesh.add(start=False, join=[], settings={"bootstrap_expect": count}) for _ in range(count)]
    for node in others:
        node.join = [others[0].gossip] if node is not others[0] else []
        node.launch()
    for node in others:
        node.wait_ready()
        eventually("it has voters", lambda node=node: node.status()["has_majority"] and len(node.status()["voters"]) == count,
                   within=60)
    return others


def join(node: Node, other: Node) -> None:
    """Starts a node again, this time with --join to another mesh."""
    node.terminate()
    node.join = [other.gossip]
    node.start()
