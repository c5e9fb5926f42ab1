"""Writes and restores the state directories of three nodes, together with what these nodes knew, and the file of `exec`."""

from __future__ import annotations

import json
import shutil
import sqlite3
import sys
import time
from contextlib import closing
from datetime import datetime
from pathlib import Path
from typing import Any
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

import shards
from background import Heartbeats, Receiver
from mesh import Mesh
from planes import Node
from showcase import LOADED_BOT, number
from stage import Stage, under_exec
from waiting import eventually

STATES = Path(__file__).resolve().parent / "states"
FILES = ("group.key", "*/state/*.key", "*/state/*.keys", "*/state/*.sqlite", "*/state/*.sqlite-wal", "*/state/alarms.json",
         "*/state/*.sqlite-mark", "*/state.mesh/peers")
UNDATED = "2026-12-26T00:00:00Z"
"""The recordings without `stopped_at` were made in the days before."""


def clusters(node: Node) -> dict[str, dict[str, Any]]:
    return {identity: {key: cluster[key] for key in ("fleet", "number", "home_id", "version", "scrape_target")}
            for identity, cluster in node.full_clusters().items()}


def pool(node: Node) -> dict[str, Any]:
    [application] = node.native("/v1/shards")["applications"]
    return {key: application[key] for key in ("name", "total_shards", "max_concurrency")}


def events(node: Node) -> dict[str, dict[str, Any]]:
    """The events and the finished outages of the last day by id, without their wording."""
    return {event["id"]: {key: value for key, value in event.items() if key != "text"}
            for event in node.native("/v1/history")["events"] if event.get("state", "over") == "over"}


def timelines(node: Node, window: str) -> list[list[dict[str, Any]]]:
    return [[{key: stretch.get(key) for key in ("state", "start", "end", "cause")} for stretch in shard["timeline"]]
            for shard in node.native(f"/v1/availability?{window}")["shards"]]


def make_history(mesh: Mesh, held: str) -> dict[str, Any]:
    """Stages an outage that ends, and kills the last node, which leaves an alarm open. Returns what the history says.

    `held` is the session of a bot at the first node that does not report its connection.
    """
    first, _, last = mesh.nodes
    since = first.native("/v1/history")["generated_at"]
    with closing(Heartbeats(seconds=0.5)) as heartbeats:
        heartbeats.add(lambda: shards.beat(first, held))
        grant = shards.take(last)
        target = f"/v1/history?shard={grant['shard_id']}"
        report = {"session_id": grant["session_id"], "gateway_state": "connected"}
        heartbeats.add(lambda: last.post("/beat", report, headers=shards.HEADERS))

        def outages() -> list[tuple[str, str]]:
            return [(it["cause"], it["state"]) for it in first.native(target)["events"] if "cause" in it]
        eventually("the shard is connected",
                   lambda: first.native(target)["events"] and all(state == "over" for _, state in outages()), within=30)
        report |= {"gateway_state": "disconnected", "close_code": 4000}
        eventually("the outage begins", lambda: ("disconnected", "ongoing") in outages(), within=30)
        report |= {"gateway_state": "connected", "close_code": None}
        eventually("the outage ends", lambda: ("disconnected", "over") in outages(), within=30)
        window = f"since={since}&until={first.native('/v1/history')['generated_at']}"
        time.sleep(10)  # Nothing shows when a node has saved its history.
    last.kill()
    eventually("an alarm names the node", lambda: any(
        last.name in file.read_text() for file in mesh.directory.glob("*/state/alarms.json")), within=120)
    eventually("the keepers agree", lambda: events(first) == events(mesh.nodes[1]))
    return {"events": events(first), "window": window, "timelines": timelines(first, window)}


def schema(node: Node) -> int:
    """The schema of a stopped node's database."""
    with closing(sqlite3.connect(node.state_dir / "state.sqlite")) as database:
        return database.execute("SELECT value FROM meta WHERE key = 'version'").fetchone()[0]


