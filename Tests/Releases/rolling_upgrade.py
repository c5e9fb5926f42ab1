"""Rolling upgrades from the previous release. They need its binary, so only `scripts/test-upgrade` runs this file."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

import shards
from host_rollout import HostRollout
from planes import ROOT, Node, agent_binary
from rollout import ROLLBACK_WINDOW_SECONDS, Release, Rollout
from waiting import eventually, throughout

OLD = Release(Path(os.environ["ROLLCALL_OLD_AGENT"]), Path(os.environ["ROLLCALL_OLD_PACKAGE"]))
NEW = Release(agent_binary(), ROOT / "clients" / "python")


@pytest.fixture
def rollout(own, tmp_path, record_property):
    return own(Rollout(tmp_path, record_property))


def level(node: Node, key: str = "feature_level") -> int:
    return node.status()[key]


def replace(rollout: Rollout, nodes: list[Node], release: Release) -> None:
    for node in nodes:
        rollout.replace(node, release)
        eventually("the nodes show the mixed versions", lambda: shows_mix(rollout), within=20, every=0.5)


def shows_mix(rollout: Rollout) -> bool:
    """Checks that all nodes know each node's level and keep the lower one, and that the newer ones name the others."""
    levels = {node.name: level(node) for node in rollout.nodes}
    lowest = min(levels.values())
    behind = {name for name in levels if levels[name] == lowest}
    if behind == levels.keys():
        return True
    commits = {node.name: node.status()["commit"] for node in rollout.nodes}
    for node in rollout.nodes:
        members, upgrade = node.native("/v1/members"), node.native("/v1/overview")["upgrade"]
        assert {member["name"]: member["feature_level"] for member in members} == levels, members
        assert {member["name"]: member["commit"] for member in members} == commits, members
        assert upgrade["mesh_level"] == level(node, "mesh_level") == lowest
        if node.name not in behind:
            assert {name for feature in upgrade["waiting"] for name in feature["nodes"]} == behind
    return True


def wait_raised(rollout: Rollout) -> None:
    rollout.note("mesh level", rollout.wait_raised())


def coordinator_last(rollout: Rollout) -> list[Node]:
    coordinator = rollout.coordinator()
    return sorted(rollout.nodes, key=lambda node: node is coordinator)


def test_the_coordinator_is_upgraded_last(rollout):
    rollout.start(nodes=OLD, clients=NEW)
    with rollout.under_load():
        replace(rollout, coordinator_last(rollout), NEW)
        wait_raised(rollout)


def test_the_coordinator_is_upgraded_first(rollout):
    """Each successor that still has the old release goes next."""
    rollout.start(nodes=OLD, clients=NEW)
    with rollout.under_load():
        while remaining := [node for node in coordinator_last(rollout) if node.binary is OLD.agent]:
            replace(rollout, remaining[-1:], NEW)
        wait_raised(rollout)


def test_a_node_is_rolled_back_halfway(rollout):
    rollout.start(nodes=OLD, clients=NEW)
    former = level(rollout.nodes[0])
    with rollout.under_load():
        replace(rollout, rollout.nodes[:3], NEW)
        throughout("a majority of new nodes does not raise the level",
                   lambda: {level(node, "mesh_level") for node in rollout.nodes} == {former},
                   seconds=ROLLBACK_WINDOW_SECONDS, every=1)
        replace(rollout, [rollout.nodes[0]], OLD)
        replace(rollout, [*rollout.nodes[3:], rollout.nodes[0]], NEW)
        wait_raised(rollout)


def test_the_bots_keep_the_old_package_and_the_old_exec(rollout):
    """The three bots with the package have short leases."""
    rollout.failover = "fast"
    rollout.start(nodes=OLD, clients=OLD)
    eventually("the leases are short", lambda: rollout.short_leases() == 3)
    with rollout.under_load():
        replace(rollout, rollout.nodes, NEW)
        wait_raised(rollout)
        eventually("the leases stay short", lambda: rollout.short_leases() == 3)


def test_an_old_node_returns_after_the_level_was_raised(rollout):
    rollout.start(nodes=OLD, clients=OLD)
    former = level(rollout.nodes[0])
    with rollout.under_load(expected_alarm="outdated node"):
        replace(rollout, rollout.nodes, NEW)
        wait_raised(rollout)
        if level(rollout.nodes[0]) == former:
            pytest.skip("both agents have the same feature level")
        rollout.add_node(NEW).start()  # It can take the old node's vote.
        rollout.mesh.wait_whole()
        *others, outdated = coordinator_last(rollout)
        rollout.restart(outdated, OLD)

        def is_handled(node: Node) -> bool:
            status = node.status()
            assert status["has_majority"] and outdated.name not in status["voters"], status["voters"]
            problems = node.native("/v1/overview")["problems"]
            assert [it["subject"] for it in problems if it["kind"] == "outdated node"] == [outdated.name], problems
            said = json.loads(shards.operate(node, "doctor", "--json").stdout)["problems"]
            assert any(outdated.name in it["what"] for it in said), said
            return True
        eventually("it no longer votes, and doctor names it", lambda: all(map(is_handled, others)), within=60, every=1)
        rollout.wait_served()
        assert all(level(node, "mesh_level") > former for node in others)


@pytest.mark.parametrize("blocks", [
    pytest.param({"shard-0": [0], "shard-1": [1], "shard-2": [2]}, id="one_shard"),
    pytest.param({"shards-0-3": [0, 1, 2, 3], "shards-4-7": [4, 5, 6, 7], "shards-8-11": [8, 9, 10, 11]}, id="four_shards")])
def test_node_and_exec_are_upgraded_host_by_host(own, tmp_path, record_property, blocks):
    rollout = own(HostRollout(tmp_path, record_property, shards_each=max(map(len, blocks.values()))))
    rollout.start(nodes=OLD, clients=OLD)

    def names(node: Node) -> dict[str, tuple[str, int]]:
        clusters, numbers = rollout.exec_clusters(node), node.numbers()
        states = {identity: "retired" if it["retired"] else it["status"] for identity, it in clusters.items()}
        assert states == dict.fromkeys(blocks, "up")
        assert rollout.processes() == list(blocks.values())
        return {identity: numbers[identity] for identity in clusters}

    former = eventually("each process is a cluster", lambda: names(rollout.nodes[0]), within=40, every=1)
    with rollout.under_load():
        for node in rollout.nodes:
            rollout.upgrade(node, NEW)
            eventually("the nodes show the mixed versions", lambda: shows_mix(rollout), within=20, every=0.5)
        wait_raised(rollout)
        eventually("the clusters have kept their numbers", lambda: all(names(node) == former for node in rollout.nodes),
                   within=40, every=1)
