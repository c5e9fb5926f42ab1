"""`member-agent rotate-key`: a new group key for a mesh of real nodes while it runs."""

from __future__ import annotations

import subprocess
import time

from planes import Node, agent_binary, clean_environment
from waiting import eventually, throughout


def rotate(node: Node, *more: str) -> subprocess.CompletedProcess:
    return subprocess.run([agent_binary(), "rotate-key", "--http", f"{node.host}:{node.port}", *more],
                          capture_output=True, text=True, timeout=180,
                          env=clean_environment({"ROLLCALL_STATE_DIR": str(node.state_dir)}))


def keys(node: Node) -> list[list[str]]:
    """The hints of the group keys of each living node, as this one shows them."""
    return [m["group_keys"] for m in node.native("/v1/members") if m["state"] == "alive"]


def have_one_key(nodes: list[Node], key: str) -> None:
    for node in nodes:
        eventually(f"all use {key}, as {node.name} shows", lambda node=node: keys(node) == [[key]] * len(nodes))


def test_the_key_changes_while_bots_beat_and_a_node_that_was_off_gets_it(new_mesh):
    mesh = new_mesh().grow(5)
    mesh.wait_voters(5)
    mesh.nodes[4].kill()
    eventually("node-4 is dead", lambda: mesh.nodes[0].members()["node-4"] == "dead")
    for node in mesh.nodes[:4]:
        assert node.register(f"bot at {node.name}", "asia").status_code == 200

    done = rotate(mesh.nodes[1])
    assert done.returncode == 0, done.stderr
    new = done.stdout.split("group key ")[1][:8]
    assert "All nodes use it" in done.stdout
    have_one_key(mesh.nodes[:4], new)
    assert all(state == "alive" for name, state in mesh.nodes[0].members().items() if name != "node-4")

    # They still have the old key in their files.
    mesh.nodes[4].start()
    have_one_key(mesh.nodes, new)
    mesh.nodes[2].terminate()
    mesh.nodes[2].start()
    have_one_key(mesh.nodes, new)
    mesh.nodes[3].reload()
    throughout("a reload changes nothing", lambda: keys(mesh.nodes[3]) == [[new]] * 5, seconds=2)


def test_a_lost_host_is_shut_out_also_under_a_new_name(new_mesh):
    mesh = new_mesh().grow(5)
    mesh.wait_voters(5)
    lost, others = mesh.nodes[4], mesh.nodes[:4]
    refused = rotate(lost, "--without", lost.name)
    assert refused.returncode == 1 and "cannot shut itself out" in refused.stderr
    refused = rotate(others[0], "--without", "unknown")
    assert refused.returncode == 1 and "no such member" in refused.stderr

    done = rotate(others[0], "--without", lost.name)
    assert done.returncode == 0, done.stderr
    mesh.everywhere("the lost host is dead", lambda node: node.members()[lost.name] == "dead", nodes=others)
    eventually("it is alone", lambda: set(lost.members().values()) == {"alive", "dead"}, within=60)

    thief = mesh.add("thief", start=False)
    thief.join = [node.gossip for node in others]
    thief.launch()
    thief.wait_ready()
    throughout("nobody hears the thief", lambda: all("thief" not in node.members() for node in others), seconds=10)
    assert list(thief.members()) == ["thief"]
    assert others[0].native("/v1/overview")["problems"]


def test_nodes_that_are_killed_at_any_moment_of_a_rotation_end_with_the_same_key(new_mesh):
    mesh = new_mesh().grow(5)
    mesh.wait_voters(5)
    for step in range(6):
        victim = mesh.nodes[1 + step % 4]
        rotation = subprocess.Popen(
            [agent_binary(), "rotate-key", "--http", f"{mesh.nodes[0].host}:{mesh.nodes[0].port}"],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
            env=clean_environment({"ROLLCALL_STATE_DIR": str(mesh.nodes[0].state_dir)}))
        time.sleep(0.25 * step)
        victim.kill()
        time.sleep(0.5)
        victim.start()
        _, errors = rotation.communicate(timeout=180)
        assert rotation.returncode == 0, errors
        for node in mesh.nodes:
            eventually(f"after {0.25 * step} s: one key, as {node.name} shows", within=30, probe=lambda node=node: (
                len(keys(node)) == 5 and len({tuple(each) for each in keys(node)}) == 1 and len(keys(node)[0]) == 1))
    mesh.wait_whole()