def write(mesh: Mesh, release: str, *, has_shards: bool, has_history: bool) -> Path:
    """Fills a new mesh, stops it, and archives it."""
    if has_shards:
        mesh.settings |= {"shard_secret": shards.SECRET, "max_shards": 6, "max_concurrency": 2}
    webhook = Receiver()
    if has_history:
        mesh.settings["webhook_url"] = webhook.url
    for index in range(3):
        # Restored nodes get their addresses back. No other test binds to these.
        mesh.add(start=False, settings={"bootstrap_expect": 3}).gossip_host = f"127.0.9.{index + 1}"
    mesh.launch()
    first = mesh.nodes[0]
    for index, fleet in enumerate(["asia"] * 4 + ["europe"] * 2):
        number(mesh.nodes[index % 3], f"bot-{index}", fleet)
    # This cluster leaves asia #5 behind, so the next number does not follow from the listed clusters.
    assert (number(first, "nomad", "asia"), number(first, "nomad", "europe")) == (5, 3)
    if has_shards:
        mesh.wait_voters(3)
        session = shards.take(first)["session_id"]
        assert shards.keeps(first, session)
        mesh.same_everywhere("the pool has a size", lambda node: pool(node)["total_shards"], 6)
    mesh.everywhere("all have numbers", lambda node: len(node.numbers()) == 7 and node.numbers()["nomad"] == ("europe", 3))
    mesh.wait_whole()
    facts = {"addresses": [[node.gossip_host, node.gossip_port] for node in mesh.nodes], "node_ids": first.member_ids(),
             "lineage": first.status().get("lineage"), "clusters": clusters(first), "next_numbers": {"asia": 6, "europe": 4},
             "pool": pool(first) if has_shards else None}
    if has_history:
        facts["history"] = make_history(mesh, session)
        facts["stopped_at"] = first.native("/v1/history")["generated_at"]
    mesh.nodes[2].kill()  # It leaves a write-ahead log behind.
    for node in mesh.nodes[:2]:
        node.terminate()
    webhook.close()

    path = STATES / f"schema-{schema(first)}-{release}.zip"
    with ZipFile(path, "w") as archive:
        for file in sorted(file for pattern in FILES for file in mesh.directory.glob(pattern)):
            archive.writestr(ZipInfo(str(file.relative_to(mesh.directory))), file.read_bytes(), ZIP_DEFLATED)
    path.with_suffix(".json").write_text(json.dumps(facts, indent=1, sort_keys=True) + "\n")
    if has_history:
        alarms = [alarm for file in mesh.directory.glob("*/state/alarms.json") for alarm in json.loads(file.read_text())]
        (STATES.parent / "alarms" / f"{release}.json").write_text(json.dumps(alarms, indent=1, sort_keys=True) + "\n")
    return path


def write_clusters(directory: Path, release: str) -> Path:
    """Keeps the file in which an `exec` of the fleet `asia` notes its two clusters."""
    state = directory / "exec"
    settings = {"region": "asia", "without_majority": "witness", "failover": "fast"}
    with closing(Stage(directory, nodes=3, shard_count=2, **settings)) as stage:
        bot = stage.add_bot(prefix=under_exec("--processes=2"), command=[sys.executable, str(LOADED_BOT)],
                            STATE_DIRECTORY=str(state))
        eventually("the witness is on", within=60, every=1,
                   probe=lambda: "Without a majority, the bot runs on" in shards.operate(stage.node, "doctor").stdout)
        time.sleep(10)  # Nothing shows when `exec` has noted the renewals.
        bot.kill()
    [file] = (path for path in state.glob("clusters-*") if path.suffix != ".deploy")
    return Path(shutil.copyfile(file, STATES.parent / "clusters" / release))


def restore(mesh: Mesh, path: Path, wrong_clock: Path) -> dict[str, Any]:
    """Adds the archived nodes to an empty mesh without starting them. Returns what they knew.

    Clusters and history expire after a month, so the library `wrong_clock` sets their clocks to an hour after the recording.
    """
    facts = json.loads(path.with_suffix(".json").read_text())
    ahead = datetime.fromisoformat(facts.get("stopped_at", UNDATED)).timestamp() + 3600 - time.time()
    for address in facts["addresses"]:
        node = mesh.add(start=False, settings={"bootstrap_expect": 3, "shard_secret": shards.SECRET})
        node.gossip_host, node.gossip_port = address
        node.prefix = ["env", f"LD_PRELOAD={wrong_clock}", f"SECONDS_AHEAD={ahead:.0f}"]
        node.state_dir.mkdir(mode=0o700)
    with ZipFile(path) as archive:
        for name in archive.namelist():
            Path(archive.extract(name, mesh.directory)).chmod(0o600)
    return facts
