"""Compares `docs/openapi.yaml` with running nodes. Both must have the same routes, statuses, headers and fields.

`ask` sends the examples of the document. `check` compares the answer with the document.
"""

from __future__ import annotations

import hashlib
import json
import re
import socket
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from contextlib import closing
from functools import cached_property
from pathlib import Path
from typing import Any

import pytest
import requests
import yaml
from jsonschema import Draft202012Validator
from jsonschema.exceptions import best_match
from openapi_spec_validator import validate

from lines import Line
from mesh import keygen
from planes import ROOT, Node, agent_binary
from waiting import eventually

DOCUMENT = yaml.safe_load((ROOT / "docs" / "openapi.yaml").read_text())
OPERATIONS = {f"{method.upper()} {path}": operation
              for path, item in DOCUMENT["paths"].items() for method, operation in item.items()}

TOKENS = {"token": "reader", "ingest_token": "writer", "shard_secret": "SECRET"}
CREDENTIALS = {"viewerToken": {"Authorization": "Bearer reader"}, "ingestToken": {"Authorization": "Bearer writer"},
               "shardSecret": {"Authorization": "SECRET"}}
NO_LIMITS = {"register_limit": 0, "beat_limit": 0, "read_limit": 0}

HEADERS_OF_ALL = {"date", "connection", "content-length", "transfer-encoding", "content-type", "content-encoding", "vary",
                  "cache-control", "x-content-type-options", "x-frame-options", "referrer-policy",
                  "content-security-policy"}
"""Headers that `docs/reference/http.md` explains once for all routes."""


# The document

def resolved(part: dict) -> dict:
    """The part itself, or the part that its `$ref` names."""
    while "$ref" in part:
        target = DOCUMENT
        for key in part["$ref"].removeprefix("#/").split("/"):
            target = target[key]
        part = target
    return part


def conform(value: Any, schema: dict, where: str) -> None:
    # References of the schema lead to `#/components`, so these are added to it.
    whole = schema | {"components": DOCUMENT["components"]}
    validator = Draft202012Validator(whole, format_checker=Draft202012Validator.FORMAT_CHECKER)
    error = best_match(validator.iter_errors(value))
    assert error is None, f"{where}, at {error.json_path}: {error.message[:500]}"


def check(name: str, answer: requests.Response) -> None:
    """Checks that the status is documented, and that the answer has exactly the documented headers and body."""
    where = f"{name} {answer.status_code}"
    responses = OPERATIONS[name]["responses"]
    assert str(answer.status_code) in responses, f"{where} is not documented: {answer.text[:200]}"
    response = resolved(responses[str(answer.status_code)])

    headers = {key.lower(): resolved(header) for key, header in response.get("headers", {}).items()}
    sent = {key.lower(): value for key, value in answer.headers.items()}
    assert sent.keys() <= headers.keys() | HEADERS_OF_ALL, f"{where}: a header is not documented"
    for key, header in headers.items():
        assert key in sent or not header.get("required"), f"{where}: {key} is missing"
        if key in sent:
            is_number = header["schema"].get("type") == "integer"
            conform(int(sent[key]) if is_number else sent[key], header["schema"], f"{where}, header {key}")

    if "content" not in response:
        assert answer.content == b"", where
        return
    kind = answer.headers["Content-Type"].split(";")[0]
    assert kind in response["content"], f"{where}: {kind} is not documented"
    if kind != "text/event-stream":  # The stream has no end.
        body = answer.json() if kind == "application/json" else answer.text
        conform(body, response["content"][kind]["schema"], where)


def examples(part: Any, where: str = "#") -> Iterator[tuple[str, Any, dict]]:
    """All examples that have a schema."""
    if isinstance(part, dict) and {"schema", "example"} <= part.keys():
        yield where, part["example"], part["schema"]
    items = part.items() if isinstance(part, dict) else enumerate(part) if isinstance(part, list) else ()
    for key, value in items:
        yield from examples(value, f"{where}/{key}")


