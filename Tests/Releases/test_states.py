"""State directories that former versions wrote open whole."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

import stored
from planes import ROOT
from showcase import number


@pytest.fixture(scope="module")
def wrong_clock(tmp_path_factory) -> Path:
    library = tmp_path_factory.mktemp("clock") / "wrong_clock.so"
    subprocess.run(["clang", "-shared", "-fPIC", "-o", library, ROOT / "Tests/Operations/wrong_clock.c"], check=True)
    return library


def check_history(mesh, recorded: dict) -> None:
    """New events and new fields may be added."""
    def former_events(node) -> dict:
        found = stored.events(node)
        return {name: {key: found.get(name, {}).get(key) for key in event} for name, event in recorded["events"].items()}
    mesh.same_everywhere("the events are kept", former_events, recorded["events"])
    mesh.same_everywhere("the timelines are kept", lambda node: stored.timelines(node, recorded["window"]),
                         recorded["timelines"])
    assert not list(mesh.directory.glob("*/state/*.damaged"))


@pytest.mark.parametrize("archive", sorted(stored.STATES.glob("*.zip")), ids=lambda path: path.stem)
def test_former_state_directories_open_whole_twice(mesh, archive, wrong_clock):
    """The first start migrates them. The second reads what the migration wrote. No flag gives the size of the pool."""
    facts = stored.restore(mesh, archive, wrong_clock)
    added: set[str] = set()

    def former_clusters(node) -> dict:
        found = stored.clusters(node)
        assert added <= found.keys()
        return {identity: cluster for identity, cluster in found.items() if identity not in added}

    for start in range(2):
        mesh.launch()
        mesh.wait_voters(3)
        assert {node.name: node.status()["node_id"] for node in mesh.nodes} == facts["node_ids"]
        if facts["lineage"]:
            assert {node.status()["lineage"] for node in mesh.nodes} == {facts["lineage"]}
        mesh.same_everywhere("the clusters are kept", former_clusters, facts["clusters"])
        if facts["pool"]:
            mesh.same_everywhere("the pool is kept", stored.pool, facts["pool"])
        if "history" in facts:
            check_history(mesh, facts["history"])
        assert number(mesh.nodes[1], "bot-1") == facts["clusters"]["bot-1"]["number"]
        for fleet, following in facts["next_numbers"].items():
            identity = f"new-{fleet}-{start}"
            assert number(mesh.nodes[start], identity, fleet) == following + start
            added.add(identity)
        for node in mesh.nodes:
            node.kill()
