"""Changes on an open page: clusters go down and return, nodes die, and hostile names appear."""

from __future__ import annotations

import re

import pytest
from crowd import Crowd
from playwright.sync_api import expect
from waiting import eventually


def crowded(mesh, fleets: dict[str, int]) -> Crowd:
    crowd = Crowd([node.url for node in mesh.nodes], fleets, token=mesh.nodes[0].token)
    crowd.register()
    crowd.beat()
    crowd.start(every=1)
    return crowd


@pytest.mark.long
def test_an_empty_page_explains_how_to_add_a_bot_and_shows_the_first_one(new_mesh, open_view):
    mesh = new_mesh().grow(1)
    node = mesh.nodes[0]
    view = open_view(node)
    expect(view.heading).to_have_text("No bot has connected yet.")
    expect(view.page.locator("pre").first).to_contain_text(f"ARGUS_FLEET_URL={node.url}")
    assert view.accessibility() == []
    node.register("first-bot", "asia")
    expect(view.heading).to_have_text("The only cluster is up.")


def test_a_cluster_that_stops_is_shown_at_once_and_its_last_metrics_are_marked(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=3).grow(1)
    crowd = crowded(mesh, {"asia": 3})
    try:
        view = open_view(mesh.nodes[0])
        expect(view.heading).to_have_text("All 3 clusters are up.")
        guilds = view.page.locator(".card").filter(has_text="Guilds").locator(".value")
        crowd["asia-bot-0002"].is_silent = True
        expect(view.heading).to_have_text("1 of 3 clusters is down.")
        expect(view.page).to_have_title(re.compile(r"^\(1 down\)"))
        problem = view.page.locator(".problems > li")
        expect(problem).to_contain_text(re.compile(r"asia #2 is down since \d\d:\d\d:\d\d \(\d+ s\)"))
        expect(problem).to_contain_text("got no heartbeat for")
        expect(problem).to_contain_text("With its next heartbeat it is up")
        # Totals count the living.
        living = crowd["asia-bot-0001"].guilds + crowd["asia-bot-0003"].guilds
        eventually("the total counts two", lambda: abs(int(guilds.inner_text().replace(",", "")) - living) < 40)
        view.page.get_by_role("link", name="asia #2").first.click()
        expect(view.heading).to_contain_text("down")
        view.sees(re.compile("Last known values"))
        view.sees("Not included in the totals.")
        view.sees("Went down: no heartbeat")
        assert view.accessibility() == []
        crowd["asia-bot-0002"].is_silent = False
        view.sees("Came up")
        view.follow("asia")
        expect(view.heading).to_contain_text("All 3 clusters are up.")
    finally:
        crowd.close()


@pytest.mark.long
def test_a_high_metric_has_a_sign_and_a_word(new_mesh, open_view):
    mesh = new_mesh().grow(1)
    crowd = crowded(mesh, {"asia": 2})
    try:
        crowd["asia-bot-0002"].base = 0.6
        view = open_view(mesh.nodes[0], "#/fleet/asia")
        expect(view.row("asia #2")).to_contain_text(re.compile(r"\d+ ms \(high\)"))
        expect(view.row("asia #1")).not_to_contain_text(re.compile(r"ms \("))
        crowd["asia-bot-0002"].base = 2
        view.follow("asia #2")
        latency = view.page.locator(".card").filter(has_text="Latency").locator(".value")
        expect(latency).to_contain_text(re.compile(r"s \(very high\)"))
        assert view.accessibility() == []
    finally:
        crowd.close()


@pytest.mark.long
def test_letters_that_only_look_latin_are_marked(new_mesh, open_view):
    node = new_mesh().grow(1).nodes[0]
    node.register("bot-1", "asia")
    node.register("bot\u200b-1", "\u0430sia")
    view = open_view(node)
    mark = view.page.locator("table mark")
    expect(mark).to_have_count(1)
    expect(mark).to_have_attribute("title", "Not a Latin letter: U+0430")
    mark.click()
    expect(view.page.locator("td mark")).to_have_text("U+200B")
    assert view.accessibility() == []


@pytest.mark.long
def test_a_list_can_be_sorted_and_filtered_by_clusters_that_are_down(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=3).grow(1)
    crowd = crowded(mesh, {"asia": 12})
    try:
        view = open_view(mesh.nodes[0], "#/fleet/asia")
        expect(view.rows).to_have_count(12)
        crowd["asia-bot-0009"].is_silent = True
        expect(view.row("asia #9")).to_contain_text("down: no heartbeat")
        view.page.get_by_role("button", name="Down first").click()
        expect(view.rows.first).to_contain_text("asia #9")
        view.page.get_by_role("button", name="Down 1").click()
        expect(view.rows).to_have_count(1)
        assert view.accessibility() == []
    finally:
        crowd.close()


@pytest.mark.long
def test_a_dead_node_and_its_clusters_are_one_problem(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=600).grow(3)
    crowd = crowded(mesh, {"asia": 3, "europe": 6})
    try:
        view = open_view(mesh.nodes[0])
        expect(view.heading).to_have_text("All 9 clusters are up.")
        mesh.nodes[1].kill()
        expect(view.heading).to_have_text("6 of 9 clusters are not heard.")
        problem = view.page.locator(".problems > li.down")
        expect(problem).to_have_count(1)
        expect(problem).to_contain_text(f"Node {mesh.nodes[1].name} is dead")
        expect(problem).to_contain_text("6 clusters of europe are not heard")
        view.follow("Network")
        expect(view.heading).to_have_text("1 of 3 nodes is dead.")
        expect(view.row(mesh.nodes[1].name)).to_contain_text("dead")
        assert view.accessibility() == []
    finally:
        crowd.close()


