"""Input that follows a click before the browser has announced the new address."""

import pytest
from playwright.sync_api import expect
from pools import Pool, Pools

# One task of the browser, so that no `hashchange` can come between the click and the key.
CLICK_AND_TYPE = """([button, box]) => {
  button.click();
  box.value = "2";
  box.dispatchEvent(new Event("input"));
}"""


@pytest.mark.parametrize(("start", "button", "end"), [
    ("#/shards?show=lost", "All 4", "#/shards?find=2"),
    ("#/fleet/asia?show=down", "All 30", "#/fleet/asia?find=2"),
], ids=["shards", "fleet"])
@pytest.mark.long
def test_a_search_keeps_the_filter_that_was_just_chosen(calm, open_view, start, button, end):
    pool = Pool(4)
    for shard in range(4):
        pool.hold(shard, node="node-1")
    view = open_view(calm.nodes[0], start, before=Pools(pool).stand_in)
    controls = [view.page.get_by_role("button", name=button), view.page.get_by_role("searchbox")]
    view.page.evaluate(CLICK_AND_TYPE, [it.element_handle() for it in controls])
    view.expect_place(end)
    expect(controls[0]).to_have_attribute("aria-pressed", "true")
    expect(controls[1]).to_have_value("2")
