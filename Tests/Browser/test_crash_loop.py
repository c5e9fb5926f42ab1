"""The page of a cluster whose process has leases, and never connects."""

from __future__ import annotations

import re
from typing import Any

from playwright.sync_api import expect
from pools import Pool, Pools


class CrashLoop(Pools):
    def _cluster(self, document: dict[str, Any]) -> None:
        super()._cluster(document)
        document["cluster"].update(status="down", down_reason="not connected", shards=[
            {"shard_id": "0", "status": "down", "latency_seconds": None},
            {"shard_id": "1", "status": "up", "latency_seconds": None}])


def test_a_lease_without_a_connection_is_not_shown_as_held(calm: Any, open_view: Any) -> None:
    pool = Pool(2)
    for shard in range(2):
        pool.hold(shard, node="node-0", cluster=("asia-bot-0004", "asia", 4))
    view = open_view(calm.nodes[0], "#/cluster/asia-bot-0004", before=CrashLoop(pool).stand_in)
    expect(view.page.locator(".leases li")).to_have_text([re.compile("^0 not connected, "), re.compile("^1 held, ")])