def ways_in(name: str) -> list[str]:
    """The security schemes of an operation. A client needs one of them."""
    return [scheme for way in OPERATIONS[name].get("security", DOCUMENT["security"]) for scheme in way]


# Requests

def ask(node: Node, name: str, /, *, credentials: dict | None = None, headers: dict | None = None, body: Any = ...,
        **parameters: str | None) -> requests.Response:
    """Sends the examples of an operation: its body and required parameters. The test can replace each of them."""
    operation = OPERATIONS[name]
    method, path = name.split()
    for parameter in map(resolved, operation.get("parameters", [])):
        if parameter.get("required"):
            parameters.setdefault(parameter["name"], parameter["example"])
        if parameter["in"] == "path":
            path = path.replace("{%s}" % parameter["name"], parameters.pop(parameter["name"]))
    if body is ... and "requestBody" in operation:
        body = operation["requestBody"]["content"]["application/json"].get("example", ...)
    if credentials is None and "hostToken" in ways_in(name):
        credentials = {"Authorization": f"Bearer {node.host_token}"}
    if credentials is None:
        credentials = next((CREDENTIALS[way] for way in ways_in(name) if way in CREDENTIALS), {})
    data = {} if body is ... else {"data": body} if isinstance(body, bytes) else {"json": body}
    return requests.request(method, node.url + path, params=parameters, headers=credentials | (headers or {}),
                            allow_redirects=False, stream=name == "GET /v1/events", timeout=50, **data)


class Bench:
    """Nodes in the conditions that the statuses need. Each starts when a test first uses it."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.nodes: list[Node] = []

    def start(self, name: str, join: Node | None = None, own_key: bool = False, **settings: Any) -> Node:
        key_file = self.directory / f"{name if own_key else 'group'}.key"
        if not key_file.exists():
            key_file.write_text(keygen() + "\n")
            key_file.chmod(0o600)
        node = Node(name, self.directory / f"{name}-{len(self.nodes)}", TOKENS | NO_LIMITS | settings,
                    key_file=key_file, join=[join.gossip] if join else None)
        self.nodes.append(node)
        node.start()
        return node

    @cached_property
    def node(self) -> Node:
        """A healthy node. It knows the cluster of the examples."""
        node = self.start("tokyo-1", max_shards=50, max_concurrency=50)
        assert ask(node, "POST /fleet/register").json()["number"] == 1
        assert ask(node, "POST /fleet/heartbeat").status_code == 204
        self.session(node)
        return node

    @cached_property
    def full(self) -> Node:
        """A node with room for one cluster and one shard, which are both taken. It requires leases and secrets."""
        node = self.start("full", max_clusters=1, max_shards=1, require_lease=True, protect_status=True)
        assert ask(node, "POST /fleet/register").status_code == 200
        self.session(node)
        return node

    @cached_property
    def strict(self) -> Node:
        """A node that allows one request a minute."""
        return self.start("strict", register_limit=1, beat_limit=1, read_limit=1)

    @cached_property
    def undecided(self) -> Node:
        """A node that waits for others before it founds the voters. So the cluster of the examples stays pending."""
        node = self.start("undecided", bootstrap_expect=3, max_shards=1)
        assert ask(node, "POST /fleet/register").json()["settled"] is False
        return node

    @cached_property
    def unserved(self) -> dict[str, requests.Response]:
        """Answers to bots while nothing can be decided. Each takes 3 s, so the requests are sent together."""
        names = ["POST /beat", "GET /disconnect", "POST /handover"]
        with ThreadPoolExecutor() as pool:
            return dict(zip(names, pool.map(lambda name: ask(self.undecided, name), names)))

    @cached_property
    def drained(self) -> Node:
        node = self.start("drained")
        assert ask(node, "POST /v1/drain").status_code == 204
        return node

    @cached_property
    def needed(self) -> Node:
        """The only voter, beside a node that may not vote."""
        node = self.start("needed")
        self.start("dependent", join=node, no_vote=True)
        eventually("they met", lambda: node.members()["dependent"] == "alive")
        return node

    @cached_property
    def bereaved(self) -> Node:
        """A node after the death of another one, at which the examples' cluster and a bot with a shard were."""
        node = self.start("bereaved", max_shards=2, max_concurrency=2)
        lost = self.start("lost", join=node)
        eventually("they met", lambda: node.members()["lost"] == lost.members()["bereaved"] == "alive")
        assert ask(lost, "POST /fleet/register").status_code == 200
        assert ask(lost, "POST /fleet/heartbeat").status_code == 204
        self.session(lost)
        lost.kill()
        eventually("it is dead", lambda: node.members()["lost"] == "dead", within=20)
        return node

    @cached_property
    def restarting(self) -> Node:
        """A node that leads a restart, whose bot takes its time."""
        node = self.start("restarting", max_shards=1)
        self.session(node)
        eventually("it begins", lambda: ask(node, "POST /v1/shards/{application}/restart", shard=0).status_code == 202)
        return node

    def session(self, node: Node) -> str:
        """Connects a new bot, and returns its session."""
        def connected() -> str | None:
            answer = ask(node, "GET /connect", headers={"Rollcall-Cluster": "shop-bot-1"})
            return answer.json()["session_id"] if answer.status_code == 200 else None
        return eventually("a shard", connected, every=0.1)

    def left(self, name: str) -> Node:
        """Starts a node with this name, lets it leave, and returns a node that knows this."""
        leaver = self.start(name, join=self.node)
        eventually("they met", lambda: self.node.members()[name] == leaver.members()["tokyo-1"] == "alive")
        assert ask(leaver, "POST /v1/leave").status_code == 204
        eventually("it left", lambda: self.node.members()[name] == "left")
        return self.node

    def close(self) -> None:
        for node in self.nodes:
            node.close()


