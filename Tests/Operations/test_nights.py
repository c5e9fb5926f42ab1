"""Nights on which somebody is woken: what `doctor`, the view and the webhook say, and when."""

from __future__ import annotations

import signal

import pytest

from company import BOT_LATE, HOST_LATE
from waiting import eventually


def test_a_bot_dies_and_comes_back(company):
    company.watch.late = BOT_LATE
    company.bots[1].kill()
    company.wait_problem("has no bot", within=BOT_LATE)
    eventually("the webhook was told", lambda: company.webhook.told("has no bot"), within=20)
    company.bots[1].start()
    company.wait_all_live(within=60)
    company.wait_well()
    eventually("and of the end", lambda: company.webhook.told("has no bot", over=True), within=30)


def test_a_host_dies_and_comes_back(company):
    company.watch.late = HOST_LATE
    company.kill_host(2)
    company.wait_problem("Node node-2 is dead", within=HOST_LATE)
    said = "The bot may be partly down: 4 of 5 shards run, and 1 is not heard"
    eventually(f"doctor says: {said}", lambda: said in company.doctor(company.mesh.nodes[0])[1], within=HOST_LATE)
    eventually("the webhook was told", lambda: company.webhook.told("Node node-2 is dead"), within=30)
    company.revive(2)
    eventually("and of the end", lambda: company.webhook.told("Node node-2 is dead", over=True), within=30)


@pytest.mark.long
def test_all_bots_die(company):
    """The worst answer that there was: "0 of them held. Nothing needs you"."""
    company.watch.late = BOT_LATE
    for bot in company.bots:
        bot.kill()
    company.wait_problem("The bot is down: no process reports", within=BOT_LATE + 20)
    assert company.doctor(company.mesh.nodes[3])[1].startswith("The bot is down: none of the 5 shards runs")
    for bot in company.bots[:5]:
        bot.start()
    company.wait_all_live(within=90)
    company.wait_well()


@pytest.mark.long
def test_a_region_is_lost(company):
    """Two of five hosts, at once. The other three go on."""
    company.watch.late = HOST_LATE
    for i in (3, 4):
        company.kill_host(i)
    for name in ("node-3", "node-4"):
        company.wait_problem(f"Node {name} is dead", within=HOST_LATE)
    company.revive(3, 4)


@pytest.mark.long
def test_most_voters_are_lost(company):
    company.watch.late = HOST_LATE
    for i in (0, 1, 2):
        company.kill_host(i)
    company.wait_problem(" voting nodes", within=30)
    company.revive(0, 1, 2)


@pytest.mark.long
def test_a_host_is_cut_off(company):
    """Its bot must stop within a minute, and both sides say so."""
    company.watch.late = BOT_LATE
    company.mesh.cut(4)
    company.wait_problem("Node node-4 is dead", within=20, nodes=company.mesh.nodes[:4])
    company.wait_problem(" voting nodes", within=30, nodes=company.mesh.nodes[4:])
    eventually("its bot has stopped", lambda: len(company.fake.live()) == 4, within=60)
    company.mesh.heal(4)
    company.wait_all_live(within=120)
    company.wait_well(within=120)


@pytest.mark.long
def test_a_bot_crashes_in_a_loop(company):
    company.watch.late = BOT_LATE
    for _ in range(4):
        company.bots[3].kill()
        company.bots[3].start()
        company.wait_all_live(within=90)
    company.wait_well()


@pytest.mark.long
def test_a_node_hangs(company):
    """The bot beside it cannot beat, and has to stop. The others know within seconds."""
    company.watch.late = HOST_LATE + 20
    company.mesh.nodes[1].pause()
    others = [node for node in company.mesh.nodes if node is not company.mesh.nodes[1]]
    company.wait_problem("Node node-1 is dead", within=20, nodes=others)
    company.mesh.nodes[1].process.send_signal(signal.SIGCONT)
    company.wait_all_live(within=120)
    company.wait_well(within=120)
