"""The picture of the hosts, in sizes and states that a test double supplies."""

import pytest
from playwright.sync_api import expect

from pools import problem
from topology import Topology

PHONE = {"viewport": {"width": 360, "height": 700}, "color_scheme": "dark"}


def host(view, name):
    return view.page.locator(".host").filter(has=view.page.get_by_role("heading", name=name, exact=True))


def troubled(hosts, clusters_each):
    """The last host is dead, and its last cluster moves to the first host."""
    made = Topology(hosts, clusters_each)
    made.members[-1]["state"] = "dead"
    for cluster in made.clusters[-clusters_each:]:
        cluster["phase"] = "down"
    made.clusters[-1].update(phase="moving", moving_from=f"h{hosts}", moving_to="h1")
    made.clusters[1]["version"] = "<b>v1"
    made.standbys.append({"node": "h2", "first_shard": 0, "last_shard": 0, "ready": True, "trial": False})
    made.hosts[1]["cannot_start"] = True
    return made


def test_hosts_show_their_load_clusters_standbys_and_moves(calm, open_view):
    view = open_view(calm.nodes[0], before=troubled(3, 2).stand_in)
    expect(host(view, "h1").locator("dd")).to_have_text(["50 % of 16 GiB", "31 % of 4 cores"])
    expect(host(view, "h1").locator(".tile")).to_have_text(
        ["asia #1 v2 1,200 guilds, 512 MiB", "asia #2 <b>v1 1,200 guilds, 512 MiB", "asia #6 arriving from h3"])
    expect(view.page.locator(".tile mark")).to_have_text(["<b>v1"])
    expect(host(view, "h2").locator(".told, .standby")).to_have_text(["cannot start the bot", "asia #1 standby, ready"])
    expect(host(view, "h3").locator(".told, .tile")).to_have_text(["not answering", "asia #5 down", "asia #6 moving to h1"])
    expect(view.page.locator(".health .legend li")).to_have_text(["4 clusters up", "1 moving", "1 down"])
    expect(view.page.locator("main")).not_to_contain_text("Shards up")


@pytest.mark.long
@pytest.mark.parametrize("device", [{}, PHONE], ids=["desktop", "phone"])
@pytest.mark.parametrize("hosts", [3, 64])
def test_the_picture_fits_the_window_and_a_large_one_starts_with_trouble(calm, open_view, hosts, device):
    view = open_view(calm.nodes[0], before=troubled(hosts, 8).stand_in, **device)
    expect(view.page.locator(".host")).to_have_count(hosts)
    expect(view.page.locator(".tile.active")).to_have_count(hosts * 8)
    expect(view.page.locator(".host").nth(0 if hosts == 64 else 2)).to_contain_text("not answering")
    assert view.page.locator(".host, .tile a").evaluate_all("all => all.every(it => it.scrollWidth <= it.clientWidth)")
    assert view.page.locator(".regions").bounding_box()["height"] < (6000 if device else 2000)
    assert view.accessibility() == [] and not view.is_wider_than_the_window


@pytest.mark.long
def test_a_start_and_what_a_cut_off_node_cannot_see_are_not_down(calm, open_view):
    topology = Topology(2, 1)
    topology.has_majority = False
    topology.members[1]["state"] = "dead"
    topology.clusters[0]["phase"], topology.clusters[1]["phase"] = "starting", "unknown"
    view = open_view(calm.nodes[0], before=topology.stand_in)
    expect(view.page.locator(".host .told, .tile")).to_have_text(["asia #1 starting", "out of reach", "asia #2 unknown"])
    expect(view.page.locator(".health .legend li")).to_have_text(["0 clusters up", "1 unknown", "1 starting"])
    expect(view.page.locator(".regions .down")).to_have_count(0)


@pytest.mark.long
def test_a_problem_says_whether_to_act_after_its_consequences(calm, open_view):
    labels = {"now": "Act now", "soon": "Act soon", "wait": "Wait: Rollcall is repairing this", "none": "Not urgent"}
    topology = Topology(1, 1)
    topology.pools[0].problems = [
        problem(action, why="Cause.", remedy="Remedy.") | {"action": action, "consequences": [["Effect."]]}
        for action in labels]
    view = open_view(calm.nodes[0], before=topology.stand_in)
    expect(view.page.locator(".problems > li")).to_contain_text([f"Cause.Effect.{it} Remedy." for it in labels.values()])
    assert view.accessibility() == []