@pytest.fixture(scope="module")
def bench(tmp_path_factory):
    agent_binary()
    bench = Bench(tmp_path_factory.mktemp("openapi"))
    yield bench
    bench.close()


# Requests that cause each status

Provocation = Callable[[Bench], requests.Response]


def refused(name: str, /, **parameters: Any) -> Provocation:
    """Repeats a request until the limit refuses it. Each limit allows one."""
    def provoke(bench: Bench) -> requests.Response:
        answers = (ask(bench.strict, name, **parameters) for _ in range(3))
        return next(answer for answer in answers if answer.status_code == 429)
    return provoke


def unchanged(name: str) -> Provocation:
    """Repeats a request with the ETag of the first answer."""
    def provoke(bench: Bench) -> requests.Response:
        def same() -> requests.Response | None:
            tag = ask(bench.node, name).headers["ETag"]
            answer = ask(bench.node, name, headers={"If-None-Match": tag})
            return answer if answer.status_code == 304 else None
        return eventually("nothing changes in between", same)
    return provoke


def rotated(bench: Bench) -> requests.Response:
    """Changes the group key of a node that is alone. It must have founded the voters before."""
    node = bench.start("rotating")
    eventually("it votes", lambda: node.status()["is_voter"])
    return ask(node, "POST /v1/rotate-key")


def evacuated(bench: Bench) -> requests.Response:
    node = bench.start("evacuating")
    return eventually("it has its level", lambda: ask(node, "POST /v1/evacuate"))


def crowded(bench: Bench) -> requests.Response:
    """Opens one stream of events more than a node allows."""
    head = "GET /v1/events HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer reader\r\n\r\n".encode()
    readers = [socket.create_connection((bench.node.host, bench.node.port)) for _ in range(512)]
    try:
        for reader in readers:
            reader.sendall(head)
        for reader in readers:
            assert reader.recv(12) == b"HTTP/1.1 200"
        return ask(bench.node, "GET /v1/events")
    finally:
        for reader in readers:
            reader.close()


