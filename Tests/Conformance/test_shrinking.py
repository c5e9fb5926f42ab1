"""Nodes that leave hand over their votes (docs/operating/hosts.md)."""

import pytest

import shards
from mesh import Mesh
from waiting import eventually


@pytest.fixture
def world(tmp_path):
    mesh = Mesh(tmp_path, {"shard_secret": shards.SECRET, "max_shards": 1})
    yield mesh
    mesh.close()


def test_three_nodes_become_one_that_still_gives_out_shards(world):
    world.grow(3).wait_voters(3)
    *leaving, last = world.nodes
    for node in leaving:
        said = shards.operate(node, "leave")
        assert said.returncode == 0, said.stderr
        eventually("it has left", lambda node=node: last.members()[node.name] == "left")
    assert shards.operate(last, "forget", *(node.name for node in leaving)).returncode == 0
    assert (list(last.members()), last.status()["voters"]) == ([last.name], [last.name])
    assert shards.take(last)["shard_id"] == 0
    assert "Failover stops working if one host fails" in shards.operate(last, "doctor").stdout


def test_drain_moves_the_only_vote_and_its_new_holder_refuses_to_go(world):
    first, second = world.grow(2).nodes
    world.wait_voters(1)
    shards.drain(first)
    assert first.status()["voters"] == [second.name]
    for command in ("leave", "drain"):
        said = shards.operate(second, command)
        assert said.returncode == 1 and "not drained" in said.stderr
    assert second.is_running
