"""The network between real nodes is cut and healed."""

from __future__ import annotations

import pytest

import networks
from networks import CutMesh
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not networks.available(), reason="needs root, ip and network namespaces")


@pytest.fixture
def wired(new_cut_mesh) -> CutMesh:
    return new_cut_mesh(3)


def cut_until_noticed(mesh: CutMesh, lost: int) -> None:
    mesh.cut(lost)
    for i, node in enumerate(mesh.nodes):
        for j, other in enumerate(mesh.nodes):
            if (i == lost) != (j == lost):
                eventually(f"{node.name} holds {other.name} dead",
                           lambda: node.members()[other.name] == "dead", within=60)


@pytest.mark.parametrize("lost", [0, *(pytest.param(it, marks=pytest.mark.long) for it in (1, 2))])
def test_only_the_larger_side_of_a_partition_gives_numbers(wired, lost):
    mesh = wired
    assert mesh.nodes[lost].register("a-0", "asia").json()["number"] == 1
    mesh.everywhere("it is known", lambda node: "a-0" in node.numbers())
    cut_until_noticed(mesh, lost)
    larger = [node for i, node in enumerate(mesh.nodes) if i != lost]
    alone = mesh.nodes[lost]

    waiting = alone.register("a-pending", "asia").json()
    assert (waiting["number"], waiting["settled"]) == (None, False)
    assert alone.status()["has_majority"] is False
    answered = {f"a-{i + 1}": larger[i % 2].register(f"a-{i + 1}", "asia").json()["number"] for i in range(4)}
    assert list(answered.values()) == [2, 3, 4, 5]
    throughout("the waiting one is not numbered", lambda: "a-pending" not in alone.numbers(), seconds=1)
    # The home of the first cluster is dead for the larger side, so the cluster is down there. Its home shows it as
    # up.
    mesh.everywhere("down on the larger side", lambda n: n.names()["a-0"] == "asia #1 down", nodes=larger)
    assert alone.names()["a-0"] == "asia #1 up"

    mesh.heal()
    mesh.wait_whole(within=60)
    expected = {name: ("asia", number) for name, number in {"a-0": 1, **answered, "a-pending": 6}.items()}
    mesh.same_everywhere("all answered numbers are valid, and the pending cluster has the next one",
                          lambda node: node.numbers(), expected, within=30)
    mesh.everywhere("the first is up", lambda node: node.names()["a-0"] == "asia #1 up")


def test_reports_of_both_sides_are_exchanged_after_a_partition(wired):
    mesh = wired
    for i, node in enumerate(mesh.nodes):
        node.register(f"a-{i}", "asia")
    mesh.everywhere("all are known", lambda node: len(node.numbers()) == 3)
    cut_until_noticed(mesh, 2)

    def bots_report() -> None:
        for i, node in enumerate(mesh.nodes):
            node.beat(f"a-{i}", {"metrics": {"f": {"samples": [{"name": "discord_guilds", "value": 100 + i}]}}})

    def guilds(reader) -> list[float]:
        # As bots do, they report again and again. So a report that is lost while the network heals is replaced.
        bots_report()
        return [reader.clusters()[f"a-{i}"]["metrics"]["guilds"] for i in range(3)]

    bots_report()
    mesh.heal()
    mesh.wait_whole(within=60)
    mesh.same_everywhere("each report", guilds, [100.0, 101.0, 102.0], within=30)


def test_numbers_after_all_nodes_were_cut_off(wired):
    mesh = wired
    mesh.cut(0, 1, 2)
    for node in mesh.nodes:
        eventually(f"{node.name} is alone", lambda: sorted(node.members().values()) == ["alive", "dead", "dead"],
                   within=60)
        assert node.register(f"at-{node.name}", "asia").json()["number"] is None
    mesh.heal()
    mesh.wait_whole(within=60)
    mesh.same_everywhere("three numbers", lambda node: sorted(n for _, n in node.numbers().values()), [1, 2, 3],
                          within=30)
    tables = [node.numbers() for node in mesh.nodes]
    assert tables[0] == tables[1] == tables[2]


@pytest.mark.long
def test_numbers_answered_on_an_unstable_network_stay_valid(wired):
    mesh = wired
    answered = {}
    for round_ in range(6):
        mesh.cut(round_ % 3)
        for i, node in enumerate(mesh.nodes):
            identity = f"a-{round_}-{i}"
            answered[identity] = node.register(identity, "asia").json()["number"]
        mesh.heal()
    mesh.wait_whole(within=60)
    mesh.everywhere("all are numbered", lambda node: len(node.numbers()) == len(answered), within=30)
    for node in mesh.nodes:
        final = {identity: number for identity, (_, number) in node.numbers().items()}
        assert sorted(final.values()) == list(range(1, len(answered) + 1))
        assert {i: n for i, n in answered.items() if n is not None and final[i] != n} == {}
