"""Where a guild is, why a cluster failed and what it runs, asked at another node than the program's."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import requests
from playwright.sync_api import expect

import shards
from mesh import Mesh
from pages import View
from planes import Node, agent_binary, clean_environment
from waiting import eventually

# The last id of shard 0. As a JavaScript number it would be rounded into shard 1.
GUILD = str((300_000_000_001 << 22) - 1)
PROGRAM = r'''
import json, os, pathlib, socket, time
shard = int(os.environ["SHARD_ID"])
print("\x1b[2J<b>private\u202e", os.environ["SECRET_KEY"], flush=True)
if os.path.exists("broken"):
    time.sleep(2)
    raise RuntimeError("no database")
channel = socket.socket(socket.AF_UNIX)
channel.connect(os.environ["ROLLCALL_CHANNEL"])
for message in {"type": "hello"}, {"type": "state", "shard": shard, "state": "connected"}:
    channel.sendall(json.dumps(message).encode() + b"\n")
pathlib.Path(f"pid-{shard}").write_text(str(os.getpid()))
time.sleep(600)
'''
SECRET = "the-secret-of-the-shards"


def said(node: Node, pattern: str, *command: str) -> str:
    def probe() -> str:
        text = shards.operate(node, *command).stdout
        return text if re.search(pattern, text) else ""
    return str(eventually(f"{command} says {pattern}", probe, within=45, every=0.3))


@pytest.fixture
def mesh(new_mesh: Callable[..., Mesh], tmp_path: Path) -> Iterator[Mesh]:
    """The programs run at the first node. The second joins later, or `exec` would wait for its host to take a share."""
    made = new_mesh(max_shards=2, max_concurrency=16, shard_secret=SECRET, region="asia", read_token="only-for-reading")
    made.grow(1)
    variables = {"ROLLCALL_URL": made.nodes[0].url, "SECRET_KEY": SECRET, "ROLLCALL_VERSION": "v41",
                 "ROLLCALL_INSTANCE": uuid.uuid4().hex[:8]}
    command = [str(agent_binary()), "exec", "--processes", "auto", "--restart=always", "--", sys.executable, "-c", PROGRAM]
    process = subprocess.Popen(command, env=clean_environment(variables), cwd=tmp_path)
    try:
        said(made.nodes[0], "All 2 shards are connected", "shards")
        said(made.grow(1).nodes[1], r"(?s)All 2 shards are connected.*#1 +up.*#2 +up", "shards")
        yield made
    finally:
        process.terminate()
        process.wait(60)


def crash(directory: Path) -> None:
    os.kill(int((directory / "pid-0").read_text()), signal.SIGKILL)


def test_one_command_or_click_answers_each_question(mesh: Mesh, open_view: Callable[..., View], tmp_path: Path) -> None:
    node = mesh.nodes[1]
    name = f"asia #{node.numbers()['shard-0'][1]}"
    place = f"Guild {GUILD} is up: shard 0, cluster {name}, node node-0."
    said(node, place, "shards", "--guild", GUILD)
    said(node, "No failure", "shards", "--why", name)
    for mistake in ["--why", "asia"], ["--guild", "abc"], ["--guild", str(1 << 64)], ["--guild", GUILD, "--free"]:
        assert shards.operate(node, "shards", *mistake).returncode == 2
    since = node.native("/v1/cluster?identity=shard-0")["program"]["version_since"]

    crash(tmp_path)
    table = said(node, rf"(?s)RESTARTS.*{name} +up +0 +node-0 +v41 +\d+ \w+ +signal SIGKILL", "shards")
    assert "{" not in table and node.native("/v1/cluster?identity=shard-0")["program"]["version_since"] == since
    why = said(node, "active +node-0 +v41 +signal SIGKILL", "shards", "--why", name)
    assert "<b>private<U+202E>" in why and "\x1b" not in why
    assert "private" not in said(node, f"Cluster {name} at node-0 failed: signal SIGKILL", "events")
    for token, status in ("only-for-reading", 403), (SECRET, 401):
        assert requests.get(f"{node.url}/v1/failure?cluster=shard-0&token={token}", timeout=30).status_code == status

    view = open_view(node, "#/shards")
    view.page.locator("#find").fill(GUILD)
    expect(view.page.locator("#guild")).to_have_text(place, timeout=30_000)
    view.sees("v41 for")
    assert view.accessibility() == []
    view.follow("signal SIGKILL")
    expect(view.page.locator("#output")).to_contain_text("<b>private<U+202E>", timeout=30_000)
    assert view.accessibility() == []
    open_view(node, "#/cluster/shard-0", token="only-for-reading").sees("need the operator's token")
    assert SECRET not in why


@pytest.mark.long
def test_a_failed_deploy_and_its_crash_loop_lead_to_the_traceback(mesh: Mesh, tmp_path: Path) -> None:
    node = mesh.nodes[1]
    (tmp_path / "broken").touch()
    command = [str(agent_binary()), "restart", "--shard=0", "--force", "--timeout=15", f"--state-dir={node.state_dir}"]
    done = subprocess.run(command, env=clean_environment(), capture_output=True, text=True, timeout=120)
    assert "Stopped after" in done.stderr, done.stderr
    advice = r"asia #\d failed at node-0 \(exit code 1\). Its last lines: member-agent shards --why 'asia #\d'"
    said(node, f"The last restart failed. {advice}", "doctor")
    said(node, rf"(?m)^   .*{advice}", "doctor")
    said(node, "RuntimeError: no database", "shards", "--why", "shard-0")
    said(node, r"is down: shard 0, cluster asia #\d, node node-0", "shards", "--guild", GUILD)
    assert "held" not in said(node, "1 of 2 shards is restarting", "shards")


@pytest.mark.long
def test_a_crash_while_no_node_ran_is_in_the_history(mesh: Mesh, tmp_path: Path) -> None:
    said(mesh.nodes[0], "Shard 1 went to", "events", "--shard=1")
    crashed, spared = (f"asia #{mesh.nodes[0].numbers()[f'shard-{shard}'][1]}" for shard in range(2))
    for node in reversed(mesh.nodes):
        node.terminate()
    (tmp_path / "broken").touch()
    crash(tmp_path)
    # A shorter gap counts as a change of coordinator.
    time.sleep(21)
    mesh.launch()
    said(mesh.nodes[1], "at node-0 failed: signal SIGKILL", "events")
    assert f"{spared} was offline: no node" not in said(mesh.nodes[1], f"{crashed} was offline: no node ran", "events")
    mesh.nodes[0].kill()
    said(mesh.nodes[1], "(?s)SIGKILL.*Node node-0 got the last lines, but does not answer", "shards", "--why", "shard-0")
