"""Nodes in states that fill the optional fields of their answers. It works with the agent of any release.

The states last for minutes, so the answers do not depend on the moment at which they are read.
"""

from __future__ import annotations

import json
import socket
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import requests
import trustme

import interface
import shards
from background import Heartbeats, Receiver, follow_events
from bots import SampleBot
from mesh import Mesh
from planes import Node
from stage import Stage, under_exec
from waiting import eventually

GUILDS = 1234
READS = ["/api/fleet/view", "/api/fleet/cluster?fleet=asia&number=1", "/api/fleet/targets", "/api/config", "/status",
         "/v1/status", "/v1/members", "/v1/fleets", "/v1/overview", "/v1/fleet?name=asia", "/v1/cluster?identity=healthy",
         "/v1/cluster?identity=silent", "/v1/cluster?identity=pending", "/v1/shards", "/v1/scale", "/metrics", "/healthz",
         "/readyz", "/readyz/joined", "/v1/action", "/v1/action/check?kind=drain",
         "/v1/action/check?kind=restart&all=true", "/"]
HISTORY_READS = ["/v1/history", "/v1/availability"]
LOAD_READS = ["/v1/shards", "/v1/scale", "/v1/cluster?identity=shard-0", "/v1/overview", "/v1/fleet?name=default",
              "/v1/history"]
LOADED_BOT = Path(__file__).with_name("loaded_bot.py")
DRY_RUN_ARGUMENTS = {"restart": ["--all"], "resize": ["8"], "forget": ["lost"]}


def number(node: Node, identity: str, fleet: str = "asia") -> int:
    """Registers a cluster, and waits for its number."""
    def settled() -> int:
        answer = node.register(identity, fleet, version="0.4.2", scrape_target=f"{identity}.example:9191").json()
        assert answer.get("settled", True), answer
        return answer["number"]
    return eventually(f"{identity} has a number", settled, within=30, every=0.2)


