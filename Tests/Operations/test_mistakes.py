"""Mistakes with disks, clocks, keys and names. Each is named, with what to do."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

import shards
from company import BOT_LATE
from mesh import keygen
from planes import Node

pytestmark = pytest.mark.long


@contextmanager
def restarted(company, node: Node, **changed: Any) -> Iterator[None]:
    """The node runs with other attributes for a while."""
    def restart(attributes: dict[str, Any]) -> None:
        node.terminate()
        vars(node).update(attributes)
        node.start()

    former = {name: getattr(node, name) for name in changed}
    restart(changed)
    try:
        yield
    finally:
        restart(former)
    company.wait_all_live(within=120)
    company.wait_well(within=120)


def test_the_disk_is_full(company):
    """The state directory of the node is a small disk of its own, and something else fills it."""
    node = company.mesh.nodes[3]
    node.terminate()
    kept = node.state_dir.with_name("kept")
    shutil.copytree(node.state_dir, kept)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m,mode=700", "tmpfs", node.state_dir], check=True)
    try:
        shutil.copytree(kept, node.state_dir, dirs_exist_ok=True)
        node.start()
        company.wait_well()
        filler = node.state_dir / "filler"
        with pytest.raises(OSError), filler.open("wb") as file:
            while True:
                file.write(bytes(4096))
        node.register("newcomer", "asia")
        company.wait_problem("The disk of node node-3 takes no writes", within=30, nodes=[node, *company.mesh.nodes])
        filler.unlink()
        # Its registration got 503, but the nodes know its name now. The cluster never sends a heartbeat.
        company.wait_problem("asia #1 is down", within=90)
        gone = shards.operate(node, "forget-cluster", "newcomer")
        assert gone.returncode == 0, gone.stderr
        company.wait_well()
        node.terminate()
    finally:
        shutil.copytree(node.state_dir, kept, dirs_exist_ok=True)
        subprocess.run(["umount", node.state_dir], check=True)
    shutil.copytree(kept, node.state_dir, dirs_exist_ok=True)
    node.start()
    company.wait_well()


def test_a_token_is_removed_too_early(company):
    """The bots of one host still send the old secret."""
    company.watch.late = BOT_LATE
    bot = company.bots[2]
    secret = bot.environment["SECRET_KEY"]
    bot.kill()
    bot.environment["SECRET_KEY"] = "removed"
    bot.start()
    company.wait_problem("sends no valid Rollcall token", within=60, nodes=[company.mesh.nodes[2]])
    bot.kill()
    bot.environment["SECRET_KEY"] = secret
    bot.start()
    company.wait_all_live(within=60)


def test_a_clock_is_wrong(company):
    """Ten minutes ahead, on a host whose bot serves all the time."""
    node = company.mesh.nodes[3]
    library = company.directory / "wrong_clock.so"
    subprocess.run(["clang", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("wrong_clock.c")], check=True)
    ahead = ["env", f"LD_PRELOAD={library}", "SECONDS_AHEAD=600"]
    with restarted(company, node, prefix=[*node.prefix, *ahead]):
        company.wait_problem("The clock of node node-3 is ", within=60)
        # Clocks travel in whole minutes, so the figure is off by one just after a minute has begun.
        for asked in (each for each in company.mesh.nodes if each.is_running):
            assert re.search(r"node-3 is (9|10|11) min ahead", " ".join(company.problems(asked)))


def test_a_host_has_another_group_key(company):
    """Both sides name the address of the other one. Its bot gets no beat through, and stops."""
    company.watch.late = 30
    node, *others = company.mesh.nodes[3], *company.mesh.nodes[:3]
    other_key = company.secret("other.key", keygen())
    other_key.chmod(0o600)
    with restarted(company, node, key_file=other_key):
        company.wait_problem(f"{node.gossip} has another group key", within=60, nodes=others[:1])
        # It names one of them.
        company.wait_problem("has another group key", within=60, nodes=[node])


def test_a_state_directory_is_copied(company):
    """Somebody clones a host with its state directory, and starts the copy. The copy stops by itself."""
    original = company.mesh.nodes[3]
    original.terminate()
    copy = company.mesh.add_host(company.settings)
    shutil.copytree(original.state_dir, copy.state_dir)
    original.start()
    copy.launch()
    try:
        assert copy.process.wait(20) == 1
        company.wait_problem("A copy of node node-3 was started", within=10, nodes=[original])
    finally:
        copy.kill()
        company.mesh.nodes.remove(copy)
    company.wait_well(within=120)


def test_two_hosts_have_the_same_name(company):
    node = company.mesh.nodes[3]
    with restarted(company, node, name="node-1"):
        company.wait_problem("2 nodes have the name node-1", within=30)
