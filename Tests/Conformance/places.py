"""`member-agent exec` with several processes, and a small program that speaks its channel."""

from __future__ import annotations

import re
import subprocess
import sys
import uuid
from collections.abc import Sequence
from pathlib import Path

import shards
from mesh import Mesh
from planes import Node, agent_binary, clean_environment
from waiting import eventually

SETTINGS = {"max_concurrency": 16, "shard_secret": shards.SECRET, "region": "asia"}
CHANNEL = '''
import json, os, socket, sys, time
channel = socket.socket(socket.AF_UNIX)
channel.connect(os.environ["ROLLCALL_CHANNEL"])
lines, shard, index = channel.makefile(), int(os.environ["SHARD_ID"]), int(os.environ["ROLLCALL_PROCESS_INDEX"])
def send(type, **fields): channel.sendall(json.dumps({"type": type, **fields}).encode() + b"\\n")
def read(): return json.loads(lines.readline())
def connect(**figures):
    send("hello")
    assert read() == {"type": "welcome"}
    assert shard != 0 or read() == {"type": "leader", "is_leader": True}
    send("identify", shard=shard)
    turn = read()
    assert (turn["type"], turn["shard"]) == ("turn", shard) and turn["until"] / 1000 < time.time() + 0.6
    send("state", shard=shard, state="connected")
    send("figures", shards=[{"id": shard, "guilds": 10 + shard, "latency": 0.25}], cached_users=7, **figures)
    print("runs as", os.getpid(), flush=True)
'''
BOT = CHANNEL + "connect()\ntime.sleep(600)"


class Places:
    def __init__(self, node: Node, log: Path, program: str, *flags: str, prefix: Sequence[str] = (),
                 **variables: str) -> None:
        self.log = log
        environment = clean_environment({"ROLLCALL_URL": node.url, "SECRET_KEY": shards.SECRET} | variables)
        with log.open("wb") as output:
            self.process = subprocess.Popen([*prefix, agent_binary(), "exec", *flags, "--", sys.executable, "-c", program],
                                            env=environment, stdout=output, stderr=output)

    def said(self) -> str:
        return self.log.read_text()

    def wait_said(self, text: str, count: int = 1, within: float = 30) -> None:
        eventually(f"{count} lines have {text!r}", lambda: self.said().count(text) >= count, within=within)

    def programs(self) -> dict[str, int]:
        """The newest process of each cluster."""
        return {name: int(pid) for name, pid in re.findall(r"^\[(\S+)\] runs as (\d+)$", self.said(), re.MULTILINE)}

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(30)


class ExecMesh(Mesh):
    """A mesh of one node, and the `exec` commands that use it."""

    def __init__(self, directory):
        super().__init__(directory, SETTINGS)
        self.name, self.started = uuid.uuid4().hex[:8], []

    def node_with(self, count, **settings):
        self.settings |= {"max_shards": count} | settings
        self.node = self.grow(1).nodes[0]
        return self.node

    def run(self, program, *flags, **variables):
        log = self.directory / f"exec-{len(self.started)}.log"
        self.started.append(Places(self.node, log, program, *flags, **{"ROLLCALL_INSTANCE": self.name} | variables))
        return self.started[-1]

    def guilds(self):
        """Of the clusters that are up."""
        return {name: it["metrics"]["guilds"] for name, it in self.node.clusters().items() if it["status"] == "up"}

    def wait_room(self, count):
        text = f"{self.node.name} has room for {count} more clusters"
        eventually(text, lambda: text in shards.operate(self.node, "status").stdout, within=30)
        assert self.node.status()["margin"]["pools"][0]["spares"] == count

    def wait_up(self):
        eventually("the bot is up", lambda: self.node.native("/v1/overview")["bots"] == "up", within=30)

    def close(self):
        for places in self.started:
            places.stop()
            print(places.said()[-4000:])
        super().close()
