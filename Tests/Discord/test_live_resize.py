"""More shards without a gap: bots change to another number of shards while they run, under 200 messages a second.

Two live sessions get the events of a guild for some seconds, up to 5 s apart. Each event must be handled once.
"""

from __future__ import annotations

import time
from collections import Counter

import pytest

import judge
import shards
from fakes import PROGRAMS, handled
from goals import goal
from stage import Stage
from waiting import eventually

GUILDS = 64
MESSAGES_A_SECOND = 200
SKEW_MS = 5_000
ANSWER_SECONDS_MAX = 1.0
"""Between the arrival of a message and its handler."""


class LiveStage(Stage):
    """Nodes and bots that count the messages which they handle."""

    def __init__(self, directory, count: int) -> None:
        super().__init__(directory, 3, shard_count=count, max_seconds=15, lease_grace=2,
                         fake={"max_concurrency": count, "guilds": GUILDS, "skew_ms": SKEW_MS})

    def begin(self, count: int) -> LiveStage:
        """Starts a bot for each shard, as many spare ones, and the messages."""
        self.add_counting_bots(count)
        self.wait_pool(count, within=60)
        self.add_counting_bots(count)
        self.fake.control("talk", rate=MESSAGES_A_SECOND)
        return self

    def add_counting_bots(self, count: int) -> None:
        for _ in range(count):
            node = self.mesh.nodes[len(self.bots) % len(self.mesh.nodes)]
            self.add_bot(node, PROGRAMS / "counting_bot.py", ROLLCALL_INSTANCE=f"bot-{len(self.bots)}",
                         HANDLED=str(self.directory / f"handled-{len(self.bots)}"))

    def resize(self, count: int) -> None:
        said = shards.resize(self.mesh.nodes[1], count, "--live")
        assert said.returncode == 0, said.stderr

    def messages(self) -> Counter[int]:
        return Counter(event["id"] for event in self.fake.events() if event["event"] == "message")

    def delays(self) -> list[float]:
        """For each handled message, the seconds from when its session got it.

        The bot notes the arrival. The fake's time of sending would add the skew, and the seconds that a busy fake falls behind.
        """
        return [float(line.split()[1]) for log in self.directory.glob("handled-*") for line in log.read_text().splitlines()]


@pytest.fixture
def open_stage(own, tmp_path):
    return lambda count: own(LiveStage(tmp_path, count)).begin(count)


@pytest.mark.goals
@pytest.mark.long
def test_a_live_resize_costs_one_identify_a_shard_and_loses_no_event(open_stage):
    stage = open_stage(8)
    time.sleep(SKEW_MS / 1000)
    before = judge.identifies(stage.fake.events())
    stage.resize(16)
    stage.wait_pool(16, within=150)
    stage.fake.control("talk", rate=0)
    assert judge.identifies(stage.fake.events()) - before == 16
    assert judge.smallest_distance(stage.fake.events()) >= 5

    wanted = stage.messages()
    assert len(wanted) > 20 * MESSAGES_A_SECOND
    eventually("each message was handled", lambda: handled(stage.directory).keys() >= wanted.keys(), within=15)
    assert handled(stage.directory) == wanted, "some were handled twice"
    goal("seconds from a message to its handler", max(stage.delays()), at_most=ANSWER_SECONDS_MAX)
    eventually("the resize is over", lambda: stage.mesh.nodes[0].native("/v1/shards")["applications"][0]["resize"] is None,
               within=45)


@pytest.mark.long
def test_nothing_is_handled_twice_if_a_bot_a_host_and_the_coordinator_die_meanwhile(open_stage):
    stage = open_stage(4)
    stage.resize(8)
    eventually("the first bot changes", lambda: any("goes from 4 to 8 shards" in bot.tail(200) for bot in stage.bots),
               within=60, every=0.1)
    nodes = stage.mesh.nodes
    coordinator = stage.coordinator()
    host = nodes.index(coordinator) - 1
    # A bot beside the third node, and a whole host: its node and all its bots.
    lost = [coordinator, nodes[host], stage.bots[(host - 1) % len(nodes)], *stage.bots[host % len(nodes)::len(nodes)]]
    for process in lost:
        process.kill()
    time.sleep(3)
    for process in lost:
        process.start()
    stage.wait_pool(8, within=180)
    stage.fake.control("talk", rate=0)
    time.sleep(SKEW_MS / 1000 + 1)
    counts = handled(stage.directory)
    assert max(counts.values()) == 1, [number for number, count in counts.items() if count > 1][:20]
    lost = len(stage.messages()) - len(counts)
    print(f"{lost} of {len(stage.messages())} messages were lost")
