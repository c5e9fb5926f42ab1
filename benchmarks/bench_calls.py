"""Measures calls between processes, beside ShardingManager and serf. Needs discord.js in NODE_PATH, `serf` and msgpack.

    benchmarks/run calls [--processes N] [--nodes N]

Method
- One host: a discord.js bot runs with a process for each shard, under ShardingManager and under `member-agent start`.
  They take turns for nine rounds, in which shard 0 awaits `broadcastEval` 500 times in a row. The figure is the median of
  the rounds' medians.
- Many nodes: each has one client, a thread of this script, that answers at once. It holds a shard at Rollcall, and streams
  queries at serf. The last node asks all, 30 times and 0.2 s apart. The time ends with the last answer, so serf's own
  timeout does not count. A query that lacks an answer counts as 2 s. Rollcall's first call also makes its connections.
"""

from __future__ import annotations

import argparse
import json
import re
import socket
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from typing import Any

import msgpack

import meshes
import requests
from fakes import BotProcess, Fake
from lines import Line
from planes import ROOT, agent_binary, free_port
from waiting import eventually

BOT = """
const client = new (require("discord.js").Client)({ intents: 513 });
if (process.env.ROLLCALL_EXEC) require("%s").attach(client, { eval: true });
client.on("messageCreate", async () => {
  const times = [];
  for (let round = 0; round < 500; round++) {
    const begin = performance.now();
    await client.shard.broadcastEval((bot) => bot.guilds.cache.size);
    times.push(performance.now() - begin);
  }
  console.log("median", times.sort((a, b) => a - b)[250]);
});
client.login();
"""
MANAGER = 'new (require("discord.js").ShardingManager)("%s", { totalShards: %d }).spawn({ delay: 0 });'
ROUNDS = 30
PATIENCE_SECONDS = 2.0


@contextmanager
def on_one_host(is_rollcall: bool, directory: Path, count: int) -> Iterator[Callable[[], float]]:
    """Gives a function that runs one round."""
    fake = Fake(directory, shards=count, guilds=count, max_concurrency=count, global_limit=1000)
    (directory / "bot.js").write_text(BOT % (ROOT / "clients/discord.js"))
    (directory / "manager.js").write_text(MANAGER % (directory / "bot.js", count))
    bot = BotProcess("bot", directory, fake.url, {
        "NODE_OPTIONS": f"--require {ROOT}/Tests/Discord/towards_fake.js", "ROLLCALL_DISCORD_URL": f"{fake.url}/api/v10",
        "ROLLCALL_STATE_DIR": str(directory / "state"), "ROLLCALL_HTTP": f"127.0.0.1:{free_port()}",
        "ROLLCALL_GOSSIP": "127.0.0.1:0"})
    bot.command = ([str(agent_binary()), "start", "--", "node", str(directory / "bot.js")] if is_rollcall
                   else ["node", str(directory / "manager.js")])
    try:
        bot.start()
        eventually("all run", lambda: len(fake.live()) == count, within=100, every=0.5)
        time.sleep(5)

        def medians() -> list[str]:
            return re.findall(r"median (\S+)", bot.log.read_text())

        def run_round() -> float:
            former = len(medians())
            fake.control("send", kind="message", guild=0)
            return float(eventually("it has called", lambda: medians()[former:], within=60, every=0.5)[0])
        yield run_round
    finally:
        bot.kill()
        fake.close()


class Rollcall(meshes.Rollcall):
    def command(self, node: meshes.Node) -> list[str]:
        return [*super().command(node), "--max-shards", str(self.size), "--max-concurrency", "1024", "--max-seconds", "3600",
                "--allowed-hosts", node.host]

    def prepare(self, size: int) -> Callable[[], None]:
        """Returns a function that asks all."""
        self.size = size
        self.add(size)
        self.wait_until_all_list_all()
        lines = [Line(address_of(node)).take_shard() for node in self.nodes]
        requests.get(f"{lines[-1].node.url}/totals", headers={"Authorization": "any"}, timeout=10)

        def ask_all() -> None:
            assert lines[-1].call("who")["complete"]
        return ask_all


