"""A mesh on loopback with real bots, and the fake Discord."""

from __future__ import annotations

import time
from math import inf
from pathlib import Path
from typing import Any

import judge
import shards
from fakes import DISCORD_BOT, BotProcess, Fake
from mesh import Mesh
from planes import AgentPlane, agent_binary
from waiting import eventually


class Stage:
    """Some nodes, which all vote, and the bots that a test starts. `fake` has settings of the fake Discord."""

    def __init__(self, directory: Path, nodes: int = 1, *, shard_count: int, fake: dict[str, Any] | None = None,
                 **settings: Any) -> None:
        agent_binary()
        self.directory = directory
        self.fake = Fake(directory / "discord", **(fake or {}))
        self.mesh = Mesh(directory / "fleet", {
            "bootstrap_expect": nodes, "shard_secret": shards.SECRET, "max_shards": shard_count,
            "max_concurrency": shard_count} | settings)
        self.mesh.grow(nodes)
        self.mesh.wait_voters(nodes)
        self.bots: list[BotProcess] = []

    def add_bot(self, node: AgentPlane | None = None, program: Path = DISCORD_BOT, **environment: str) -> BotProcess:
        """Starts a bot that asks this node, or the first one."""
        name = f"bot-{len(self.bots)}"
        self.bots.append(BotProcess(
            name, self.directory, self.fake.url,
            {"ROLLCALL_URL": (node or self.mesh.nodes[0]).url, "SECRET_KEY": shards.SECRET} | environment,
            program=program))
        return self.bots[-1].start()

    def add_bots(self, count: int) -> None:
        """Starts bots, each at another node, that name themselves."""
        for _ in range(count):
            node = self.mesh.nodes[len(self.bots) % len(self.mesh.nodes)]
            self.add_bot(node, ROLLCALL_INSTANCE=f"bot-{len(self.bots)}")

    def kill_host(self, i: int) -> None:
        """Kills a node and the bots that `add_bots` gave it."""
        self.mesh.nodes[i].kill()
        for bot in self.bots[i::len(self.mesh.nodes)]:
            bot.kill()

    def start_host(self, i: int) -> None:
        """Starts both again."""
        self.mesh.nodes[i].start()
        for bot in self.bots[i::len(self.mesh.nodes)]:
            bot.start()

    def live(self) -> list[judge.Life]:
        """The sessions that are live now. The fake's log has them all, also two of one shard."""
        return [life for life in judge.lives(self.fake.events()) if life.end == inf]

    def wait_pool(self, count: int, within: float) -> None:
        """Waits until each of so many shards has a live session, and no other session is live."""
        def whole() -> bool:
            return sorted((life.shard, life.shards) for life in self.live()) == [(shard, count) for shard in range(count)]
        eventually(f"all {count} shards have bots", whole, within=within, every=0.2)

    def wait_lives(self, count: int, within: float = 30.0) -> list[judge.Life]:
        def begun() -> list[judge.Life] | None:
            found = judge.lives(self.fake.events())
            return found if len(found) >= count else None
        return eventually(f"{count} sessions began", begun, within=within)

    def check(self, since: float, gap_max: float, *, guilds: int = 8) -> None:
        """Checks that no event went to two bots, and no guild was without a bot for longer than this."""
        events = self.fake.events()
        assert judge.overlap_ms(events) == 0
        assert judge.wasted(events) == [] and judge.smallest_distance(events) >= 5
        gaps = [judge.longest_gap(events, guild, since, time.monotonic()) for guild in range(guilds)]
        assert max(gaps) <= gap_max, gaps

    def coordinator(self) -> AgentPlane:
        pool = self.mesh.nodes[0].native("/v1/shards")["applications"][0]
        return next(node for node in self.mesh.nodes if node.name == pool["coordinator"])

    def close(self) -> None:
        for bot in self.bots:
            bot.kill()
        self.mesh.close()
        self.fake.close()

    def logs(self) -> str:
        return "\n".join([*(bot.tail() for bot in self.bots), *map(str, self.fake.events()), self.mesh.logs()])
