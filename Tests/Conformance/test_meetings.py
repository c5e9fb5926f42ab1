"""Two meshes that were founded separately meet."""

from __future__ import annotations

import shutil

import pytest

from mesh import Mesh, join, start_apart
from shards import SECRET, beat, connect, keeps, operate, says, stopped, take
from waiting import eventually, throughout

BOTS = {"shard_secret": SECRET, "max_shards": 100, "max_concurrency": 100, "max_seconds": 60, "bootstrap_expect": 3}


@pytest.fixture
def mesh(new_mesh) -> Mesh:
    """Three voters with a bot on shard 0."""
    mesh = new_mesh(**BOTS).grow(3)
    mesh.wait_voters(3)
    return mesh


def test_a_node_without_bots_joins_by_itself(mesh):
    session = take(mesh.nodes[0])
    assert session["shard_id"] == 0
    [stray] = start_apart(mesh, 1)
    node_id = stray.status()["node_id"]
    join(stray, mesh.nodes[0])
    first = take(stray, within=60)
    assert first["shard_id"] == 1, "it gave out a shard of its own mesh"
    mesh.wait_whole()
    assert {node.status()["lineage"] for node in mesh.nodes} == {mesh.nodes[0].status()["lineage"]}
    assert stray.status()["node_id"] == node_id
    assert stray.register("asia-0", "asia").json()["number"] == 1
    assert keeps(mesh.nodes[1], session["session_id"]) and keeps(stray, first["session_id"])


def test_a_node_with_bots_yields_until_it_adopts_the_other_mesh(mesh):
    session = take(mesh.nodes[0])["session_id"]
    [stray] = start_apart(mesh, 1)
    lone = take(stray)["session_id"]
    own, chosen = stray.status()["lineage"], mesh.nodes[0].status()["lineage"]
    join(stray, mesh.nodes[0])
    mesh.everywhere("all say that the single node yields", lambda node: node.status()["quarrel"]["yielding"] == own,
                    within=30)
    assert says(beat(stray, lone), 503) and says(connect(stray), 503)
    throughout("the larger mesh serves its bots", lambda: beat(mesh.nodes[2], session).status_code == 204, seconds=3)
    assert stray.register("asia-0", "asia").json()["number"] == 1, "numbers go on"

    stray.terminate()
    assert stopped(stray, "adopt", chosen, "--yes").returncode == 0
    stray.start()
    mesh.wait_whole(within=60)
    assert take(stray)["shard_id"] == 1
    mesh.everywhere("nobody sees another mesh", lambda node: node.status()["quarrel"] is None)


def test_two_meshes_of_three_with_bots(mesh):
    others = start_apart(mesh, 3)
    sides = {node.status()["lineage"]: [node, *rest] for node, *rest in (mesh.nodes[:3], others)}
    sessions = {lineage: take(nodes[0])["session_id"] for lineage, nodes in sides.items()}
    join(others[0], mesh.nodes[0])
    yielding = max(sides)
    mesh.everywhere("all say which mesh yields", lambda node: node.status()["quarrel"]["yielding"] == yielding, within=60)
    [chosen] = set(sides) - {yielding}
    for node in sides[yielding]:
        assert says(beat(node, sessions[yielding]), 503)
    assert all(keeps(node, sessions[chosen]) for node in sides[chosen])

    # A majority of its voters is moved, and the third one follows.
    for node in sides[yielding][:2]:
        node.terminate()
        assert stopped(node, "adopt", chosen, "--yes").returncode == 0
        node.join = [sides[chosen][0].gossip]
        node.start()
    mesh.wait_whole(within=60)
    mesh.everywhere("one mesh", lambda node: node.status()["quarrel"] is None and node.status()["lineage"] == chosen,
                    within=60)
    assert take(sides[yielding][2])["shard_id"] == 1
    assert keeps(sides[yielding][2], sessions[chosen])


def test_a_new_node_joins_only_the_mesh_that_it_was_told(mesh):
    chosen = mesh.nodes[0].status()["lineage"]
    node = mesh.add(settings={"lineage": "01" * 16})
    eventually("doctor says why", lambda: f"joins only the mesh {'01' * 16}" in operate(node, "doctor").stdout)
    throughout("it joins no other one", lambda: node.status()["lineage"] is None, seconds=5)
    node.terminate()
    assert stopped(node, "adopt", chosen, "--yes").returncode == 0
    node.start()
    eventually("it joins the one that an operator chose", lambda: node.status()["lineage"] == chosen)


@pytest.mark.parametrize("count", [1, 3], ids=["the node is the whole mesh", "the node votes"])
def test_a_copy_of_a_node_gives_out_no_shards(new_mesh, count):
    """Somebody copies the state directory of a stopped node, and starts both."""
    mesh = new_mesh(**BOTS | {"bootstrap_expect": count}).grow(count)
    mesh.wait_voters(count)
    original = mesh.nodes[-1]
    original.terminate()
    copy = mesh.add("copy", start=False, join=[original.gossip])
    shutil.copytree(original.state_dir, copy.state_dir)
    original.join = [copy.gossip, *original.join]
    original.start()
    session = take(original, within=60)["session_id"]

    copy.launch()
    assert copy.process.wait(20) == 1
    assert f"The node at {original.gossip} has the same identity" in copy.tail()
    assert "shard held" not in copy.tail()
    throughout("the first one serves its bot", lambda: beat(original, session).status_code == 204, seconds=3)
    eventually("it tells of the copy", lambda: f"started at {copy.gossip}" in original.get("/v1/overview").text, within=5)

    # It stays away, also when the first one restarts.
    original.terminate()
    copy.launch()
    assert copy.process.wait(20) == 1
    original.start()
    assert keeps(original, session)

    # A copied voter that is replaced does not count as one.
    shutil.rmtree(copy.state_dir)
    copy.start()
    mesh.wait_whole()
    for node in mesh.nodes[:count]:
        assert keeps(node, session)
        node.kill()
        node.start()
        mesh.wait_whole()
