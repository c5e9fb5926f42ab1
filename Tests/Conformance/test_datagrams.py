"""Invalid datagrams are dropped and counted by reason, and get no answer (INV-9, INV-10)."""

from __future__ import annotations

import random
import socket
import time

import pytest

from mesh import Mesh
from planes import Node, free_port
from waiting import eventually


class Listener:
    """A UDP socket on loopback that receives what a node sends to it."""

    def __init__(self, port: int | None = None) -> None:
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        self.socket.bind(("127.0.0.1", port or free_port()))
        self.address = "127.0.0.1:%d" % self.socket.getsockname()[1]

    def send(self, node: Node, datagram: bytes) -> None:
        self.socket.sendto(datagram, (node.gossip_host, node.gossip_port))

    def take(self, count: int, within: float = 10.0) -> list[bytes]:
        taken, deadline = [], time.monotonic() + within
        while len(taken) < count and time.monotonic() < deadline:
            self.socket.settimeout(max(0.01, deadline - time.monotonic()))
            try:
                taken.append(self.socket.recv(65_536))
            except TimeoutError:
                break
        return taken

    def close(self) -> None:
        self.socket.close()


@pytest.fixture
def listener():
    made = Listener()
    yield made
    made.close()


def dropped_total(node: Node) -> int:
    return sum(node.dropped().values())


def drops_all(node: Node, listener: Listener, datagrams: list[bytes]) -> dict[str, int]:
    """Sends the datagrams, and waits until each is counted as dropped. Small batches avoid full socket buffers.

    Returns how much each counter grew.
    """
    before = node.dropped()
    for start in range(0, len(datagrams), 50):
        batch = datagrams[start:start + 50]
        base = dropped_total(node)
        for datagram in batch:
            listener.send(node, datagram)
        eventually(f"{len(batch)} more are dropped", lambda: dropped_total(node) >= base + len(batch))
    after = node.dropped()
    return {reason: after[reason] - before.get(reason, 0) for reason in after if after[reason] != before.get(reason, 0)}


def unchanged(mesh: Mesh, before: list[dict[str, tuple[str, int]]]) -> bool:
    """Checks that the members have the same states. An incarnation may have risen by a refutation."""
    for node, then in zip(mesh.nodes, before):
        now = incarnations(node)
        assert {name: state for name, (state, _) in now.items()} == {name: state for name, (state, _) in then.items()}
        assert all(now[name][1] >= incarnation for name, (_, incarnation) in then.items())
    return True


def incarnations(node: Node) -> dict[str, tuple[str, int]]:
    return {m["name"]: (m["state"], m["incarnation"]) for m in node.native("/v1/members")}


@pytest.fixture
def calm(mesh, listener):
    """A mesh with one number. Checks at the end that nothing changed, and that no datagram was answered."""
    assert mesh.nodes[0].register("asia-0", "asia").json()["number"] == 1
    mesh.everywhere("the number is known", lambda node: node.numbers() == {"asia-0": ("asia", 1)})
    mesh.wait_whole()
    before = [incarnations(node) for node in mesh.nodes]
    yield mesh
    eventually("no member changed", lambda: unchanged(mesh, before), within=5)
    assert all(node.numbers() == {"asia-0": ("asia", 1)} for node in mesh.nodes)
    assert all(node.is_running for node in mesh.nodes)
    assert listener.take(1, within=0.5) == [], "a datagram was answered"


def captured(mesh: Mesh, listener: Listener, count: int = 3) -> list[bytes]:
    """Real datagrams with the key of the mesh. They come from a new node whose only seed is the test's socket."""
    newcomer = Node("newcomer", mesh.directory / "newcomer", mesh.settings,
                    key_file=mesh.key_file, join=[listener.address])
    try:
        newcomer.launch()
        taken = listener.take(count, within=30)
        assert len(taken) >= count, f"it contacted its seed only {len(taken)} times\n{newcomer.tail()}"
    finally:
        newcomer.close()
    listener.take(1000, within=0.2)
    return taken


