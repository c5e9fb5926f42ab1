"""The page of the shards, with a test double of the pool: the grid, problems, filters and the keyboard."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import expect
from pools import Pool, Pools, in_hours, problem
from waiting import eventually

IDENTIFY = {"total": 1000, "left": 812, "reset_at": in_hours(5.2)}


def held(total: int, **more) -> Pool:
    """A pool in which each cluster of asia has four shards."""
    pool = Pool(total, identify=IDENTIFY, **more)
    for shard in range(total):
        number = shard // 4 + 1
        pool.hold(shard, node=f"node-{number % 2}", cluster=(f"asia-bot-{number:04}", "asia", number), guilds=1000 + shard)
    return pool


@pytest.fixture
def troubled() -> Pools:
    """40 shards: 7 is in grace, 12 and 13 are lost, 30 to 39 are free, and 20 has a bot that named no cluster."""
    pool = held(40)
    pool.hold(20, node="node-1")
    pool.end(7)
    pool.lose(12)
    pool.lose(13)
    for shard in range(30, 40):
        pool.release(shard)
    return Pools(pool)


def cell(view, shard: int):
    return view.page.locator(".shard-grid").get_by_role("link", name=re.compile(rf"^Shard {shard},"))


def focused(view) -> str:
    return view.page.evaluate("document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent")


def test_the_grid_shows_the_state_of_each_shard_and_links_to_its_holder(calm, open_view, troubled):
    view = open_view(calm.nodes[0], "#/shards", before=troubled.stand_in)
    expect(view.heading).to_have_text("2 of 40 shards are lost, 10 are free, 1 is in grace.")
    cells = view.page.locator(".shard-grid .ten > a")
    expect(cells).to_have_count(40)
    for shard, letter in ((0, "H"), (7, "G"), (12, "L"), (35, "F")):
        expect(cells.nth(shard)).to_have_text(f"{shard}{letter}")
    expect(view.page.locator(".legend").first).to_have_text("27 held1 in grace10 free2 lost")
    expect(view.page.get_by_role("img", name="27 held, 1 in grace, 10 free, 2 lost")).to_be_visible()
    expect(cell(view, 20)).to_have_attribute("href", "#/network?node=node-1")
    view.sees("812 of 1,000 identifies left, reset in 5 h")
    expect(view.page.locator("#ranges")).to_contain_text("Shards 12 to 13 are lost.")
    expect(view.page.locator("#ranges")).to_contain_text("Shards 30 to 39 are free.")
    cell(view, 3).click()
    expect(view.heading).to_contain_text("asia #1")
    view.page.go_back()
    cell(view, 20).click()
    view.expect_place("#/network?node=node-1")
    chosen = view.page.locator("tbody tr").first
    expect(chosen).to_have_attribute("aria-current", "true")
    expect(chosen).to_contain_text("node-1")


@pytest.mark.long
def test_problems_are_shown_with_what_to_do(calm, open_view, troubled):
    troubled.pools[0].problems = [problem("10 of 40 shards", " have no bot", why="They are offline.", remedy="Start 10 bots.")]
    view = open_view(calm.nodes[0], "#/shards", before=troubled.stand_in)
    shown = view.page.locator(".problems > li")
    expect(shown).to_have_text(re.compile(r"10 of 40 shards have no bot since [\d:]+ \(\d+ s\).*They are offline\.Act now Start 10 bots\."))
    view = open_view(calm.nodes[0], before=troubled.stand_in)
    expect(shown).to_have_count(1)
    view.sees("11 shards have no bot, 2 shards are not heard")
    view.follow("10 of 40 shards")
    view.expect_place("#/shards/default")
    assert view.accessibility() == []


@pytest.mark.long
def test_a_cluster_shows_its_shards_of_the_pool(calm, open_view, troubled):
    view = open_view(calm.nodes[0], "#/cluster/asia-bot-0004", before=troubled.stand_in)
    leases = view.page.locator(".leases li")
    expect(leases).to_have_count(4)
    expect(leases.first).to_have_text(re.compile(r"^12 lost, free in \d+ s$"))
    expect(leases.nth(2)).to_have_text(re.compile(r"^14 held, \d+ s left$"))
    assert view.accessibility() == []
    view.follow("pool")
    view.expect_place("#/shards?find=asia-bot-0004")
    expect(view.rows).to_have_count(4)


@pytest.mark.long
def test_the_navigation_has_the_shards_only_if_there_is_a_pool(calm, open_view):
    without = open_view(calm.nodes[0], before=Pools(Pool(None)).stand_in)
    expect(without.heading).to_have_text("All 40 clusters are up.")
    assert without.page.get_by_role("navigation", name="Views").get_by_role("link", name="Shards").count() == 0
    view = open_view(calm.nodes[0], before=Pools(held(8)).stand_in)
    view.follow("Shards")
    expect(view.heading).to_have_text("All 8 shards are held.")
    expect(view.page.get_by_role("link", name="Shards", exact=True)).to_have_attribute("aria-current", "page")
    view.page.reload()
    expect(view.heading).to_have_text("All 8 shards are held.")


@pytest.mark.long
def test_the_page_of_an_empty_pool_explains_how_to_use_it(calm, open_view):
    pools = Pools(Pool(None))
    view = open_view(calm.nodes[0], "#/shards", before=pools.stand_in)
    expect(view.heading).to_have_text("No shard pool yet.")
    expect(view.page.locator("pre").first).to_contain_text("--max-shards")
    expect(view.page.locator("pre").last).to_contain_text(f"{calm.nodes[0].url}/connect")
    assert view.accessibility() == []
    pools.pools[0].total = 4
    expect(view.heading).to_have_text("All 4 shards are free.", timeout=20_000)
    expect(view.page.locator("pre").first).to_contain_text("/connect")
    pools.pools[0].hold(0)
    expect(view.heading).to_have_text("3 of 4 shards are free.", timeout=20_000)
    expect(view.page.locator("main pre")).to_have_count(0)


@pytest.mark.long
def test_an_update_loads_and_draws_only_what_changed(calm, open_view):
    pool = held(300)
    pools = Pools(pool)
    view = open_view(calm.nodes[0], "#/shards", before=pools.stand_in)
    expect(view.heading).to_have_text("All 300 shards are held.")
    view.page.evaluate("for (const it of document.querySelectorAll('.ten > a')) it.known = true")
    pool.lose(17)
    expect(view.heading).to_have_text("1 of 300 shards is lost.", timeout=20_000)
    expect(cell(view, 17)).to_have_text("17L")
    assert view.page.evaluate("[...document.querySelectorAll('.ten > a')].filter(it => !it.known).length") == 0
    assert pools.asked[-1].startswith("since=run-")
    pool.release(17)
    expect(view.heading).to_have_text("1 of 300 shards is free.", timeout=20_000)
    expect(cell(view, 17)).to_have_attribute("href", "#/shards?find=17")


@pytest.mark.long
def test_shards_can_be_filtered_and_searched_and_the_address_keeps_that(calm, open_view, troubled):
    view = open_view(calm.nodes[0], "#/shards", before=troubled.stand_in)
    view.page.get_by_role("button", name="Lost 2").click()
    view.expect_place("#/shards?show=lost")
    expect(view.rows).to_have_count(2)
    expect(view.rows.first).to_contain_text(re.compile(r"12lostasia #4node-0(just now|\d+ s ago)\d+ s"))
    view.page.get_by_role("button", name="All 40").click()
    box = view.page.get_by_role("searchbox")
    box.fill("20")
    view.expect_place("#/shards?find=20")
    expect(view.rows).to_have_count(1)
    expect(view.rows).to_contain_text("node-1")
    expect(view.page.locator(".shard-grid a.found")).to_have_count(1)
    view.page.reload()
    expect(view.rows).to_have_count(1)
    box.press("Enter")
    eventually("the shard is focused", lambda: focused(view).startswith("Shard 20, held"))
    box.fill("asia #2")
    expect(view.rows).to_have_count(4)
    box.fill("4711")
    view.sees("No shard matches.")
    assert view.accessibility() == []


@pytest.mark.long
def test_the_remaining_seconds_count_down(calm, open_view):
    pool = held(4)
    pool.end(2, left=9)
    view = open_view(calm.nodes[0], "#/shards", before=Pools(pool).stand_in)
    left = view.page.locator("tbody tr").nth(2).locator("time").last
    expect(left).to_have_text(re.compile(r"^[6-9] s$"))
    first = int(left.inner_text().split()[0])
    eventually("a second passed", lambda: int(left.inner_text().split()[0]) < first)


@pytest.mark.long
def test_the_rows_can_be_sorted(calm, open_view):
    view = open_view(calm.nodes[0], "#/shards", before=Pools(held(150)).stand_in)
    expect(view.rows).to_have_count(100)
    view.page.get_by_role("button", name="Guilds").click()
    expect(view.page.get_by_role("columnheader", name="Guilds")).to_have_attribute("aria-sort", "descending")
    expect(view.rows.first).to_contain_text("1,149")
    view.page.get_by_role("button", name="Show more").click()
    expect(view.rows).to_have_count(150)


@pytest.mark.long
def test_each_application_has_its_own_page(calm, open_view):
    music = Pool(6, "music / \u0627")
    music.hold(0)
    view = open_view(calm.nodes[0], "#/shards", before=Pools(held(8), music).stand_in)
    expect(view.heading).to_have_text("2 applications")
    expect(view.row("default")).to_contain_text("All 8 shards are held.")
    assert view.accessibility() == []
    view.follow(music.name)
    expect(view.heading).to_have_text("5 of 6 shards are free.")
    view.page.reload()
    expect(view.heading).to_have_text("5 of 6 shards are free.")
    view.page.get_by_role("link", name=re.compile("^Shard 4,")).click()
    expect(view.rows).to_have_count(1)
    view.follow("All applications")
    expect(view.heading).to_have_text("2 applications")
    view.page.evaluate("location.hash = '#/shards/nobody'")
    view.sees("This node has no application with this name.")


@pytest.mark.long
def test_the_grid_works_with_the_keyboard_alone(calm, open_view, troubled):
    view = open_view(calm.nodes[0], "#/shards", before=troubled.stand_in)
    page = view.page
    expect(cell(view, 0)).to_be_visible()
    page.get_by_role("button", name="Free 10").focus()
    page.keyboard.press("Tab")
    assert focused(view).startswith("Shard 0, held, asia #1")
    assert page.evaluate("getComputedStyle(document.activeElement).outlineStyle") != "none"
    line = page.evaluate("""() => {
      const all = [...document.querySelectorAll('.ten')];
      return 10 * all.filter(it => it.offsetTop === all[0].offsetTop).length;
    }""")
    assert line < 40, "the window must have at least two lines of cells"
    for key, shard in (("ArrowRight", 1), ("ArrowDown", 1 + line), ("ArrowUp", 1), ("ArrowUp", 1), ("End", line - 1),
                       ("Control+End", 39), ("ArrowRight", 39), ("Control+Home", 0), ("ArrowLeft", 0)):
        page.keyboard.press(key)
        assert focused(view).startswith(f"Shard {shard},"), f"{key}: {focused(view)}"
    for _ in range(12):
        page.keyboard.press("ArrowRight")
    expect(page.locator("#looked")).to_contain_text(re.compile(r"Shard 12 lost by asia #4 at node-0 for \d+ s, free in \d+ s unless"))
    # The Tab key reaches only the cell that the arrow keys selected.
    assert page.locator(".ten > a[tabindex='0']").count() == 1
    page.keyboard.press("Tab")
    page.keyboard.press("Shift+Tab")
    assert focused(view).startswith("Shard 12,")
    page.keyboard.press("Enter")
    view.expect_place("#/cluster/asia-bot-0004")
    page.go_back()
    expect(cell(view, 12)).to_be_visible()


@pytest.mark.long
def test_the_focus_stays_on_its_shard_while_the_pool_changes(calm, open_view):
    pool = held(40)
    view = open_view(calm.nodes[0], "#/shards", before=Pools(pool).stand_in)
    cell(view, 5).focus()
    pool.lose(5)
    expect(view.heading).to_have_text("1 of 40 shards is lost.", timeout=20_000)
    assert focused(view).startswith("Shard 5, lost")


@pytest.mark.long
@pytest.mark.parametrize("total", [40, 500])
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_page_is_accessible(calm, open_view, scheme, total):
    pool = held(total)
    pool.end(7)
    pool.lose(12)
    pool.release(30)
    view = open_view(calm.nodes[0], "#/shards", before=Pools(pool).stand_in, color_scheme=scheme)
    expect(view.heading).to_contain_text("is lost")
    assert view.accessibility() == []
    view.page.get_by_role("button", name="Lost 1").click()
    expect(view.rows).to_have_count(1)
    assert view.accessibility() == []


@pytest.mark.long
@pytest.mark.parametrize("total", [40, 2000])
def test_the_page_fits_a_phone(calm, open_view, total):
    view = open_view(calm.nodes[0], "#/shards", before=Pools(held(total)).stand_in,
                     viewport={"width": 360, "height": 700}, is_mobile=True, has_touch=True)
    expect(view.heading).to_contain_text("shards are held.")
    assert not view.is_wider_than_the_window


@pytest.mark.long
def test_an_update_keeps_the_cells_of_ten_thousand_shards(calm, open_view):
    pool = held(10_000)
    view = open_view(calm.nodes[0], "#/shards", before=Pools(pool).stand_in)
    expect(view.heading).to_have_text("All 10,000 shards are held.", timeout=30_000)
    view.page.evaluate("for (const it of document.querySelectorAll('.ten > a')) it.known = true")
    pool.lose(4321)
    expect(view.heading).to_have_text("1 of 10,000 shards is lost.", timeout=30_000)
    assert view.page.evaluate("[...document.querySelectorAll('.ten > a')].filter(it => !it.known).length") == 0
