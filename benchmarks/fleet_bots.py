"""The bots of bench_fleet.py: their requests to their sidecar, and its answers."""

from __future__ import annotations

import asyncio
import json
import time
from dataclasses import dataclass

from bots import SampleBot
from measuring import Connection, wait_until
from planes import Node

BEAT_SECONDS = 5.0
REPORT_SECONDS = 15.0
BEAT_PATIENCE_SECONDS = 4.0
"""How long a bot waits for the answer to a beat (docs/reference/writing-a-client.md, Timeouts)."""


@dataclass(frozen=True)
class Beat:
    """A `POST /beat` and its answer."""

    due: float
    sent: float
    answered: float
    status: int

    @property
    def latency(self) -> float:
        """Counts from when the beat was due, so that a delay of earlier beats is included."""
        return self.answered - self.due


class Bot:
    """A bot with Argus's client and a shard. As in a real bot, each has its own connection."""

    def __init__(self, name: str, node: Node, token: str, snapshots: list[bytes]) -> None:
        self.name = name
        self.snapshots = snapshots
        self.argus = Connection(node.host, node.port, f"Bearer {token}")
        self.shards = Connection(node.host, node.port, token)
        self.is_numbered_at_once = False
        self.reports: list[int] = []
        """The status of the answer to each heartbeat."""
        self.connects: list[tuple[int, float]] = []
        """The status of the answer to each `/connect`, and the seconds until it came."""
        self.shard: int | None = None
        self.shard_at = 0.0
        """The time at which it first got a shard."""
        self.beats: list[Beat] = []

    async def live(self, begin: float) -> None:
        """Runs until it is cancelled."""
        await wait_until(begin)
        try:
            await asyncio.gather(self.report(), self.run_shard())
        finally:
            self.argus.close()
            self.shards.close()

    async def report(self) -> None:
        await self.register()
        due = time.monotonic()
        for snapshot in self.snapshots:
            await wait_until(due)
            body = b'{"identity": "%s", "snapshot": %s}' % (self.name.encode(), snapshot)
            self.reports.append((await self.argus.ask("POST", "/fleet/heartbeat", body)).status)
            due += REPORT_SECONDS

    async def register(self) -> None:
        body = json.dumps({"identity": self.name, "fleet": "bench"}).encode()
        answer = await self.argus.ask("POST", "/fleet/register", body)
        self.is_numbered_at_once = answer.status == 200 and json.loads(answer.body)["number"] is not None
        while answer.status != 200:
            await asyncio.sleep(1)
            answer = await self.argus.ask("POST", "/fleet/register", body)

    async def run_shard(self) -> None:
        while True:
            await self.beat(await self.connect())

    async def connect(self) -> str:
        """Asks until it gets a shard, and returns its session."""
        while True:
            asked = time.monotonic()
            answer = await self.shards.ask("GET", "/connect")
            now = time.monotonic()
            self.connects.append((answer.status, now - asked))
            if answer.status == 200:
                given = json.loads(answer.body)
                self.shard, self.shard_at = given["shard_id"], self.shard_at or now
                return given["session_id"]
            await asyncio.sleep(float(answer.header(b"retry-after") or 1))

    async def beat(self, session: str) -> None:
        """Sends beats until the session is lost."""
        body = json.dumps({"session_id": session, "guild_count": 1200, "latency": 0.08}).encode()
        due, status = time.monotonic(), 0
        while status != 404:
            await wait_until(due)
            sent = time.monotonic()
            status = (await self.shards.ask("POST", "/beat", body, within=BEAT_PATIENCE_SECONDS)).status
            self.beats.append(Beat(due, sent, time.monotonic(), status))
            due += BEAT_SECONDS


def snapshots(seconds: float) -> list[list[bytes]]:
    """What five bots of different sizes send one after the other in this time, some 4 KB each.

    They are made before anything is measured, for Argus's instrumentation takes longer than a node does to read them.
    """
    series = []
    for i in range(5):
        bot = SampleBot(f"sample-{i}", guilds=800 + 150 * i, users=20_000 + 7_000 * i)
        bot.shard_connects()
        series.append([])
        for _ in range(int(seconds / REPORT_SECONDS) + 2):
            bot.work(REPORT_SECONDS, interactions=10 + 5 * i)
            series[-1].append(json.dumps(bot.snapshot()).encode())
    return series