def shrunk(bench: Bench) -> requests.Response:
    """Sends a beat for a shard that is outside its pool, because the pool shrank."""
    node = bench.start("shrinking", max_shards=2, max_concurrency=2)
    session = [bench.session(node) for _ in range(2)][1]
    assert ask(node, "POST /v1/shards/{application}/resize", shards=1).status_code == 200

    def answered() -> list[requests.Response]:
        answer = ask(node, "POST /beat", body={"session_id": session})
        return [answer] if answer.status_code not in (204, 503) else []
    return eventually("the pool is smaller", answered, every=0.2)[0]


def overtaken(bench: Bench) -> requests.Response:
    """Sends two requests that wait for the same turn of a session. The node ends the older one at once."""
    session = bench.session(bench.node)
    assert ask(bench.node, "POST /identify", session_id=session).status_code == 200
    with ThreadPoolExecutor(2) as pool:
        waiting = [pool.submit(ask, bench.node, "POST /identify", session_id=session) for _ in range(2)]
        ended = wait(waiting, return_when=FIRST_COMPLETED).done.pop().result()
        ask(bench.node, "GET /disconnect", session_id=session)  # so that the newer one ends soon, too
    return ended


def serving(node: Node, shard: int = 0) -> Line:
    line = Line(node, CREDENTIALS["shardSecret"]["Authorization"])
    line.send(type="serve", shards=[[shard, 50]])
    assert line.call("who", shard=shard)["complete"]
    return line


def called(bench: Bench) -> requests.Response:
    with closing(serving(bench.node)):
        return ask(bench.node, "POST /call", body={"name": "who", "shard": 0})


def flooded(bench: Bench) -> requests.Response:
    """A node keeps 32 MiB of queued arguments, behind the 4 MiB of a process's open calls."""
    node = bench.start("flooded", max_shards=50)
    line, arguments = serving(node), "x" * 200_000
    for _ in range(200):
        line.send(type="call", id=1, name="never", args=arguments, shard=0, timeout=100)

    def refusals() -> list[requests.Response]:
        answer = ask(node, "POST /call", body={"name": "who", "args": arguments, "shard": 0})
        return [answer] if answer.status_code == 429 else []
    return eventually("the queue is full", refusals, within=60)[0]


def silent(bench: Bench) -> requests.Response:
    """Forgets a cluster that is down."""
    node = bench.start("silent", heartbeat_interval=0.1, ttl_factor=1)
    assert ask(node, "POST /fleet/register").status_code == 200
    eventually("it is down", lambda: {c["status"] for c in node.full_clusters().values()} == {"down"})
    return ask(node, "POST /v1/clusters/{identity}/forget")


