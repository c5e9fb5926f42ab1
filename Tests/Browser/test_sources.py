"""The pages say where values come from, and never show an unknown one as zero."""

import pytest
from playwright.sync_api import expect

from services import serving, vector


@pytest.mark.long
def test_unknown_values_are_dashes_and_the_source_is_named(new_mesh, open_view):
    with serving(lambda request: vector([({"cluster": "bot"}, "77")] if "guilds" in request.path else [])) as port:
        [node] = new_mesh(prometheus_url=f"http://127.0.0.1:{port}", heartbeat_interval=1, ttl_factor=600).grow(1).nodes
        node.register("bot", "asia")
        node.beat("bot")
        for place in ("#/", "#/fleet/asia", "#/cluster/bot"):
            page = open_view(node, place).page
            expect(page.locator(".card .value", has_text="77")).to_have_count(1, timeout=30_000)
            expect(page.locator(".card .value", has_text="\u2013")).to_have_count(8)
            expect(page.locator("main")).not_to_contain_text("0 ms")
        expect(page.locator(".facts-list div", has_text="Source of the values")).to_contain_text("Prometheus")
