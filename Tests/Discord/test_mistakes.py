"""Mistakes of operators, with real bots: most voters are lost at once, or a node comes from another mesh."""

from __future__ import annotations

import time

import pytest

import judge
import shards
from goals import goal
from mesh import join, start_apart
from planes import Node
from shards import stopped
from stage import Stage
from waiting import eventually, throughout

MAX_SECONDS = 15
LATE = 1.0
"""The seconds that closing a connection may take here."""


@pytest.fixture
def new_stage(own, tmp_path):
    def make(nodes: int, shard_count: int, **settings: str) -> Stage:
        return own(Stage(tmp_path, nodes, shard_count=shard_count, fake={"max_concurrency": shard_count},
                         max_seconds=MAX_SECONDS, lease_grace=2, **settings))
    return make


def sessions(stage: Stage) -> set[str]:
    return {life.session for life in stage.live()}


def check_doctor(node: Node, text: str) -> None:
    """Checks that `doctor` finds this problem."""
    said = shards.operate(node, "doctor")
    assert said.returncode == 1 and text in " ".join(said.stdout.split()), said.stdout + said.stderr


@pytest.mark.long
@pytest.mark.parametrize(("count", "choice"), [(3, "run"), (3, "stop"), (5, "run"), (5, "stop")])
def test_most_voters_are_lost_at_once(new_stage, count, choice):
    stage = new_stage(count, count, without_majority=choice)
    stage.add_bots(count)
    stage.wait_pool(count, within=60)
    lost, left = range(count // 2 + 1), stage.mesh.nodes[-1]
    for i in lost:
        stage.kill_host(i)
    kept = eventually("only the others are live", lambda: len(live := sessions(stage)) == count - len(lost) and live)
    if choice == "run":
        throughout("they run on", lambda: sessions(stage) == kept, seconds=2 * MAX_SECONDS, every=0.5)
        check_doctor(left, "Two bots may run one shard: ")
    else:
        eventually("they stop", lambda: not sessions(stage), within=MAX_SECONDS + LATE, every=0.2)
        check_doctor(left, f"The bots of {left.name} are stopping: it reaches only ")
    assert shards.says(shards.connect(left), 503)

    for i in lost:
        stage.start_host(i)
    stage.wait_pool(count, within=60)
    assert (kept <= sessions(stage)) == (choice == "run")
    assert judge.overlap_ms(stage.fake.events()) == 0 and judge.wasted(stage.fake.events()) == []


@pytest.mark.long
def test_a_node_from_another_mesh_joins_before_its_bot_starts(new_stage):
    stage = new_stage(3, 4)
    stage.add_bots(3)
    eventually("three bots are live", lambda: len(sessions(stage)) == 3, within=60)
    [stray] = start_apart(stage.mesh, 1)
    join(stray, stage.mesh.nodes[0])
    stage.add_bot(stray)
    stage.wait_pool(4, within=60)
    assert judge.overlap_ms(stage.fake.events()) == 0 and judge.wasted(stage.fake.events()) == []


@pytest.mark.goals
@pytest.mark.long
@pytest.mark.parametrize("count", [1, 3])
def test_two_meshes_with_bots_meet(new_stage, count):
    """Both meshes run shard 0 until they meet. Then one yields, and its nodes adopt the other mesh."""
    stage = new_stage(3, 3 + count)
    others = start_apart(stage.mesh, count)
    for node in stage.mesh.nodes:
        stage.add_bot(node)
    eventually("all bots are live", lambda: len(sessions(stage)) == 3 + count, within=60, every=0.2)
    join(others[0], stage.mesh.nodes[0])
    stage.mesh.everywhere("all say which mesh yields", lambda node: node.status()["quarrel"]["yielding"], within=60)
    met_at = time.monotonic()
    own, yielding = stage.mesh.nodes[0].status()["lineage"], stage.mesh.nodes[0].status()["quarrel"]["yielding"]
    assert count == 3 or yielding != own, "the larger mesh yields"
    first, last = stage.mesh.nodes[:3], others
    moving, staying = (first, last) if yielding == own else (last, first)
    check_doctor(moving[0], "The bots of this mesh are stopping: it met another one")
    eventually("only the bots of one mesh run", lambda: len(sessions(stage)) == len(staying), within=MAX_SECONDS + LATE)
    alone_from = time.monotonic()

    for node in moving[:count // 2 + 1]:
        node.terminate()
        assert stopped(node, "adopt", staying[0].status()["lineage"], "--yes").returncode == 0
        node.join = [staying[0].gossip]
        node.start()
    stage.wait_pool(3 + count, within=90)
    doubled = [pair for *pair, _ in judge.overlaps(stage.fake.events()) if min(life.end for life in pair) > alone_from]
    assert doubled == []
    last_end = max(min(life.end for life in pair) for *pair, _ in judge.overlaps(stage.fake.events()))
    goal("seconds until the bots of one mesh had stopped", last_end - met_at, at_most=MAX_SECONDS + LATE)