PROVOKED: dict[str, dict[int, Provocation]] = {
    "POST /fleet/register": {
        400: lambda b: ask(b.node, "POST /fleet/register", body={}),
        403: lambda b: ask(b.full, "POST /fleet/register", body={"identity": "another"}),
        409: lambda b: ask(b.full, "POST /fleet/register")},
    "POST /fleet/heartbeat": {
        400: lambda b: ask(b.node, "POST /fleet/heartbeat", body=b"{"),
        404: lambda b: ask(b.node, "POST /fleet/heartbeat", body={"identity": "unknown"}),
        409: lambda b: ask(b.full, "POST /fleet/heartbeat")},
    "GET /api/fleet/cluster": {
        400: lambda b: ask(b.node, "GET /api/fleet/cluster", number=None),
        404: lambda b: ask(b.node, "GET /api/fleet/cluster", number="99")},
    "GET /connect": {
        401: lambda b: ask(b.full, "GET /connect"),
        503: lambda b: ask(b.drained, "GET /connect")},
    "POST /beat": {
        204: lambda b: ask(b.node, "POST /beat", body={"session_id": b.session(b.node)}),
        401: shrunk,
        404: lambda b: ask(b.node, "POST /beat"),
        503: lambda b: b.unserved["POST /beat"]},
    "POST /identify": {
        200: lambda b: ask(b.node, "POST /identify", session_id=b.session(b.node)),
        404: lambda b: ask(b.node, "POST /identify", session_id="unknown"),
        503: overtaken},
    "POST /place": {
        400: lambda b: ask(b.node, "POST /place", body={})},
    "POST /call": {
        200: called,
        400: lambda b: ask(b.node, "POST /call", body={}),
        404: lambda b: ask(b.node, "POST /call", body={"name": "who", "shard": 50}),
        429: flooded,
        502: lambda b: ask(b.node, "POST /call")},
    "GET /totals": {
        503: lambda b: ask(b.undecided, "GET /totals")},
    "GET /calls": {
        101: lambda b: ask(b.node, "GET /calls", headers={"Connection": "Upgrade", "Upgrade": "rollcall-calls"}),
        426: lambda b: ask(b.node, "GET /calls")},
    "GET /disconnect": {
        204: lambda b: ask(b.node, "GET /disconnect", session_id=b.session(b.node)),
        400: lambda b: ask(b.node, "GET /disconnect", switched_at="soon"),
        404: lambda b: ask(b.node, "GET /disconnect"),
        503: lambda b: b.unserved["GET /disconnect"]},
    "POST /handover": {
        204: lambda b: ask(b.node, "POST /handover", session_id=b.session(b.node)),
        404: lambda b: ask(b.node, "POST /handover"),
        503: lambda b: b.unserved["POST /handover"]},
    "GET /status": {
        422: lambda b: ask(b.full, "GET /status", credentials={})},
    "GET /v1/fleet": {
        400: lambda b: ask(b.node, "GET /v1/fleet", name=None),
        404: lambda b: ask(b.node, "GET /v1/fleet", name="nowhere")},
    "GET /v1/scale": {
        404: lambda b: ask(b.node, "GET /v1/scale", application="unknown"),
        503: lambda b: ask(b.undecided, "GET /v1/scale", look="no")},
    "GET /v1/guild": {400: lambda b: ask(b.node, "GET /v1/guild", id="abc")},
    "GET /v1/failure": {
        400: lambda b: ask(b.node, "GET /v1/failure", cluster=None),
        403: lambda b: ask(b.start("guarded", read_token="guest"), "GET /v1/failure", credentials={}, token="guest"),
        404: lambda b: ask(b.node, "GET /v1/failure", cluster="unknown")},
    "POST /v1/logs": {
        400: lambda b: ask(b.node, "POST /v1/logs", body={"shard": 0, "guild": "1"}),
        404: lambda b: ask(b.node, "POST /v1/logs", body={"cluster": "unknown"})},
    "POST /v1/shards/{application}/stop": {
        200: lambda b: eventually("the mesh has its level", lambda node=b.start("stopped", max_shards=1): ask(
            node, "POST /v1/shards/{application}/stop") or None, within=30),
        404: lambda b: ask(b.node, "POST /v1/shards/{application}/stop", application="unknown")},
    **{name: {404: lambda b, name=name: ask(b.node, name, application="unknown")}
       for name in ("POST /v1/shards/{application}/resume", "GET /v1/shards/{application}/stopped")},
    "GET /v1/cluster": {
        400: lambda b: ask(b.node, "GET /v1/cluster", identity=None),
        404: lambda b: ask(b.node, "GET /v1/cluster", identity="unknown")},
    "GET /v1/events": {
        400: lambda b: ask(b.node, "GET /v1/events", kinds="unknown"),
        503: crowded},
    "POST /v1/leave": {
        200: lambda b: ask(b.start("checked-leaving"), "POST /v1/leave", checked="true"),
        204: lambda b: ask(b.start("leaving"), "POST /v1/leave"),
        409: lambda b: b.needed.post("/v1/leave", None, token="reader", timeout=60)},
    "POST /v1/drain": {
        200: lambda b: ask(b.drained, "POST /v1/drain", force="true"),
        204: lambda b: ask(b.drained, "POST /v1/drain"),
        409: lambda b: b.needed.post("/v1/drain?strict=true", None, token="reader", timeout=60)},
    **{name: {400: lambda b, name=name: ask(b.node, name, since="yesterday"),
              404: lambda b, name=name: ask(b.node, name, application="unknown")}
       for name in ("GET /v1/history", "GET /v1/availability")},
    "POST /v1/shards/{application}/rebalance": {
        202: lambda b: eventually("it begins", lambda node=b.start("even", max_shards=1): ask(
            node, "POST /v1/shards/{application}/rebalance") or None),
        400: lambda b: ask(b.node, "POST /v1/shards/{application}/rebalance", timeout="soon"),
        404: lambda b: ask(b.node, "POST /v1/shards/{application}/rebalance", application="other"),
        409: lambda b: ask(b.restarting, "POST /v1/shards/{application}/rebalance")},
    "POST /v1/shards/{application}/restart": {
        202: lambda b: ask(b.restarting, "POST /v1/shards/{application}/restart", shard=0),
        400: lambda b: ask(b.node, "POST /v1/shards/{application}/restart"),
        404: lambda b: ask(b.node, "POST /v1/shards/{application}/restart", shard=50),
        409: lambda b: ask(b.node, "POST /v1/shards/{application}/restart", shard=49)},
    "POST /v1/evacuate": {
        202: evacuated,
        400: lambda b: ask(b.node, "POST /v1/evacuate", timeout="soon"),
        409: lambda b: ask(b.undecided, "POST /v1/evacuate")},
    "GET /v1/action": {
        200: lambda b: ask(b.restarting, "GET /v1/action"),
        404: lambda b: ask(b.node, "GET /v1/action")},
    "GET /v1/action/check": {
        400: lambda b: ask(b.node, "GET /v1/action/check", kind="unknown")},
    "POST /v1/action/cancel": {
        200: lambda b: ask(b.restarting, "POST /v1/action/cancel"),
        404: lambda b: ask(b.node, "POST /v1/action/cancel")},
    "GET /readyz/joined": {
        503: lambda b: ask(b.start("stranger", join=b.node, own_key=True), "GET /readyz/joined")},
    "POST /v1/rotate-key": {
        200: rotated,
        404: lambda b: ask(b.node, "POST /v1/rotate-key", without="unknown"),
        409: lambda b: ask(b.node, "POST /v1/rotate-key", without=b.node.name),
        503: lambda b: ask(b.undecided, "POST /v1/rotate-key")},
    "POST /v1/admit": {
        204: lambda b: ask(b.node, "POST /v1/admit"),
        404: lambda b: ask(b.node, "POST /v1/admit", name="unknown"),
        409: lambda b: ask(b.node, "POST /v1/admit", proof="00")},
    "POST /v1/members/{name}/forget": {
        204: lambda b: ask(b.left("tokyo-2"), "POST /v1/members/{name}/forget"),
        404: lambda b: ask(b.node, "POST /v1/members/{name}/forget", name="unknown"),
        409: lambda b: ask(b.node, "POST /v1/members/{name}/forget", name="tokyo-1")},
    "POST /v1/clusters/{identity}/forget": {
        204: silent,
        404: lambda b: ask(b.node, "POST /v1/clusters/{identity}/forget", identity="unknown"),
        409: lambda b: (ask(b.node, "POST /fleet/register"), ask(b.node, "POST /v1/clusters/{identity}/forget"))[1]},
    "POST /v1/shards/{application}/resize": {
        200: lambda b: ask(b.node, "POST /v1/shards/{application}/resize"),
        400: lambda b: ask(b.node, "POST /v1/shards/{application}/resize", shards=0),
        404: lambda b: ask(b.node, "POST /v1/shards/{application}/resize", application="unknown"),
        409: lambda b: ask(b.node, "POST /v1/shards/{application}/resize", shards=51),
        503: lambda b: ask(b.undecided, "POST /v1/shards/{application}/resize", shards=2)},
    "GET /": {
        303: lambda b: ask(b.node, "GET /", credentials={}, token="reader")},
    "GET /assets/{name}": {
        401: lambda b: ask(b.node, "GET /assets/{name}", name="unknown"),
        404: lambda b: ask(b.node, "GET /assets/{name}", name="unknown", credentials=CREDENTIALS["viewerToken"]),
        429: refused("GET /assets/{name}", name="unknown", credentials=CREDENTIALS["viewerToken"])},
}
"""Requests for the statuses of one operation. `provocations` adds those that many operations share."""

