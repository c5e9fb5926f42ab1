"""Every change that was answered as done survives the crash of all nodes (INV-15)."""

from __future__ import annotations

import stat

import pytest

from argus_clients import Bot
from waiting import eventually, throughout


def test_a_killed_sidecar_loses_nothing(mesh, stage):
    for i, node in enumerate(mesh.nodes):
        stage.bot(node, f"asia-{i}", "asia")
    mesh.everywhere("three numbers", lambda node: len(node.numbers()) == 3)
    expected, victim = mesh.nodes[0].numbers(), mesh.nodes[2]
    node_id = victim.status()["node_id"]
    victim.kill()
    victim.start()
    assert victim.status()["node_id"] == node_id
    assert victim.numbers() == expected, "a ready node did not show all numbers"
    mesh.wait_whole()
    mesh.same_everywhere("the numbers are the same", lambda node: node.numbers(), expected)
    mesh.everywhere("the bots are up", lambda node: all(c["status"] == "up" for c in node.clusters().values()))


@pytest.mark.parametrize("victim", [0, 1, 2])
def test_an_answered_number_survives_an_immediate_crash_of_the_node(mesh, victim):
    node = mesh.nodes[victim]
    answered = {}
    for i in range(5):
        answered[f"asia-{i}"] = ("asia", node.register(f"asia-{i}", "asia").json()["number"])
        node.kill()
        node.start()
        eventually("the answered numbers are shown", lambda: answered.items() <= node.numbers().items())
        mesh.wait_whole()
    assert sorted(number for _, number in answered.values()) == [1, 2, 3, 4, 5]
    mesh.same_everywhere("all answered numbers are shown", lambda n: n.numbers(), answered)


def test_all_numbers_survive_a_crash_of_all_sidecars(mesh, stage):
    bots = [Bot(stage, mesh.nodes[i % 3], f"{('asia', 'europe')[i % 2]}-{i}", ("asia", "europe")[i % 2])
            for i in range(12)]
    stage.together(bots)
    mesh.everywhere("twelve numbers", lambda node: len(node.numbers()) == 12)
    answered = mesh.nodes[1].numbers()
    for node in mesh.nodes:
        node.kill()
    mesh.launch()
    mesh.same_everywhere("every number is still the same", lambda node: node.numbers(), answered)
    mesh.everywhere("all bots are up again", lambda n: all(c["status"] == "up" for c in n.clusters().values()))
    assert mesh.nodes[2].register("asia-new", "asia").json()["number"] == 7
    assert mesh.nodes[0].register("europe-new", "europe").json()["number"] == 7


def test_the_last_number_of_a_fleet_is_not_given_again_after_a_restart_of_all_nodes(mesh):
    assert [mesh.nodes[i].register(f"a-{i}", "asia").json()["number"] for i in range(3)] == [1, 2, 3]
    for node in mesh.nodes:
        node.kill()
    mesh.launch()
    # None of the three clusters has returned yet.
    assert mesh.nodes[1].register("new", "asia").json()["number"] == 4
    assert mesh.nodes[2].register("a-0", "asia").json()["number"] == 1


def test_a_dead_cluster_is_never_shown_as_up_after_a_restart_of_all_nodes(mesh):
    for i, node in enumerate(mesh.nodes):
        node.register(f"asia-{i}", "asia")
    mesh.everywhere("all are known", lambda node: len(node.clusters()) == 3)
    for node in mesh.nodes:
        node.kill()
    last = mesh.nodes.pop()
    try:
        for node in mesh.nodes:
            node.launch()
        for node in mesh.nodes:
            node.wait_ready()

        def states() -> set[str]:
            return {c["status"] for node in mesh.nodes for c in [*node.full_clusters().values(), *node.clusters().values()]}
        throughout("no cluster is up", lambda: "up" not in states(), seconds=5)
        eventually("all are down", lambda: all(
            c["down_reason"] for node in mesh.nodes for c in node.full_clusters().values()), within=30)
        assert {c["status"] for node in mesh.nodes for c in node.clusters().values()} == {"down"}
    finally:
        last.close()


def test_nodes_find_each_other_after_a_restart_without_seeds(mesh):
    for node in mesh.nodes:
        node.kill()
        node.join = []
    mesh.launch()


def test_a_graceful_restart_keeps_the_numbers(mesh):
    answered = {f"a-{i}": ("asia", mesh.nodes[i % 3].register(f"a-{i}", "asia").json()["number"]) for i in range(5)}
    for node in mesh.nodes:
        code, _ = node.terminate()
        assert code == 0
        node.start()
        mesh.wait_whole()
    mesh.same_everywhere("the numbers", lambda node: node.numbers(), answered)


def test_a_required_lease_survives_a_restart(new_mesh):
    mesh = new_mesh(require_lease=True).grow(3)
    lease = mesh.nodes[0].register("a", "asia").json()["lease"]
    mesh.nodes[0].kill()
    mesh.nodes[0].start()
    mesh.wait_whole()
    for node in mesh.nodes:
        assert node.beat("a", lease="wrong").status_code == 409
        assert node.beat("a", lease=lease).status_code == 204


