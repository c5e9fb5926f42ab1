"""What strangers and careless neighbours do to a node, and what it does about it (docs/internals/threats.md)."""

from __future__ import annotations

import base64
import hashlib
import os
import resource
import socket
import subprocess
import threading
import time
from pathlib import Path

import pytest
import requests
from nacl.bindings import crypto_aead_xchacha20poly1305_ietf_encrypt as encrypt

from planes import Node, agent_binary, clean_environment
from waiting import eventually, throughout


@pytest.fixture(scope="module", autouse=True)
def many_files():
    former = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(8_192, former[1]), former[1]))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, former)


def dial(node: Node) -> socket.socket:
    return socket.create_connection((node.host, node.port), timeout=5)


def memory(node: Node) -> float:
    """The resident memory in MB."""
    lines = Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) / 1_000 for line in lines if line.startswith("VmRSS"))


@pytest.fixture
def node(new_mesh):
    return new_mesh(shard_secret="a secret").add(start=False)


def test_idle_connections_keep_nobody_out(node):
    node.prefix = ["sh", "-c", 'ulimit -n 1024; exec "$0" "$@"']
    node.start()
    assert node.register("a").status_code == 200
    idle: list[socket.socket] = []
    for _ in range(1_100):
        try:
            idle.append(dial(node))
        except OSError:
            break
    try:
        # The bot has a connection, and its neighbour needs a new one.
        assert node.beat("a").status_code == 204
        body = {"headers": {"Authorization": f"Bearer {node.token}"}, "json": {"identity": "a"}, "timeout": 20}
        assert requests.post(f"{node.url}/fleet/heartbeat", **body).status_code == 204
    finally:
        for connection in idle:
            connection.close()


@pytest.mark.parametrize("method, path", [
    ("GET", "/v1/members"), ("GET", "/metrics"), ("POST", "/v1/leave"), ("POST", "/fleet/register"), ("GET", "/connect")])
def test_a_page_cannot_give_its_name_to_a_node_without_a_token(new_mesh, method, path):
    node = new_mesh(allowed_hosts="rollcall.example.org").add(start=False)
    del node.settings["token"]
    node.start()

    headers = {"Host": f"evil.example.com:{node.port}", "Authorization": "any"}
    refused = requests.request(method, node.url + path, headers=headers, json={"identity": "a"}, timeout=10)
    assert refused.status_code == 403 and "--allowed-hosts" in refused.text
    assert node.is_running
    for host in ("127.0.0.1", "[::1]", "localhost", "bot.localhost", "sidecar", "rollcall.example.org"):
        assert requests.get(f"{node.url}/v1/members", headers={"Host": host}, timeout=10).status_code == 200, host


def test_wrong_tokens_do_not_shut_out_the_right_one(node):
    node.settings["read_limit"] = 120
    node.start()
    for _ in range(130):
        assert node.get("/metrics", token="wrong").status_code == 401
    for path in ("/metrics", "/v1/status"):
        assert node.get(path).status_code == 200
        assert requests.get(node.url + path, params={"token": node.token}, timeout=10).status_code == 200


def test_a_bot_with_its_token_cannot_decide_who_belongs_to_the_mesh(node):
    node.start()
    eventually("it votes", lambda: node.status()["is_voter"])
    for path in ("/v1/rotate-key", "/v1/admit"):
        refused = node.request("POST", path)
        assert refused.status_code == 403 and "only root on the host of this node" in refused.text
    by_root = requests.post(f"{node.url}/v1/rotate-key", headers={"Authorization": f"Bearer {node.host_token}"}, timeout=10)
    assert by_root.status_code == 200


def test_guesses_are_slow(node):
    """50 guessers get few answers, on whatever route they ask, and whether or not they keep their connections."""
    node.start()
    ends = time.monotonic() + 4
    answers = [0] * 50

    def guess(number: int) -> None:
        connection = None
        while time.monotonic() < ends:
            connection = connection or dial(node)
            connection.sendall(b"POST /v1/drain HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %d\r\nContent-Length: 0\r\n\r\n"
                               % number)
            assert connection.recv(4_096).startswith(b"HTTP/1.1 401")
            answers[number] += 1
            if number % 2:
                connection.close()
                connection = None

    guessers = [threading.Thread(target=guess, args=[number]) for number in range(50)]
    for guesser in guessers:
        guesser.start()
    for guesser in guessers:
        guesser.join()
    # 120 at once, and then one each second for each guesser.
    assert sum(answers) < 500


