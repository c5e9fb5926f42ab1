"""Nodes whose binaries are exchanged while real bots handle messages. All timings are the defaults."""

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
from planes import ROOT, TOKEN, Node
from showcase import number
from stage import Stage
from waiting import eventually, throughout

EXEC_BOT = ROOT / "Tests/Releases/counting_exec_bot.py"
PACKAGE_BOT = ROOT / "Tests/Discord/counting_bot.py"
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


class Rollout(Stage):
    """The nodes, a bot at each, the fake Discord and a webhook. `note` gets the name and the value of each figure."""

    harmless: tuple[str, ...] = ()
    """The counts of `under_load` that may be above 0."""

    def __init__(self, directory: Path, note: Callable[[str, Any], None], hosts: int = 5, shard_count: int = 5) -> None:
        super().__init__(directory, 0,
                         fake={"shards": shard_count, "max_concurrency": shard_count, "guilds": 40, "heartbeat_ms": 41_250})
        self.note, self.hosts, self.shard_count = note, hosts, shard_count
        self.webhook = self.own(Receiver())
        self.heartbeats = self.own(Heartbeats(seconds=15))
        self.nodes = self.mesh.nodes
        self.failover: str | None = None
        self.numbers: dict[str, tuple[str, int]] = {}

    def start(self, nodes: Release, clients: Release) -> None:
        for _ in range(self.hosts):
            self.add_node(nodes)
        self.mesh.launch()
        self.mesh.wait_voters(self.hosts)
        self.wait_raised()
        self._start_bots(clients)
        self.wait_served()
        eventually("the alarms of the start are over", lambda: not self._open_alarms(), within=30)

    def add_node(self, release: Release) -> Node:
        name = f"node-{len(self.nodes)}"
        settings = {"token": TOKEN, "read_limit": 0, "bootstrap_expect": self.hosts, "shard_secret": shards.SECRET,
                    "max_shards": self.shard_count, "max_concurrency": self.shard_count, "webhook_url": self.webhook.url}
        if self.failover:
            settings["failover"] = self.failover
        node = Node(name, self.mesh.directory / name, settings, key_file=self.mesh.key_file,
                    join=[seed.gossip for seed in self.nodes[:1]],
                    variables={"ROLLCALL_ROLLBACK_WINDOW": str(ROLLBACK_WINDOW_SECONDS)})
        node.binary, node.profile = release.agent, None
        self.nodes.append(node)
        return node

    def restart(self, node: Node, release: Release) -> None:
        assert node.terminate(within=30)[0] == 0
        node.binary = release.agent
        node.start()

    def replace(self, node: Node, release: Release) -> None:
        self.restart(node, release)
        self._check_mix(node)

    def _check_mix(self, node: Node) -> None:
        """Checks that the mesh decides numbers and renews leases after this node's restart."""
        self.mesh.wait_whole()
        self.mesh.wait_voters(self.hosts)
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
            return {shard: board[shard]["last_beat"] for shard in range(self.shard_count)}
        before = eventually("all shards are held", last_beats, within=30, every=0.5)
        eventually("all leases are renewed", lambda: not before.items() & last_beats().items(), within=30, every=0.5)
        self.mesh.same_everywhere("the bots are up", lambda node: node.native("/v1/overview")["bots"], "up", within=30)

    @contextmanager
    def under_load(self, expected_alarm: str | None = None) -> Iterator[None]:
        """Sends messages during the block and its aftermath, and checks that the bots noticed nothing."""
        eventually("the history has all grants", lambda: len(self._history(self.nodes[0], "shard")) >= self.shard_count)
        grants, outages = (self._history(self.nodes[0], kind) for kind in ("shard", "outage"))
        numbered = self.nodes[0].numbers()
        begin, told = time.monotonic(), len(self.webhook.items("notices"))

        def alarms() -> list[dict[str, Any]]:
            return [notice for notice in self.webhook.items("notices")[told:] if notice["kind"] != expected_alarm]

        self.fake.control("talk", rate=EVENTS_A_SECOND)
        try:
            yield
            throughout("all nodes run", lambda: all(node.is_running for node in self.nodes), seconds=AFTERMATH_SECONDS)
            eventually("the bots have had their load", within=AFTERMATH_SECONDS, every=1,
                       probe=lambda: handled(self.directory).total() > EVENTS_A_SECOND * AFTERMATH_SECONDS)
        finally:
            damage = self._end_load(begin) | {"alarms": len(alarms())}
            for name, count in damage.items():
                self.note(name, count)
            for alarm in alarms():
                self.note(alarm["kind"], alarm["what"])
        assert not any(count for name, count in damage.items() if name not in self.harmless), f"{damage} {alarms()}"
        # Programs under `exec` can become further clusters, in the fleet of their node.
        self.mesh.same_everywhere("the numbers are kept", lambda node: {
            identity: name for identity, name in node.numbers().items() if identity in numbered or name[0] != "default"
        }, numbered | self.numbers)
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
        self.note("events a second", round(sent.total() / (time.monotonic() - begin)))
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

    def _start_bots(self, release: Release) -> None:
        # `exec` allows a bot 3 s from its start to its identify, so the bots do not start all at once.
        for index, node in enumerate(self.nodes):
            if index % 2:
                self._start_bot(node, release, EXEC_BOT, [str(release.agent), "exec", "--"])
            else:
                self._start_bot(node, release, PACKAGE_BOT, [])
            eventually("the bot is connected", lambda: len(self.fake.live()) == len(self.bots), within=60, every=0.2)
            self._add_cluster(node)

    def _start_bot(self, node: Node, release: Release, program: Path, prefix: list[str]) -> None:
        self.add_bot(node, program, prefix=prefix, ROLLCALL_HTTP=f"{node.host}:{node.port}",
                     PYTHONPATH=f"{release.package}:{release.package.with_name('adapters')}",
                     HANDLED=str(self.directory / f"handled-{self.next_bot_name}"))