NOT_PROVOKED = {
    ("POST /fleet/register", 503), ("POST /fleet/heartbeat", 503),  # only while the node stops
    ("POST /v1/members/{name}/forget", 503), ("POST /v1/clusters/{identity}/forget", 503),
    ("GET /healthz", 503), ("GET /readyz", 503),  # only while the gossip loop is stuck: VitalsTests.swift
    ("POST /v1/shards/{application}/stop", 503), ("POST /v1/shards/{application}/resume", 503),  # likewise
    ("POST /v1/shards/{application}/stop", 409),  # only beside an earlier release
}


def provocations(name: str) -> dict[int, Provocation]:
    documented = {int(status) for status in OPERATIONS[name]["responses"]}
    unwelcome = {"Authorization": "wrong"} if "shardSecret" in ways_in(name) else {"Sec-Fetch-Site": "cross-site"}
    common: dict[int, Provocation] = {
        min(documented): lambda b: ask(b.node, name),
        304: unchanged(name),
        401: lambda b: ask(b.node, name, credentials={}),
        403: lambda b: ask(b.node, name, headers=unwelcome),
        413: lambda b: ask(b.node, name, body=b" " * (4 << 20) + b"{}"),
        422: lambda b: ask(b.node, name, credentials={}),
        429: refused(name)}
    shared = {status: how for status, how in common.items()
              if status in documented and (name, status) not in NOT_PROVOKED}
    return shared | PROVOKED.get(name, {})