def test_unfinished_bodies_take_little_memory(node):
    node.start()
    assert node.register("a").status_code == 200
    before = memory(node)
    bodies = [dial(node) for _ in range(120)]
    head = (f"POST /fleet/heartbeat HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {node.token}\r\n"
            f"Content-Length: {4 << 20}\r\n\r\n").encode()
    for body in bodies:
        try:
            body.sendall(head + b" " * ((4 << 20) - 1))
        except OSError:
            continue  # The node has closed it to make room.
    assert node.beat("a", {"metrics": {}}).status_code == 204
    assert memory(node) - before < 120
    for body in bodies:
        body.close()


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to be another user")
@pytest.mark.parametrize("owner, mode, owner_of_key", [(12_345, 0o755, 0), (0, 0o1777, 0), (0, 0o770, 12_345)])
def test_a_state_directory_of_somebody_else_is_refused(new_mesh, owner, mode, owner_of_key):
    node = new_mesh().add(start=False)
    node.state_dir.mkdir()
    (node.state_dir / "gossip.key").write_text("planted")
    os.chown(node.state_dir / "gossip.key", owner_of_key, -1)
    os.chown(node.state_dir, owner, -1)
    node.state_dir.chmod(mode)
    ended = subprocess.run(node.command(), env=clean_environment(), capture_output=True, text=True, timeout=20)
    assert ended.returncode == 1 and str(node.state_dir) in ended.stderr
    assert node.state_dir.stat().st_mode & 0o7777 == mode
    assert [file.name for file in node.state_dir.iterdir()] == ["gossip.key"]


def test_secrets_that_others_can_get_to_know_are_findings(new_mesh, tmp_path):
    token = tmp_path / "token"
    token.write_text("change-me")
    token.chmod(0o644)
    node = new_mesh(token_file=token).add(start=False)
    del node.settings["token"]
    node.host = "0.0.0.0"
    node.start()

    def found() -> bool:
        problems = node.native("/v1/overview")["problems"]
        return {it["subject"] for it in problems if it["kind"] == "weak secret"} == {"token", str(token)}
    eventually("the node finds both", found)
    limits = Path(f"/proc/{node.process.pid}/limits").read_text()
    assert "Max core file size        0  " in limits
    doctor = subprocess.run([agent_binary(), "doctor", "--http", f"127.0.0.1:{node.port}"], capture_output=True, text=True,
                            env=clean_environment({"ROLLCALL_TOKEN": "change-me"}), timeout=30)
    assert "fewer than 16 characters" in doctor.stdout and f"chmod o= {token}" in doctor.stdout


def varint(number: int) -> bytes:
    return bytes([number & 0x7F | 0x80]) + varint(number >> 7) if number > 0x7F else bytes([number])


def death(victim: str, incarnation: int, key: bytes) -> bytes:
    """A datagram that calls a member dead, sealed as docs/internals/protocol.md says (Datagram)."""
    liar, header = os.urandom(16), b"\x03" + hashlib.blake2b(key, digest_size=32).digest()[:4]
    nonce = os.urandom(16) + (1).to_bytes(8, "little")
    body = bytes.fromhex(victim) + varint(incarnation) + liar
    record = b"\x07" + varint(len(body)) + body
    return header + nonce + encrypt(liar + b"\0" + record, header + b"rollcall", nonce, key)


@pytest.mark.parametrize("ahead", [0, 1, 2**63])
def test_a_thief_of_the_group_key_cannot_call_members_dead(voters, ahead):
    key = base64.b64decode(voters.key_file.read_text())
    states = set()

    def incarnations() -> dict[str, int]:
        members = voters.nodes[0].native("/v1/members")
        states.update(member["state"] for member in members)
        return {member["node_id"]: member["incarnation"] for member in members}
    before = incarnations()
    with socket.socket(type=socket.SOCK_DGRAM) as thief:
        for victim, incarnation in before.items():
            for receiver in voters.nodes:
                thief.sendto(death(victim, incarnation + ahead, key), (receiver.gossip_host, receiver.gossip_port))
    if ahead:
        throughout("nobody believes it", lambda: incarnations() == before, seconds=2)
    else:
        eventually("all refute it", lambda: all(now > before[id] for id, now in incarnations().items()))
    voters.wait_whole()
    assert states <= {"alive", "suspect"}
    assert voters.nodes[0].register("bot", "asia").json()["number"] == 1