def test_the_lease_before_the_last_one_is_accepted_once(new_mesh):
    """The answer with the newer lease may have been lost."""
    node = new_mesh(require_lease=True).grow(1).nodes[0]
    first = node.register("a", "asia").json()["lease"]
    node.register("a", "asia", lease=first)  # this answer is lost
    third = node.register("a", "asia", lease=first)
    assert third.status_code == 200
    assert node.beat("a", lease=third.json()["lease"]).status_code == 204
    assert node.register("a", "asia", lease=first).status_code == 409


# A node that cannot reach the others

def cut_off(mesh):
    """Pauses all nodes but the first, which then seems cut off from the network."""
    for node in mesh.nodes[1:]:
        node.pause()
    return mesh.nodes[0]


def heal(mesh) -> None:
    for node in mesh.nodes[1:]:
        node.resume()


def test_a_bot_at_a_node_without_a_majority_is_pending_and_gets_its_number_later(voters, stage):
    voters.nodes[1].register("asia-0", "asia")
    voters.everywhere("the first is known", lambda node: "asia-0" in node.numbers())
    node = cut_off(voters)
    try:
        eventually("the others are dead", lambda: sorted(node.members().values()) == ["alive", "dead", "dead"],
                   within=60)
        answer = node.register("asia-1", "asia")
        assert answer.status_code == 200, answer.text
        body = answer.json()
        assert (body["number"], body["settled"]) == (None, False)
        assert len(body["lease"]) == 43
        assert not node.status()["has_majority"], "the answer, and so a bot's start, did not wait for a majority"
        assert "asia-1" not in node.clusters(), "a pending cluster is not in Argus's view"
        pending = node.full_clusters()["asia-1"]
        assert pending["number"] is None and pending["status"] == "up"
        assert node.beat("asia-1").status_code == 204
        # The real client accepts this as well, and a known cluster keeps its number.
        stage.bot(node, "asia-2", "asia")
        eventually("the client's cluster is pending", lambda: node.full_clusters()["asia-2"]["number"] is None)
        assert node.register("asia-0", "asia").json()["number"] == 1
        throughout("nothing is numbered", lambda: node.numbers() == {"asia-0": ("asia", 1)}, seconds=2)
    finally:
        heal(voters)
    voters.wait_whole(within=60)
    voters.everywhere("both are numbered", lambda n: {"asia-0", "asia-1", "asia-2"} <= n.numbers().keys(), within=30)
    tables = [n.numbers() for n in voters.nodes]
    assert tables[0] == tables[1] == tables[2]
    assert sorted(number for _, number in tables[0].values()) == [1, 2, 3]
    settled = node.register("asia-1", "asia").json()
    assert settled["settled"] is True and settled["number"] == tables[0]["asia-1"][1]


def test_numbers_answered_right_after_a_cut_stay_valid(voters):
    """Before the node notices the cut, it may answer with a number or without one, but the number must not change."""
    node = cut_off(voters)
    try:
        answered = [node.register(f"asia-{i}", "asia").json()["number"] for i in range(3)]
    finally:
        heal(voters)
    voters.wait_whole(within=60)
    voters.everywhere("all three are numbered", lambda n: len(n.numbers()) == 3, within=30)
    for n in voters.nodes:
        final = n.numbers()
        assert sorted(number for _, number in final.values()) == [1, 2, 3]
        assert all(number in (None, final[f"asia-{i}"][1]) for i, number in enumerate(answered)), (answered, final)


def test_a_pending_cluster_survives_a_crash_of_its_node(voters):
    node = cut_off(voters)
    try:
        eventually("the others are dead", lambda: sorted(node.members().values()) == ["alive", "dead", "dead"],
                   within=60)
        assert node.register("asia-0", "asia").json()["number"] is None
        node.kill()
        node.start()
    finally:
        heal(voters)
    voters.wait_whole(within=60)
    # If the node lost the cluster, it answers the next heartbeat with 404, and the bot registers again.
    if node.beat("asia-0").status_code == 404:
        node.register("asia-0", "asia")
    voters.same_everywhere("it is numbered", lambda n: n.numbers(), {"asia-0": ("asia", 1)}, within=30)


# The state directory

def test_the_state_directory_is_private(mesh):
    directory = mesh.nodes[0].state_dir
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700
    found = {path.name for path in directory.iterdir()}
    assert {"node.key", "state.sqlite", "lock"} <= found
    assert stat.S_IMODE((directory / "node.key").stat().st_mode) & 0o077 == 0


def test_a_node_without_a_group_key_creates_one_and_keeps_it(new_mesh):
    mesh = new_mesh()
    node = mesh.add(key_file=None)
    key = (node.state_dir / "gossip.key").read_text()
    node.kill()
    node.start()
    assert (node.state_dir / "gossip.key").read_text() == key
