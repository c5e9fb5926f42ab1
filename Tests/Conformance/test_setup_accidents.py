"""Hosts that `init` set up lose their state, fail to join, or need other settings. Each test does what it is told."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from mesh import keygen
from networks import CutMesh, available
from planes import AgentPlane, agent_binary, clean_environment
from test_setup import code_in
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not available(), reason="needs root and network namespaces")

PATIENCE = 4
"""Seconds after which a node would have founded a mesh."""

SYSTEMCTL = """#!/bin/sh
cd "$(dirname "$0")" && echo "$*" >request.new && mv request.new request
while [ -e request ]; do sleep 0.05; done
"""

FORMER_CONFIGURATION = """{
  "gossip" : "0.0.0.0:9189",
  "group_key_file" : "DIRECTORY/group.key",
  "http" : "0.0.0.0:9190",
  "join" : [
    "ADDRESS:9189"
  ],
  "region" : "default",
  "token_file" : "DIRECTORY/token"
}
"""
"""As `init` of 0.4.0 writes it on the first host."""


class Host(AgentPlane):
    """A node that runs with what `init` wrote. With `has_service`, `init` finds a unit, and this class acts as systemd."""

    def __init__(self, number: int, mesh: CutMesh) -> None:
        super().__init__(f"node-{number}", mesh.directory / f"host-{number}", {})
        self.prefix = ["ip", "netns", "exec", mesh.space(number)]
        self.files = self.directory / "etc"
        self.host, self.port = f"10.214.{mesh.net}.{4 * number + 2}", 9190
        self.gossip_host = f"10.213.{mesh.net}.{number + 1}"
        self.has_service = False

    @property
    def token(self) -> str:
        return (self.files / "token").read_text().strip()

    def command(self) -> list[str]:
        return [*self.prefix, str(agent_binary()), "run", "--config", str(self.files / "rollcall.json"), *self.arguments]

    def environment(self) -> dict[str, str]:
        return clean_environment({"ROLLCALL_NAME": self.name, "ROLLCALL_READ_LIMIT": "0", "ROLLCALL_PROFILE": "local",
                                  "ROLLCALL_STATE_DIR": str(self.state_dir),
                                  "PATH": f"{self.directory}:{os.environ['PATH']}"})

    def run(self, *arguments: str, typed: str = "", code: int | None = 0) -> str:
        line = [str(agent_binary()), *arguments]
        if self.has_service:
            (self.directory / "systemctl").write_text(SYSTEMCTL)
            (self.directory / "systemctl").chmod(0o755)
            script = """mount -t tmpfs run /run; mkdir -p /run/systemd/system /run/etc/systemd/system
                touch /run/etc/systemd/system/rollcall.service
                mount -t overlay -o lowerdir=/run/etc:/etc etc /etc; exec "$@" """
            line = ["unshare", "--mount", "sh", "-ec", script, "sh", *line]
        # In a session of its own there is no terminal, so it asks nothing.
        with subprocess.Popen([*self.prefix, *line], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, env=self.environment(), start_new_session=True) as process:
            try:
                process.stdin.write(typed + "\n")
                process.stdin.close()
                eventually("the command has ended", lambda: self.serve() or process.poll() is not None, within=60)
            finally:
                process.kill()
            said = process.stdout.read()
        assert code in (None, process.returncode), said
        return said

    def serve(self) -> None:
        request = self.directory / "request"
        if not request.exists():
            return
        words = request.read_text().split()
        if "restart" in words and self.is_running:
            self.terminate()
        if {"restart", "--now"} & set(words) and not self.is_running:
            self.launch()
        request.unlink()

    def init(self, *arguments: str, typed: str = "", code: int = 0) -> str:
        own = [] if self.has_service else ["--no-start"]
        return self.run("init", "--directory", str(self.files), "--state-dir", str(self.state_dir), *own, *arguments,
                        typed=typed, code=code)

    def lose_state(self) -> Path:
        self.terminate()
        return self.state_dir.rename(self.directory / "state.old")

    def command_of_doctor(self) -> list[str]:
        """The command that `doctor` gives for a new mesh."""
        [remedy] = [it["remedy"] for it in json.loads(self.run("doctor", "--json", code=None))["problems"]
                    if "no state of it" in it["remedy"]]
        return shlex.split(re.findall(r"has that mesh, run `?(.*?)`?, and restart the node", remedy)[0])


@pytest.fixture
def hosts(tmp_path):
    mesh = CutMesh(tmp_path).wire(3)
    mesh.nodes = [Host(number, mesh) for number in range(3)]
    for number in range(3):
        mesh._ip("-n", mesh.space(number), "route", "add", "default", "dev", "gossip")
    yield mesh
    print(mesh.logs())
    mesh.close()


def number(node: AgentPlane, identity: str) -> int:
    return eventually(f"{identity} has a number", lambda: node.register(identity, "asia").json()["number"], within=20)


def founds_nothing(node: AgentPlane) -> None:
    throughout("it founds no mesh", lambda: node.status()["lineage"] is None, seconds=PATIENCE)


def set_up(hosts: CutMesh) -> None:
    first, *others = hosts.nodes
    first.init()
    first.start()
    eventually("it founded the voters", lambda: first.status()["is_voter"])
    code = code_in(first.init())
    for node in others:
        node.init("--join", typed=code)
        node.start()
    for node in others:
        eventually("it has joined", lambda node=node: node.status()["lineage"])
        node.init("--join", typed=code)
    hosts.wait_voters(3)


@pytest.mark.long
def test_the_first_host_follows_the_advice_for_damaged_state(hosts):
    set_up(hosts)
    first, second, _ = hosts.nodes
    assert number(first, "old") == 1
    former = first.status()["node_id"]
    hosts.everywhere("it votes", lambda node: node.status()["is_voter"])
    hosts.cut(0)
    first.lose_state()
    founds_nothing(first.start())
    hosts.heal()
    eventually("it has joined", lambda: first.status()["lineage"] == second.status()["lineage"], within=20)
    eventually("the old node is forgotten", lambda: second.run("forget", former), within=20, every=0.5)
    second.run("admit", first.name)
    eventually("it votes again", lambda: first.status()["is_voter"], within=40)
    assert number(first, "new") == 2 and first.numbers()["old"] == ("asia", 1)
    assert "nothing was changed" in first.init("--new-mesh", "--yes", code=1)


def test_a_first_host_without_join_finds_its_mesh_again_or_founds_one_when_told(new_mesh):
    mesh = new_mesh().grow(3)
    mesh.wait_voters(3)
    first, *others = mesh.nodes
    lineage = first.status()["lineage"]
    note = Path(f"{first.state_dir}.mesh/peers")
    eventually("it has noted its mesh", note.exists)

    def restart_without_state(name: str) -> None:
        first.kill()
        first.state_dir.rename(first.directory / name)
        first.start()

    restart_without_state("first")
    assert eventually("it has a mesh", lambda: first.status()["lineage"]) == lineage
    for node in others:
        node.kill()
    restart_without_state("second")
    founds_nothing(first)
    assert f"rm {note}" in first.get("/v1/overview").text
    note.unlink()
    first.kill()
    assert number(first.start(), "a") == 1


@pytest.mark.long
@pytest.mark.parametrize("release", ["this", "0.4.0"])
def test_a_single_host_waits_for_its_state_or_for_the_word_to_begin_anew(hosts, release):
    host = hosts.nodes[0]
    if release == "this":
        host.has_service = True
        host.init()
    else:
        host.files.mkdir()
        (host.files / "group.key").write_text(keygen())
        (host.files / "token").write_text("t" * 16)
        text = FORMER_CONFIGURATION.replace("DIRECTORY", str(host.files)).replace("ADDRESS", host.gossip_host)
        (host.files / "rollcall.json").write_text(text)
        # That release founded the mesh without this flag.
        host.arguments = ["--bootstrap-expect", "1"]
        host.start()
        host.arguments = []
    assert number(host, "old") == 1
    old = host.lose_state()
    founds_nothing(host.start())

    host.terminate()
    empty = host.state_dir.rename(host.directory / "empty")
    old.rename(host.state_dir)
    assert number(host.start(), "new") == 2

    host.lose_state()
    empty.rename(host.state_dir)
    program, *arguments = eventually("doctor has advice", host.start().command_of_doctor, within=20, every=0.5)
    assert program == "member-agent"
    assert "Nothing was changed" in host.run(*arguments, typed="no", code=1)
    host.run(*arguments, typed="yes")
    host.terminate()
    assert number(host.start(), "new") == 1


@pytest.mark.long
def test_a_host_without_state_joins_its_recovered_mesh_with_a_new_code(hosts):
    first, second, _ = hosts.nodes
    first.has_service = second.has_service = True
    second.init("--join", typed=code_in(first.init()))
    assert number(second, "a") == 1
    first.lose_state()
    second.terminate()
    second.run("recover-voters", "--yes")
    second.start()
    eventually("it votes", lambda: second.status()["is_voter"])
    first.start()
    eventually("doctor has advice", lambda: "init --join" in first.get("/v1/overview").text, within=20)
    first.init("--join", typed=code_in(second.init()))
    assert number(first, "b") == 2 and first.numbers()["a"] == ("asia", 1)


@pytest.mark.long
def test_a_join_that_fails_says_so_and_takes_a_fresh_code(hosts):
    gone, first, host = hosts.nodes
    first.has_service = host.has_service = True
    said = host.init("--join", typed=code_in(gone.init()), code=1)
    assert "has not joined the mesh" in said and gone.gossip_host in said and "To add a host" not in said
    first.init()
    assert number(first, "a") == 1
    assert "To add a host" in host.init("--join", typed=code_in(first.init()))
    assert number(host, "b") == 2
    assert [member["admitted"] for member in first.native("/v1/members")] == [True, True]
    assert "set up already" in host.init("--join", typed=code_in(gone.init()), code=1)


@pytest.mark.long
def test_the_code_passes_on_what_bots_do_without_a_majority(hosts):
    first, second, _ = hosts.nodes
    first.has_service = second.has_service = True
    second.init("--join", typed=code_in(first.init()))
    assert [node.status()["without_majority"] for node in (first, second)] == ["witness", "witness"]
    assert "The other hosts need the same" in first.init("--without-majority", "stop")
    assert "Changed without_majority in" in second.init("--join", typed=code_in(first.init()))
    assert [node.status()["without_majority"] for node in (first, second)] == ["stop", "stop"]


@pytest.mark.long
def test_a_mesh_without_shards_gets_them_and_a_webhook(hosts):
    set_up(hosts)
    first, *others = hosts.nodes
    assert number(first, "a") == 1
    for node in hosts.nodes:
        node.has_service = True
    before = (first.files / "rollcall.json").read_bytes()
    for wrong in (["--max-shards", "0"], ["--failover", "slow"], ["--without-majority", "go"], ["--region", ""],
                  ["--webhook"]):
        first.init(*wrong, typed="no URL", code=2)
    assert (first.files / "rollcall.json").read_bytes() == before

    assert "Changed advertise, join, region" in others[0].init("--address", others[0].host, "--region", "asia", "--no-start")
    assert "Changed advertise in" in others[0].init("--address", others[0].gossip_host)
    assert others[0].status()["region"] == "asia"

    hook = "http://127.0.0.1:9190/api/webhooks/1/secret"
    said = first.init("--max-shards", "2", "--webhook", typed=hook)
    assert "init --join` with the code below" in said and hook not in said
    for node in others:
        assert "Changed max_shards, discord_webhook_url_file" in node.init("--join", typed=code_in(said))
        assert (node.files / "discord-webhook.url").read_text() == hook + "\n"
    [secret] = re.findall(r"ARGUS_FLEET_TOKEN=(\S+)", said)
    shards = {eventually("a bot gets a shard", lambda node=node: [
        node.get("/connect", headers={"Authorization": secret}).json()["shard_id"]], within=40, every=0.5)[0]
        for node in others}
    assert shards == {0, 1} and number(first, "b") == 2
