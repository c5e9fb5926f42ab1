"""Measures `member-agent start` beside the ShardingManager of discord.js, which must be in NODE_PATH.

    benchmarks/run manager [--shards N] [--crashes N] [--only-crash]

Method
- Each runs the same bot with one shard in a process, at its default settings, against a fake Discord of its own with
  max_concurrency 1. They run one after the other. ROLLCALL_AGENT names another executable.
- Each shard has one guild. While the shard has a session, that gets messages until one is answered.
  The times end at the last guild's first answer.
- start: from the command. crash: from the SIGKILL of one process, as the median of several processes, 7 s apart.
- memory: of all processes but the bots, once all run. PSS divides shared pages among their users, and
  RSS counts them for each.
- --only-crash gives each shard its own identify bucket, so that the start is short and crashes can be 1 s apart.
"""

from __future__ import annotations

import argparse
import os
import signal
import statistics
import subprocess
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from fakes import BotProcess, Fake
from planes import ROOT, agent_binary, free_port

BOT = """
const { Client } = require("discord.js");
const client = new Client({ intents: 513 });
if (process.env.ROLLCALL_EXEC) require("%s").attach(client);
client.on("messageCreate", (message) => message.author.bot || message.channel.send(message.content).catch(() => {}));
client.login();
"""
MANAGER = """
new (require("discord.js").ShardingManager)("%s", { totalShards: %d, token: process.env.DISCORD_TOKEN }).spawn(%s);
"""


def answered(fake: Fake, guilds: list[int], since: float) -> float:
    """The seconds until each of these guilds has had an answer."""
    first: dict[int, float] = {}
    while missing := [guild for guild in guilds if guild not in first]:
        assert time.monotonic() - since < 600, f"no answer in the guilds {missing}"
        live = fake.live()
        for guild in (guild for guild in missing if guild in live):
            fake.control("send", kind="message", guild=guild)
        time.sleep(0.02 if len(guilds) == 1 else 0.1)
        for event in fake.events(since):
            if event["event"] == "reply" and event["guild"] in guilds:
                first.setdefault(event["guild"], event["at"])
    return max(first.values()) - since


def tree(process: int) -> list[int]:
    children = subprocess.run(["pgrep", "-P", str(process)], capture_output=True, text=True).stdout.split()
    return [process, *(it for child in children for it in tree(int(child)))]


def shard_of(process: int) -> int | None:
    """None for a process that is no bot."""
    if Path(f"/proc/{process}/comm").read_text() != "node\n":
        return None
    variables = dict(it.split("=", 1) for it in Path(f"/proc/{process}/environ").read_text().split("\0") if "=" in it)
    return int(variables["SHARDS"].strip("[]")) if "SHARDS" in variables else None


def mebibytes(processes: list[int], field: str) -> float:
    lines = [line for it in processes for line in Path(f"/proc/{it}/smaps_rollup").read_text().splitlines()]
    return sum(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024


def measure(is_rollcall: bool, directory: Path, shards: int, crashes: int, only_crash: bool) -> list[float]:
    fake = Fake(directory, shards=shards, guilds=shards, max_concurrency=shards if only_crash else 1, global_limit=1000)
    (directory / "bot.js").write_text(BOT % (ROOT / "clients/discord.js"))
    (directory / "manager.js").write_text(MANAGER % (directory / "bot.js", shards, "{ delay: 0 }" if only_crash else ""))
    bot = BotProcess("bot", directory, fake.url, {
        "NODE_OPTIONS": f"--require {ROOT}/Tests/Discord/towards_fake.js", "ROLLCALL_DISCORD_URL": f"{fake.url}/api/v10",
        "ROLLCALL_STATE_DIR": str(directory / "state"), "ROLLCALL_HTTP": f"127.0.0.1:{free_port()}",
        "ROLLCALL_GOSSIP": "127.0.0.1:0"})
    bot.command = ([str(agent_binary()), "start", "--", "node", str(directory / "bot.js")] if is_rollcall
                   else ["node", str(directory / "manager.js")])
    try:
        since = time.monotonic()
        process = bot.start().process
        assert process is not None
        start = answered(fake, list(range(shards)), since)
        time.sleep(7)
        own = [it for it in tree(process.pid) if shard_of(it) is None]
        without_guards = [it for it in own if not Path(f"/proc/{it}/cmdline").read_text().startswith("rollcall-guard")]
        memory = [mebibytes(own, "Pss"), mebibytes(without_guards, "Rss")]
        returns = []
        for victim in [it for it in tree(process.pid) if it not in own][:crashes]:
            shard, since = shard_of(victim), time.monotonic()
            os.kill(victim, signal.SIGKILL)
            returns.append(answered(fake, [shard or 0], since))
            time.sleep(1 if only_crash else 7)
        return [start, statistics.median(returns), *memory]
    finally:
        bot.kill()
        fake.close()


def main() -> None:
    parser = argparse.ArgumentParser(prog="benchmarks/run manager", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shards", type=int, default=16)
    parser.add_argument("--crashes", type=int, default=5)
    parser.add_argument("--only-crash", action="store_true")
    arguments = parser.parse_args()
    columns = []
    for is_rollcall in (False, True):
        with TemporaryDirectory(prefix="rollcall-bench-") as directory:
            columns.append(measure(is_rollcall, Path(directory), arguments.shards, arguments.crashes, arguments.only_crash))
    print(f"| {arguments.shards} shards | ShardingManager | Rollcall | ratio |\n| --- | ---: | ---: | ---: |")
    rows = ["until all guilds get answers, s", "after a crash, until its guild gets answers, s",
            "memory beside the bots (PSS), MiB", "the manager, or the node and `exec` without guards (RSS), MiB"]
    for title, other, own in zip(rows, *columns, strict=True):
        if title == rows[1] or not arguments.only_crash:
            print(f"| {title} | {other:.2f} | {own:.2f} | {own / other:.2f} |")


if __name__ == "__main__":
    main()
