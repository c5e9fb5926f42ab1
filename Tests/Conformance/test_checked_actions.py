"""Commands check before they act, with real nodes and `exec` (docs/reference/actions.md).
The simulator has the many cases."""

import json
import re

import pytest

import shards
import test_exec
from test_restore import remedy
from waiting import eventually

start = test_exec.start
POOL = {"shard_secret": shards.SECRET, "max_shards": 2, "max_concurrency": 4}
SCRIPT = 'echo "started $SHARDS" >>"$LOG"; exec sleep 600'


def result(node, *command):
    done = shards.operate(node, *command, "--json")
    answer = json.loads(done.stdout)
    assert done.returncode == (0 if answer["state"] in ("done", "possible") else 1), done.stderr
    return answer["state"], answer["message"]


def pool(node):
    return node.native("/v1/shards")["applications"][0]


def test_dry_runs_change_nothing_and_only_force_leaves_running_shards(new_mesh, start):
    voter, own = new_mesh(**POOL).grow(2).nodes
    program = start(own, SCRIPT, shard_count=2)
    eventually("it runs", program.log.read_text, within=30)
    start(voter, SCRIPT)
    eventually("the spare waits", lambda: pool(own)["spares"] == 1 and pool(own)["states"]["held"] == 2, within=30)

    state, message = result(own, "drain", "--evacuate", "--dry-run")
    assert state == "refused" and f"shards 0 and 1 at {own.name} need 2 spares, and 1 waits" in message
    start(voter, SCRIPT)
    eventually("two spares without names count as two", lambda: pool(own)["spares"] == 2)
    for command in (("drain", "--evacuate"), ("drain",), ("restart", "--all"), ("resize", "4")):
        assert result(own, *command, "--dry-run") == ("possible", "This is possible now"), command
    assert "neither a multiple nor a divisor" in result(own, "resize", "3", "--dry-run")[1]
    assert "soak must be" in result(own, "restart", "--all", "--soak", "never")[1]
    assert "parallel must be" in result(own, "restart", "--all", "--parallel", "1000000")[1]
    state, message = result(own, "leave")
    assert state == "failed" and message.startswith("Nothing was changed: shards 0 and 1 would be without a bot")
    assert own.get("/v1/action").status_code == 404 and len(program.log.read_text().splitlines()) == 1

    assert result(own, "leave", "--force")[0] == "done"
    eventually("it has left", lambda: voter.members()[own.name] == "left")
    assert result(voter, "forget", own.name, "--dry-run") == ("possible", f"{own.name} would be forgotten")
    assert own.name in voter.members()
    assert result(voter, "forget", own.name) == ("done", f"{own.name} is forgotten")


def test_resize_needs_no_name_and_waits_for_the_shards(new_mesh, start):
    node = new_mesh(**POOL | {"max_shards": 1}).add()
    for _ in range(2):
        start(node, SCRIPT)
    eventually("one runs, and one waits", lambda: pool(node)["spares"] == 1 and pool(node)["states"]["held"] == 1, within=30)
    done = shards.operate(node, "resize", "2", "--wait")
    assert done.returncode == 0 and done.stdout.startswith("default goes from 1 to 2 shards.\n["), done.stdout + done.stderr
    assert done.stdout.endswith("default has 2 shards.\n")
    assert (pool(node)["resize"], pool(node)["states"]["held"]) == (None, 2)


def test_a_spare_that_went_to_another_node_returns_when_its_host_is_drained(new_mesh, start):
    voter, own = new_mesh(**POOL | {"max_shards": 1}).grow(2).nodes
    shards.take(voter)
    own.terminate()
    start(own, SCRIPT, ROLLCALL_URL=f"{own.url},{voter.url}")
    eventually("it waits at the other node", lambda: pool(voter)["spares"] == 1)
    own.start()
    assert own.post("/v1/drain", None, token=own.token).status_code == 204
    eventually("it is no spare any more", lambda: pool(voter)["spares"] == 0, within=30)


@pytest.mark.long
def test_a_shard_that_a_drain_left_without_a_bot_runs_again_as_doctor_says(new_mesh, start):
    mesh = new_mesh(**POOL | {"max_shards": 1}).grow(2)
    voter, own = mesh.nodes
    assert own.register("a", "asia").json()["number"] == 1
    program = start(own, SCRIPT)
    eventually("it runs", program.log.read_text, within=30)
    assert result(own, "drain", "--evacuate", "--force")[0] == "done"

    advice = remedy(voter, "no process reports")
    [(name, command)] = re.findall(r"no shard at (\S+), .* run member-agent (.+?) on that host", advice)
    assert name == own.name
    assert shards.operate(own, *command.split()).returncode == 0
    eventually("it runs again", lambda: len(program.log.read_text().splitlines()) == 2, within=30)
    mesh.everywhere("no shard lacks a bot", lambda node: {
        it["kind"] for it in node.native("/v1/overview")["problems"]} <= {"cluster down"})
    mesh.same_everywhere("the numbers are kept", lambda node: node.numbers(), {"a": ("asia", 1)})