@pytest.mark.long
def test_a_lost_majority_is_shown_with_missing_voters_and_pending_clusters(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=600, bootstrap_expect=3).grow(3)
    here, *others = mesh.nodes
    here.register("early-bot", "asia")
    eventually("it has a number", lambda: here.numbers()["early-bot"] == ("asia", 1), within=30)
    # The voters grow one at a time.
    mesh.everywhere("there are three voters", lambda node: len(node.status()["voters"]) == 3, within=60)
    view = open_view(here)
    expect(view.heading).to_have_text("The only cluster is up.")
    for node in others:
        node.kill()
    problem = view.page.locator(".problems > li").filter(has_text="New clusters get no number: ")
    expect(problem).to_be_visible(timeout=30_000)
    # The node notices that it is alone up to a dial period later. The heading must hold after that, too.
    eventually("it knows that it is alone", lambda: not here.status()["synchronised"])
    view.page.reload()
    expect(view.heading).to_have_text("The only cluster is up.")
    expect(view.page).to_have_title(re.compile(r"^\(no majority\)"))
    expect(problem).to_contain_text(" do not answer. They are down, or ")
    for node in others:
        expect(problem.get_by_role("link", name=node.name).first).to_be_visible()
    here.register("late-bot", "asia")
    assert view.accessibility() == []
    view.follow("asia")
    view.page.get_by_role("link", name="asia (no number yet)").first.click()
    view.sees("It has no number yet: no majority of the voters can be reached.")
    view.follow("Network")
    expect(view.heading).to_have_text("This node cannot reach 2 of 3 nodes.")
    view.sees("1 of 3 voters alive: new clusters get no number")
    others[0].start()
    view.sees(re.compile("^2 of 3 voters alive: failover stops working if a voter's host fails$"))


@pytest.mark.long
def test_the_page_of_a_killed_node_says_so_and_links_to_others(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=600).grow(2)
    crowd = crowded(mesh, {"asia": 4})
    try:
        here, other = mesh.nodes
        view = open_view(here, "#/fleet/asia")
        expect(view.rows).to_have_count(4)
        expect(view.page.locator("#freshness")).to_contain_text("live from")
        view.is_node_mortal = True
        here.kill()
        banner = view.page.get_by_role("alert")
        expect(banner).to_contain_text(f"{here.name} cannot be reached.", timeout=5_000)
        expect(banner).to_contain_text(re.compile(r"This page shows its last data, from \d+ s ago"))
        # What was known stays readable.
        expect(view.rows).to_have_count(4)
        assert view.accessibility() == []
        expect(banner.get_by_role("link", name=other.name)).to_have_attribute("href", f"{other.url}/#/fleet/asia")
        here.start()
        expect(banner).to_be_empty(timeout=30_000)
        expect(view.page.locator("#freshness")).to_contain_text("live from")
    finally:
        crowd.close()


@pytest.mark.long
def test_the_page_polls_if_the_event_stream_fails(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=600).grow(1)
    node = mesh.nodes[0]
    view = open_view(node)
    view.page.route("**/v1/events*", lambda route: route.abort())
    view.page.reload()
    expect(view.heading).to_have_text("No bot has connected yet.")
    expect(view.page.locator("#freshness")).to_contain_text("updated")
    node.register("a-bot", "asia")
    expect(view.heading).to_have_text("The only cluster is up.")
    # The browser reports the streams that this test cut.
    view.errors = [error for error in view.errors if "ERR_FAILED" not in error]


def test_names_are_never_interpreted_as_html(new_mesh, open_view):
    mesh = new_mesh(ttl_factor=600).grow(1)
    node = mesh.nodes[0]
    hostile = "<img src=x onerror=\"document.title='taken'\">"
    odd = "a/b?c#d%20e&f \"g\" \u202egnp.\u202c \u0627\u0644\u0639"
    # An invisible character could turn the text around it, so its code is shown.
    shown = odd.replace("\u202e", "U+202E").replace("\u202c", "U+202C")
    for number, identity in enumerate((hostile, odd, "</script><script>alert(1)</script>", "javascript:alert(1)")):
        node.register(identity, f"</td><b>fleet {number}", version=hostile, scrape_target="javascript:alert(2)")
    view = open_view(node)
    expect(view.rows).to_have_count(4)
    view.follow("</td><b>fleet 1")
    expect(view.heading).to_contain_text("</td><b>fleet 1")
    view.follow("</td><b>fleet 1 #1")
    expect(view.page.locator(".facts-list")).to_contain_text(shown)
    expect(view.page.locator(".facts-list")).to_contain_text(hostile)
    view.page.reload()
    expect(view.page.locator(".facts-list")).to_contain_text(shown)
    assert view.page.locator("main img, main b > b, main script").count() == 0
    assert "Rollcall" in view.page.title()


@pytest.mark.long
def test_a_page_with_a_missing_part_says_so_and_loads_again(calm, open_view):
    grid = "**/assets/grid.js"

    def refuse(view) -> None:
        # The browser reports the refused request.
        view.is_node_mortal = True
        view.page.route(grid, lambda route: route.abort())
    view = open_view(calm.nodes[0], "#/fleet/asia", before=refuse)
    expect(view.page.locator("#arrival")).to_contain_text("Part of this page could not be loaded.")
    assert view.rows.count() == 0
    view.page.unroute(grid)
    expect(view.heading).to_contain_text("asia All 30 clusters are up.")
    expect(view.page.locator("#arrival")).to_have_count(0)
