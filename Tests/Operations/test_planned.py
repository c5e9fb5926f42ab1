"""Planned work rings no alarm: no node says that a bot is down, and the webhook stays silent."""

from __future__ import annotations

import shutil

import pytest

import shards
from mesh import keygen
from planes import Node
from waiting import eventually


@pytest.fixture(autouse=True)
def no_alarm(company):
    """The webhook is told nothing, neither meanwhile nor afterwards."""
    told = len(company.webhook.notices)
    yield
    company.wait_well()
    company.stays_silent(10)
    assert company.webhook.notices[told:] == []


@pytest.mark.long
def test_a_rolling_restart_of_the_nodes(company):
    for i in range(5):
        company.restart(i)


def test_a_rolling_restart_of_the_bots(company):
    company.watch.late = 60
    for bot in company.bots[:5]:
        bot.terminate()
        bot.start()
        company.wait_all_live(within=60)


def test_a_host_is_drained(company):
    shards.drain(company.mesh.nodes[3])
    eventually("doctor says so", lambda: "is drained" in company.doctor(company.mesh.nodes[3])[1], within=5)
    assert company.doctor(company.mesh.nodes[3])[0] == 0
    company.restart(3)


@pytest.mark.long
def test_a_host_is_added_and_removed(company):
    node = company.mesh.add_host(company.settings)
    node.start()
    company.mesh.wait_whole()
    company.wait_well()
    node.terminate()
    company.mesh.nodes.remove(node)
    gone = shards.operate(company.mesh.nodes[1], "forget", node.name)
    assert gone.returncode == 0, gone.stderr
    company.mesh.everywhere("it is forgotten", lambda it: node.name not in it.members())


@pytest.mark.long
def test_a_host_is_renamed(company):
    node = company.mesh.nodes[3]
    for name in ("tokyo", "node-3"):
        node.terminate()
        former, node.name = node.name, name
        node.start()
        company.mesh.wait_whole()
        company.mesh.everywhere("it has one name", lambda it: former not in it.members())


@pytest.mark.long
def test_a_host_is_set_up_anew(company):
    """Its disk is empty, and its name is the same. Its bot is stopped meanwhile, and takes its shard again."""
    node, bot = company.mesh.nodes[3], company.bots[3]
    bot.terminate()
    node.terminate()
    shutil.rmtree(node.state_dir)
    node.start()
    bot.start()
    company.wait_all_live(within=60)


@pytest.mark.long
def test_the_secrets_of_the_bots_are_changed(company, monkeypatch):
    """As the guide says: both secrets on the nodes, then the bots, then the old one goes."""
    # The watch keeps the old token until all nodes know the new one. Refused requests would raise an alarm.
    monkeypatch.setattr(Node, "token", property(lambda _: company.token.read_text().split(",")[-1]))
    former = company.shard_secret.read_text()
    for file, new in ((company.token, "new-token"), (company.shard_secret, "new-secret")):
        file.write_text(f"{new},{file.read_text()}")
    company.reload()
    for bot in company.bots[:5]:
        bot.terminate()
        bot.environment["SECRET_KEY"] = "new-secret"
        bot.start()
        company.wait_all_live(within=60)
    for file in (company.token, company.shard_secret):
        file.write_text(file.read_text().split(",")[0])
    company.reload()
    company.wait_well()
    assert shards.connect(company.mesh.nodes[0]).status_code == 403, f"{former} still opens"


@pytest.mark.long
def test_the_group_key_is_changed(company):
    """In the three steps of the guide. `doctor` says when all nodes have taken one."""
    file = company.mesh.key_file
    old, new = file.read_text().strip(), keygen()
    steps = ((f"{old}\n{new}", "All nodes have all keys"), (f"{new}\n{old}", "remove the unused"), (new, "No problems found"))
    for keys, done in steps:
        file.write_text(keys + "\n")
        company.reload()
        eventually(f"doctor says: {done}", lambda done=done: done in company.doctor(company.mesh.nodes[2])[1], within=30)
        company.wait_well()
    eventually("the rotation is over", lambda: "rotation" not in company.doctor(company.mesh.nodes[2])[1], within=30)
