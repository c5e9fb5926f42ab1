"""What may still fail, on every surface and at every node (docs/reference/problems.md)."""

import json
import time

import pytest

import shards
from mesh import Mesh
from waiting import BUSY, eventually


@pytest.fixture
def world(tmp_path):
    mesh = Mesh(tmp_path, {"shard_secret": shards.SECRET, "max_shards": 1})
    yield mesh
    mesh.close()


def test_a_node_that_nobody_asked_shows_the_spares_and_an_old_outage(world):
    first, second = world.grow(2).nodes
    world.wait_voters(1)
    voter, other = (first, second) if first.status()["is_voter"] else (second, first)
    session = shards.take(voter, "holder")["session_id"]
    # Otherwise the outage would go back to the voter's first look at the pool, which dates nothing.
    assert shards.beat(voter, session, gateway_state="connected").ok
    eventually("the voter has seen the shard run",
               lambda: voter.native("/v1/shards")["applications"][0]["shard_states"][0]["state"] == "connected")

    def spare_is_counted() -> bool:
        assert shards.connect(voter, "spare").status_code == 401
        return 'rollcall_spares{application="default",scope="mesh"} 1' in voter.get("/metrics").text
    eventually("the spare is counted", spare_is_counted)
    assert shards.disconnect(voter, session).ok
    problem = eventually("the outage is a problem", lambda: voter.native("/v1/overview")["problems"], within=40)[0]

    # The voter is the first to know. The other node may be asked only once, and the simulator checks its 15 s (INV-17).
    time.sleep(BUSY * 5)
    said = shards.operate(other, "doctor", "--json")
    assert said.returncode == 1
    (seen,) = json.loads(said.stdout)["problems"]
    assert seen["what"] == "The bot is down: no process reports for its shard"
    assert seen["since"] is not None and problem["since"] is not None
    for command in ("status", "doctor"):
        assert "No spare waits" in shards.operate(other, command).stdout
    margin = json.loads(shards.operate(other, "status", "--json").stdout)["margin"]
    assert margin["voters"] == [{"name": voter.name, "state": "voting"}]
    assert (margin["hosts_that_may_fail"], margin["pools"][0]["spares"], margin["alerting_nodes"]) == (0, 0, [])


@pytest.mark.long
def test_doctor_asks_for_no_process_while_a_spare_waits_for_a_former_lease(world):
    world.settings |= {"max_seconds": 5, "lease_grace": 60}
    (node,) = world.grow(1).nodes
    shards.take(node, "holder")

    def advice() -> str:
        assert shards.connect(node, "spare").status_code == 401
        return node.native("/v1/overview")["problems"] and shards.operate(node, "doctor").stdout
    eventually("it says to wait", lambda: "Spares wait, and take over" in (advice() or ""), within=20, every=0.5)
