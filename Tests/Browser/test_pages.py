"""Each page of the view with real nodes: its content, its links and its address."""

from __future__ import annotations

import json
import re

import pytest
from playwright.sync_api import expect
from waiting import eventually

PLACES = {
    "global": ("#/", "All 40 clusters are up."),
    "fleet": ("#/fleet/asia", "asia All 30 clusters are up."),
    "cluster": ("#/cluster/asia-bot-0003", "asia #3"),
    "network": ("#/network", "All 2 nodes are alive."),
}


def test_the_first_page_shows_a_healthy_mesh_and_its_fleets(calm, open_view):
    view = open_view(calm.nodes[0])
    expect(view.heading).to_have_text("All 40 clusters are up.")
    view.sees("No problems")
    view.sees("2 nodes alive")
    expect(view.rows).to_have_count(3)
    expect(view.row("asia")).to_contain_text("30 up")
    expect(view.page.get_by_role("img", name="40 up", exact=True)).to_be_visible()
    expect(view.page.locator("dl.cards .card")).to_have_count(9)


def test_links_lead_to_a_cluster_and_the_back_button_returns(calm, open_view):
    view = open_view(calm.nodes[0])
    view.follow("asia")
    expect(view.heading).to_contain_text("asia All 30 clusters are up.")
    view.expect_place("#/fleet/asia")
    view.follow("asia #7")
    expect(view.heading).to_contain_text("asia #7")
    view.expect_place("#/cluster/asia-bot-0007")
    view.sees("4 of 4 Discord shards connected")
    view.page.go_back()
    expect(view.heading).to_contain_text("asia All 30")
    view.page.go_back()
    expect(view.heading).to_have_text("All 40 clusters are up.")
    view.page.go_forward()
    expect(view.heading).to_contain_text("asia All 30")


@pytest.mark.long
def test_the_back_button_restores_the_scroll_position_of_a_list(calm, open_view):
    view = open_view(calm.nodes[0], "#/fleet/asia", viewport={"width": 1000, "height": 400})
    last = view.page.get_by_role("link", name="asia #30", exact=True)
    last.scroll_into_view_if_needed()
    eventually("the scroll position is saved", lambda: view.page.evaluate("history.state?.scroll ?? 0") > 100)
    left = view.page.evaluate("window.scrollY")
    last.click()
    expect(view.heading).to_contain_text("asia #30")
    assert view.page.evaluate("window.scrollY") < left
    view.page.go_back()
    eventually("the scroll position is restored", lambda: abs(view.page.evaluate("window.scrollY") - left) < 2)


@pytest.mark.parametrize("name", PLACES)
def test_each_page_has_an_address_that_survives_a_reload(calm, open_view, name):
    place, heading = PLACES[name]
    view = open_view(calm.nodes[0], place)
    expect(view.heading).to_contain_text(heading)
    view.page.reload()
    expect(view.heading).to_contain_text(heading)
    view.expect_place(place)


@pytest.mark.long
@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("name", PLACES)
def test_each_page_is_accessible(calm, open_view, name, scheme):
    place, heading = PLACES[name]
    view = open_view(calm.nodes[0], place, color_scheme=scheme)
    expect(view.heading).to_contain_text(heading)
    assert view.accessibility() == []


@pytest.mark.long
@pytest.mark.parametrize("name", PLACES)
def test_each_page_fits_a_phone(calm, open_view, name):
    place, heading = PLACES[name]
    view = open_view(calm.nodes[0], place, viewport={"width": 360, "height": 700}, is_mobile=True, has_touch=True)
    expect(view.heading).to_contain_text(heading)
    assert not view.is_wider_than_the_window


@pytest.mark.long
def test_a_fleet_can_be_sorted_and_filtered_and_the_address_keeps_the_filter(calm, open_view):
    view = open_view(calm.nodes[0], "#/fleet/asia")
    expect(view.rows).to_have_count(30)
    view.page.get_by_role("searchbox").fill("0012")
    expect(view.rows).to_have_count(1)
    view.expect_place("#/fleet/asia?find=0012")
    view.page.reload()
    expect(view.rows).to_have_count(1)
    view.page.get_by_role("searchbox").fill("")
    expect(view.rows).to_have_count(30)
    view.page.get_by_role("button", name="Guilds").click()
    expect(view.page.get_by_role("columnheader", name="Guilds")).to_have_attribute("aria-sort", "descending")
    guilds = [int(text.replace(",", "")) for text in view.page.locator("tbody td:nth-of-type(3)").all_inner_texts()]
    assert guilds == sorted(guilds, reverse=True)


