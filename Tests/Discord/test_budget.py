"""The daily limit of identifies. Bots that crash again and again leave a reserve."""

from __future__ import annotations

import asyncio
import subprocess
import threading

import pytest
import requests

import judge
import shards
from fakes import Fake
from gateway import connected
from planes import Node, agent_binary, clean_environment
from stage import Stage
from waiting import eventually

RESERVE = 20
"""The identifies that are kept for operators."""
CRASHING = 3
LEFT = RESERVE + 1 + 2 * CRASHING
"""One identify for a bot that stays, and two for each bot that crashes. Their second one comes 5 s after the first."""
DAY_MS = 30_000
"""The deadline for spending those identifies, which takes about 7 s."""


class CrashLoop(threading.Thread):
    """A bot that dies after each READY and starts again at once, although its sidecar asks it to wait."""

    def __init__(self, node: Node, fake: Fake, name: str) -> None:
        super().__init__(daemon=True)
        self.node, self.fake, self.instance = node, fake, name
        self.refused: list[requests.Response] = []
        self.is_over = threading.Event()

    def run(self) -> None:
        while not self.is_over.wait(0.2):
            answer = shards.connect(self.node, self.instance)
            if answer.status_code == 200:
                asyncio.run(live(self.node, self.fake, answer.json()))
            else:
                self.refused.append(answer)

    def stop(self) -> None:
        self.is_over.set()
        self.join(60)


async def live(node: Node, fake: Fake, shard: dict) -> None:
    """Runs a bot from `/connect` to READY."""
    await asyncio.sleep(shard["sleep_duration"])
    async with connected(fake) as client:
        if (await asyncio.to_thread(shards.identify, node, shard["session_id"])).status_code == 200:
            await client.identify(shard["shard_id"], shard["max_shards"])


@pytest.fixture
def world(own, tmp_path):
    return own(World(tmp_path))


class World(Stage):
    def __init__(self, directory) -> None:
        super().__init__(directory, 0, fake={"shards": 1 + CRASHING, "max_concurrency": 1 + CRASHING, "remaining": LEFT,
                                             "reset_after_ms": DAY_MS})
        self.mesh.add(settings=self.discord_settings())
        self.loops = [CrashLoop(self.node, self.fake, f"pod-{i}") for i in range(CRASHING)]
        for loop in self.loops:
            self.cleanup.callback(loop.is_over.set)

    def count(self, event: str) -> int:
        return sum(each["event"] == event for each in self.fake.events())

    def shown(self) -> tuple[int, float, str]:
        """The identifies that are left, as in `/v1/shards`, in `/metrics` and in the terminal."""
        [pool] = self.node.native("/v1/shards")["applications"]
        [metric] = [line.split()[-1] for line in self.node.get("/metrics").text.splitlines()
                    if line.startswith("rollcall_identifies_left{")]
        screen = subprocess.run(
            [agent_binary(), "shards"], capture_output=True, text=True, timeout=20,
            env=clean_environment({"ROLLCALL_HTTP": f"{self.node.host}:{self.node.port}",
                                   "ROLLCALL_TOKEN": self.node.token or ""}))
        return pool["identify"]["left"], float(metric), screen.stdout


def test_crashing_bots_leave_a_reserve_of_identifies_until_the_next_day(world):
    node, fake = world.node, world.fake
    stays = shards.take(node)
    asyncio.run(live(node, fake, stays))
    for loop in world.loops:
        loop.start()

    def only_reserve_is_left() -> bool:
        left, metric, screen = world.shown()
        assert (left, metric) == (RESERVE, RESERVE)
        assert f"{RESERVE} of 1000 identifies left" in screen
        return True
    eventually("only the reserve is left", only_reserve_is_left, within=DAY_MS / 1000, every=0.2)
    for loop in world.loops:
        loop.refused.clear()
    eventually("all crashing bots are refused", lambda: all(loop.refused for loop in world.loops))
    shards.says(refusal := shards.identify(node, stays["session_id"]), 503)
    assert refusal.headers["Retry-After"] == "60", "a request that only timed out is told to retry after 1 s"
    shards.says(shards.beat(node, stays["session_id"]), 204)
    spent = world.count("identify")
    assert CRASHING + 1 < spent <= LEFT - RESERVE and world.count("new_day") == 0
    for loop in world.loops:
        shards.says(loop.refused[-1], 503)

    eventually("they identify again", lambda: world.count("identify") > spent, within=DAY_MS / 1000 + 10)
    for loop in world.loops:
        loop.stop()
    [day] = [event for event in fake.events() if event["event"] == "new_day"]
    assert day["left"] == LEFT - spent >= RESERVE
    eventually("the identifies of the new day are shown", lambda: world.shown()[0] > 900)
    assert judge.wasted(fake.events()) == [] and judge.smallest_distance(fake.events()) >= 5