CASES = [(name, status, how) for name in OPERATIONS for status, how in provocations(name).items()]


# Tests

def test_the_document_is_valid_and_so_are_its_examples():
    validate(DOCUMENT)
    for where, example, schema in examples(DOCUMENT):
        conform(example, schema, where)


def test_the_document_has_exactly_the_routes_of_the_node(bench):
    """Reads the routes from `Route.entry`. It is a `switch` without a default, so the compiler ensures that it has all
    cases. The test ensures that the regular expression finds them all. A node answers 404 for all other paths.
    """
    source = (ROOT / "Sources" / "ViewerHTTP" / "Routes" / "Route.swift").read_text()
    cases = re.search(r"enum Route\b.*?\{\n((?:    case .*\n)+)", source)[1].replace("case", "").replace(",", " ").split()
    served = dict(re.findall(r'case \.(\w+): \(\.[A-Z]+, "(/.*)"', source))
    assert served.keys() == set(cases)
    assert set(served.values()) == DOCUMENT["paths"].keys()
    for path, item in DOCUMENT["paths"].items():
        token = CREDENTIALS["ingestToken" if path.startswith("/fleet/") else "viewerToken"]
        answer = requests.delete(bench.node.url + path.replace("{name}", "main.js"), headers=token, timeout=10)
        assert answer.status_code == 405, path
        has_head = "get" in item and path not in ("/connect", "/disconnect", "/calls")
        allowed = {method.upper() for method in item} | ({"HEAD"} if has_head else set())
        assert set(answer.headers["Allow"].split(", ")) == allowed, path


def test_each_documented_status_is_tested():
    documented = {(name, int(status)) for name, operation in OPERATIONS.items() for status in operation["responses"]}
    assert documented == {(name, status) for name, status, _ in CASES} | NOT_PROVOKED


@pytest.mark.parametrize("name, status, provoke", CASES, ids=[f"{name} {status}" for name, status, _ in CASES])
def test_the_answer_is_as_documented(bench, name, status, provoke):
    answer = provoke(bench)
    assert answer.status_code == status, answer.text[:500]
    check(name, answer)


@pytest.mark.parametrize("condition", ["undecided", "bereaved"])
def test_answers_are_as_documented_during_a_failure(bench, condition):
    node = getattr(bench, condition)
    for name, operation in OPERATIONS.items():
        if name.startswith("GET") and {"clusters", "reading"} & set(operation["tags"]):
            check(name, ask(node, name, look="no"))
    kinds = {problem["kind"] for problem in ask(node, "GET /v1/overview", look="no").json()["problems"]}
    assert ("node dead" if condition == "bereaved" else "no voters") in kinds


