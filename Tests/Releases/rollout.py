"""Five nodes whose binaries are exchanged while real bots handle messages. All timings are the defaults."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import judge
import shards
from background import Heartbeats, Receiver
from fakes import handled
from planes import ROOT, TOKEN, AgentPlane
from showcase import number
from stage import Stage
from waiting import eventually, throughout

HOSTS = 5
EVENTS_A_SECOND = 200
ROLLBACK_WINDOW_SECONDS = 20
"""The only timing that is shortened."""
AFTERMATH_SECONDS = 75
"""Damage can show late: a lease lasts 60 s with a grace of 10 s, and a warning is sent after 60 s."""


@dataclass(frozen=True)
class Release:
    agent: Path
    package: Path
    """The folder that contains `rollcall_discord`. `adapters` is beside it."""


class Node(AgentPlane):
    """A node with a binary of its own, and the default profile."""

    release: Release

    def command(self) -> list[str]:
        line = super().command()
        profile = line.index("--profile")
        return [str(self.release.agent), *line[1:profile], *line[profile + 2:]]

    def environment(self) -> dict[str, str]:
        return super().environment() | {"ROLLCALL_ROLLBACK_WINDOW": str(ROLLBACK_WINDOW_SECONDS)}


class Rollout(Stage):
    """The nodes, a bot at each, the fake Discord and a webhook. `note` gets the name and the value of each figure."""

    def __init__(self, directory: Path, note: Callable[[str, Any], None]) -> None:
        super().__init__(directory, 0,
                         fake={"shards": HOSTS, "max_concurrency": HOSTS, "guilds": 40, "heartbeat_ms": 41_250})
        self.note = note
        self.webhook = self.own(Receiver())
        self.heartbeats = self.own(Heartbeats(seconds=15))
        self.nodes = self.mesh.nodes
        self.failover: str | None = None
        self.numbers: dict[str, tuple[str, int]] = {}

    def start(self, nodes: Release, clients: Release) -> None:
        for _ in range(HOSTS):
            self.add_node(nodes)
        self.mesh.launch()
        self.mesh.wait_voters(HOSTS)
        self.wait_raised()
        # `exec` allows a bot 3 s from its start to its identify, so the bots do not start all at once.
        for index, node in enumerate(self.nodes):
            self._start_bot(node, clients, uses_exec=index % 2 == 1)
            eventually("the bot is connected", lambda: len(self.fake.live()) == len(self.bots), within=60, every=0.2)
            self._add_cluster(node)
        self.wait_served()
        eventually("the alarms of the start are over", lambda: not self._open_alarms(), within=30)

    def add_node(self, release: Release) -> Node:
        name = f"node-{len(self.nodes)}"
        settings = {"token": TOKEN, "read_limit": 0, "bootstrap_expect": HOSTS, "shard_secret": shards.SECRET,
                    "max_shards": HOSTS, "max_concurrency": HOSTS, "webhook_url": self.webhook.url}
        if self.failover:
            settings["failover"] = self.failover
        node = Node(name, self.mesh.directory / name, settings, key_file=self.mesh.key_file,
                    join=[seed.gossip for seed in self.nodes[:1]])
        node.release = release
        self.nodes.append(node)
        return node

    def restart(self, node: Node, release: Release) -> None:
        assert node.terminate(within=30)[0] == 0
        node.release = release
        node.start()

    def replace(self, node: Node, release: Release) -> None:
        """Restarts a node with this release, and checks that the new mix decides numbers and renews leases."""
        self.restart(node, release)
        self.mesh.wait_whole()
        self.mesh.wait_voters(HOSTS)
        self._add_cluster(node)
        self.wait_served()

    def coordinator(self) -> Node:
        def agreed() -> Node:
            [name] = {node.native("/v1/shards")["applications"][0]["coordinator"] for node in self.nodes}
            return next(node for node in self.nodes if node.name == name)
        return eventually("all name the same coordinator", agreed, within=20, every=0.2)

    def wait_raised(self) -> int:
        """Waits until the mesh has the feature level of its nodes, and returns it."""
        def raised() -> int:
            statuses = [node.status() for node in self.nodes]
            [level] = {status[key] for status in statuses for key in ("feature_level", "mesh_level")}
            assert not any(status["upgrade"]["waiting"] for status in statuses)
            return level
        return eventually("the mesh raises its level", raised, within=ROLLBACK_WINDOW_SECONDS + 20, every=0.5)

    def short_leases(self) -> int:
        [pool] = self.nodes[0].native("/v1/shards")["applications"]
        column = pool["columns"].index("lease_seconds_left")
        return sum(0 < row[column] <= 10 for row in pool["rows"])

    def wait_served(self) -> None:
        """Waits until a further beat of each bot is accepted, and all nodes say that every shard is connected."""
        def last_beats() -> dict[int, str]:
            board = shards.board(self.nodes[0])
            return {shard: board[shard]["last_beat"] for shard in range(HOSTS)}
        before = eventually("all shards are held", last_beats, within=30, every=0.5)
        eventually("all leases are renewed", lambda: not before.items() & last_beats().items(), within=30, every=0.5)
        self.mesh.same_everywhere("the bots are up", lambda node: node.native("/v1/overview")["bots"], "up", within=30)

    @contextmanager
    def under_load(self, expected_alarm: str | None = None) -> Iterator[None]:
        """Sends messages during the block and its aftermath, and checks that the bots noticed nothing."""
        eventually("the history has all grants", lambda: len(self._history(self.nodes[0], "shard")) >= HOSTS)
        grants, outages = (self._history(self.nodes[0], kind) for kind in ("shard", "outage"))
        begin, told = time.monotonic(), len(self.webhook.items("notices"))

        def alarms() -> list[dict[str, Any]]:
            return [notice for notice in self.webhook.items("notices")[told:] if notice["kind"] != expected_alarm]

        self.fake.control("talk", rate=EVENTS_A_SECOND)
        try:
            yield
            throughout("all nodes run", lambda: all(node.is_running for node in self.nodes), seconds=AFTERMATH_SECONDS)
        finally:
            damage = self._end_load(begin) | {"alarms": len(alarms())}
            for name, count in damage.items():
                self.note(name, count)
            for alarm in alarms():
                self.note(alarm["kind"], alarm["what"])
        assert not any(damage.values()), f"{damage} {alarms()}"
        assert handled(self.directory).total() > 0.8 * EVENTS_A_SECOND * (time.monotonic() - begin), "the load was too low"
        # From 0.5.0 on, the program under `exec` becomes a further cluster, in the fleet of its node.
        self.mesh.same_everywhere("the numbers are kept", lambda node: {
            identity: name for identity, name in node.numbers().items() if name != ("default", 1)}, self.numbers)
        self.mesh.everywhere("the history is kept", lambda node: grants <= self._history(node, "shard"))
        self.note("outages in the history", len(self._history(self.nodes[0], "outage") - outages))
        self._check_alarms_work(alarms)

    def _end_load(self, begin: float) -> dict[str, int]:
        """Compares what Discord sent with what the bots handled."""
        self.fake.control("talk", rate=0)
        self.note("seconds", round(time.monotonic() - begin))
        events = self.fake.events(since=begin)
        sent = Counter(event["id"] for event in events if event["event"] == "message")
        self.note("events", sent.total())
        with suppress(AssertionError):  # Messages that never arrive are counted below.
            eventually("all messages are handled", lambda: not sent - handled(self.directory), every=0.5)
        done = handled(self.directory)
        return {"lost": (sent - done).total(), "doubled": (done - sent).total(), "identifies": judge.identifies(events),
                "disconnects": sum(event["event"] == "close" for event in events)}

    def _check_alarms_work(self, alarms: Callable[[], list]) -> None:
        """Silence proves something only if a real failure reaches the webhook."""
        self.bots[0].kill()
        self.nodes[0].kill()
        eventually("a dead host raises an alarm", alarms, within=40)

    @staticmethod
    def _history(node: Node, kind: str) -> set[str]:
        return {event["id"] for event in node.native("/v1/history")["events"] if event["kind"] == kind}

    def _open_alarms(self) -> list[dict[str, Any]]:
        latest = {(notice["kind"], notice["subject"]): notice for notice in self.webhook.items("notices")}
        return [notice for notice in latest.values() if not notice["is_over"]]

    def _add_cluster(self, node: Node) -> None:
        following = len(self.numbers) + 1
        identity = f"cluster-{following}"
        assert number(node, identity) == following
        self.numbers[identity] = ("asia", following)
        self.heartbeats.add(lambda: node.beat(identity))

    def _start_bot(self, node: Node, release: Release, *, uses_exec: bool) -> None:
        program = ROOT / "Tests" / ("Releases/counting_exec_bot.py" if uses_exec else "Discord/counting_bot.py")
        prefix = [str(release.agent), "exec", "--"] if uses_exec else []
        self.add_bot(node, program, prefix=prefix, ROLLCALL_HTTP=f"{node.host}:{node.port}",
                     PYTHONPATH=f"{release.package}:{release.package.with_name('adapters')}",
                     HANDLED=str(self.directory / f"handled-{self.next_bot_name}"))
