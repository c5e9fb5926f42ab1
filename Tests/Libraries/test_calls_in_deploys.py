"""Calls wait through a switch, and `respawnAll` is a deploy (docs/bots/calls.md, docs/bots/client-shard.md)."""

from __future__ import annotations

import os
import shlex
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from crew import Crew
from library_pool import ADAPTER_VARIABLES, bot_command
from moving import Moving
from ordering import Ordering
from stage import under_exec
from waiting import eventually

pytestmark = pytest.mark.long


@pytest.fixture
def new_bots(own, tmp_path):
    def make(library: str, hosts: int) -> Moving:
        command = shlex.join(["exec", "env", f"TOGETHER={tmp_path}/jobs", *bot_command(library, "sharded")])
        # With the usual profile of tests, nodes on a busy machine call each other dead.
        bots = own(Moving(tmp_path / "bots", library, hosts, 4, 2, command=command, profile="lan"))
        bots.fake.control("set", json={"members_window_ms": 1})
        bots.wait_calm(4)
        bots.wait_all(2)
        return bots
    return make


@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_each_guild_is_counted_once_in_a_deploy_a_move_and_a_resize(new_bots, library):
    bots = new_bots(library, 3)
    busiest = max(range(3), key=bots.shards_by_host().__getitem__)
    for command in (["restart", "--all", "--soak", "1s"], ["drain", "--evacuate"], ["drain", "--undo"],
                    ["resize", "8", "--live", "--wait"]):
        with ThreadPoolExecutor(32) as threads:
            action, calls = threads.submit(bots.command, *command, host=busiest), []
            while not action.done():
                # The process of one guild calls all from within its handler.
                calls.append(threads.submit(bots.ask, "relay", {"name": "who"}, host=len(calls) % 3,
                                            guild=str(len(calls) % 8 << 22), timeout=25))
                time.sleep(0.1)
        assert "will stop" not in action.result()
        for answer in (call.result() for call in calls):
            assert answer["complete"], (command, answer)
            values = answer["results"][0]["value"]
            assert isinstance(values[0], dict) and sum(each["guilds"] for each in values) == 32, (command, values)
        print(library, *command, len(calls), "calls")


def test_each_order_runs_once_in_a_deploy_a_move_and_a_resize_and_never_again(own, tmp_path):
    bots = own(Ordering(tmp_path / "bots", hosts=3))
    busiest = max(range(3), key=bots.shards_by_host().__getitem__)
    for command in (["restart", "--all", "--soak", "1s"], ["drain", "--evacuate"], ["drain", "--undo"],
                    ["resize", "8", "--live", "--wait"]):
        bots.order_during(*command, host=busiest)
        bots.send_orders_again()
        bots.check_each_ran_once()


def test_the_first_order_after_a_crash_succeeds(own, tmp_path):
    bots = own(Ordering(tmp_path / "bots", hosts=1))
    assert bots.value("order", "before") == bots.guilds
    os.kill(bots.wait_all(2)[1]["pid"], signal.SIGKILL)
    eventually("it is missing", lambda: not bots.ask("who")["complete"])
    bots.wait_all(2)
    assert bots.value("order", "after") == bots.guilds
    bots.send_orders_again()
    bots.check_each_ran_once()


def test_respawn_all_deploys_with_standbys(new_bots):
    bots = new_bots("discord.js", 1)
    bots.talk(10)
    assert (answer := bots.ask("respawn", shard=3))["complete"], answer
    eventually("both have switched", lambda: len(bots.noted("members")) == 2, within=120)
    assert bots.noted("started") == ["active"] * 2 + ["standby"] * 2
    tally = bots.tally()
    assert (tally.lost, tally.doubled) == (0, 0)


def test_respawn_all_restarts_one_by_one_where_the_node_cannot_deploy(own, tmp_path):
    crew = own(Crew(tmp_path / "crew", "discord.js", 1, 3))
    for _ in range(3):
        crew.add_bot(crew.mesh.nodes[0], prefix=under_exec(), command=bot_command("discord.js"), TOGETHER=str(crew.notes),
                     **ADAPTER_VARIABLES)
    crew.wait_all(3)
    assert (answer := crew.ask("respawn", shard=1))["complete"], answer
    eventually("all are replaced", lambda: len(set(crew.said("Process"))) == 6, within=90)
    assert [event["shard"] for event in crew.fake.events() if event["event"] == "identify"][3:] == [0, 2, 1]