class Showcase(Stage):
    """`main` sees all kinds of trouble, `founder` waits for other nodes, and `rival` has met another mesh.

    `operated` has bots that report their connection, and an operator's actions behind it. `loaded` has a cluster of
    `exec` with a crash behind it, its load, and a standby.
    """

    def __init__(self, directory: Path) -> None:
        super().__init__(directory, 0, fake={"shards": 4, "max_concurrency": 4})
        self.meshes: list[Mesh] = []
        self.webhook, self.discord_webhook = self.own(Receiver()), self.own(Receiver())
        self.heartbeats = self.own(Heartbeats(seconds=0.5))
        self.events: list[tuple[str, Any]] = []
        self.operated: Node | None = None
        self.loaded: Node | None = None
        self.lines = set(interface.of_command_line())
        """The interface as far as it is seen only once: the help, and answers to requests that change something."""

    def build(self) -> Showcase:
        if "command exec flag --max-memory VALUE" in self.lines:
            self._start_load()
        self._stage_troubles()
        self.founder = self._mesh(bootstrap_expect=3, max_shards=2).add("founder")
        self._call(self.founder, "POST /fleet/register", 200, json={"identity": "pending", "fleet": "asia"})
        if "command restart" in self.lines:
            self._stage_actions()
        if "command call" in self.lines:
            self._stage_processes()
        if any(line.startswith("command shards flag --why") for line in self.lines):
            self._stage_failure()
        self._stage_quarrel()
        self._stage_operations()
        if "command run flag --tls-key-file VALUE" in self.lines:
            self._read_certificate()
        if self.loaded:
            self._stage_standby(self.loaded)
        eventually("a cluster is down", lambda: self.main.full_clusters()["silent"]["status"] == "down")
        eventually("the webhooks are called", lambda: self.webhook.bodies and self.discord_webhook.bodies, within=30)
        return self

    def survey(self) -> set[str]:
        """The interface that the nodes show now."""
        lines = set(self.lines)
        for node in (self.main, self.founder, self.rival, self.resizing):
            lines.update(self._read(node, READS))
        if self.operated:
            lines.update(self._read(self.operated, READS + HISTORY_READS))
        if self.loaded:
            lines.update(self._read(self.loaded, LOAD_READS))
        for line in self.lines:
            if line.endswith(" flag --json"):
                command = line.split()[1]
                acts = f"command {command} flag --dry-run" in self.lines
                words = ["--dry-run", *DRY_RUN_ARGUMENTS.get(command, [])] if acts else []
                printed = shards.operate(self.main, command, "--json", *words).stdout
                for document in printed.splitlines() if command == "events" else [printed]:
                    lines.update(interface.of_json(f"command {command} --json ", json.loads(document)))
        for name, data in self.events:
            lines.update(interface.of_json(f"event {name} ", data))
        for body in self.webhook.bodies:
            lines.update(interface.of_json("webhook ", body))
        return lines

    def logs(self) -> str:
        return "\n".join(mesh.logs() for mesh in self.meshes)

    @staticmethod
    def _read(node: Node, targets: list[str]) -> Iterator[str]:
        for target in targets:
            if (answer := node.get(target, headers=shards.HEADERS if target == "/status" else {})).ok:
                yield from interface.of_answer(f"GET {target.split('?')[0]}", answer)
        yield from interface.of_metrics(node.get("/metrics").text)

    def _stage_troubles(self) -> None:
        """Shard 0 is held, shard 1 is lost with its node, and shards 2 and 3 are free."""
        mesh = self._mesh(ttl_factor=10)
        main = self.main = mesh.add("main", region="asia", settings=self.discord_settings() | {
            "webhook_url": self.webhook.url, "webhook_content": "count={count} node={node}\n{news}",
            "discord_webhook_url_file": self.secret("webhook", self.discord_webhook.url)})
        follow_events(main, self.events)
        self._run_cluster(main, "healthy", SampleBot("healthy", commands=2))
        limping = SampleBot("limping", shards=2, first_shard=2)
        limping.shard_closes(3)
        self._run_cluster(main, "limping", limping)
        number(main, "silent")
        self._run_shard(main, "healthy")

        lost = mesh.add("lost", region="europe")
        mesh.wait_whole()
        self._run_cluster(lost, "orphan", SampleBot("orphan", first_shard=1))
        self._run_shard(lost, "orphan")
        eventually("main hears of the bot", lambda: shards.board(main)[1]["guild_count"]
                   and main.clusters()["orphan"]["shards"])
        self._wait_event("shard", change="held", shard_id=1)
        lost.kill()
        eventually("the node is dead", lambda: main.members()["lost"] == "dead", within=20)
        # With never more than two living nodes, main stays the only voter.
        mesh.add("peer", region="europe")

    def _stage_actions(self) -> None:
        """Shard 0 is connected after a restart, Discord refuses shard 1, and the cluster `former` is retired."""
        node = self.operated = self._mesh(max_shards=2, max_concurrency=2, failover="fast", ttl_factor=3).add("operated")
        host = node.host_token
        eventually("the mesh has its level", lambda: not node.status()["upgrade"]["waiting"], within=30)

        def run(cluster: str, **report: Any) -> dict[str, Any]:
            number(node, cluster)
            headers = shards.HEADERS | {"Rollcall-Cluster": cluster, "Rollcall-Lease": "short", "Rollcall-Identify": "1"}
            report["session_id"] = self._call(node, "GET /connect", 200, headers=headers).json()["session_id"]
            self._call(node, "POST /beat", 204, headers=shards.HEADERS, json=report)
            self.heartbeats.add(lambda: node.post("/beat", report, headers=shards.HEADERS).ok and node.beat(cluster))
            return report

        former = run("former", gateway_state="connected")
        run("refused", gateway_state="disconnected", close_code=4004)
        eventually("the history has the grant", lambda: node.native("/v1/history?shard=0")["events"])
        self._call(node, "POST /v1/shards/default/restart", 202, params={"shard": 0}, token=host)
        eventually("the bot is asked to leave", lambda: "Rollcall-Leave" in shards.beat(node, former["session_id"]).headers)
        self._call(node, "POST /beat", 204, headers=shards.HEADERS, json=former)
        self._call(node, "GET /v1/action", 200)
        self._call(node, "POST /v1/action/cancel", 200, token=host)
        shards.disconnect(node, former["session_id"])
        eventually("the history has the outage", lambda: any(
            event.get("state") == "ongoing" for event in node.native("/v1/history?shard=0")["events"]))
        run("healthy", gateway_state="connected", guild_count=GUILDS, latency=0.08)
        self._call(node, "POST /v1/evacuate", 202, token=host)
        self._call(node, "POST /v1/undrain", 204, token=host)

    def _stage_processes(self) -> None:
        """Calls the routes that `exec` and the adapters use, at a node whose only shard is connected."""
        node = self._mesh(max_shards=1, max_concurrency=1, webhook_url=self.own(Receiver()).url).add("host")
        eventually("the mesh has its level", lambda: not node.status()["upgrade"]["waiting"], within=30)
        headers = shards.HEADERS | {"Rollcall-Process": "process", "Rollcall-Place": "0"}
        session = self._call(node, "GET /connect", 200, headers=headers).json()["session_id"]
        report = {"session_id": session, "gateway_state": "connected", "guild_count": GUILDS, "has_gate": True}
        self.heartbeats.add(lambda: node.post("/beat", report, headers=headers))
        eventually("the bot is up", lambda: node.native("/v1/overview")["bots"] == "up")
        self._call(node, "GET /totals", 200, headers=shards.HEADERS)
        self._call(node, "POST /place", 200, headers=shards.HEADERS, params={"fleet": "asia", "look": "yes"},
                   json={"identity": "host-p0", "snapshot": {"metrics": {}}})
        self._call(node, "POST /call", 502, headers=shards.HEADERS, json={"name": "greet"})
        self._call(node, "POST /call", 404, headers=shards.HEADERS, json={"name": "greet", "shard": 1})
        self._answer_calls(node)
        self._call(node, "POST /v1/webhooks/test", 200)
        self._call(node, "POST /v1/shards/default/rebalance", 202, token=node.host_token)

    def _stage_failure(self) -> None:
        """Reads a node whose only cluster runs under `exec`, after one crash."""
        node = self._mesh(max_shards=1, max_concurrency=1).add("supervising")
        program = ["sh", "-c", 'if mkdir "$0"; then echo broken; exit 3; fi; exec sleep 600', str(self.directory / "ran")]
        self.add_bot(node, prefix=under_exec("--processes=auto"), command=program, ROLLCALL_VERSION="1")
        failure = "/v1/failure?cluster=shard-0"
        eventually("the cluster is up again", lambda: (it := node.native(failure))["cluster"]["status"] == "up"
                   and it.get("output"), within=60, every=0.5)
        self.lines.update(self._read(node, [failure, "/v1/guild?id=4194304", "/v1/shards", "/v1/cluster?identity=shard-0"]))
        if "command logs" in self.lines:
            self._call(node, "POST /v1/logs", 200, json={"shard": 0})
            eventually("the mesh has its level", lambda: not node.status()["upgrade"]["waiting"], within=30)
            self._call(node, "POST /v1/shards/default/stop", 200, token=node.host_token)
            self._call(node, "GET /v1/shards/default/stopped", 200)
            self._call(node, "POST /v1/shards/default/resume", 200, token=node.host_token)

    def _start_load(self) -> None:
        self.loaded = self._mesh(max_shards=1, max_concurrency=1).add("loaded")
        self.add_bot(self.loaded, prefix=under_exec("--processes=2"), command=[sys.executable, str(LOADED_BOT)],
                     CRASH_ONCE=str(self.directory / "crashed"))

    def _stage_standby(self, node: Node) -> None:
        def pool() -> dict[str, Any]:
            return node.native("/v1/shards")["applications"][0]
        eventually("the history tells of the crash", within=60, every=1,
                   probe=lambda: {"story", "told_by"} <= set().union(*node.native("/v1/history")["events"]))
        eventually("the load is measured", lambda: pool()["clusters"][0]["events_per_second"] and pool()["hosts"], within=60)
        self._call(node, "POST /v1/shards/default/restart", 202, params={"shard": 0}, token=node.host_token)
        eventually("there is a standby", lambda: pool()["standby_processes"], within=30)

    def _answer_calls(self, node: Node) -> None:
        """Serves shard 0 on a connection for calls, and records the node's lines."""
        with (socket.create_connection((node.host, node.port), timeout=30) as connection,
              connection.makefile() as incoming, ThreadPoolExecutor() as caller):
            def send(**fields: Any) -> None:
                connection.sendall(json.dumps(fields).encode() + b"\n")

            def receive(kind: str) -> dict[str, Any]:
                fields = next(it for it in map(json.loads, incoming) if it["type"] == kind)
                self.lines.update(interface.of_json(f"GET /calls 101 {kind} ", fields))
                return fields

            connection.sendall(f"GET /calls HTTP/1.1\r\nHost: {node.host}\r\nAuthorization: {shards.SECRET}\r\n"
                               "Connection: Upgrade\r\nUpgrade: rollcall-calls\r\n\r\n".encode())
            assert incoming.readline().split()[1] == "101"
            while incoming.readline().strip():
                pass
            receive("welcome")
            send(type="serve", process="host-p0", shards=[[0, 1]])
            send(type="totals", id=1)
            receive("answer")
            call = {"name": "greet", "args": "text"}
            for status, result in ((200, {"value": "text"}), (502, {"error": "failed", "name": "Error", "message": "text"})):
                send(type="call", id=status, **call)
                send(type="result", id=receive("call")["id"], **result)
                receive("answer")
                asked = caller.submit(self._call, node, "POST /call", status, headers=shards.HEADERS, json=call)
                send(type="result", id=receive("call")["id"], **result)
                asked.result()

    def _stage_quarrel(self) -> None:
        mesh = self._mesh(max_shards=1)
        self.rival, stranger = mesh.add("rival"), mesh.add("stranger", join=[])
        for node in mesh.nodes:
            number(node, f"at-{node.name}", node.name)
            shards.take(node)
        stranger.terminate(within=30)
        stranger.join = [self.rival.gossip]
        stranger.start()
        eventually("the meshes have met", lambda: self.rival.status()["quarrel"], within=30)

    def _stage_operations(self) -> None:
        """Calls the routes that change something. Leaves a pool in the middle of a resize."""
        mesh = self._mesh(bootstrap_expect=3, max_shards=1, max_concurrency=1)
        node = self.resizing = mesh.add()
        follow_events(node, self.events)
        mesh.grow(2).wait_voters(3)
        self._call_as_bot(node)

        leaver = mesh.add("leaver")
        mesh.wait_whole()
        for home, fleet, change in ((node, "asia", "registered"), (node, "europe", "joined"), (leaver, "europe", "moved")):
            number(home, "nomad", fleet)
            self._wait_event("cluster", identity="nomad", change=change)
        self._call(leaver, "POST /v1/drain", 204)
        self._call(leaver, "GET /connect", 503, headers=shards.HEADERS)
        self._call(leaver, "POST /v1/leave", 204)
        self._wait_event("cluster", identity="nomad", down_reason="left")
        self._call(node, "POST /v1/clusters/nomad/forget", 204)
        self._call(node, "POST /v1/members/leaver/forget", 204)
        self._call(node, "POST /v1/shards/default/resize", 200, params={"shards": 2, "live": "true"})
        if "command admit" in self.lines:
            self._call(node, "POST /v1/admit", 204, params={"name": "node-1"}, token=node.host_token)
            self._call(node, "POST /v1/rotate-key", 200, token=node.host_token)
        self._call(node, "GET /v1/fleet", 404, params={"name": "unknown"})
        for _ in range(20):  # Enough for `refused` in /v1/status.
            self._call(node, "GET /v1/status", 401, token="wrong")

    def _read_certificate(self) -> None:
        authority = trustme.CA()
        issued = authority.issue_cert("127.0.0.1")
        node = self._mesh(tls_certificate_file=self.secret("certificate", issued.cert_chain_pems[0].bytes().decode()),
                          tls_key_file=self.secret("key", issued.private_key_pem.bytes().decode())).add(start=False)
        node.launch()
        url = f"https://{node.host}:{node.port}/v1/status?token={node.token}"
        with authority.cert_pem.tempfile() as trusted:
            status = eventually("it answers", lambda: node.session.get(url, verify=trusted, timeout=10), within=20).json()
        self.lines.update(interface.of_json("GET /v1/status 200 .certificate", status["certificate"]))

    def _call_as_bot(self, node: Node) -> None:
        headers = shards.HEADERS | {"Rollcall-Handover": "1", "Rollcall-Instance": "bot"}

        def connect() -> dict[str, str]:
            return {"session_id": self._call(node, "GET /connect", 200, headers=headers).json()["session_id"]}

        session = connect()
        self._wait_event("shard", change="held", home=node.name)
        self._call(node, "GET /connect", 401, headers=shards.HEADERS)
        self._call(node, "GET /connect", 403, token="wrong")
        self._call(node, "GET /connect", 422, token=None)
        self._call(node, "POST /identify", 200, headers=headers, params=session)
        self._call(node, "GET /disconnect", 204, headers=headers, params=session)
        self._call(node, "POST /beat", 404, headers=headers, json=session)
        self._wait_event("shard", change="free")
        if self._call(node, "POST /handover", 204, headers=headers, params=connect(), json={"seq": 1}).ok:
            connect()

    def _run_cluster(self, node: Node, identity: str, bot: SampleBot) -> None:
        number(node, identity)
        bot.work(60, 20)
        snapshot = bot.snapshot()
        self._call(node, "POST /fleet/register", 200, json={"identity": identity, "fleet": "asia"})
        self._call(node, "POST /fleet/heartbeat", 204, json={"identity": identity, "snapshot": snapshot})
        self.heartbeats.add(lambda: node.beat(identity, snapshot))

    def _run_shard(self, node: Node, cluster: str) -> None:
        headers = shards.HEADERS | {"Rollcall-Cluster": cluster, "Rollcall-Instance": cluster}
        session = self._call(node, "GET /connect", 200, headers=headers).json()["session_id"]
        report = {"session_id": session, "guild_count": GUILDS, "latency": 0.08, "extra": {"note": "text"}}
        self._call(node, "POST /beat", 204, headers=headers, json=report)
        self.heartbeats.add(lambda: node.post("/beat", report, headers=headers))

    def _call(self, node: Node, route: str, status: int, **options: Any) -> requests.Response:
        """Waits until the route answers with this status, and records the answer. Skips a route that the agent lacks."""
        method, path = route.split()
        if (probe := node.request("PUT", path)).status_code == 404:  # A known path gets 405.
            return probe

        def answered() -> list[requests.Response]:
            answer = node.request(method, path, timeout=50, **options)
            assert answer.status_code == status, f"{answer.status_code} {answer.text}"
            return [answer]
        [answer] = eventually(f"{route} answers {status}", answered, within=20, every=0.2)
        self.lines.update(interface.of_answer(route, answer))
        return answer

    def _wait_event(self, kind: str, **fields: Any) -> None:
        eventually(f"there is a {kind} event with {fields}",
                   lambda: any(name == kind and fields.items() <= data.items() for name, data in self.events))

    def _mesh(self, **settings: Any) -> Mesh:
        lasting = {"shard_secret": shards.SECRET, "max_seconds": 600, "ttl_factor": 600}
        self.meshes.append(self.own(Mesh(self.directory / f"mesh-{len(self.meshes)}", lasting | settings)))
        return self.meshes[-1]
