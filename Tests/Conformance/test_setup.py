"""From nothing to a fleet, by `member-agent init` alone, on three hosts in network namespaces."""

from __future__ import annotations

import base64
import json
import re
import shutil
import subprocess

import pytest

from argus_clients import Bot
from networks import CutMesh, available
from planes import AgentPlane, agent_binary, clean_environment
from waiting import eventually, throughout

pytestmark = pytest.mark.skipif(not available(), reason="needs root and network namespaces")


class SetUpNode(AgentPlane):
    """A node that runs with what `init` wrote."""

    def __init__(self, number: int, mesh: CutMesh) -> None:
        super().__init__(f"node-{number}", mesh.directory / f"set-up-{number}", {})
        self.prefix = ["ip", "netns", "exec", mesh.space(number)]
        self.files = self.directory / "etc"
        self.host, self.port = f"10.214.{mesh.net}.{4 * number + 2}", 9190

    @property
    def token(self) -> str:
        return (self.files / "token").read_text().strip()

    def command(self) -> list[str]:
        return [*self.prefix, str(agent_binary()), "run", "--config", str(self.files / "rollcall.json")]

    def environment(self) -> dict[str, str]:
        # The hosts of this test share the name of the machine.
        return clean_environment({"ROLLCALL_NAME": self.name, "ROLLCALL_READ_LIMIT": "0"})

    def init(self, *arguments: str, code: str = "") -> str:
        line = [*self.prefix, str(agent_binary()), "init", "--directory", str(self.files), "--no-start", *arguments]
        # In a session of its own there is no terminal, so it asks nothing.
        done = subprocess.run(line, input=code, capture_output=True, text=True, timeout=20, start_new_session=True,
                              env=clean_environment())
        assert done.returncode == 0, done.stderr
        # Without a service, the node's state is in a directory of the test.
        file = self.files / "rollcall.json"
        file.write_text(json.dumps(json.loads(file.read_text()) | {"state_dir": str(self.state_dir)}))
        return done.stdout


@pytest.fixture
def hosts(tmp_path):
    mesh = CutMesh(tmp_path).wire(3)
    nodes = [SetUpNode(number, mesh) for number in range(3)]
    for number in range(3):
        mesh._ip("-n", mesh.space(number), "route", "add", "default", "dev", "gossip")
    mesh.nodes = nodes
    yield mesh
    mesh.close()


def code_in(said: str) -> str:
    [code] = re.findall(r"^  (\S{100,})$", said, re.MULTILINE)
    return code


def test_three_hosts(hosts, stage):
    first, *others = hosts.nodes
    said = first.init("--region", "asia")
    code = code_in(said)
    for node in others:
        node.init("--join", code=code + "\n")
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
    stranger.files = hosts.directory / "elsewhere"
    other = code_in(stranger.init())
    line = [*first.prefix, str(agent_binary()), "init", "--join", "--directory", str(first.files)]
    for wrong, reason in ((other, "set up already"), (code, "not from a voter")):
        refused = subprocess.run(line, input=wrong, capture_output=True, text=True, timeout=20, env=clean_environment())
        assert refused.returncode == 1 and reason in refused.stderr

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
        node.init("--join", code=code)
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
        node.init("--join", code=code)
        assert json.loads((node.files / "rollcall.json").read_text())["lineage"] == first.status()["lineage"]
        node.start()
    eventually("all are there", lambda: len(first.members()) == 3)
    throughout("nobody else votes", lambda: first.status()["voters"] == [first.name], seconds=15)
    for node in others:
        assert "can become a voter now" in node.init("--join", code=code)
    hosts.wait_voters(3)
    eventually("the second one votes", lambda: others[0].status()["is_voter"])
    # Each of them can invite further hosts now, and names the others, in case that the first host is gone.
    document = json.loads(base64.b64decode(code_in(others[0].init()))[4:])
    assert "invitation" in document and len(document["join"]) == 3

    # The first host lost everything, and comes back as a new one.
    first.kill()
    shutil.rmtree(first.directory)
    first.init("--join", code=code_in(others[0].init()))
    first.start()
    eventually("it has joined", lambda: first.status()["lineage"] == others[0].status()["lineage"])


def test_wrong_code(hosts):
    node = hosts.nodes[0]
    line = [*node.prefix, str(agent_binary()), "init", "--join", "--directory", str(node.files), "--no-start"]
    done = subprocess.run(line, input="hello\n", capture_output=True, text=True, timeout=20, env=clean_environment())
    assert done.returncode == 1
    assert "Copy the whole line" in done.stderr
    assert not node.files.exists()
