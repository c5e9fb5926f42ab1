"""The top of the first page, and the figures of a bot that only takes shards."""

from __future__ import annotations

import pytest
import shards
from pools import Pools
from playwright.sync_api import expect
from test_terminal import piped
from waiting import eventually

PHONE = {"width": 390, "height": 844}


def with_overview(change):
    """For `before`: changes the overview of a real node on its way to the page."""
    return lambda view: view.page.route("**/v1/overview", lambda route: Pools._changed(route, view.node, change))


def test_a_bot_without_a_cluster_has_figures_and_its_extra_is_text(new_mesh, open_view):
    node = new_mesh(max_shards=2, max_concurrency=2, shard_secret=shards.SECRET).add()
    sessions = [shards.take(node)["session_id"] for _ in range(2)]
    extra = {"id": 1234567890123456789, "note": "<img src=x>" + "x" * 400}
    shards.beat(node, sessions[0], gateway_state="connected", guild_count=1200, latency=0.05, extra=extra)
    shards.beat(node, sessions[1], gateway_state="connected", guild_count=300, latency=0.08)
    view = open_view(node, viewport=PHONE)
    expect(view.page.locator(".health .legend")).to_have_text("2 shards connected")
    expect(view.row("default")).to_contain_text("2 connected1,50080 ms")
    assert view.accessibility() == [] and not view.is_wider_than_the_window

    view.follow("default")
    text = '{"id":1234567890123456789,"note":"<img src=x>' + "x" * 400 + '"}'
    expect(view.page.locator("td .extra")).to_have_text([text])
    assert not view.is_wider_than_the_window
    assert "id=1234567890123456789, note=<img src=x>" + "x" * 400 in piped(node, "shards").stdout
    shards.beat(node, sessions[0], gateway_state="connected", guild_count=1200, latency=0.05, extra=[1])
    expect(view.page.locator("td .extra")).to_have_text(["[1]"], timeout=20_000)


@pytest.mark.long
def test_the_bar_counts_shards_while_the_clusters_are_up_and_the_bot_is_down(new_mesh, open_view):
    node = new_mesh(max_shards=1, shard_secret=shards.SECRET, ttl_factor=600).add()
    node.register("bot", "asia")
    session = shards.take(node)["session_id"]
    view = open_view(node)

    def is_shown():
        shards.beat(node, session, gateway_state="disconnected", close_code=4004)
        bar = view.page.locator(".health").get_by_role("img", name="1 shard disconnected", exact=True)
        return view.heading.inner_text().startswith("The bot is down") and bar.is_visible()
    eventually("the bar agrees with the headline", is_shown, within=60)


@pytest.mark.long
@pytest.mark.parametrize("margin", [None, {"summary": []}])
def test_there_is_no_green_bar_under_down_and_no_empty_margin(calm, open_view, margin):
    def change(overview):
        overview.pop("margin", None)
        overview.update({"bots": "down", "headline": ["The bot is down"]} | ({"margin": margin} if margin else {}))
    view = open_view(calm.nodes[0], before=with_overview(change))
    expect(view.heading).to_have_text("The bot is down.")
    expect(view.page.locator(".health .bar, .health .legend, .margin")).to_have_count(0)


def test_the_margin_has_a_sentence_for_each_phrase_with_its_links(calm, open_view):
    summary = [["1 host may fail: 3 of 3 voters vote"], ["1 spare waits at ", {"text": "<b>n1", "is": "node"}]]
    view = open_view(calm.nodes[0], before=with_overview(lambda it: it.update(margin={"summary": summary})), viewport=PHONE)
    expect(view.page.locator(".margin li")).to_have_text(["1 host may fail: 3 of 3 voters vote.", "1 spare waits at <b>n1."])
    expect(view.page.locator(".margin a")).to_have_attribute("href", "#/network?node=%3Cb%3En1")
    assert view.accessibility() == [] and not view.is_wider_than_the_window


@pytest.mark.long
def test_the_margin_of_a_real_mesh_follows_the_loss_of_a_voter(new_mesh, open_view):
    mesh = new_mesh().grow(3)
    mesh.wait_voters(3)
    margin = open_view(mesh.nodes[0]).page.locator(".margin li")
    # The nodes have one IP address, so they are one host.
    expect(margin).to_contain_text(
        ["Failover stops working if one host fails: the 3 voters share too few hosts.", "No node sends alerts."])
    mesh.nodes[2].kill()
    expect(margin.first).to_contain_text(f"2 of 3 voters can vote, since {mesh.nodes[2].name} is off.")
