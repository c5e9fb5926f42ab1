"""Another node queries Prometheus while the first one cannot (docs/reference/prometheus.md)."""

import shards
from services import serving, vector
from waiting import eventually


def test_the_next_node_supplies_the_values_until_the_first_recovers(new_mesh):
    mesh, refused, askers = new_mesh(ttl_factor=600), set(), []

    def answer(request):
        askers.append(name := request.path[1])
        if name in refused:
            return 403, b""
        return vector([({"cluster": "bot"}, str(ord(name)))] if "guilds" in request.path else [])

    def wait_values_of(reader):
        mesh.same_everywhere(f"the values come from {reader.name}", lambda node: node.clusters()["bot"]["metrics"]["guilds"],
                             ord(reader.name), within=40)

    with serving(answer) as port:
        for name in "ab":
            mesh.add(name, settings={"prometheus_url": f"http://127.0.0.1:{port}/{name}"})
        mesh.wait_whole()
        first, second = sorted(mesh.nodes, key=lambda node: node.status()["node_id"])
        first.register("bot")
        first.beat("bot")
        wait_values_of(first)
        refused.add(first.name)
        wait_values_of(second)
        eventually("doctor names the successor", within=40,
                   probe=lambda: f"to node {second.name}" in " ".join(shards.operate(second, "doctor").stdout.split()))
        refused.clear()
        eventually("only the first node asks", lambda: askers[-22:] == [first.name] * 22, within=40)
        wait_values_of(first)
