"""Writes and restores the state directories of three nodes, together with what these nodes knew."""

from __future__ import annotations

import json
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

import shards
from mesh import Mesh
from planes import AgentPlane
from showcase import number

STATES = Path(__file__).resolve().parent / "states"
FILES = ("group.key", "*/state/*.key", "*/state/*.keys", "*/state/state.sqlite", "*/state/state.sqlite-wal")


def clusters(node: AgentPlane) -> dict[str, dict[str, Any]]:
    return {identity: {key: cluster[key] for key in ("fleet", "number", "home_id", "version", "scrape_target")}
            for identity, cluster in node.full_clusters().items()}


def pool(node: AgentPlane) -> dict[str, Any]:
    [application] = node.native("/v1/shards")["applications"]
    return {key: application[key] for key in ("name", "total_shards", "max_concurrency")}


def schema(node: AgentPlane) -> int:
    """The schema of a stopped node's database."""
    with closing(sqlite3.connect(node.state_dir / "state.sqlite")) as database:
        return database.execute("SELECT value FROM meta WHERE key = 'version'").fetchone()[0]


def write(mesh: Mesh, release: str, *, has_shards: bool) -> Path:
    """Fills a new mesh, stops it, and archives it."""
    if has_shards:
        mesh.settings |= {"shard_secret": shards.SECRET, "max_shards": 6, "max_concurrency": 2}
    for index in range(3):
        # Restored nodes get their addresses back. No other test binds to these.
        mesh.add(start=False, settings={"bootstrap_expect": 3}).gossip_host = f"127.0.9.{index + 1}"
    mesh.launch()
    first = mesh.nodes[0]
    for index, fleet in enumerate(["asia"] * 4 + ["europe"] * 2):
        number(mesh.nodes[index % 3], f"bot-{index}", fleet)
    # This cluster leaves asia #5 behind, so the next number does not follow from the listed clusters.
    assert (number(first, "nomad", "asia"), number(first, "nomad", "europe")) == (5, 3)
    if has_shards:
        mesh.wait_voters(3)
        assert shards.keeps(first, shards.take(first)["session_id"])
        mesh.same_everywhere("the pool has a size", lambda node: pool(node)["total_shards"], 6)
    mesh.everywhere("all have numbers", lambda node: len(node.numbers()) == 7 and node.numbers()["nomad"] == ("europe", 3))
    mesh.wait_whole()
    facts = {"addresses": [[node.gossip_host, node.gossip_port] for node in mesh.nodes], "node_ids": first.member_ids(),
             "lineage": first.status().get("lineage"), "clusters": clusters(first), "next_numbers": {"asia": 6, "europe": 4},
             "pool": pool(first) if has_shards else None}
    mesh.nodes[2].kill()  # It leaves a write-ahead log behind.
    for node in mesh.nodes[:2]:
        node.terminate()

    path = STATES / f"schema-{schema(first)}-{release}.zip"
    with ZipFile(path, "w") as archive:
        for file in sorted(file for pattern in FILES for file in mesh.directory.glob(pattern)):
            archive.writestr(ZipInfo(str(file.relative_to(mesh.directory))), file.read_bytes(), ZIP_DEFLATED)
    path.with_suffix(".json").write_text(json.dumps(facts, indent=1, sort_keys=True) + "\n")
    return path


def restore(mesh: Mesh, path: Path) -> dict[str, Any]:
    """Adds the archived nodes to an empty mesh without starting them. Returns what they knew."""
    facts = json.loads(path.with_suffix(".json").read_text())
    for address in facts["addresses"]:
        node = mesh.add(start=False, settings={"bootstrap_expect": 3, "shard_secret": shards.SECRET})
        node.gossip_host, node.gossip_port = address
        node.state_dir.mkdir(mode=0o700)
    with ZipFile(path) as archive:
        for name in archive.namelist():
            Path(archive.extract(name, mesh.directory)).chmod(0o600)
    return facts