def address_of(node: meshes.Node) -> Any:
    """As much of a node as a `Line` needs."""
    return SimpleNamespace(name=node.name, host=node.host, port=9190, url=f"http://{node.host}:9190")


class Serf(meshes.Serf):
    def prepare(self, size: int) -> Callable[[], None]:
        self.add(size)
        self.wait_until_all_list_all()
        for node in self.nodes:
            threading.Thread(target=self.answer, args=(node,), daemon=True).start()

        def ask_all() -> None:
            connection, messages = self.connect(self.nodes[-1])
            with connection:
                query = {"Name": "who", "Timeout": int(PATIENCE_SECONDS * 1e9)}
                connection.sendall(msgpack.packb({"Command": "query", "Seq": 1}) + msgpack.packb(query))
                answers = 0
                while answers < size and (kind := next(messages).get(b"Type")) != b"done":
                    answers += kind == b"response"
        return ask_all

    def connect(self, node: meshes.Node) -> tuple[socket.socket, Iterator[dict[bytes, Any]]]:
        connection = socket.create_connection((node.host, 7373))
        connection.sendall(msgpack.packb({"Command": "handshake", "Seq": 0}) + msgpack.packb({"Version": 1}))
        return connection, msgpack.Unpacker(connection.makefile("rb", buffering=0), raw=True)

    def answer(self, node: meshes.Node) -> None:
        connection, messages = self.connect(node)
        connection.sendall(msgpack.packb({"Command": "stream", "Seq": 1}) + msgpack.packb({"Type": "query:who"}))
        for message in messages:
            if message.get(b"Event") == b"query":
                response = {"ID": message[b"ID"], "Payload": json.dumps(node.name)}
                connection.sendall(msgpack.packb({"Command": "respond", "Seq": 2}) + msgpack.packb(response))


def among_nodes(mesh: Rollcall | Serf, size: int) -> list[float]:
    """The milliseconds of each call."""
    try:
        ask_all, times = mesh.prepare(size), []
        time.sleep(10)
        for _ in range(ROUNDS):
            begin = time.monotonic()
            ask_all()
            times.append((time.monotonic() - begin) * 1000)
            time.sleep(0.2)
        return times
    finally:
        mesh.close()


def main() -> None:
    parser = argparse.ArgumentParser(prog="benchmarks/run calls", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--processes", type=int, default=16, help="0 leaves this part out")
    parser.add_argument("--nodes", type=int, default=100, help="0 leaves this part out")
    arguments = parser.parse_args()
    print("| ms | the other | Rollcall | ratio |\n| --- | ---: | ---: | ---: |")

    def row(title: str, other: float, own: float) -> None:
        print(f"| {title} | {other:.1f} | {own:.1f} | {own / other:.2f} |", flush=True)
    with TemporaryDirectory(prefix="rollcall-bench-") as name:
        folders = [Path(name) / str(number) for number in range(4)]
        for folder in folders:
            folder.mkdir()
        if count := arguments.processes:
            with on_one_host(False, folders[0], count) as managed, on_one_host(True, folders[1], count) as started:
                rounds = [(managed(), started()) for _ in range(9)]
            row(f"`broadcastEval` to {count} processes, beside ShardingManager",
                *map(statistics.median, zip(*rounds, strict=True)))
        if count := arguments.nodes:
            other = among_nodes(Serf("/usr/bin/serf", folders[2]), count)
            own = among_nodes(Rollcall(str(agent_binary()), folders[3]), count)
            row(f"a call to {count} nodes, beside serf's query", statistics.median(other), statistics.median(own))
            row("the first of them", other[0], own[0])


if __name__ == "__main__":
    main()
