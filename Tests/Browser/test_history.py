"""The page of the history, and drained nodes and retired clusters on the other pages."""

import pytest
import requests
from playwright.sync_api import expect

import shards
from waiting import eventually

PHONE = {"viewport": {"width": 360, "height": 700}, "is_mobile": True, "has_touch": True}
HAS_CLIPPED_TABLE = "[...document.querySelectorAll('.table')].some((it) => it.scrollWidth > it.clientWidth)"


@pytest.mark.parametrize("device", [{}, pytest.param(PHONE, marks=pytest.mark.long)], ids=["desktop", "phone"])
def test_the_history_of_two_thousand_shards_shows_an_outage_with_its_cause(new_mesh, open_view, device):
    [node] = new_mesh(max_shards=2000, shard_secret=shards.SECRET).grow(1).nodes
    headers = shards.HEADERS | {"Rollcall-Identify": "ask"}
    granted = eventually("a shard", lambda: requests.get(f"{node.url}/connect", headers=headers, timeout=10))

    def told(**report):
        shards.beat(node, granted.json()["session_id"], **report)
        return [(it["cause"], it["state"]) for it in node.native("/v1/history?shard=0")["events"] if it["kind"] == "outage"]
    eventually("it is offline", lambda: ("disconnected", "ongoing") in told(gateway_state="disconnected", close_code=4000))
    eventually("it is back", lambda: ("disconnected", "over") in told(gateway_state="connected"))

    view = open_view(node, **device)
    view.follow("History")
    expect(view.heading).to_contain_text("available in the last day")
    expect(view.rows).to_have_count(50)
    view.sees("1 to 50 of 2,000 shards")
    assert not view.is_wider_than_the_window and not view.page.evaluate(HAS_CLIPPED_TABLE)
    view.follow("Next")
    view.sees("51 to 100 of 2,000 shards")
    view.page.get_by_label("Shard", exact=True).fill("0")
    expect(view.rows).to_have_count(1)
    view.sees("disconnected from Discord (close code 4000)")
    expect(view.row("0").locator(".down").last).to_be_visible()
    expect(view.row("0").locator(".unknown").first).to_be_visible()
    assert view.accessibility() == []


@pytest.mark.long
@pytest.mark.parametrize("place", ["#/", "#/fleet/asia", "#/network"])
def test_no_column_is_clipped_on_a_phone(calm, open_view, place):
    view = open_view(calm.nodes[0], place, **PHONE)
    expect(view.rows.first).to_be_visible()
    assert not view.page.evaluate(HAS_CLIPPED_TABLE)


@pytest.mark.long
def test_a_retired_cluster_is_no_problem_and_a_drained_node_is_marked(new_mesh, open_view):
    [node] = new_mesh(max_shards=1, shard_secret=shards.SECRET).grow(1).nodes
    eventually("the mesh has its level", lambda: node.status()["mesh_level"] >= 2)
    node.register("spare", "asia")
    shards.take(node)
    headers = shards.HEADERS | {"Rollcall-Cluster": "spare"}
    assert requests.get(f"{node.url}/connect", headers=headers, timeout=10).status_code == 401
    shards.drain(node)
    view = open_view(node, "#/fleet/asia")
    expect(view.rows.first).to_contain_text("retired")
    expect(view.page.locator("main .down")).to_have_count(0)
    view.follow("Network")
    expect(view.rows.first).to_contain_text("alive, drained")
    expect(view.rows.first).to_contain_text("1 shard")
