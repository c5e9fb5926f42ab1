"""A test double of many hosts under `exec --processes`, between the page and a real node."""

from __future__ import annotations

from typing import Any

from pages import View
from pools import Pool, Pools, in_hours

GIB = 1 << 30
REGIONS = ["asia", "europe", "us-east", "us-west"]


class Topology(Pools):
    """All is well, until a test changes the members, hosts, clusters or standbys."""

    def __init__(self, hosts: int, clusters_each: int) -> None:
        self.members = [{"name": f"h{n + 1}", "region": REGIONS[n % 4], "state": "alive", "drained": False}
                        for n in range(hosts)]
        self.hosts = [{"node": it["name"], "memory_bytes": 16 * GIB, "free_memory_bytes": 8 * GIB,
                       "processors": 4, "usable_processors": 3.5} for it in self.members]
        self.clusters = [
            {"name": f"asia #{n + 1}", "identity": f"shard-{n}", "node": f"h{n // clusters_each + 1}", "phase": "up",
             "shards": [n], "guilds": 1200, "version": "v2", "version_since": in_hours(-1), "failures": [],
             "memory_bytes": GIB // 2, "processors": 0.25} for n in range(hosts * clusters_each)]
        self.standbys: list[dict[str, Any]] = []
        self.has_majority = True
        super().__init__(Pool(len(self.clusters), was_used=True, deployed_version="v2",
                              clusters=self.clusters, hosts=self.hosts, standby_processes=self.standbys))

    def stand_in(self, view: View) -> None:
        super().stand_in(view)
        view.page.route("**/v1/members", lambda route: route.fulfill(json=self.members))

    def _overview(self, document: dict[str, Any]) -> None:
        super()._overview(document)
        count = [it["phase"] for it in self.clusters].count
        starting = count("starting") + count("moving")
        document["has_majority"] = self.has_majority
        document["global"].update(clusters_starting=starting, states={
            "up": count("up"), "suspect": count("unknown"), "pending": 0, "down": count("down") + starting})
