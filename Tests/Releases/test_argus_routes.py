"""Argus's routes list every numbered cluster, also while nobody knows whether it is up."""

from __future__ import annotations

from showcase import number

FLEETS = ("asia", "europe", "america")
CLUSTERS = 45


def check_routes(node, numbers: dict[str, tuple[str, int]]) -> None:
    assert {identity: (it["fleet"], it["number"]) for identity, it in node.clusters().items()} == numbers
    for fleet in node.view()["fleets"]:
        statuses = [cluster["status"] for cluster in fleet["clusters"]]
        assert set(statuses) <= {"up", "down"}
        assert (fleet["clusters_total"], fleet["clusters_up"]) == (len(statuses), statuses.count("up"))
        assert all(isinstance(it, dict) for it in [fleet["rollup"], *(cluster["metrics"] for cluster in fleet["clusters"])])
    for identity, (fleet, given) in numbers.items():
        assert node.native(f"/api/fleet/cluster?fleet={fleet}&number={given}&look=no")["cluster"]["identity"] == identity
    assert {target["labels"]["cluster"] for target in node.native("/api/fleet/targets")} == numbers.keys()


def test_all_numbered_clusters_are_listed_after_all_nodes_were_killed(mesh):
    mesh.settings["bootstrap_expect"] = 3
    mesh.grow(3).wait_voters(3)
    numbers = {}
    for index in range(CLUSTERS):
        node, identity, fleet = mesh.nodes[index % 3], f"bot-{index}", FLEETS[index // 3 % 3]
        numbers[identity] = (fleet, number(node, identity, fleet))
        assert node.beat(identity).status_code == 204
    mesh.same_everywhere("all have numbers", lambda node: node.numbers(), numbers)
    for node in mesh.nodes:
        node.kill()

    mesh.launch()
    mesh.same_everywhere("the numbers are kept", lambda node: node.numbers(), numbers)
    mesh.everywhere("no cluster is known yet",
                    lambda node: {cluster["status"] for cluster in node.full_clusters().values()} == {"unknown"})
    mesh.everywhere("the view has all clusters", lambda node: len(node.clusters()) == CLUSTERS, within=5)
    for node in mesh.nodes:
        check_routes(node, numbers)

    assert mesh.nodes[0].beat("bot-0").status_code == 204
    mesh.everywhere("one cluster is up", lambda node: node.full_clusters()["bot-0"]["status"] == "up")
    for node in mesh.nodes:
        check_routes(node, numbers)