@pytest.mark.long
def test_a_cluster_shows_its_history_and_its_data(calm, open_view):
    view = open_view(calm.nodes[1], "#/cluster/europe-bot-0002")
    expect(view.page.locator("dl.cards .card")).to_have_count(9)
    chart = view.page.get_by_role("img", name=re.compile("^Latency: (from|constant) "))
    expect(chart).to_be_visible()
    expect(view.page.locator(".scale").first).not_to_be_empty()
    expect(view.page.locator("ul.shards li")).to_have_count(4)
    facts = view.page.locator(".facts-list")
    for said in ("europe-bot-0002", "#2", "0.4.2", "10.0.7.1:9191", calm.nodes[1].name):
        expect(facts).to_contain_text(said)
    view.sees("Got number 2 in europe")


@pytest.mark.long
def test_relative_times_have_the_exact_time_as_a_title(calm, open_view):
    view = open_view(calm.nodes[0], "#/cluster/asia-bot-0001")
    time = view.page.locator("main time").first
    expect(time).to_have_attribute("title", re.compile(r"20\d\d.*\d\d:\d\d:\d\d"))
    expect(time).to_have_attribute("datetime", re.compile(r"^20\d\d-\d\d-\d\dT"))


@pytest.mark.long
def test_the_network_page_lists_the_nodes_and_links_to_their_views(calm, open_view):
    view = open_view(calm.nodes[0], "#/network")
    here, other = calm.nodes
    expect(view.row(f"{here.name} (this node)")).to_contain_text("alive")
    expect(view.row(other.name)).to_contain_text(other.gossip)
    link = view.row(other.name).get_by_role("link")
    expect(link).to_have_attribute("href", f"{other.url}/#/network")
    expect(view.page.locator(".facts-list").first).to_contain_text(here.status()["map"]["fingerprint"])
    # The hint names the only group key of this mesh, without revealing it.
    hint, = here.status()["group_keys"]
    assert re.fullmatch("[0-9a-f]{8}", hint)
    expect(view.page.locator(".facts-list").first).to_contain_text(f"Group key{hint}")


@pytest.mark.long
def test_the_network_page_shows_the_version_of_each_node(calm, open_view):
    view = open_view(calm.nodes[0], "#/network")
    version = calm.nodes[0].status()["version"]
    for node in calm.nodes:
        member = next(it for it in node.native("/v1/members") if it["name"] == calm.nodes[1].name)
        assert member["version"] == version
    expect(view.row(calm.nodes[1].name)).to_contain_text(version)
    view.sees(f"version {version} on all nodes")


@pytest.mark.long
def test_the_network_page_shows_an_upgrade(calm, open_view):
    def upgraded(view) -> None:
        """Shows the middle of an upgrade: nodes have two versions, and one reports none."""
        def answer(route) -> None:
            members = view.node.native("/v1/members")
            members[0]["version"], members[1]["version"] = "0.9.0-rc.1", "0.8.0"
            third = members[1] | {"name": "node-old", "node_id": "0" * 32, "version": None}
            gone = members[1] | {"name": "node-gone", "node_id": "1" * 32, "state": "dead", "version": "0.1.0"}
            route.fulfill(content_type="application/json", body=json.dumps([*members, third, gone]))
        view.page.route("**/v1/members", answer)
    view = open_view(calm.nodes[0], "#/network", before=upgraded)
    view.sees("different versions: 0.8.0 on 1 node, 0.9.0-rc.1 on 1 node, unknown on 1 node")
    expect(view.row("node-old")).to_contain_text("unknown")
    expect(view.row("node-gone")).to_contain_text("0.1.0")
    assert view.accessibility() == []


@pytest.mark.long
def test_the_view_works_with_the_keyboard_alone(calm, open_view):
    view = open_view(calm.nodes[0])
    expect(view.heading).to_have_text("All 40 clusters are up.")
    page = view.page

    def tab_to(name: str) -> None:
        for _ in range(40):
            page.keyboard.press("Tab")
            if page.evaluate("document.activeElement.textContent.trim()") == name:
                assert page.evaluate("getComputedStyle(document.activeElement).outlineStyle") != "none"
                return
        raise AssertionError(f"{name} cannot be reached with the keyboard")
    tab_to("Skip to the content")
    page.keyboard.press("Enter")
    assert page.evaluate("document.activeElement.id") == "content"
    view.expect_place("/")
    tab_to("europe")
    page.keyboard.press("Enter")
    expect(view.heading).to_contain_text("europe All 8")
    tab_to("Guilds")
    page.keyboard.press("Enter")
    expect(page.get_by_role("columnheader", name="Guilds")).to_have_attribute("aria-sort", "descending")
    tab_to("europe #3")
    page.keyboard.press("Enter")
    expect(view.heading).to_contain_text("europe #3")


@pytest.mark.long
def test_an_unknown_address_shows_an_error(calm, open_view):
    view = open_view(calm.nodes[0], "#/no/such/place")
    expect(view.heading).to_have_text("This page does not exist.")
    view.page.evaluate("location.hash = '#/fleet/atlantis'")
    view.sees("This node knows no fleet with this name.")
    # The answer that says so is one that the browser notes.
    view.errors = [error for error in view.errors if "404" not in error]
