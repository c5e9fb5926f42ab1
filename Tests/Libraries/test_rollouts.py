"""Deploys and rollouts of a real bot, as an operator or a scheduler sees them (docs/reference/actions.md,
docs/operating/containers.md)."""

import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests
from library_pool import ADAPTER_VARIABLES, bot_command
from moving import Moving
from planes import free_port
from stage import under_exec
from waiting import eventually

long = pytest.mark.long
MAIN = ["discord.py", pytest.param("discord.js", marks=long)]


@pytest.fixture
def new_bots(own, tmp_path):
    def make(*arguments, **settings):
        bots = own(Moving(tmp_path / "bots", *arguments, read_limit=0, **settings))
        bots.wait_calm(bots.count)
        bots.talk(5)
        return bots
    return make


def check_exact(bots):
    tally = bots.tally()
    assert tally.events > 20 and (tally.lost, tally.doubled) == (0, 0)


@pytest.mark.parametrize("library", MAIN)
def test_a_host_without_a_cluster_is_ready_only_if_its_program_works(new_bots, library):
    bots = new_bots(library, 1, 2, 2)

    def start(expected, **variables):
        port = free_port()
        host = bots.add_bot(prefix=under_exec("--processes=auto", "--shards=2", f"--instance={port}",
                                              f"--ready-http=127.0.0.1:{port}"),
                            command=bot_command(library, "sharded"), MOVING=str(bots.notes),
                            **ADAPTER_VARIABLES, **variables)
        answers = []

        def probe():
            answers.append(requests.get(f"http://127.0.0.1:{port}/readyz", timeout=10).text)
            return expected in answers[-1]
        eventually(expected, probe, within=60, every=0.1)
        return host, answers

    broken, answers = start("has failed", CRASH="1")
    assert "ready" not in answers and "the program has not passed its trial yet" in answers
    eventually("the failure is listed", lambda: "standby" in bots.command("shards", "--why", "shards-0-1"))
    broken.kill()
    working, _ = start("ready")
    assert "as a trial on shard 1 of 2" in working.log.read_text()
    bots.wait_calm(2)
    assert not bots.noted("leaving") and list(bots.node.numbers()) == ["shards-0-1"]
    check_exact(bots)


@long
@pytest.mark.parametrize(("library", "hosts"), [("discord.py", 1), ("discord.py", 3), ("discord.js", 2)])
def test_a_deploy_and_its_command_outlast_a_restart_of_the_node(new_bots, library, hosts):
    clusters = max(hosts, 2)
    bots = new_bots(library, hosts, clusters, 1)
    node = bots.mesh.nodes[0]

    def switches():
        return sum(bot.log.read_text().count("Took over shard") for bot in bots.bots)

    with ThreadPoolExecutor(1) as pool:
        deploy = pool.submit(bots.command, "restart", "--all", "--soak", "1s")
        eventually("the first cluster has switched", switches, within=60)
        node.kill()
        node.start()
        said = deploy.result()
    assert "Resuming after a restart of the node" in said and re.search(f"Deployed .*to {clusters} clusters", said)
    assert switches() == clusters
    eventually("nothing is left to resume", lambda: not (node.state_dir / "action.json").exists())
    check_exact(bots)


@long
@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_the_totals_stay_whole_through_deploys_and_moves(new_bots, library):
    bots = new_bots(library, 3, 6, 2)

    def totals():
        rollups = [node.native("/v1/overview")["global"]["rollup"] for node in bots.mesh.nodes]
        return {(rollup["guilds"], rollup["shards_up"]) for rollup in rollups}

    whole = {(8 * bots.count, bots.count)}
    eventually("all guilds are counted", lambda: totals() == whole, within=30)
    with ThreadPoolExecutor(1) as pool:
        for words in (["restart", "--all"], ["restart", "--all"], ["drain", "--evacuate"], ["drain", "--undo"],
                      ["rebalance"]):
            command = pool.submit(bots.command, *words)
            while not command.done():
                assert totals() == whole, words
                time.sleep(0.05)
            command.result()
