"""The examples for discord.js and its gateway library."""

from __future__ import annotations

import os
import time
from collections import Counter

import pytest

import judge
from fakes import DISCORD_BOT, PROGRAMS, BotProcess
from goals import goal
from library_pool import interpreter
from planes import ROOT, agent_binary
from stage import Stage
from waiting import BUSY, eventually

SHARDS = 3
MAX_SECONDS = 20


@pytest.fixture
def stage(own, tmp_path, monkeypatch):
    interpreter("discord.js")  # Skips the test if the library is missing.
    (tmp_path / "rollcall-discord.js").symlink_to(ROOT / "clients" / "discord.js")
    monkeypatch.setenv("NODE_PATH", str(tmp_path), prepend=os.pathsep)
    return own(Stage(tmp_path, shard_count=SHARDS, fake={"shards": SHARDS, "guilds": 9, "heartbeat_ms": 20_000},
                     max_concurrency=1, max_seconds=MAX_SECONDS, lease_grace=1))


def start(stage: Stage, program: str, *prefix: str) -> BotProcess:
    node = stage.mesh.nodes[0]
    command = ["node", "--require", str(PROGRAMS / "towards_fake.js"), str(DISCORD_BOT.parent / program)]
    return stage.add_bot(prefix=prefix, command=command, ROLLCALL_HTTP=f"{node.host}:{node.port}")


@pytest.mark.long
@pytest.mark.parametrize("shards_of_each", [1, SHARDS])
def test_discord_js_with_exec_identifies_in_its_turn_also_when_discord_ends_all_sessions(stage, shards_of_each):
    for _ in range(SHARDS // shards_of_each):
        start(stage, "discord_bot.js", agent_binary(), "exec", f"--shards={shards_of_each}", "--")
    stage.wait_pool(SHARDS, within=60)
    for shard in range(SHARDS):
        stage.fake.control("op9", shard=shard)
    stage.wait_lives(2 * SHARDS, within=90)
    stage.wait_pool(SHARDS, within=10)
    guilds = 9 * shards_of_each // SHARDS
    eventually("all are ready", lambda: all(f"Ready, with {guilds} guilds" in bot.tail() for bot in stage.bots), within=10)
    events = stage.fake.events()
    assert judge.identifies(events) == 2 * SHARDS and judge.wasted(events) == []
    assert judge.smallest_distance(events) >= 5 and judge.overlap_ms(events) == 0


@pytest.mark.long
def test_a_restart_of_the_gateway_bot_costs_no_identify_and_no_event(stage):
    for _ in range(SHARDS):
        start(stage, "gateway_bot.js")
    stage.wait_pool(SHARDS, within=60)
    stage.fake.control("talk", rate=100)
    for bot in stage.bots:
        assert bot.terminate() == 0
        bot.start()
        stage.wait_pool(SHARDS, within=10)
        time.sleep(1)
    stage.fake.control("talk", rate=0)
    events = stage.fake.events()
    sent = Counter(event["id"] for event in events if event["event"] == "message")

    def handled() -> Counter[int]:
        """The fake's numbers of the messages. They are in the low bits of the ids."""
        lines = [line.split() for bot in stage.bots for line in bot.log.read_text().splitlines()]
        return Counter(int(words[1]) % (1 << 22) for words in lines if words[0] == "message")
    eventually("each message was handled", lambda: handled().keys() >= sent.keys(), within=10)
    assert handled() == sent, "some were handled twice"
    assert judge.identifies(events) == SHARDS and judge.wasted(events) == []


@pytest.mark.goals
@pytest.mark.long
def test_the_gateway_bot_stops_in_time_when_its_sidecar_is_gone(stage):
    start(stage, "gateway_bot.js")
    stage.wait_lives(1)
    killed_at = time.monotonic()
    stage.mesh.nodes[0].kill()
    assert stage.bots[0].process.wait(BUSY * MAX_SECONDS) == 1
    life, = judge.lives(stage.fake.events())
    goal("seconds until it closed", life.end - killed_at, at_most=MAX_SECONDS + 1)
