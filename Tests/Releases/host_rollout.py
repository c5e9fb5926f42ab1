"""Three hosts, each with a node and `exec --processes auto`. Both are exchanged, while the bots keep their adapter."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import shards
from planes import Node, clean_environment
from rollout import EXEC_BOT, Release, Rollout
from waiting import eventually

HOSTS = 3


class HostRollout(Rollout):
    """The pool has as many processes as hosts."""

    harmless = ("identifies", "disconnects")  # A standby has connections of its own.

    def __init__(self, directory: Path, note: Callable[[str, Any], None], shards_each: int) -> None:
        super().__init__(directory, note, hosts=HOSTS, shard_count=HOSTS * shards_each)
        self.shards_each = shards_each

    def upgrade(self, node: Node, release: Release) -> None:
        """Evacuates the node's host, exchanges the node and `exec`, and takes the drain back."""
        runner = self.bots[self.nodes.index(node)]
        said = self._operate(node, "drain", "--evacuate")
        assert "Standbys will take over" in said, said
        assert runner.terminate(within=30) == 0
        self.restart(node, release)
        runner.command[0] = str(release.agent)
        runner.start()
        self._operate(node, "drain", "--undo")
        self._check_mix(node)

    def processes(self) -> list[list[int]]:
        """The shards of each process, as its library has them."""
        answer = self.nodes[0].post("/call", {"name": "shards"}, headers=shards.HEADERS).json()
        assert answer["complete"], answer
        return sorted(it["value"] for it in answer["results"])

    def exec_clusters(self, node: Node) -> dict[str, dict[str, Any]]:
        return {identity: cluster for identity, cluster in node.full_clusters().items() if identity not in self.numbers}

    def _start_bots(self, release: Release) -> None:
        for index, node in enumerate(self.nodes):
            flags = ["--processes=auto", f"--shards={self.shards_each}", f"--instance=host-{index}"]
            self._start_bot(node, release, EXEC_BOT, [str(release.agent), "exec", *flags, "--"])
        self.wait_pool(self.shard_count, within=60)
        self.note("processes at first", eventually("all processes take calls", self.processes, within=30, every=0.5))

    @staticmethod
    def _operate(node: Node, *arguments: str) -> str:
        """Runs a command with the executable that the node's host has now."""
        done = subprocess.run([node.binary, *arguments, "--state-dir", node.state_dir], text=True, timeout=600,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=clean_environment())
        print(f"{node.name}$ member-agent {' '.join(arguments)}\n{done.stdout}", end="")
        assert done.returncode == 0, done.stdout
        return done.stdout
