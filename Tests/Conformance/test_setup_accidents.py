"""Hosts that `init` set up lose their state, fail to join, or need other settings. Each test does what it is told."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from mesh import keygen
from networks import CutMesh, available
from planes import Node
from set_up import await_init, code_in
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not available(), reason="needs root and network namespaces")

PATIENCE = 4
"""Seconds after which a node would have founded a mesh."""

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


@pytest.fixture
def hosts(new_cut_network):
    return await_init(new_cut_network(3))


def number(node: Node, identity: str) -> int:
    return eventually(f"{identity} has a number", lambda: node.register(identity, "asia").json()["number"], within=20)


def founds_nothing(node: Node) -> None:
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
