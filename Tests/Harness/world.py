"""Five hosts in network namespaces, each with a sidecar and a bot. There is a spare bot, and a fake Discord for all."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from math import inf
from pathlib import Path
from typing import Any

import pytest

import judge
from fakes import DISCORD_BOT, BotProcess
from goals import goal
from networks import CutMesh
from stage import Stage
from waiting import eventually

HOSTS = 5


def clean(identifies: int) -> dict[str, float | int]:
    """The verdict if nothing went wrong."""
    return {"overlap_ms": 0, "wasted": 0, "closer_than_5_s": 0, "identifies": identifies}


class World(Stage):
    """The hosts with their bots. `bots[i]` runs on host i. The spare one follows them, and runs on the last host."""

    mesh: CutMesh
    program = DISCORD_BOT

    def __init__(self, directory: Path, *, max_seconds: int, lease_grace: int, shards: int = HOSTS,
                 **fake: int) -> None:
        self.max_seconds, self.lease_grace = max_seconds, lease_grace
        self.takeover_seconds_max = max_seconds + 20
        self.notes: list[str] = []
        super().__init__(directory, 0, fake={"host": "0.0.0.0", "shards": shards, "max_concurrency": 2} | fake, mesh=CutMesh,
                         bootstrap_expect=HOSTS, ttl_factor=60, max_seconds=max_seconds, lease_grace=lease_grace)

    def build(self) -> World:
        self.mesh.build(HOSTS, self.settings)
        for i in [*range(HOSTS), HOSTS - 1]:
            self.new_bot_on(i)
        return self

    def settings(self, host: int) -> dict[str, Any]:
        """What this node has besides the settings of the mesh. Discord gives the size of the pool and the buckets."""
        return self.discord_settings(self.mesh.us(host))

    def new_bot_on(self, host: int) -> BotProcess:
        """Adds a bot on this host. It is not started yet."""
        return self.new_bot(self.mesh.nodes[host], self.program, discord=self.fake.seen_from(self.mesh.us(host)),
                            prefix=self.mesh.hosts[host].prefix, ROLLCALL_INSTANCE=self.next_bot_name)

    def host_of(self, life: judge.Life) -> int:
        return next(i for i, node in enumerate(self.mesh.nodes) if node.host == life.remote)

    def sessions(self) -> dict[int, str]:
        """Discord's session for each shard with a bot."""
        return {shard: life.session for shard, life in self.fake.live().items()}

    def sessions_elsewhere(self, host: int) -> dict[int, str]:
        """The same, for the bots on all other hosts."""
        return {shard: life.session for shard, life in self.fake.live().items() if self.host_of(life) != host}

    def coordinator_and_term(self, *, but: int | None = None) -> tuple[int, int]:
        """The host of the coordinator, and its term. The node `but` is not asked.

        A node may still name the former coordinator, so the highest term counts.
        """
        def named() -> tuple[int, int]:
            pools = [node.native("/v1/shards")["applications"][0]
                     for i, node in enumerate(self.mesh.nodes) if i != but and node.is_running]
            term, name = max((pool["term"], pool["coordinator"]) for pool in pools if pool["coordinator"])
            return next(i for i, node in enumerate(self.mesh.nodes) if node.name == name), term
        return eventually("there is a coordinator", named, within=10)

    def wait_all_live(self, within: float) -> dict[int, judge.Life]:
        def all_live() -> dict[int, judge.Life] | None:
            live = self.fake.live()
            return live if len(live) == HOSTS else None
        return eventually(f"{HOSTS} shards have bots", all_live, within=within, every=0.2)

    def restart(self, i: int) -> None:
        """Restarts the agent of a host properly, as for a new version. The bot runs on."""
        code, _ = self.mesh.nodes[i].terminate()
        assert code == 0
        self.mesh.nodes[i].start()
        self.mesh.wait_whole()
        eventually("it reaches a majority", lambda: self.mesh.nodes[i].status()["has_majority"], within=30)

    def verdict(self) -> dict[str, float | int]:
        """The results of `judge.py` that must hold at any time, whatever happens to nodes."""
        events = self.fake.events()
        return {"overlap_ms": judge.overlap_ms(events), "wasted": len(judge.wasted(events)),
                "closer_than_5_s": int(judge.smallest_distance(events) < 5), "identifies": judge.identifies(events)}

    def note(self, what: str, seconds: float, *, at_most: float = inf) -> None:
        """Prints a measured time at the end of the run. `at_most` is a goal that follows from the lease."""
        self.notes.append(f"{what}: {seconds:.1f} s" + (f" (at most {at_most:.0f})" if at_most < inf else ""))
        if at_most < inf:
            goal(f"{what}, in seconds", seconds, at_most=at_most)

    def figures(self) -> list[str]:
        """The measured times and the verdict, with their limits."""
        events, said = self.fake.events(), self.verdict()
        return [f"MAX_SECONDS {self.max_seconds} s, grace {self.lease_grace} s",
                *self.notes,
                f"two sessions were live on one shard for {said['overlap_ms']:.0f} ms (at most 0)",
                f"the closest identifies of a bucket: {judge.smallest_distance(events):.3f} s (at least 5)",
                f"identifies: {said['identifies']}, of them wasted: {said['wasted']} (at most 0)"]


@contextmanager
def new_world(request: pytest.FixtureRequest, directory: Path, *, short: tuple[int, int],
              **more: int) -> Iterator[World]:
    """A world for the tests of a module. `short` are MAX_SECONDS and the grace, unless the run uses the defaults."""
    seconds, grace = (60, 10) if request.config.getoption("--default-seconds") else short
    with closing(World(directory, max_seconds=seconds, lease_grace=grace, **more)) as world:
        yield world.build()
