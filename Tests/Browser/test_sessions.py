"""Shards with real sessions, on the page and in the terminal."""

from __future__ import annotations

import json
import re

import pytest
from crowd import Crowd
from playwright.sync_api import expect
from sessions import Sessions
from terminals import Window
from test_terminal import piped
from waiting import eventually


class Pooled:
    """Two nodes with six shards. A cluster at the first node has shards 0 to 3, and another bot has shard 4."""

    def __init__(self, mesh) -> None:
        self.mesh = mesh.grow(2)
        self.here, self.other = mesh.nodes
        self.crowd = Crowd([self.here.url], {"asia": 1}, token=self.here.token)
        self.crowd.register()
        self.crowd.start(every=1)
        self.sessions = Sessions(self.here.token)
        self.sessions.connect([self.here] * 4, "asia-bot-0001")
        self.sessions.connect([self.other])
        self.sessions.beat()
        self.sessions.start(every=2)

    def close(self) -> None:
        self.sessions.close()
        self.crowd.close()


@pytest.fixture
def pooled(new_mesh):
    made = Pooled(new_mesh(ttl_factor=30, max_shards=6, max_concurrency=6, max_seconds=20, lease_grace=2))
    yield made
    made.close()


def cell(view, shard: int):
    return view.page.locator(".shard-grid").get_by_role("link", name=re.compile(rf"^Shard {shard},"))


@pytest.mark.long
def test_each_shard_links_to_the_cluster_or_node_of_its_session(pooled, open_view):
    view = open_view(pooled.other, "#/shards")
    expect(view.heading).to_have_text("1 of 6 shards is free.")
    expect(cell(view, 3)).to_have_text("3C")  # Its cluster's snapshot says so.
    expect(cell(view, 4)).to_have_text("4H")
    expect(cell(view, 4)).to_have_attribute("href", f"#/network?node={pooled.other.name}")
    view.sees("set by --max-shards, 6 identify buckets")
    guilds = f"{pooled.sessions[4].guilds:,}"
    expect(view.rows.nth(4)).to_contain_text(guilds)
    expect(view.rows.nth(4).locator("time").last).to_have_text(re.compile(r"^1?\d s$"))
    expect(cell(view, 0)).to_have_attribute("href", "#/cluster/asia-bot-0001")
    assert view.accessibility() == []
    cell(view, 0).click()
    expect(view.page.locator(".leases li")).to_have_count(4)
    view.follow("Fleets")
    view.sees("1 shard has no bot")
    expect(view.page.locator(".problems > li")).to_contain_text(" has no bot", timeout=40_000)


@pytest.mark.long
def test_the_shard_of_an_ended_session_goes_to_the_next_bot(pooled, open_view):
    view = open_view(pooled.here, "#/shards")
    expect(view.heading).to_have_text("1 of 6 shards is free.")
    pooled.sessions.disconnect(pooled.sessions[2])
    expect(view.heading).to_have_text("2 of 6 shards are free.")
    expect(cell(view, 2)).to_have_text("2F")
    pooled.sessions.connect([pooled.other])
    assert pooled.sessions.all[-1].shard == 2
    expect(view.heading).to_have_text("1 of 6 shards is free.")
    expect(view.rows.nth(2)).to_contain_text(pooled.other.name)


@pytest.mark.long
def test_the_shards_of_a_killed_node_are_lost_and_then_free(pooled, open_view):
    view = open_view(pooled.here, "#/shards")
    expect(view.heading).to_have_text("1 of 6 shards is free.")
    pooled.sessions[4].is_silent = True
    pooled.other.kill()
    expect(view.heading).to_have_text("1 of 6 shards is lost, 1 is free.", timeout=30_000)
    problem = view.page.locator(".problems > li.down").filter(has_text=f"Node {pooled.other.name} is dead")
    expect(problem).to_contain_text("Shard 4 is not heard")
    expect(view.rows.nth(4)).to_contain_text(f"lost{pooled.other.name}")
    view.page.get_by_role("button", name="Lost 1").click()
    expect(view.rows).to_have_count(1)
    assert view.accessibility() == []
    view.page.get_by_role("button", name="All 6").click()
    expect(view.heading).to_have_text("2 of 6 shards are free.", timeout=60_000)


@pytest.mark.long
def test_the_terminal_shows_the_shards(pooled):
    node = pooled.here
    guilds = str(pooled.sessions[4].guilds)
    eventually("the reports of both nodes have arrived",
               lambda: all(word in piped(node, "shards").stdout for word in ("asia #1", guilds, "1 of 6 shards is free")))
    eventually("the turns to identify are over", lambda: "starting" not in piped(node, "shards").stdout)
    printed = piped(node, "shards")
    assert printed.returncode == 0, printed.stderr
    lines = printed.stdout.splitlines()
    assert lines[0] == "1 of 6 shards is free."
    assert "Free: 5." in lines
    row = next(line for line in lines if re.match(r" +4 ", line))
    assert re.search(rf"held +- +{pooled.other.name} +\d+ s +{pooled.sessions[4].guilds} ", row), row
    assert piped(node, "shards", "--lost").stdout.splitlines() == lines[:2]
    assert lines[1].startswith("995 of 1000 identifies left")
    assert len(piped(node, "shards", "--free").stdout.splitlines()) == 5
    document = json.loads(piped(node, "shards", "--json").stdout)
    assert document["applications"][0]["counts"] == {"held": 5, "grace": 0, "lost": 0, "free": 1}
    assert "no application called music" in piped(node, "shards", "--application", "music").stdout


@pytest.mark.long
def test_watched_shards_are_updated_and_bots_of_a_drained_node_run_on(pooled):
    window = Window(pooled.here, "shards", "--watch", columns=90, rows=20)
    try:
        window.shows("five of six", lambda lines: lines[0] == "1 of 6 shards is free.")
        drained = piped(pooled.other, "drain")
        assert drained.returncode == 0, drained.stderr
        beats = len(pooled.sessions[4].statuses)
        pooled.sessions.disconnect(pooled.sessions[0])
        window.shows("one less", lambda lines: lines[0] == "2 of 6 shards are free.", within=60)
        eventually("the bot of the drained node goes on", lambda: len(pooled.sessions[4].statuses) >= beats + 2, within=30)
        assert set(pooled.sessions[4].statuses[beats:]) <= {204, 503}
    finally:
        window.close()
