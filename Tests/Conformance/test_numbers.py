"""Numbers are decided correctly while the network is cut and processes are killed."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest

import networks
from networks import CutMesh
from planes import Node
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not networks.available(), reason="needs root, ip and network namespaces")


@pytest.fixture
def five(new_cut_mesh) -> CutMesh:
    return new_cut_mesh(5)


def register_one(node: Node, identity: str) -> int | None:
    """Registers a cluster. Returns its number, or None if it is pending or the node dies before it answers."""
    try:
        return node.register(identity, "asia").json()["number"]
    except OSError:
        return None


def register_all(nodes: list[Node], identities: list[str]) -> dict[str, int | None]:
    with ThreadPoolExecutor(8) as pool:
        answers = pool.map(lambda i: register_one(nodes[i % len(nodes)], identities[i]), range(len(identities)))
        return dict(zip(identities, answers))


def final_numbers(mesh: CutMesh, count: int, within: float = 30.0) -> dict[str, int]:
    """Waits until all nodes show the same numbers, from 1 to `count`."""
    def agreed() -> dict[str, int]:
        tables = [{i: n for i, (_, n) in node.numbers().items()} for node in mesh.nodes]
        assert sorted(tables[0].values()) == list(range(1, count + 1)), tables[0]
        assert all(table == tables[0] for table in tables)
        return tables[0]
    return eventually("all nodes show the same numbers, 1 to n", agreed, within=within)


def assert_true(promises: dict[str, int | None], final: dict[str, int]) -> None:
    assert {i: n for i, n in promises.items() if n is not None and final[i] != n} == {}


@pytest.mark.long
def test_numbers_after_a_partition_into_three_and_two_nodes(five):
    mesh = five
    promises = register_all(mesh.nodes, [f"before-{i}" for i in range(5)])
    assert sorted(promises.values()) == [1, 2, 3, 4, 5]
    mesh.cut(3, 4)
    larger, smaller = mesh.nodes[:3], mesh.nodes[3:]
    for node in smaller:
        eventually("the minority notices its state", lambda node=node: node.status()["has_majority"] is False,
                   within=60)
    for node in larger:
        eventually("the others are dead", lambda node=node: sum(
            state == "dead" for state in node.members().values()) == 2, within=60)
    went_on = register_all(larger, [f"larger-{i}" for i in range(10)])
    assert sorted(went_on.values()) == list(range(6, 16))
    waiting = register_all(smaller, [f"smaller-{i}" for i in range(6)])
    assert set(waiting.values()) == {None}
    for i, identity in enumerate(waiting):
        cluster = smaller[i % 2].full_clusters()[identity]
        assert (cluster["pending"], cluster["pending_reason"], cluster["status"]) == (True, "no majority", "up")
    throughout("they stay pending for longer than all timeouts of the profile local", lambda: all(
        node.full_clusters()[i]["number"] is None for n, i in enumerate(waiting) for node in [smaller[n % 2]]),
        seconds=35)
    mesh.heal()
    final = final_numbers(mesh, 21, within=10)
    assert_true(promises | went_on, final)
    assert sorted(final[i] for i in waiting) == list(range(16, 22))


@pytest.mark.long
def test_numbers_after_voters_are_killed_during_registrations(five):
    mesh = five
    promises: dict[str, int | None] = {}
    for round_ in range(4):
        victims = [mesh.nodes[round_], mesh.nodes[(round_ + 2) % 5]]
        alive = [node for node in mesh.nodes if node not in victims]
        with ThreadPoolExecutor(1) as pool:
            under_way = pool.submit(register_all, alive, [f"bot-{round_}-{i}" for i in range(20)])
            for victim in victims:
                victim.kill()
            promises |= under_way.result()
        for victim in victims:
            victim.start()
        mesh.wait_whole(within=60)
    # Pending clusters register again, as their client does.
    again = register_all(mesh.nodes, [i for i, n in promises.items() if n is None])
    final = final_numbers(mesh, 80, within=60)
    assert_true(promises, final)
    assert_true(again, final)


def test_numbers_after_all_nodes_are_killed_during_registrations(five):
    mesh = five
    promises: dict[str, int | None] = {}
    for round_ in range(3):
        with ThreadPoolExecutor(1) as pool:
            under_way = pool.submit(register_all, mesh.nodes, [f"bot-{round_}-{i}" for i in range(30)])
            eventually("some clusters have numbers", lambda: any(
                "asia" in str(node.numbers()) for node in mesh.nodes), within=10)
            for node in mesh.nodes:
                node.kill()
            promises |= under_way.result()
        mesh.launch(within=60)
        mesh.wait_voters(5, within=60)
    again = register_all(mesh.nodes, list(promises))
    final = final_numbers(mesh, 90, within=60)
    assert_true(promises, final)
    assert_true(again, final)
