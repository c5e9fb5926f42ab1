"""The history page's incidents, filter, axis and tips. A real node serves the page, and the test supplies the records."""

from datetime import datetime, timedelta, timezone

import pytest
from playwright.sync_api import expect

START = datetime(2026, 3, 10, 2, 5, tzinfo=timezone.utc)
PHONE = {"viewport": {"width": 360, "height": 700}, "is_mobile": True, "has_touch": True}


def at(second):
    return (START + timedelta(seconds=second)).isoformat()


def event(second, change, node="a", kind="node", **more):
    return {"kind": kind, "at": at(second), "change": change, "node": node, "text": f"{node} {change}"} | more


def grant(second, shard):
    return event(second, "granted", kind="shard", shard_id=shard, application="default")


def outage(second, shard, cause, seconds=5, node="a", state="over"):
    return {"kind": "outage", "at": at(second), "end": at(second + seconds), "seconds": seconds, "state": state,
            "cause": cause, "application": "default", "shard_id": shard, "node": node,
            "text": f"Shard {shard} was offline: {cause}"}


@pytest.fixture
def open_history(calm, open_view):
    """Shows these records, in an hour of a pool with three shards."""
    def open_(records, **device):
        events = [it | {"id": str(index)} for index, it in enumerate(sorted(records, key=lambda it: it["at"]))]
        time = {"availability": 0.99, "connected_seconds": 3564, "held_seconds": 0, "down_seconds": 36}
        figures = {"day": time, "month": time}
        availability = figures | {
            "complete": True, "application": "default", "applications": ["default"], "total_shards": 3,
            "since": at(0), "until": at(3600),
            "shards": [figures | {"shard_id": shard, "timeline": [
                {"state": "down", "start": it["at"], "end": it["end"], "cause": it["cause"]}
                for it in events if it["kind"] == "outage" and it["shard_id"] == shard]} for shard in range(3)]}

        def supply(view):
            view.page.route("**/v1/history?*", lambda route: route.fulfill(json={"events": events, "omitted": 0}))
            view.page.route("**/v1/availability?*", lambda route: route.fulfill(json=availability))
        view = open_view(calm.nodes[0], "#/history?since=1h", before=supply, timezone_id="Asia/Kolkata", **device)
        expect(view.rows).to_have_count(3)
        return view
    return open_


STORIES = {
    "a dead node": (
        [outage(0, 0, "node down", 70), outage(1, 1, "node down", 75), event(9, "dead"), event(20, "changed", kind="voters"),
         grant(68, 0), grant(74, 1), event(900, "started")],
        ["a dead, and started again after 14 min. Shards 0, 1 were offline. Over; the longest took 75 s."]),
    "a quick reboot": (
        [outage(0, 0, "silent", 70), outage(1, 1, "silent", node="b"), event(3, "dead"), event(8, "started")],
        ["Shard 1 was offline: silent", "a dead, and started again after 5 s. Shard 0 was offline"]),
    "a crash during a slow deploy": (
        [event(0, "restart began"), outage(10, 0, "restart"), grant(12, 0), outage(100, 2, "bot ended"), grant(103, 2),
         grant(300, 1), event(400, "restart failed")],
        ["Shard 2 was offline: bot ended", "a restart began, and failed after 400 s. Shard 0 was offline"]),
    "a deploy that was turned back": (
        [event(0, "restart began", application="default"), event(9, "version changed", kind="cluster", identity="c"),
         event(20, "returned", kind="cluster", identity="c"), event(21, "restart failed", application="default"),
         event(22, "rejected", kind="cluster", identity="c")],
        ["a restart failed after 21 s. a returned5 events"]),
    "a deploy whose node died": (
        [event(0, "restart began"), event(10, "dead"), outage(900, 1, "restart")],
        ["Shard 1 was offline", "a dead", "a restart began"]),
    "a flapping shard": (
        [outage(second, 1, "disconnected") for second in (0, 50, 100, 1000)],
        ["Shard 1 was offline: disconnected", "Shard 1 was offline (3 outages)"]),
    "a lasting outage": (
        [outage(0, 0, "hung", 3600, state="ongoing"), outage(5, 2, "hung"), outage(3590, 1, "hung")],
        ["Shard 1 was offline", "Shards 0, 2 were offline: hung. 1 still offline after 1 h."]),
    "a large deploy": (
        [event(0, "restart began"), *(it for n in range(2400) for it in (outage(n, n, "restart"), grant(n + 1, n)))],
        ["2,400 shards were offline"]),
    "a story by cluster": (
        [outage(0, 0, "node down") | {"story": "asia #1 was offline"}, outage(1, 1, "node down") | {"told_by": "0"},
         event(2, "dead"), grant(3, 0) | {"told_by": "0"}],
        ["a dead. asia #1 was offline. Over after 5 s.2 events"]),
    "markup in a name": ([event(0, "dead", "<b>x</b>"), event(5, "back", "<b>x</b>")], ["<b>x</b> dead, and answered"]),
}


@pytest.mark.parametrize("story", [
    name if name == "markup in a name" else pytest.param(name, marks=pytest.mark.long) for name in STORIES])
def test_each_incident_has_one_row(open_history, story):
    records, texts = STORIES[story]
    rows = open_history(records).page.locator(".incidents > li")
    expect(rows).to_have_count(len(texts))
    expect(rows).to_contain_text(texts)


@pytest.mark.long
def test_a_row_opens_to_its_records_and_the_filter_keeps_only_outages(open_history):
    records, _ = STORIES["a dead node"]
    view = open_history([*records, event(2000, "drained", "b")])
    view.page.locator(".incidents summary").press("Enter")
    expect(view.page.locator(".incidents details li")).to_have_count(len(records))
    view.page.get_by_role("button", name="Outages only").click()
    view.expect_place("show=outages")
    expect(view.rows).to_have_count(2)
    expect(view.page.locator(".incidents > li")).to_have_count(1)
    expect(view.page.locator(".incidents details li").first).to_be_visible()
    assert view.accessibility() == []


@pytest.mark.long
@pytest.mark.parametrize("device", [{}, PHONE], ids=["mouse", "touch"])
def test_pointing_near_a_short_outage_shows_its_values(open_history, device):
    view = open_history([outage(1800, 1, "hung", 2)], **device)
    line, tip = view.row("1").get_by_role("slider"), view.page.locator("#tip")
    (line.tap if device else line.hover)(position={"x": line.bounding_box()["width"] / 2 - 3, "y": 5})
    expect(tip).to_be_visible()
    expect(tip.locator("p")).to_have_text(["Shard 1: offline for 2 s (hung)", "10 Mar, 08:05:00 to 10 Mar, 08:05:02"])
    assert not view.is_wider_than_the_window
    (view.heading.tap if device else view.heading.hover)()
    expect(tip).to_be_hidden()


@pytest.mark.long
def test_the_axis_has_round_local_times_and_the_arrow_keys_walk_along_it(open_history):
    view = open_history([outage(1800, 1, "hung", 2)])
    expect(view.page.locator(".axis time")).to_have_text(["07:40", "07:50", "08:00", "08:10", "08:20", "08:30"])
    line, tip = view.row("1").get_by_role("slider"), view.page.locator("#tip")
    for key, text in [("ArrowLeft", "offline for 2 s"), ("Home", "connected for 30 min"), ("End", "to now")]:
        line.press(key)
        expect(tip).to_contain_text(text)
        assert text in line.get_attribute("aria-valuetext")
    line.press("Escape")
    expect(tip).to_be_hidden()