@pytest.mark.parametrize("name", ["GET /v1/fleet", "GET /v1/shards"])
def test_since_leaves_out_unchanged_rows(bench, name):
    answer = ask(bench.node, name, since=ask(bench.node, name).json()["cursor"])
    check(name, answer)
    assert answer.json()["partial"] is True


def test_events_are_as_documented(bench):
    """Covers all kinds but `member` and `voters`. Their documents are part of the overview, which other tests check."""
    schemas = DOCUMENT["components"]["schemas"]
    special = {"reset": schemas["Error"], "picture": schemas["PictureChange"]}
    parameters = {p["name"]: p for p in OPERATIONS["GET /v1/events"]["parameters"]}
    wanted = {"reset", "picture", "cluster", "number", "shard"}
    with ask(bench.node, "GET /v1/events", kinds=parameters["kinds"]["example"],
             headers={"Last-Event-ID": "another-7"}) as stream:
        ask(bench.node, "POST /fleet/register", body={"identity": "newcomer"})
        bench.session(bench.node)
        for line in stream.iter_lines(decode_unicode=True):
            field, _, value = line.partition(": ")
            if field == "event":
                kind = value
            if field == "data":
                conform(json.loads(value), special.get(kind, schemas["Event"]), f"event {kind}")
                wanted.discard(kind)
            if not wanted:
                return
    raise AssertionError(f"the stream ended without {wanted}")


FIELDS = [(name, field) for name in ("POST /fleet/register", "POST /fleet/heartbeat", "POST /beat")
          for field in resolved(OPERATIONS[name]["requestBody"]["content"]["application/json"]["schema"])["properties"]
          if field != "snapshot"]  # the node accepts any value there


@pytest.mark.parametrize("name, field", FIELDS)
def test_the_node_reads_each_documented_field_of_a_body(bench, name, field):
    """The node refuses or drops a long list in each field, and names the field."""
    is_dropped = name == "POST /beat" and field in ("loop_delay", "gateway_state", "close_code", "hung_seconds", "extra",
                                                    "rest_limit", "rest_demand", "has_gate", "loading_guilds", "standby_for")
    session = bench.session(bench.node) if is_dropped else "reader"
    answer = ask(bench.node, name, body={"identity": "reader", "session_id": session} | {field: ["x" * 17_000]})
    if is_dropped:
        assert (answer.status_code, answer.headers.get("Rollcall-Dropped")) == (204, field)
    else:
        assert answer.status_code in (400, 422) and field in answer.text
    check(name, answer)


@pytest.mark.parametrize("name", [name for name, operation in OPERATIONS.items()
                                  if operation.get("security") == [] or {} in operation.get("security", [])])
def test_operations_without_security_need_no_token(bench, name):
    assert ask(bench.node, name, credentials={}).status_code == 200


@pytest.mark.parametrize("name", [name for name in OPERATIONS if "queryToken" in ways_in(name)
                                  and name not in ("POST /v1/leave", "POST /v1/drain")])  # these would stop the node
def test_a_token_in_the_address_always_works_and_a_cookie_only_as_documented(bench, name):
    token = "writer" if "ingestToken" in ways_in(name) else "reader"
    assert ask(bench.node, name, credentials={}, token=token).status_code != 401
    cookie = hashlib.blake2b(b"rollcall cookie " + token.encode(), digest_size=32).hexdigest()
    by_cookie = ask(bench.node, name, credentials={"Cookie": f"rollcall_token={cookie}"})
    assert (by_cookie.status_code != 401) == ("cookie" in ways_in(name))


def test_http_md_lists_the_same_operations():
    page = (ROOT / "docs/reference/http.md").read_text()
    assert set(re.findall(r"^\| `((?:GET|POST) /[^`?]*)", page, re.MULTILINE)) == OPERATIONS.keys()
