"""Real nodes, real bots and the fake Discord, with their logs and clean-up."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Sequence
from contextlib import ExitStack, closing
from math import inf
from pathlib import Path
from typing import Any, TypeVar

import judge
import shards
from fakes import DISCORD_BOT, TOKEN, BotProcess, Fake
from goals import goal
from mesh import Mesh
from planes import Node, agent_binary, clean_environment
from waiting import eventually

T = TypeVar("T")


def under_exec(*flags: str) -> list[str]:
    """The start of a command line that runs a program under `member-agent exec`."""
    return [str(agent_binary()), "exec", *flags, "--"]


class Stage:
    """Starts the fake Discord with the settings in `fake`, and `nodes` voters with `settings` as their flags.

    With `nodes=0` the caller adds the nodes. Without `shard_count` the nodes get no size for their pool.
    """

    def __init__(self, directory: Path, nodes: int = 1, *, shard_count: int | None = None,
                 fake: dict[str, Any] | None = None, mesh: type[Mesh] = Mesh, **settings: Any) -> None:
        self.directory = directory
        self.bots: list[BotProcess] = []
        self.cleanup = ExitStack()
        self._homes: dict[BotProcess, Node | None] = {}
        defaults: dict[str, Any] = {"shard_secret": shards.SECRET}
        if shard_count:
            defaults |= {"max_shards": shard_count, "max_concurrency": shard_count}
        try:
            self.fake = self.own(Fake(directory / "discord", **(fake or {})))
            self.mesh = self.own(mesh(directory / "fleet", defaults | settings))
            if nodes:
                self.mesh.settings.setdefault("bootstrap_expect", nodes)
                self.mesh.grow(nodes).wait_voters(1 if nodes == 2 else nodes)
        except BaseException:
            self.close()
            raise

    def own(self, thing: T) -> T:
        """Closes the thing when the stage closes."""
        return self.cleanup.enter_context(closing(thing))

    def secret(self, name: str, text: str) -> Path:
        path = self.directory / name
        path.touch(mode=0o600)
        path.write_text(text)
        return path

    def discord_settings(self, host: str = "127.0.0.1") -> dict[str, Any]:
        """The settings with which a node asks the fake Discord, at this address, for its pool's size and limits."""
        return {"bot_token_file": self.secret("bot-token", TOKEN), "discord_url": f"{self.fake.seen_from(host)}/api/v10"}

    @property
    def node(self) -> Node:
        """The first node that runs, or else the first one."""
        return next((node for node in self.mesh.nodes if node.is_running), self.mesh.nodes[0])

    def pool(self) -> Any:
        return self.node.native("/v1/shards")["applications"][0]

    def command(self, *arguments: str, host: int = 0, code: int = 0) -> str:
        """Runs `member-agent` on a node's host, checks its exit code, and returns its output."""
        done = subprocess.run([agent_binary(), *arguments, "--state-dir", self.mesh.nodes[host].state_dir],
                              capture_output=True, text=True, timeout=900, env=clean_environment())
        print(f"$ member-agent {' '.join(arguments)}\n{done.stdout}{done.stderr}", end="")
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    @property
    def next_bot_name(self) -> str:
        return f"bot-{len(self.bots)}"

    def new_bot(self, node: Node | None, program: Path = DISCORD_BOT, *, name: str = "", prefix: Sequence[str] = (),
                command: Sequence[str] = (), discord: str = "", **environment: str) -> BotProcess:
        """Adds a bot without starting it. It gets the URL and the secret of `node`, if there is one.

        `command` replaces the discord.py `program`, and `prefix` precedes either. `discord` replaces the fake's URL.
        """
        access = {"ROLLCALL_URL": node.url, "SECRET_KEY": shards.SECRET} if node else {}
        bot = BotProcess(name or self.next_bot_name, self.directory, discord or self.fake.url, access | environment,
                         program=program)
        bot.command = [*prefix, *(command or bot.command)]
        self.bots.append(bot)
        self._homes[bot] = node
        return bot

    def add_bot(self, node: Node | None = None, program: Path = DISCORD_BOT, **more: Any) -> BotProcess:
        """Starts a bot that asks this node, or the first one."""
        return self.new_bot(node or self.mesh.nodes[0], program, **more).start()

    def add_bots(self, count: int) -> None:
        """Starts bots, each at another node, that name themselves."""
        for _ in range(count):
            node = self.mesh.nodes[len(self.bots) % len(self.mesh.nodes)]
            self.add_bot(node, ROLLCALL_INSTANCE=self.next_bot_name)

    def bots_on(self, host: int) -> list[BotProcess]:
        return [bot for bot, node in self._homes.items() if node is self.mesh.nodes[host]]

    def kill_host(self, i: int) -> float:
        """Kills a node and its bots. Returns the time."""
        at = time.monotonic()
        self.mesh.nodes[i].kill()
        for bot in self.bots_on(i):
            bot.kill()
        return at

    def start_host(self, i: int) -> None:
        """Starts both again."""
        self.mesh.nodes[i].start()
        for bot in self.bots_on(i):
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
        """Checks that no event went to two bots. The goal is that no guild was without a bot for longer than this."""
        events = self.fake.events()
        assert judge.overlap_ms(events) == 0
        assert judge.wasted(events) == [] and judge.smallest_distance(events) >= 5
        gaps = [judge.longest_gap(events, guild, since, time.monotonic()) for guild in range(guilds)]
        goal("seconds in which a guild had no bot", max(gaps), at_most=gap_max)

    def coordinator(self) -> Node:
        pool = self.pool()
        return next(node for node in self.mesh.nodes if node.name == pool["coordinator"])

    def close(self) -> None:
        for bot in self.bots:
            bot.kill()
        self.cleanup.close()

    def logs(self) -> str:
        events = [str(event) for event in self.fake.events() if event["event"] not in ("message", "reply")]
        return "\n".join([*(f"===== {bot.name}\n{bot.tail(60)}" for bot in self.bots),
                          "===== discord", *events[-200:], self.mesh.logs()])
