"""Actions on the first page, and outages in the tab's title."""

import pytest
from playwright.sync_api import expect

import shards
from holders import Holders, begin, wait_up
from waiting import eventually

RESTART = "/v1/shards/default/restart"


@pytest.fixture
def running(new_mesh, own):
    """Two nodes and one shard. The first node is the only voter, and has the shard's process."""
    mesh = new_mesh(max_shards=1, shard_secret=shards.SECRET, profile="lan")
    mesh.add()
    mesh.add(settings={"no_vote": True})
    mesh.wait_whole()
    [holder] = own(Holders(mesh.nodes[:1])).all
    for node in mesh.nodes:
        wait_up(node)
    return *mesh.nodes, holder


@pytest.mark.long
def test_every_node_shows_a_rolling_restart_and_its_failure_until_it_is_repeated(running, open_view):
    leader, other, holder = running
    views = [open_view(leader), open_view(other, viewport={"width": 360, "height": 700})]
    rows = [view.page.locator(".actions > li") for view in views]
    begin(leader, f"{RESTART}?all=true&soak=1h")
    for row in rows:
        expect(row).to_contain_text("The restart at node-0 is under way")
        expect(row).to_contain_text("1 of 1 shard with a new process")
    expect(rows[0]).to_contain_text("Waiting for shard 0 to stay up")
    assert views[1].accessibility() == [] and not views[1].is_wider_than_the_window

    holder.is_stopped = True
    for row in rows:
        expect(row).to_contain_text(["The restart at node-0 failed"])
    expect(rows[0]).to_contain_text(["Stopped after 0 of 1 shard"])
    expect(rows[1].get_by_role("link", name="The view of node-0")).to_have_attribute("href", f"{leader.url}/#/")

    holder.is_stopped = False
    wait_up(other)
    begin(other, f"{RESTART}?all=true&soak=1h")
    for row in rows:
        expect(row).to_have_count(1)
        expect(row).to_contain_text(["The restart at node-1 is under way"])
    begin(other, "/v1/action/cancel")
    for row in rows:
        expect(row).to_have_count(0)


@pytest.mark.long
def test_an_action_whose_node_has_stopped_is_shown_as_interrupted(running, open_view):
    other, leader, _ = running
    begin(leader, f"{RESTART}?shard=0&soak=1h")
    row = open_view(other).page.locator(".actions > li")
    expect(row).to_contain_text("The restart at node-1 is under way")
    leader.kill()
    expect(row).to_contain_text("The restart at node-1 was interrupted")


@pytest.mark.long
@pytest.mark.parametrize("fault, value, reason", [
    ("is_stopped", True, "The new process of shard 0 has ended"), ("close_code", 4004, "with close code 4004")])
def test_the_leading_node_says_why_the_restart_of_one_shard_failed(running, open_view, fault, value, reason):
    leader, other, holder = running
    begin(leader, f"{RESTART}?shard=0&soak=1h")
    eventually("it soaks", lambda: "to stay up" in leader.native("/v1/action")["message"], within=60)
    setattr(holder, fault, value)
    row = open_view(leader).page.locator(".actions > li")
    expect(row).to_contain_text(["The restart of shard 0 at node-0 failed"])
    expect(row).to_contain_text([reason])
    expect(open_view(other).page.locator(".actions > li")).to_contain_text(["The restart at node-0 failed"])


@pytest.mark.long
def test_the_title_shows_an_outage_on_other_pages_and_in_a_hidden_tab(running, open_view):
    _, other, holder = running
    shown, hidden = open_view(other, "#/network"), open_view(other)
    for view in (shown, hidden):
        expect(view.heading).to_be_visible()
        expect(view.page).to_have_title("Rollcall")
    hidden.page.evaluate("() => { Object.defineProperty(document, 'hidden', {value: true}) }")
    holder.close_code = 4004
    for view in (shown, hidden):
        expect(view.page).to_have_title("(1 shard down) Rollcall", timeout=90_000)
    holder.close_code = None
    expect(shown.page).to_have_title("Rollcall")


@pytest.mark.long
def test_a_resize_is_shown_after_its_command_has_ended(running, open_view):
    leader, other, _ = running
    begin(leader, "/v1/shards/default/resize?shards=2")
    expect(open_view(other).page.locator(".actions")).to_contain_text("The pool changes from 1 to 2 shards")
