"""Real nodes in several regions, with real delay (docs/operating/regions.md). The simulator has the many cases."""

import contextlib

import pytest

from distances import Distances
from shards import operate
from test_restore import number


def regions_that_may_fail(node):
    return {it["name"]: it["may_fail"] for it in node.status()["margin"]["regions"]}


def problems(node):
    return [(it["kind"], it["subject"]) for it in node.native("/v1/overview")["problems"]]


def doctor(node):
    return " ".join(operate(node, "doctor").stdout.split())


@pytest.mark.long
def test_the_main_region_has_the_majority_until_a_third_site_votes(new_mesh):
    mesh = new_mesh(profile="lan", main_region="europe")
    with contextlib.closing(Distances(mesh, ["asia", "asia", "asia", "europe", "europe", "america"])) as distances:
        *others, site = mesh.nodes
        for node in others:
            node.start()
        mesh.same_everywhere("europe is needed", regions_that_may_fail, {"asia": True, "europe": False}, within=60)
        assert "The loss of the region europe would stop all bots." in doctor(others[0])
        assert 'rollcall_region_may_fail{region="europe"' in others[0].get("/metrics").text

        site.start()
        mesh.same_everywhere("any may fail", regions_that_may_fail, {"america": True, "asia": True, "europe": True}, 60)
        assert "Any one region may fail." in doctor(site)
        with distances.cut("asia", "europe"):
            mesh.everywhere("the link is named", lambda node: "between asia and europe is broken" in doctor(node), 40)
        mesh.everywhere("the link is whole", lambda node: "link" not in doctor(node), 40)

        for node in others[3:]:
            node.kill()
        mesh.everywhere("one problem names it", lambda node: problems(node) == [("node dead", "region europe")], 40)
        assert number(others[0], "a") == 1
