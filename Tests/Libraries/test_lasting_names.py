"""Real bots on three hosts keep their rows in the view, and exactly the dark ones are down (docs/internals/clusters.md)."""

import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from goals import goal
from library_pool import ADAPTER_VARIABLES, TOKEN, bot_command
from stage import Stage, under_exec
from waiting import BUSY, eventually

TOLERANCE = 15
"""The seconds for which a node may be wrong about the dark clusters."""


class Watcher:
    """Compares the view of each running node with the sessions at the fake Discord."""

    def __init__(self, stage, size):
        self.stage, self.nodes = stage, list(stage.mesh.nodes)
        self.blocks = {f"shards-{first}-{first + size - 1}": set(range(first, first + size))
                       for first in range(0, 3 * size, size)}
        self.numbers, self.agreed_at, self.longest = None, {}, 0.0

    def look(self):
        """Returns the clusters that are dark, or None while a node disagrees."""
        live, now = {life.shard for life in self.stage.live()}, time.monotonic()
        dark = {name for name, shards in self.blocks.items() if not shards <= live}
        for node in self.nodes:
            assert node.numbers() == self.numbers
            if {name for name, row in node.clusters().items() if row["status"] == "down"} == dark:
                self.agreed_at[node.name] = now
            self.longest = max(self.longest, now - self.agreed_at.setdefault(node.name, now))
        return dark if all(self.agreed_at[node.name] == now for node in self.nodes) else None

    def wait_dark(self, count):
        deadline = time.monotonic() + BUSY * 60
        while (dark := self.look()) is None or len(dark) != count:
            assert time.monotonic() < deadline, f"{count} clusters should be down, not {dark}"
            time.sleep(0.2)


def programs(bot):
    guards = subprocess.check_output(["pgrep", "-d", ",", "-P", str(bot.process.pid)], text=True).strip()
    children = map(int, subprocess.check_output(["pgrep", "-P", guards]).split())
    return [child for child in children if Path(f"/proc/{child}/exe").exists()]


@pytest.mark.goals
@pytest.mark.long
@pytest.mark.parametrize(("library", "size"), [("discord.py", 2), ("discord.js", 2), ("discord.py", 16)])
def test_names_outlast_two_deploys_a_crash_and_a_dead_host(own, tmp_path, library, size):
    command, count = bot_command(library, "sharded"), 3 * size
    fake = {"shards": count, "guilds": count, "max_concurrency": count, "token": TOKEN, "global_limit": 1000}
    stage = own(Stage(tmp_path, 3, shard_count=count, region="asia", fake=fake))
    for index, node in enumerate(stage.mesh.nodes):
        stage.add_bot(node, name=f"host{index}", prefix=under_exec("--processes", "auto", "--shards", str(size)),
                      command=command, **ADAPTER_VARIABLES)
    watcher = Watcher(stage, size)
    eventually("the bot is up", lambda: all(it.native("/v1/overview")["bots"] == "up" for it in watcher.nodes), within=180)
    watcher.numbers = stage.node.numbers()
    assert set(watcher.numbers) == set(watcher.blocks)
    assert sorted(watcher.numbers.values()) == [("asia", 1), ("asia", 2), ("asia", 3)]
    watcher.wait_dark(0)

    with ThreadPoolExecutor(1) as pool:
        for _ in range(2):
            deploy = pool.submit(stage.command, "restart", "--all")
            while not deploy.done():
                assert watcher.look() == set()
                time.sleep(0.5)
            deploy.result()
    eventually("the former processes have ended", lambda: [len(programs(bot)) for bot in stage.bots] == [1, 1, 1], within=30)

    os.kill(programs(stage.bots[1])[0], signal.SIGKILL)
    watcher.wait_dark(1)
    watcher.wait_dark(0)

    dead = stage.coordinator()
    watcher.nodes.remove(dead)
    stage.kill_host(stage.mesh.nodes.index(dead))
    watcher.wait_dark(1)
    watcher.wait_dark(0)
    goal("seconds in which a node was wrong", watcher.longest, at_most=TOLERANCE)
