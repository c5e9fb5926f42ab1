"""`member-agent stop` and `resume` with real bots (docs/operating/full-stop.md)."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from library_pool import ADAPTER_VARIABLES, TOKEN, bot_command
from planes import agent_binary, clean_environment, free_port
from stage import Stage, under_exec
from waiting import eventually, throughout
from webhook import Webhook

long = pytest.mark.long
STOPPED = "The bot is stopped. Start it again with member-agent resume"
ALARM_SECONDS = 35
"""An outage would have reached the webhook by then."""


class Bots(Stage):
    """A shard for each host. Without hosts, `start` brings its own node."""

    def __init__(self, directory: Path, hosts: int, library: str = "discord.py") -> None:
        self.count, self.pids, self.state = max(hosts, 1), directory / "pids", directory / "rollcall"
        program = bot_command(library, "sharded", "saving_bot.js" if library == "discord.js" else "closing_bot.py")
        self.program = ["sh", "-c", 'echo $$ >> "$0"; exec "$@"', str(self.pids), *program]
        self.webhook = Webhook()
        super().__init__(directory, hosts, shard_count=self.count, webhook_url=f"http://127.0.0.1:{self.webhook.port}/",
                         fake={"shards": self.count, "max_concurrency": self.count, "token": TOKEN, "strict": True},
                         profile="lan" if hosts > 1 else "local")
        self.own(self.webhook)

    def run(self, *flags: str) -> Bots:
        self.state = self.node.state_dir
        for node in self.mesh.nodes:
            self.add_bot(node, prefix=under_exec(*flags, f"--instance={node.name}"), command=self.program, STYLE="run",
                         **ADAPTER_VARIABLES)
        self.wait_up()
        return self

    def type(self, *words: str, answer: str = "", code: int = 0) -> str:
        done = subprocess.run([agent_binary(), *words], input=answer, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=300, env=clean_environment({"ROLLCALL_STATE_DIR": str(self.state)}))
        assert done.returncode == code, done.stdout
        return done.stdout

    def wait_up(self) -> None:
        self.wait_pool(self.count, within=40)
        eventually("the bot is up", lambda: "The bot is up" in self.type("status"), within=20, every=0.5)

    def processes(self) -> list[str]:
        return [pid for pid in self.pids.read_text().split() if Path("/proc", pid).exists()]

    def said(self, text: str) -> int:
        return sum(bot.log.read_text().count(text) for bot in self.bots)

    def stop(self, *flags: str, answer: str = "") -> None:
        closed = self.said("Step: closed")
        assert "stopped on all hosts" in self.type("stop", *flags, answer=answer)
        assert self.processes() == []
        eventually("each process ran its shutdown code", lambda: self.said("Step: closed") == closed + self.count)

    def stays_stopped(self, seconds: float) -> None:
        starts = self.pids.read_text()
        throughout("nothing starts", lambda: self.pids.read_text() == starts, seconds=seconds)
        assert STOPPED in self.type("doctor")

    def resume(self) -> None:
        self.type("resume")
        self.wait_up()

    def check_history(self, stops: int) -> None:
        events = [json.loads(line) for line in self.type("events", "--json").splitlines()]
        changes = [event.get("change", event["kind"]) for event in events]
        told = [it for it in changes[changes.index("bot stopped"):] if it.startswith(("bot ", "outage", "down", "failed"))]
        assert told == ["bot stopped", "bot resumed"] * stops, self.type("events")


@pytest.fixture
def new_bots(own: Any, tmp_path: Path) -> Callable[..., Bots]:
    return lambda *arguments: own(Bots(tmp_path, *arguments))


def test_stop_asks_ends_the_bot_and_shows_how_to_resume(new_bots: Callable[..., Bots]) -> None:
    bots = new_bots(1).run("--processes=1")
    assert "Nothing was changed" in bots.type("stop", answer="no\n", code=1)
    assert "stopped" not in bots.pool() and len(bots.processes()) == 1
    bots.stop(answer="yes\n")
    eventually("the view shows it", lambda: [it["phase"] for it in bots.pool()["clusters"]] == ["stopped"])
    for command in ("status", "shards", "doctor"):
        eventually(f"{command} says so", lambda command=command: STOPPED in bots.type(command))
    assert "stopped until `member-agent resume`" in bots.type("view")
    metrics = bots.node.get("/metrics").text
    assert "rollcall_stopped{" in metrics and "rollcall_problem{" not in metrics and "rollcall_cluster_down{" not in metrics
    assert "member-agent resume" in bots.type("restart", "--all", code=1)
    bots.resume()
    bots.check_history(stops=1)
    assert bots.webhook.notices == []


@long
@pytest.mark.parametrize(("library", "flags"), [
    ("discord.py", ["--processes=2"]), ("discord.js", ["--processes=2"]), ("discord.py", [])])
def test_two_stops_in_a_row_raise_no_alarm(new_bots: Callable[..., Bots], library: str, flags: list[str]) -> None:
    bots = new_bots(3, library).run(*flags)
    for seconds in (ALARM_SECONDS, 1):
        bots.stop("--yes")
        bots.stays_stopped(seconds)
        bots.resume()
    throughout("no alarm", lambda: bots.webhook.notices == [], seconds=ALARM_SECONDS)
    bots.type("doctor")
    bots.check_history(stops=2)


@long
def test_the_stop_outlasts_a_restart_of_start(new_bots: Callable[..., Bots], tmp_path: Path) -> None:
    bots = new_bots(0)
    start = bots.new_bot(
        None, prefix=[str(agent_binary()), "start", "--max-shards=1", "--"], command=bots.program, STYLE="run",
        HOME=str(tmp_path), XDG_STATE_HOME=str(tmp_path), ROLLCALL_STATE_DIR=str(bots.state), ROLLCALL_GOSSIP="127.0.0.1:0",
        ROLLCALL_HTTP=f"127.0.0.1:{free_port()}", ROLLCALL_DISCORD_URL=f"{bots.fake.url}/api/v10",
        **ADAPTER_VARIABLES).start()
    bots.wait_up()
    bots.stop("--yes")
    start.terminate(60)
    hints = bots.said("member-agent resume")
    start.start()
    bots.stays_stopped(ALARM_SECONDS)
    assert bots.said("member-agent resume") > hints
    bots.resume()
    bots.check_history(stops=1)
    assert bots.said("doctor") == 0


@long
def test_a_dead_host_is_named_until_it_confirms(new_bots: Callable[..., Bots]) -> None:
    bots = new_bots(3).run("--processes=2")
    name = bots.mesh.nodes[2].name
    bots.kill_host(2)
    assert f"{name}: its node does not answer" in bots.type("stop", "--yes", code=1)
    assert f"The bot is stopped, but {name} has not confirmed" in bots.type("status")
    eventually("a warning", lambda: f"{name} has not confirmed the stop" in bots.type("doctor", code=1), every=1)
    bots.kill_host(1)
    bots.kill_host(0)
    bots.start_host(0)
    for command in ("status", "shards"):
        eventually("it shows without a majority", lambda command=command: "The bot is stopped" in bots.type(command))
    bots.start_host(1)
    bots.start_host(2)
    bots.type("stop", "--yes")
    assert bots.processes() == []
    bots.resume()
    bots.type("doctor")
