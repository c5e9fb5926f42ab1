"""A pool under `exec --processes` grows by any step, or the command says why not (docs/operating/scaling.md)."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

import shards
from planes import agent_binary, clean_environment
from test_checked_actions import pool, result
from waiting import eventually


@pytest.fixture
def node(new_mesh, tmp_path, has_steps: bool):
    node = new_mesh(shard_secret=shards.SECRET, max_shards=15, max_concurrency=16).add()
    environment = {"ROLLCALL_HTTP": f"{node.host}:{node.port}", "SECRET_KEY": shards.SECRET, "LOG": str(tmp_path / "log"),
                   "STEPS": str(int(has_steps))}
    process = subprocess.Popen([agent_binary(), "exec", "--processes=auto", "--max-processes=3", "--shards=16", "--",
                                sys.executable, Path(__file__).with_name("stepping_program.py")],
                               env=clean_environment(environment))
    try:
        eventually("it runs", lambda: pool(node)["states"]["connected"] == 15 and pool(node)["spares"], within=60)
        yield node
    finally:
        process.terminate()
        process.wait(60)


@pytest.mark.parametrize("has_steps", [True])
def test_each_standby_hears_from_all_its_holders_if_there_is_room(node, tmp_path):
    figures = "all 40 new shards must load beside the 15 that run, and the hosts have room for 32 more. Make room for 8 more"
    eventually("the room is known", lambda: figures in result(node, "resize", "40", "--live", "--dry-run")[1])
    assert "the hosts have room for 48 of the 60 shards" in result(node, "resize", "60")[1]
    assert "larger common divisor" in result(node, "resize", "283", "--live")[1]

    assert result(node, "resize", "17", "--live", "--wait") == ("done", "default has 17 shards")
    orders = map(json.loads, (tmp_path / "log").read_text().splitlines())
    parts = [(order["shard"], part["shard"], part["from"], part["keys"]) for order in orders for part in order["parts"]]
    assert sorted(parts) == [(new, old, 1 + old, [new] * 12) for new in range(17) for old in range(15)]


@pytest.mark.parametrize("has_steps", [False])
def test_an_adapter_without_steps_is_refused_even_by_force(node):
    for flags in ([], ["--force"]):
        state, message = result(node, "resize", "17", "--live", *flags)
        assert state == "failed" and "all adapters and nodes have 0.6.0 or later" in message
    assert pool(node)["total_shards"] == 15
