"""The demo, which newcomers start first."""

from __future__ import annotations

import contextlib
import os
import pty
import re
import signal
import socket
import subprocess
import termios
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import requests

from planes import agent_binary, clean_environment, free_port
from waiting import BUSY, eventually

HOSTS = {"tokyo", "paris", "ohio"}


class Demo:
    """A demo whose user has settings that would break it if it read them."""

    def __init__(self, directory: Path, stdin: int, port: int) -> None:
        self.directory = directory
        self.said = directory / "said"
        self.menus = 0
        own = str(directory / "users-own")
        names = ("HOME", "XDG_STATE_HOME", "STATE_DIRECTORY", "ROLLCALL_STATE_DIR", "ROLLCALL_CONFIG", "ROLLCALL_TOKEN",
                 "ROLLCALL_VERSION", "DISCORD_TOKEN")
        with self.said.open("wb") as out:
            self.process = subprocess.Popen(
                [str(agent_binary()), "demo", "--http", f"127.0.0.1:{port}"], stdin=stdin, stdout=out,
                stderr=subprocess.STDOUT, bufsize=0,
                env=clean_environment({"TMPDIR": str(directory)} | dict.fromkeys(names, own)))

    @property
    def urls(self) -> list[str]:
        return re.findall(r"^  (http://127\.0\.0\.1:\d+)", self.said.read_text(), re.MULTILINE)

    def get(self, path: str, host: int = 0) -> Any:
        return requests.get(self.urls[host] + path, timeout=5 * BUSY).json()

    def await_menu(self) -> None:
        self.menus += 1
        eventually("the menu", lambda: self.said.read_text().count("Ctrl-C ends the demo") == self.menus, within=90)

    def send(self, letter: str) -> str:
        """Performs an action, and returns its output."""
        before = len(self.said.read_text())
        self.process.stdin.write(f"{letter}\n".encode())
        self.await_menu()
        return self.said.read_text()[before:]

    def expect(self, shards: int = 12, version: str = "1.0.0", hosts: set[str] = HOSTS, at: int = 0) -> None:
        def agree() -> bool:
            totals = self.get("/v1/fleets", at)["global"]
            [pool] = self.get("/v1/shards", at)["applications"]
            assert (totals["clusters_up"], totals["clusters_down"]) == (shards // 2 + 1, 0)
            assert totals["rollup"]["shards_up"] == pool["total_shards"] == shards
            assert totals["rollup"]["guilds"] == 12_000
            assert sorted(shard for cluster in pool["clusters"] for shard in cluster["shards"]) == list(range(shards))
            assert {(c["node"], c["version"]) for c in pool["clusters"]} == {(host, version) for host in hosts}
            return True

        eventually("the figures agree", agree, within=30, every=1)

    def expect_no_problem(self) -> None:
        [flags] = re.findall(r" (doctor --http .*)", self.said.read_text())
        command = [str(agent_binary()), *flags.split()]
        eventually("doctor finds no problem",
                   lambda: subprocess.run(command, env=clean_environment(), check=False, timeout=60).returncode == 0,
                   every=2)

    def descendants(self) -> list[bytes]:
        """Their environments, which all have the demo's TMPDIR."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                environment = (process / "environ").read_bytes()
                if f"TMPDIR={self.directory}\0".encode() in environment and int(process.name) != self.process.pid:
                    found.append(environment)
        return found

    def end(self, how: signal.Signals) -> None:
        self.process.send_signal(how)
        code = self.process.wait(15 * BUSY)
        if how == signal.SIGKILL:
            eventually("all processes end", lambda: not self.descendants())
        else:
            assert code == 0
            assert self.said.read_text().endswith("The demo has ended.\n")
        assert not self.descendants()
        assert [path.name for path in self.directory.iterdir()] == ["said"]


@contextlib.contextmanager
def running(directory: Path, stdin: int = subprocess.PIPE, port: int = 0) -> Iterator[Demo]:
    demo = Demo(directory, stdin, port)
    with demo.process:
        try:
            demo.await_menu()
            yield demo
        finally:
            demo.process.kill()
            print(demo.said.read_text())


@pytest.mark.basic
def test_the_demo_runs_a_healthy_bot_on_three_hosts_apart_from_the_users_settings(tmp_path):
    port = free_port()
    with running(tmp_path, subprocess.DEVNULL, port) as demo:
        assert demo.urls[0] == f"http://127.0.0.1:{port}"
        for host in range(3):
            demo.expect(at=host)
        demo.expect_no_problem()
        eventually("a host may fail", lambda: demo.get("/v1/status")["hosts_that_may_fail"] == 1)
        assert any(b"ROLLCALL_CHANNEL=" in environment for environment in demo.descendants())
        assert not any(b"users-own" in environment for environment in demo.descendants())
        demo.end(signal.SIGINT)


@pytest.mark.long
def test_a_host_is_killed_and_brought_back_twice(tmp_path):
    with running(tmp_path) as demo:
        for _ in range(2):
            assert "All shards are connected" in demo.send("k")
            demo.expect(hosts=HOSTS - {"ohio"})
            demo.send("k")
            demo.expect()
        demo.expect_no_problem()
        demo.end(signal.SIGTERM)


@pytest.mark.long
def test_deploys_and_resizes_can_be_repeated(tmp_path):
    with running(tmp_path) as demo:
        for version in ("1.1.0", "1.2.0"):
            assert "without a gap" in demo.send("d")
            demo.expect(version=version)
        for shards in (18, 24, 12):
            assert f"has {shards} shards" in demo.send("r")
            demo.expect(shards, "1.2.0")
        demo.expect_no_problem()
        demo.end(signal.SIGTERM)


@pytest.mark.long
def test_a_broken_version_is_turned_back_and_told_as_a_deploy(tmp_path: Path) -> None:
    with running(tmp_path) as demo:
        assert "The old process runs" in demo.send("b")
        demo.expect()

        def is_told() -> bool:
            overview = demo.get("/v1/overview", 1)
            assert [it["kind"] for it in overview["problems"] if it["severity"] != "notice"] == ["deploy"]
            deploys = [it["deploy"] for it in overview["actions"]]
            assert deploys == [{"clusters": 6, "replaced_clusters": 0, "version": "1.1.0"}]
            changes = {it.get("change") for it in demo.get("/v1/history")["events"]}
            return {"rejected", "returned", "version changed"} <= changes

        eventually("another node tells it", is_told, within=30, every=1)
        demo.send("d")
        demo.expect(version="1.2.0")
        [pool] = demo.get("/v1/shards")["applications"]
        assert {it["generation"] for it in pool["clusters"]} == {pool["deploy"]["generation"]} == {2}
        demo.expect_no_problem()
        demo.end(signal.SIGTERM)


@pytest.mark.long
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL], ids=lambda how: how.name)
def test_one_key_starts_a_deploy_and_an_end_during_it_restores_the_terminal(tmp_path, how):
    keyboard, terminal = pty.openpty()
    try:
        before = termios.tcgetattr(terminal)
        with running(tmp_path, terminal) as demo:
            assert termios.tcgetattr(terminal) != before
            os.write(keyboard, b"d")
            eventually("a standby", lambda: any(b"ROLLCALL_STANDBY=1" in found for found in demo.descendants()), within=30)
            demo.end(how)
        assert termios.tcgetattr(terminal) == before
    finally:
        os.close(keyboard)
        os.close(terminal)


@pytest.mark.long
def test_the_demo_avoids_a_port_that_is_in_use(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as taken, running(tmp_path, port=taken.getsockname()[1]) as demo:
        demo.expect()
        demo.end(signal.SIGTERM)
