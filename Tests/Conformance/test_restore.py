"""State that was restored, damaged or replaced. Each test does what the node says, and must keep its numbers."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import sqlite3
import subprocess
import tempfile
from contextlib import closing
from pathlib import Path

import pytest

from planes import agent_binary
from shards import operate, stopped
from waiting import eventually, throughout


def number(node, identity: str) -> int:
    return eventually(f"{identity} has a number", lambda: node.register(identity, "asia").json()["number"], within=30)


def remedy(node, what: str) -> str:
    def find() -> str | None:
        problems = json.loads(operate(node, "doctor", "--json").stdout)["problems"]
        return next((it["remedy"] for it in problems if what in it["what"]), None)
    return eventually(f"doctor says: {what}", find, within=60, every=0.5)


def is_healthy(node) -> bool:
    """No bot sends heartbeats in these tests, so clusters may be down."""
    return all(it["severity"] == "notice" or it["kind"] == "cluster down" for it in node.native("/v1/overview")["problems"])


def is_ready(node) -> bool:
    return node.get("/readyz/joined").status_code == 200


def refusal(node) -> str:
    assert node.launch().process.wait(60) == 1
    return node.log.read_text().splitlines()[-1]


def check_whole(mesh, numbers: dict) -> None:
    mesh.everywhere("it votes", lambda node: node.status()["is_voter"] and is_ready(node), within=90)
    mesh.same_everywhere("the numbers are kept", lambda node: node.numbers(), numbers)
    mesh.everywhere("nothing is wrong", is_healthy, within=60)


def recover(mesh, advice: str):
    """Recovers the voters at the node that the advice names, and returns that node."""
    [name] = re.findall(r"stop all nodes. On (\S+), run member-agent recover-voters", advice)
    [first] = [node for node in mesh.nodes if node.name == name]
    for node in mesh.nodes:
        node.terminate()
    done = stopped(first, "recover-voters", answer="recover\n")
    [adopt] = re.findall(r"member-agent (adopt \w+)", done.stdout)
    first.start()
    for node in mesh.nodes:
        if node is not first:
            assert stopped(node, *adopt.split(), answer="yes\n").returncode == 0
            node.start()
    return first


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize("accident", ["chown 0 node.key state.sqlite", "chown -R 0 .", "chown 0 lock", "chmod o+w ."])
def test_the_advice_for_wrong_permissions_keeps_the_numbers(new_mesh, accident):
    with tempfile.TemporaryDirectory(suffix=" it's") as folder:
        os.chown(folder, 10001, -1)
        node = new_mesh().add(start=False, key_file=None)
        node.state_dir = Path(folder) / "state"
        # The user may have no access to the checkout.
        program = shutil.copy(agent_binary(), folder)
        arguments = node.command()[1:]
        node.command = lambda: ["setpriv", "--reuid=10001", "--regid=10001", "--clear-groups", program, *arguments]
        assert number(node.start(), "a") == 1
        node.terminate()
        subprocess.run(accident.split(), cwd=node.state_dir, check=True)
        error = refusal(node)
        assert "such as" not in error
        [command] = re.findall(r"`(ch[^`]+)`", error)
        subprocess.run(shlex.split(command), check=True)
        assert number(node.start(), "b") == 2
        node.kill()


@pytest.mark.long
def test_a_mesh_restored_from_backups_taken_in_turn_is_recovered_as_doctor_says(voters, tmp_path):
    for place, node in enumerate(voters.nodes):
        node.terminate()
        shutil.copytree(node.state_dir, tmp_path / node.name)
        node.start()
        voters.everywhere("it votes", lambda it: it.status()["is_voter"])
        if node is voters.nodes[-1]:
            break
        # Each fleet has a proposer of its own. So each voter hears the votes of the others.
        for fleet in range(12):
            eventually("it has a number", lambda f=fleet, p=place, n=node: n.register(f"{p}-{f}", f"f{f}").json()["number"])
        voters.everywhere("all numbers are here", lambda it, p=place: len(it.numbers()) == 12 * (p + 1))
    numbers = voters.nodes[0].numbers()
    for node in voters.nodes:
        node.kill()
        shutil.rmtree(node.state_dir)
        shutil.copytree(tmp_path / node.name, node.state_dir)
    voters.launch()

    [advice] = {remedy(node, "1 of 3 voters can vote") for node in voters.nodes}
    assert not any(map(is_ready, voters.nodes))
    first = recover(voters, advice)
    check_whole(voters, numbers)
    assert eventually("numbers go on", lambda: first.register("new", "f0").json()["number"]) == 3


@pytest.mark.long
def test_a_damaged_list_of_numbers_is_written_anew_as_doctor_says(voters):
    assert [number(voters.nodes[0], identity) for identity in ("one", "two", "six")] == [1, 2, 3]
    voters.everywhere("all numbers are here", lambda node: len(node.numbers()) == 3)
    numbers = voters.nodes[0].numbers()
    for node in voters.nodes:
        node.terminate()
    for node in voters.nodes:
        # Old copies can leave slots of two histories. In this one, the third slot repeats the first cluster.
        with closing(sqlite3.connect(node.state_dir / "state.sqlite")) as state, state:
            for key, value in state.execute("SELECT key, value FROM voting").fetchall():
                if value.endswith(b"\x03six"):
                    state.execute("UPDATE voting SET value = ? WHERE key = ?", (value[:-3] + b"one", key))
    voters.launch()
    asked = voters.nodes[-1]
    assert asked.register("new", "asia").json()["number"] is None

    recover(voters, remedy(asked, "The list of numbers is damaged"))
    assert number(asked, "new") == 4
    check_whole(voters, numbers | {"new": ("asia", 4)})


@pytest.mark.long
def test_a_damaged_voter_of_a_closed_mesh_is_not_ready_until_it_votes_again(voters):
    first, _, last = voters.nodes
    assert operate(first, "admit").returncode == 0
    assert number(last, "a") == 1
    voters.everywhere("it is ready", lambda node: is_ready(node) and node.numbers())
    last.terminate()
    (last.state_dir / "state.sqlite").write_bytes(b"damaged" * 1000)
    assert "If a majority of the voters runs on other hosts, rename the state directory" in refusal(last)
    last.state_dir.rename(last.directory / "damaged")
    last.start()

    advice = remedy(first, "Only 2 living nodes can be voters")
    throughout("only it is not ready", lambda: list(map(is_ready, voters.nodes)) == [True, True, False], seconds=6)
    assert last.get("/readyz").status_code == 200
    assert "a voter is missing" in last.get("/readyz/joined").text
    commands = re.findall(r"member-agent (\w+ node-\d)", advice)
    assert len(commands) == 2
    for command in commands:
        done = operate(first, *command.split())
        assert done.returncode == 0, done.stderr
    assert number(last, "a") == 1
    check_whole(voters, {"a": ("asia", 1)})
