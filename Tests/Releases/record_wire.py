r"""Records datagrams and registers of a release for `ReleasedFormatTests`. Run it as root in a network namespace of its own:

    ROLLCALL_AGENT=BINARY PYTHONPATH=Tests/Harness unshare --net .venv/bin/python \
        Tests/Releases/record_wire.py Tests/Releases/wire/RELEASE.json

The keys in the file belong to a mesh that exists only for this recording.
"""

import base64
import json
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
from contextlib import closing
from functools import partial
from pathlib import Path

import requests
import shards
from background import Heartbeats
from mesh import Mesh
from waiting import eventually


def capture(tap, port, kept):
    """Keeps the first five datagrams of each length that go to a port."""
    while True:
        packet = tap.recv(65_536)
        if packet[9] == socket.IPPROTO_UDP and int.from_bytes(packet[22:24], "big") == port:
            alike = kept.setdefault(len(packet), [])
            if len(alike) < 5:
                alike.append(packet[28:])


def use(mesh, heartbeats):
    sessions = []
    for node in mesh.nodes:
        for route in ("register", "heartbeat"):
            requests.post(f"{node.url}/fleet/{route}", json={"identity": node.name, "fleet": "asia"},
                          headers={"Authorization": f"Bearer {node.token}"}, timeout=15).raise_for_status()
        sessions.append(shards.take(node, node.name)["session_id"])
    headers = shards.HEADERS | {"Rollcall-Lease": "short", "Rollcall-Process": "process", "Rollcall-Place": "0"}
    short = requests.get(f"{mesh.nodes[1].url}/connect", headers=headers, timeout=15)
    assert "Rollcall-Hold-Seconds" in short.headers, short.text
    sessions.append(short.json()["session_id"])
    # The first node coordinates until it is drained, so it receives questions and then answers.
    for _ in range(2):
        for node, session in zip([*mesh.nodes, mesh.nodes[1]], sessions, strict=True):
            shards.keeps(node, session)
            shards.beat(node, session, guild_count=1200, latency=0.05, gateway_state="connected")
            shards.status(node)
        shards.drain(mesh.nodes[0])
    # The first node follows the pool's table, and copies the history. The notice of the second gets a tail.
    for node, session in zip([*mesh.nodes, mesh.nodes[1]], sessions, strict=True):
        heartbeats.add(partial(shards.beat, node, session, guild_count=1200, latency=0.05, gateway_state="connected",
                               has_gate=True))
    eventually("all shards are connected", lambda: mesh.nodes[0].native("/v1/overview")["bots"] == "up")
    for path in ("/v1/shards/default/restart?all=true&force=true", "/v1/action/cancel", "/v1/drain?force=true"):
        mesh.nodes[1].request("POST", path, token=mesh.nodes[1].host_token, timeout=30).raise_for_status()
    mesh.wait_whole()
    eventually("the grants are copied", lambda: mesh.nodes[0].native("/v1/history?shard=3")["events"])
    assert shards.resize(mesh.nodes[1], 8, "--force").returncode == 0
    mesh.nodes[2].close()
    eventually("the death is known", lambda: mesh.nodes[0].members()["node-2"] != "alive")


def text(data):
    return base64.b64encode(data).decode()


def record(directory):
    mesh = Mesh(directory, {"max_shards": 4, "max_concurrency": 4, "shard_secret": shards.SECRET, "failover": "fast",
                            "ttl_factor": 600})
    first, kept = mesh.add(), {}
    try:
        tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        tap.bind(("lo", 0x0800))
        threading.Thread(target=capture, args=(tap, first.gossip_port, kept), daemon=True).start()
        mesh.grow(2).wait_voters(3, within=90)
        with closing(Heartbeats(seconds=1)) as heartbeats:
            use(mesh, heartbeats)
    finally:
        mesh.close()
    rows = sqlite3.connect(first.state_dir / "state.sqlite").execute("SELECT key, value FROM voting")
    return {"groupKey": mesh.key_file.read_text().strip(), "nodeKey": (first.state_dir / "node.key").read_text().strip(),
            "datagrams": [text(datagram) for alike in kept.values() for datagram in alike],
            "rows": [[text(key), text(value)] for key, value in rows]}


if __name__ == "__main__":
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as scratch:
        Path(sys.argv[1]).write_text(json.dumps(record(Path(scratch)), indent=1) + "\n")
