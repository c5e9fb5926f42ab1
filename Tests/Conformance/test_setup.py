"""From nothing to a fleet, by `member-agent init` alone, on three hosts in network namespaces."""

from __future__ import annotations

import base64
import json
import re
import shutil
import subprocess

import pytest

from argus_clients import Bot
from networks import available
from planes import agent_binary, clean_environment
from set_up import SetUpNode, await_init, code_in
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not available(), reason="needs root and network namespaces")


@pytest.fixture
def hosts(new_cut_network):
    mesh = await_init(new_cut_network(3))
    for node in mesh.nodes:
        del node.variables["ROLLCALL_PROFILE"]  # These tests run with the timings that `init` chooses.
    return mesh


def test_three_hosts(hosts, stage):
    first, *others = hosts.nodes
    said = first.init("--region", "asia")
    code = code_in(said)
    for node in others:
        node.init("--join", typed=code)
    assert all(node.token == first.token for node in others)
    hosts.launch()
    hosts.wait_voters(3)
    variables = dict(re.findall(r"^  (ARGUS_\w+)=(.*)$", said, re.MULTILINE))
    assert variables == {
        "ARGUS_FLEET_URL": "http://127.0.0.1:9190", "ARGUS_FLEET_GROUP": "asia",
        "ARGUS_FLEET_TOKEN": (others[0].files / "worker.token").read_text().strip()}
    [reader] = re.findall(r"/\?token=(\S+)", said)
    assert others[0].get("/metrics", token=reader).status_code == 200
    assert [others[0].post("/v1/leave", {}, token=it).status_code for it in (variables["ARGUS_FLEET_TOKEN"], reader)] == [
        401, 403]
    bot = Bot(stage, first, "bot-1", variables["ARGUS_FLEET_GROUP"], token=variables["ARGUS_FLEET_TOKEN"]).start()
    hosts.everywhere("the bot has its number", lambda node: node.numbers().get("bot-1") == ("asia", 1))
    del bot

    # No host changes its mesh by mistake.
    stranger = SetUpNode(0, hosts)
    stranger.files, stranger.state_dir = hosts.directory / "elsewhere", hosts.directory / "other-state"
    other = code_in(stranger.init())
    first.configure(state_dir=str(first.state_dir))
    for wrong, reason in ((other, "set up already"), (code, "not from a voter")):
        assert reason in first.run("init", "--join", "--directory", str(first.files), typed=wrong, code=1)

    assert "now names the mesh" in first.init()
    assert json.loads((first.files / "rollcall.json").read_text())["lineage"] == first.status()["lineage"]

    # Once more changes nothing, and shows the code again.
    before = (first.files / "rollcall.json").read_bytes()
    again = first.init()
    assert "Its files were not changed" in again and code_in(again) == code_in(first.init())
    assert (first.files / "rollcall.json").read_bytes() == before


def test_the_join_code_keeps_its_invitation_while_the_voters_change(hosts):
    first, *others = hosts.nodes
    code = code_in(first.init())
    first.start()
    eventually("it founded the voters", lambda: first.status()["is_voter"])
    for node in others:
        node.init("--join", typed=code)
        node.launch()
    # At a node that is alone, `init` would close the mesh.
    eventually("it is not alone", lambda: sum(first.status()["members"].values()) > 1)
    invitations = set()

    def votes_among_three() -> bool:
        invitations.add(json.loads(base64.b64decode(code_in(first.init()))[4:]).get("invitation"))
        status = first.status()
        return len(status["voters"]) == 3 and status["is_voter"]
    eventually("the voters have changed", votes_among_three, within=30)
    assert len(invitations) == 1 and None not in invitations


def test_only_hosts_with_a_join_code_become_voters(hosts):
    first, *others = hosts.nodes
    first.init("--region", "asia")
    first.start()
    eventually("it founded the voters", lambda: first.status()["is_voter"])
    code = code_in(first.init())
    for node in others:
        node.init("--join", typed=code)
        assert json.loads((node.files / "rollcall.json").read_text())["lineage"] == first.status()["lineage"]
        node.start()
    eventually("all are there", lambda: len(first.members()) == 3)
    throughout("nobody else votes", lambda: first.status()["voters"] == [first.name], seconds=15)
    for node in others:
        assert "can become a voter now" in node.init("--join", typed=code)
    hosts.wait_voters(3)
    eventually("the second one votes", lambda: others[0].status()["is_voter"])
    # Each of them can invite further hosts now, and names the others, in case that the first host is gone.
    document = json.loads(base64.b64decode(code_in(others[0].init()))[4:])
    assert "invitation" in document and len(document["join"]) == 3

    # The first host lost everything, and comes back as a new one.
    first.kill()
    shutil.rmtree(first.directory)
    first.init("--join", typed=code_in(others[0].init()))
    first.start()
    eventually("it has joined", lambda: first.status()["lineage"] == others[0].status()["lineage"])


def test_wrong_code(hosts):
    node = hosts.nodes[0]
    line = [*node.prefix, str(agent_binary()), "init", "--join", "--directory", str(node.files), "--no-start"]
    done = subprocess.run(line, input="hello\n", capture_output=True, text=True, timeout=20, env=clean_environment())
    assert done.returncode == 1
    assert "Copy the whole line" in done.stderr
    assert not node.files.exists()
