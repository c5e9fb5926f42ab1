"""The pages during a failover and a deploy, with three nodes and a real `exec` at each."""

import re
import subprocess
import sys
import uuid
from contextlib import ExitStack

import pytest
from playwright.sync_api import expect

import shards
from holders import begin, wait_up
from planes import agent_binary, clean_environment
from test_host_picture import host

pytestmark = pytest.mark.long

# It does not connect while the file "hold" exists, so that the page has time to show each step.
PROGRAM = r'''
import json, os, socket, time
shard = int(os.environ["SHARD_ID"])
channel = socket.socket(socket.AF_UNIX)
channel.connect(os.environ["ROLLCALL_CHANNEL"])
def send(kind, **fields): channel.sendall(json.dumps({"type": kind, **fields}).encode() + b"\n")
send("hello", gate=True)
while os.path.exists("hold"):
    time.sleep(0.1)
send("state", state="connected")
send("figures", shards=[{"id": shard, "guilds": 10, "latency": 0.05}])
send("loading", guilds=0)
for order in map(json.loads, channel.makefile()):
    if order["type"] == "switch":
        send("switched", **{"from": int(time.time() * 1000)})
    elif order["type"] == "finish":
        send("finished")
'''
FORMER_WORDS = re.compile(r"spare|ha(s|ve) (a|no) bot|voter may fail|Version\s*exec|held by", re.IGNORECASE)


@pytest.fixture
def hosts(new_mesh, tmp_path):
    """Each node with its `exec`."""
    mesh = new_mesh(max_shards=3, max_concurrency=16, shard_secret=shards.SECRET, region="asia", failover="fast").grow(3)
    mesh.wait_voters(3, within=90)
    (tmp_path / ".env").write_text("ROLLCALL_VERSION=v1\n")
    command = [agent_binary(), "exec", "--processes=auto", "--restart=always", "--env-file=.env",
               "--", sys.executable, "-c", PROGRAM]
    with ExitStack() as ending:
        made = []
        for node in mesh.nodes:
            variables = {"ROLLCALL_URL": node.url, "SECRET_KEY": shards.SECRET, "ROLLCALL_INSTANCE": uuid.uuid4().hex[:8]}
            runner = ending.enter_context(subprocess.Popen(command, env=clean_environment(variables), cwd=tmp_path))
            ending.callback(runner.kill)
            made.append((node, runner))
        wait_up(mesh.nodes[0])
        yield made


def test_a_failover_is_one_story_and_a_move_in_the_picture(hosts, open_view, tmp_path):
    (here, _), _, (victim, runner) = hosts
    view = open_view(here)
    page = view.page
    expect(page.locator(".tile.up b")).to_have_text([re.compile(r"asia #\d")] * 3)
    name = host(view, victim.name).locator(".tile b").inner_text()
    fleet = open_view(here, "#/fleet/asia")
    (tmp_path / "hold").touch()
    victim.kill()
    runner.kill()

    expect(host(view, victim.name)).to_contain_text(
        re.compile(rf"not answering{name}\s+moving to node-[01]"), timeout=120_000)
    expect(page.locator(".tile.active.pending")).to_have_text(f"{name} arriving from {victim.name}")
    expect(page.locator(".health .legend li")).to_have_text(["2 clusters up", "1 moving"])
    expect(page.locator(".problems > li", has_text=name).locator(".verdict")).to_have_text(
        ["Wait: Rollcall is repairing this"])
    expect(fleet.row(name)).to_contain_text("moving")
    assert not FORMER_WORDS.search(page.locator("main").inner_text())

    (tmp_path / "hold").unlink()
    expect(page.locator(".host.up .tile.up")).to_have_count(3)
    expect(view.heading).to_contain_text("The bot is up")
    view.follow("History")
    story = page.locator(".incidents > li").first
    expect(story).to_contain_text(victim.name)
    expect(story).to_contain_text(name)
    expect(story).not_to_contain_text("Shard")


def test_a_deploy_shows_standbys_and_then_the_new_version(hosts, open_view, tmp_path):
    here, _ = hosts[0]
    view = open_view(here)
    page = view.page
    expect(page.locator(".tile .version")).to_have_text(["v1"] * 3)
    (tmp_path / "hold").touch()
    (tmp_path / ".env").write_text("ROLLCALL_VERSION=v2\n")
    begin(here, "/v1/shards/default/restart?all=true&soak=1s")
    expect(page.locator(".tile.standby").first).to_have_text(re.compile(r"asia #\d\s+standby, loading"))
    expect(page.locator(".tile.up")).to_have_count(3)
    assert not FORMER_WORDS.search(page.locator("main").inner_text())

    (tmp_path / "hold").unlink()
    expect(page.locator(".tile .version")).to_have_text(["v2"] * 3, timeout=180_000)
    expect(page.locator(".tile.standby")).to_have_count(0)
    page.locator(".tile a").first.click()
    expect(view.heading).to_have_text(re.compile(r"asia #\d up"))
    expect(page.locator(".process .card")).to_contain_text([re.compile(it) for it in (
        r"Hostnode-\d", "Versionv2", r"Memory\d+ MiB", r"Processor time\d+ %", "Loop delay\u2013unknown")])
    expect(page.locator("ul.shards, .leases")).to_have_count(0)
    assert not FORMER_WORDS.search(page.locator("main").inner_text())
    assert view.accessibility() == []