def test_random_datagrams_of_all_sizes_are_dropped_and_counted(calm, listener):
    chance = random.Random("sizes")
    sizes = [0, 1, 4, 5, 28, 29, 44, 45, 46, 60, 200, 1199, 1200, 1201, 1472, 9000, 60_000]
    datagrams = [chance.randbytes(size) for size in sizes] + [
        chance.randbytes(chance.randint(1, 1400)) for _ in range(300)]
    for node in calm.nodes:
        growth = drops_all(node, listener, datagrams)
        assert all(isinstance(reason, str) and reason for reason in growth)


def test_random_datagrams_with_a_real_header_are_dropped_and_counted(calm, listener):
    genuine = captured(calm, listener)[0]
    chance = random.Random("header")
    drops_all(calm.nodes[0], listener, [
        genuine[:cut] + chance.randbytes(chance.randint(0, 1100)) for cut in (1, 5, 21, 29) for _ in range(50)])


def test_truncated_extended_and_flipped_datagrams_are_dropped_and_counted(calm, listener):
    genuine = captured(calm, listener)[0]
    chance = random.Random("flips")
    truncated = [genuine[:size] for size in range(len(genuine))]
    extended = [genuine + chance.randbytes(size) for size in (1, 2, 16, 200)]
    flipped = []
    for at in chance.sample(range(len(genuine) * 8), min(400, len(genuine) * 8)):
        body = bytearray(genuine)
        body[at // 8] ^= 1 << at % 8
        flipped.append(bytes(body))
    for kind in (truncated, extended, flipped):
        drops_all(calm.nodes[1], listener, kind)


def test_replayed_datagrams_are_dropped_and_counted(mesh, listener):
    node = mesh.nodes[0]
    genuine = captured(mesh, listener, count=3)
    # The first time they are valid, as if a new node joined. It no longer runs, so it is called dead once.
    for datagram in genuine:
        listener.send(node, datagram)
    eventually("the new node is known", lambda: node.members().get("newcomer") in ("dead", "left"), within=60)
    mesh.everywhere("the new node is dead", lambda n: n.members().get("newcomer") in ("dead", "left"), within=30)
    before = [incarnations(n) for n in mesh.nodes]
    growth = drops_all(node, listener, genuine * 100)
    assert any("repl" in reason for reason in growth), growth
    # A node that did not get them before may accept them, but they bring nothing new.
    for datagram in genuine * 20:
        listener.send(mesh.nodes[1], datagram)
    mesh.wait_whole()
    for _ in range(20):
        for n, states in zip(mesh.nodes, before):
            assert incarnations(n)["newcomer"][0] == states["newcomer"][0], "a replay changed a dead member"
        time.sleep(0.1)
    assert [n.numbers() for n in mesh.nodes] == [{}, {}, {}]


def test_datagrams_under_another_key_or_label_are_dropped_and_counted(calm, listener, new_mesh):
    foreign = captured(new_mesh(), listener)
    growth = drops_all(calm.nodes[2], listener, foreign)
    assert growth


def test_a_flood_of_garbage_harms_neither_the_mesh_nor_the_log(calm, listener):
    chance = random.Random("flood")
    node = calm.nodes[0]
    size = node.log.stat().st_size
    base = dropped_total(node)
    began, sent = time.monotonic(), 0
    while time.monotonic() - began < 3:
        for _ in range(200):
            listener.send(node, chance.randbytes(200))
        sent += 200
        assert node.get("/healthz", token=None, timeout=2).status_code == 200
    eventually("most were counted", lambda: dropped_total(node) >= base + sent // 4)
    calm.wait_whole()
    assert node.log.stat().st_size - size < 4_000, node.tail()
    shown = node.get("/metrics").text
    assert "dropped" in shown


def test_the_counter_of_drops_only_rises(calm, listener):
    node = calm.nodes[0]
    seen = 0
    for _ in range(10):
        drops_all(node, listener, [b"x" * 100])
        total = dropped_total(node)
        assert total > seen
        seen = total
