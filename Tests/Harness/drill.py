"""Nodes at their default timings, with bots that answer messages. Tests and `benchmarks/run outages` cause faults in it."""

from __future__ import annotations

import json
import re
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import judge
import planes
import shards
from distances import Distances
from fakes import PROGRAMS, BotProcess
from replies import Replies
from stage import Stage, under_exec

DARK_SECONDS = 2.0
"""The surfaces are asked once a message has waited this long."""
RESTART_SECONDS = 5.0


class Drill(Stage):
    """It measures, and restarts bots that have ended, only during `wait` and `run_for`."""

    def __init__(self, directory: Path, on_launched: Callable[[], None] = lambda: None) -> None:
        super().__init__(directory, 0, fake={"host": "0.0.0.0", "heartbeat_ms": 41_250})
        self._on_launched = on_launched
        self.distances: Distances | None = None
        self.restarts_bots = True
        self.bot_environment: dict[str, str] = {}
        self.events: list[judge.Event] = []
        """The fake's log without messages and replies."""
        self.replies = Replies()
        self.began_at = time.monotonic()
        self.wrong_seconds: dict[str, float] = {}
        """For each surface, the longest time for which it said "up" while a guild was dark."""
        self._wrong_since: dict[str, float] | None = None
        self._sampled_at = 0.0
        self._ended_at: dict[str, float] = {}
        self._log = self.own(self.fake.log.open())
        self._partial_line = ""

    def start(self, shard_count: int = 4, *, spares: int = 2, kind: str = "package", nodes: int = 3, guilds: int = 0,
              concurrency: int = 1, with_token: bool = False, at: int | None = None, regions: Sequence[str] = (),
              **settings: Any) -> None:
        """Starts everything, and returns when each shard has a session. `settings` are flags of the nodes.

        `regions` has the region of each node, and replaces `nodes`.
        """
        nodes = len(regions) or nodes
        self.kind, self.guilds = kind, guilds or shard_count
        self.fake.control("set", json={"shards": shard_count, "guilds": self.guilds, "max_concurrency": concurrency})
        self.mesh.settings = {"token": planes.TOKEN, "read_limit": 0, "profile": "lan", "bootstrap_expect": nodes,
                              "shard_secret": shards.SECRET, "max_shards": shard_count,
                              "max_concurrency": concurrency} | settings
        if with_token:
            self.mesh.settings |= self.discord_settings()
        if regions:
            self.distances = self.own(Distances(self.mesh, regions))
            self.mesh.launch()
        else:
            self.mesh.grow(nodes).wait_voters(nodes - 1 + nodes % 2)
        self.add_bots(shard_count + spares, at=at)
        self.wait("all bots have started", lambda: kind != "package" or all(bot.tail() for bot in self.bots))
        self._on_launched()
        self.wait_pool(shard_count, 120 + 10 * shard_count)
        self.began_at = time.monotonic()

    def talk(self) -> None:
        """Sends each guild a message a second, up to 32 in all, which keeps the replies under the REST limit."""
        self.fake.control("talk", rate=min(self.guilds, 32))

    def add_bots(self, count: int, *, at: int | None = None, named: bool = True) -> None:
        for i in range(len(self.bots), len(self.bots) + count):
            name, node = f"bot-{i}", self.mesh.nodes[(i if at is None else at) % len(self.mesh.nodes)]
            environment = {"KIND": self.kind, "FAULT": str(self.directory / f"{name}.fault"),
                           "ROLLCALL_HTTP": f"{node.host}:{node.port}"} | self.bot_environment
            if named:
                environment["ROLLCALL_INSTANCE"] = name
            if self.kind == "argus":
                environment |= {"CLUSTER_ID": name, "ARGUS_PORT": str(planes.free_port()), "ARGUS_FLEET_URL": node.url,
                                "ARGUS_FLEET_TOKEN": planes.TOKEN, "ARGUS_FLEET_STATE_DIR": str(self.directory / name)}
            self.add_bot(node, PROGRAMS / "answering_bot.py", discord=self.fake.seen_from(f"127.0.1.{i + 1}"),
                         prefix=under_exec() if self.kind == "exec" else [], **environment)

    # Faults

    def holder(self, shard: int) -> BotProcess:
        """The bot that last began a session on this shard."""
        last = [event for event in self.events if event["event"] == "ready" and event["shard"] == shard][-1]
        return self.bots[int(last["via"].split(".")[-1]) - 1]

    def refuse(self, bot: BotProcess) -> None:
        self.fake.control("refuse", via=f"127.0.1.{self.bots.index(bot) + 1}")

    def set_fault(self, bot: BotProcess, fault: str) -> None:
        Path(bot.environment["FAULT"]).write_text(fault)

    def resize(self, count: int, *flags: str) -> None:
        """Resizes the pool, and waits until the nodes say that it is done."""
        said = shards.resize(self.node, count, *flags)
        assert said.returncode == 0, said.stderr
        self.wait(f"the resize to {count} ends", lambda: sum(size == count for _, size in self.live_shards()) == count
                  and self.pool()["resize"] is None, 180 + 15 * count)

    def operate(self, node: planes.Node, *command: str,
                meanwhile: Callable[[], None] = lambda: None) -> tuple[int, str]:
        """Runs a long command on the host of a node, and returns its exit code and output."""
        with subprocess.Popen([planes.agent_binary(), *command, "--state-dir", node.state_dir], text=True,
                              env=planes.clean_environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                self.wait(f"{command[0]} ends", lambda: meanwhile() or process.poll() is not None, 600)
            finally:
                process.kill()
            return process.returncode, process.communicate()[0]

    def starts(self, bot: BotProcess) -> int:
        """How often its program has started."""
        return bot.log.read_text(errors="replace").count("The program has started")

    # What the nodes say

    def is_up(self) -> bool:
        return self.node.native("/v1/overview")["bots"] == "up"

    def names(self, text: str, kind: str | None = None) -> bool:
        """Whether a problem contains this text."""
        return any(kind in (None, problem["kind"]) and text in json.dumps([problem["what"], problem["why"]])
                   for problem in self.node.native("/v1/overview")["problems"])

    def _surfaces_up(self) -> set[str]:
        up = set()
        if any(node.native("/v1/overview")["bots"] == "up" for node in self.mesh.nodes if node.is_running):
            up.add("overview")
        if {state for state, count in self.pool().get("states", {}).items() if count} == {"connected"}:
            up.add("shards")
        metrics = self.node.get("/metrics").text
        if re.findall(r'^rollcall_shard_states\{.*state="(\w+)".*\} [1-9]', metrics, re.MULTILINE) == ["connected"]:
            up.add("metrics")
        if "The bot is up" in shards.operate(self.node, "doctor").stdout:
            up.add("doctor")
        return up

    # Time

    def live_shards(self) -> list[tuple[int, int]]:
        return sorted((life.shard, life.shards) for life in judge.lives(self.events) if life.end > time.monotonic())

    def identifies(self) -> int:
        """Since the pool was started."""
        return judge.identifies(judge.since(self.events, self.began_at))

    def wait(self, thing: str, probe: Callable[[], object], within: float = 120) -> None:
        deadline = time.monotonic() + within
        while True:
            self._step()
            if probe():
                return
            assert time.monotonic() < deadline, f"not within {within:.0f} s: {thing}"

    def run_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self._step()

    def wait_pool(self, count: int, within: float = 120) -> None:
        whole = [(shard, count) for shard in range(count)]
        self.wait(f"{count} shards have sessions", lambda: self.live_shards() == whole, within)

    def wait_replies(self, within: float = 120) -> None:
        since = time.monotonic()
        self.wait("every guild gets replies",
                  lambda: sum(at > since for at in self.replies.replied_at.values()) == self.guilds, within)

    def _step(self) -> None:
        time.sleep(0.25)
        now = time.monotonic()
        *lines, self._partial_line = (self._partial_line + self._log.read()).split("\n")
        for event in map(json.loads, lines):
            self.replies.add(event)
            if event["event"] not in ("message", "reply"):
                self.events.append(event)
        self._sample(now)
        for bot in self.bots if self.restarts_bots else ():
            assert bot.process is not None
            if bot.process.poll() is not None and now - self._ended_at.setdefault(bot.name, now) >= RESTART_SECONDS:
                del self._ended_at[bot.name]
                bot.start()

    def _sample(self, now: float) -> None:
        """Rounds up: a surface counts as wrong from the sample before it said "up" until the sample after."""
        dark = self.replies.dark_seconds(now)
        if dark >= DARK_SECONDS and now - self._sampled_at < 1:
            return
        if dark >= DARK_SECONDS and self._wrong_since is None:
            self._wrong_since, self._sampled_at = {}, now - dark
        wrong = self._wrong_since or {}
        for surface, since in wrong.items():
            self.wrong_seconds[surface] = max(self.wrong_seconds.get(surface, 0), now - since)
        if dark < DARK_SECONDS:
            self._wrong_since = None
        else:
            self._wrong_since = {surface: wrong.get(surface, self._sampled_at) for surface in self._surfaces_up()}
            self._sampled_at = now
