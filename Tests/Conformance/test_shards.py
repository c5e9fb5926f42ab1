"""Shards: the documented answers at every node, and the shards of nodes that fail."""

from __future__ import annotations

import re
import time

import pytest
import requests

from mesh import QUICK, Mesh
from planes import agent_binary
from shards import (HEADERS, LOST, NO_HEADER, NONE_FREE, SECRET, WRONG_SECRET, beat, board, connect, disconnect,
                    drain, identify, keeps, resize, says, status, take)
from waiting import BUSY, eventually, throughout

POOL = {"bootstrap_expect": 3, "shard_secret": SECRET, "max_shards": 100, "max_concurrency": 100, "max_seconds": 60}
"""There are more shards than the tests on the shared mesh take, because a shard that was returned has to wait."""
SHORT = POOL | {"max_shards": 3, "max_seconds": 5, "lease_grace": 1}
"""The shard of a silent bot is free 6.1 s after its last beat. 5 s is the shortest possible time."""
UNKNOWN = "01JZZZZZZZZZZZZZZZZZZZZZZZ"


def started(mesh: Mesh) -> Mesh:
    mesh.grow(3)
    mesh.wait_voters(3)
    return mesh


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    """Three nodes that the tests of this module share. Tests do not return their shards."""
    agent_binary()
    mesh = started(Mesh(tmp_path_factory.mktemp("shards"), QUICK | POOL))
    for node in mesh.nodes:  # A new mesh may first answer with 503.
        take(node)
    yield mesh
    mesh.close()


@pytest.fixture
def nodes(shared):
    return shared.nodes


# The example of the original shard manager

@pytest.mark.basic
@pytest.mark.parametrize("index", range(3))
def test_the_original_example_works_at_every_node(nodes, index):
    url = nodes[index].url
    headers = {
        'Accept': 'application/json',
        'Authorization': 'SECRET',
    }

    r = requests.get(url + '/connect', headers = headers)
    connected = r.json()
    assert r.status_code == 200 and r.headers["Content-Type"].startswith("application/json")
    assert r.headers["Rollcall-Run-Seconds"] == "60"
    assert set(connected) == {"shard_id", "max_shards", "session_id", "sleep_duration"}
    assert connected["shard_id"] in range(100) and connected["max_shards"] == 100 and connected["sleep_duration"] >= 0
    assert re.fullmatch("[0-7][0-9A-HJKMNP-TV-Z]{25}", connected["session_id"])

    for kind in ("data", "json"):
        r = requests.post(url + '/beat', **{kind: {
            'session_id': connected["session_id"]
        }}, headers = headers)
        assert (r.status_code, r.content) == (204, b"")
        assert r.headers["Rollcall-Run-Seconds"] == "60"

        r = requests.post(url + '/beat', **{kind: {
            'session_id': 'string'
        }}, headers = headers)
        assert (r.status_code, r.json()) == (404, LOST)


# Authorization

ROUTES = [("GET", "/connect"), ("POST", "/beat"), ("GET", f"/disconnect?session_id={UNKNOWN}"),
          ("POST", f"/identify?session_id={UNKNOWN}")]


@pytest.mark.parametrize("method, path", ROUTES, ids=["connect", "beat", "disconnect", "identify"])
def test_a_wrong_secret_gets_403_before_the_body_is_read(nodes, method, path):
    for secret in ("WRONG", "SECRE", "SECRETS", "Bearer WRONG", "secret", ""):
        answer = requests.request(method, nodes[0].url + path, headers={"Authorization": secret},
                                  data=b"{not json", timeout=10)
        says(answer, 403, WRONG_SECRET)


@pytest.mark.parametrize("method, path", ROUTES, ids=["connect", "beat", "disconnect", "identify"])
def test_a_missing_secret_gets_422(nodes, method, path):
    says(requests.request(method, nodes[0].url + path, json={"session_id": UNKNOWN}, timeout=10), 422, NO_HEADER)


def test_the_status_needs_no_secret(nodes):
    # The coordinator says once a second how many shards there are.
    eventually("the status has the pool's size", lambda: status(nodes[0])["total_shards"] == 100)
    assert set(status(nodes[0])) == {"total_shards", "shards"}


# Beats

REPORT = {"guild_count": 7, "latency": 0.25, "extra": {"region": "eu", "n": [1, None]}}
FIELDS = ("guild_count", "latency", "extra")


REPORTS = [
    (REPORT, REPORT),
    ({"guild_count": "7", "latency": "0.25"}, {"guild_count": 7, "latency": 0.25}),
    ({"guild_count": 0, "latency": 1}, {"guild_count": 0, "latency": 1.0}),
    ({"guild_count": None, "latency": None, "extra": None}, {}),
    ({"extra": "word", "something_else": 3}, {"extra": "word"}),
    ({}, {}),
]


def wait_for_report(node, shard: dict, expected: dict) -> None:
    """Waits until the node's `/status` shows this report of the shard, with null for missing fields."""
    def has_report() -> bool:
        seen = board(node)[shard["shard_id"]]
        assert {f: seen[f] for f in FIELDS} == {f: expected.get(f) for f in FIELDS}
        assert set(seen) == {"shard_id", "last_beat", *FIELDS} and seen["last_beat"] is not None
        return True
    eventually(f"{node.name} shows the report", has_report)


def test_the_status_shows_the_last_beat_of_each_shard(nodes):
    shards = [take(nodes[i % 3]) for i in range(len(REPORTS))]
    for shard in shards:
        says(beat(nodes[0], shard["session_id"], guild_count=99, latency=9.9, extra="before"), 204)
    for shard, (report, _) in zip(shards, REPORTS):
        says(beat(nodes[1], shard["session_id"], **report), 204)
    for node in nodes:
        for shard, (_, expected) in zip(shards, REPORTS):
            wait_for_report(node, shard, expected)


def test_an_extra_of_16_kib_is_served_at_every_node_and_a_larger_one_is_dropped(nodes):
    shard = take(nodes[0])
    largest = "".join(f"{number:06}" for number in range(3000))[:16_382]
    for extra, shown, dropped in [(largest, largest, None), (largest + "x", None, "extra")]:
        answer = beat(nodes[1], shard["session_id"], guild_count=7, extra=extra)
        says(answer, 204)
        assert answer.headers.get("Rollcall-Dropped") == dropped
        for node in nodes:
            wait_for_report(node, shard, {"guild_count": 7, "extra": shown})


def test_a_beat_may_be_a_form(nodes):
    shard = take(nodes[0])
    form = {"session_id": shard["session_id"], "guild_count": 7, "latency": 0.25}
    says(requests.post(f"{nodes[0].url}/beat", data=form, headers=HEADERS, timeout=10), 204)
    wait_for_report(nodes[0], shard, {"guild_count": 7, "latency": 0.25})


def test_json_needs_no_content_type(nodes):
    kinds = [None, "application/json", "application/json; charset=utf-8", "text/plain"]
    shards = [take(nodes[0]) for _ in kinds]
    for i, (kind, shard) in enumerate(zip(kinds, shards)):
        headers = HEADERS | ({} if kind is None else {"Content-Type": kind})
        body = b' {"session_id": "%s", "guild_count": %d}' % (shard["session_id"].encode(), i)
        says(requests.post(f"{nodes[0].url}/beat", data=body, headers=headers, timeout=10), 204)
    for i, shard in enumerate(shards):
        wait_for_report(nodes[0], shard, {"guild_count": i})


def test_a_latency_that_is_not_finite_is_null(nodes):
    """discord.py reports such a latency before its first heartbeat, and Python writes it like this."""
    latencies = [b"NaN", b"Infinity", b"-Infinity"]
    shards = [take(nodes[0]) for _ in latencies]
    for latency, shard in zip(latencies, shards):
        says(beat(nodes[0], shard["session_id"], guild_count=1, latency=0.5), 204)
        body = b'{"session_id": "%s", "guild_count": 2, "latency": %s}' % (shard["session_id"].encode(), latency)
        says(requests.post(f"{nodes[0].url}/beat", data=body, headers=HEADERS, timeout=10), 204)
    for shard in shards:
        wait_for_report(nodes[0], shard, {"guild_count": 2})


PYDANTIC = {"session_id": ("field required", "value_error.missing"),
            "guild_count": ("value is not a valid integer", "type_error.integer"),
            "latency": ("value is not a valid float", "type_error.float")}


MALFORMED = [
    (b"", None), (b"{", None), (b"[]", None), (b"null", None), (b"{}", "session_id"),
    (b'{"guild_count": 3}', "session_id"), (b'{"session_id": null}', "session_id"),
    (b'{"session_id": "%s", "guild_count": "many"}', "guild_count"),
    (b'{"session_id": "%s", "guild_count": [7]}', "guild_count"),
    (b'{"session_id": "%s", "latency": "slow"}', "latency"), (b"guild_count=3", "session_id"),
    (b"session_id=%s&guild_count=many", "guild_count")]


def test_a_malformed_beat_gets_422_with_the_text_of_pydantic(nodes):
    session = take(nodes[0])["session_id"].encode()
    for body, field in MALFORMED:
        kind = {"Content-Type": "application/x-www-form-urlencoded"} if b"=" in body else {}
        answer = requests.post(f"{nodes[0].url}/beat", data=body.replace(b"%s", session), headers=HEADERS | kind,
                               timeout=10)
        says(answer, 422)
        for error in answer.json()["detail"]:
            assert set(error) == {"loc", "msg", "type"} and error["loc"][0] == "body", body
            assert field is None or error["loc"][-1] == field, body
        if field is not None and b"null" not in body:
            message, word = PYDANTIC[field]
            assert answer.json() == {"detail": [{"loc": ["body", field], "msg": message, "type": word}]}, body


@pytest.mark.parametrize("session", [UNKNOWN, "string", "", "0" * 26, "ü", "x" * 5000],
                         ids=["of nobody", "a word", "empty", "zeros", "no ASCII", "long"])
def test_an_unknown_session_gets_404_at_every_node(nodes, session):
    for node in nodes:
        says(beat(node, session), 404, LOST)
        says(disconnect(node, session), 404, LOST)
        answer = identify(node, session)
        says(answer, 404, LOST)


def test_a_session_can_send_beats_to_every_node(nodes):
    shard = take(nodes[0])
    for count in range(6):
        says(beat(nodes[count % 3], shard["session_id"], guild_count=count), 204)
    for node in nodes:
        wait_for_report(node, shard, {"guild_count": 5})


# Granting and freeing

def test_every_shard_is_granted_once(new_mesh):
    nodes = started(new_mesh(**POOL | {"max_shards": 6})).nodes
    shards = [take(nodes[i % 3]) for i in range(6)]
    assert sorted(shard["shard_id"] for shard in shards) == list(range(6))
    for node in nodes:
        says(connect(node), 401, NONE_FREE)
    lost = shards[3]
    says(disconnect(nodes[2], lost["session_id"]), 204)
    for node in nodes:
        eventually("it is gone", lambda: says(beat(node, lost["session_id"]), 404, LOST))
    assert take(nodes[1])["shard_id"] == lost["shard_id"]
    for shard in shards[:3] + shards[4:]:
        says(beat(nodes[0], shard["session_id"]), 204)


def test_a_pool_shrinks_by_resize_alone_and_a_shard_outside_of_it_gets_401(new_mesh):
    # No beats are sent while a node restarts or a command runs. A lease that expired meanwhile would get 404.
    mesh = new_mesh(shard_secret=SECRET, max_shards=4, max_concurrency=4, max_seconds=600, lease_grace=1).grow(2)
    home, other = mesh.nodes
    sessions = [take(home)["session_id"] for _ in range(4)]
    other.terminate()
    other.settings["max_shards"] = 2
    other.start()
    for session in sessions:
        assert keeps(other, session), "another setting changes nothing"

    refused = resize(other, 3)
    assert refused.returncode == 1 and "neither a multiple nor a divisor" in refused.stderr
    assert "--restart-all" in refused.stderr
    assert resize(other, 2).returncode == 0
    ended: dict[str, int] = {}

    def all_told() -> bool:
        for session in sessions:
            status_code = beat(home, session).status_code
            if status_code in (401, 404):
                ended.setdefault(session, status_code)
                disconnect(home, session)
        return len(ended) == 4
    eventually("all bots were told to stop", all_told, within=60, every=0.2)
    assert [ended[session] for session in sessions] == [404, 404, 401, 401], "the last two shards do not exist any more"
    eventually("the new size is shown", lambda: status(home)["total_shards"] == 2)
    assert sorted(take(node, within=20)["shard_id"] for node in (home, other)) == [0, 1]
    eventually("no other is given out", lambda: says(connect(home), 401, NONE_FREE), within=20)


def test_disconnect_without_a_session_gets_422(nodes):
    answer = requests.get(f"{nodes[0].url}/disconnect", headers=HEADERS, timeout=10)
    missing = {"loc": ["query", "session_id"], "msg": "field required", "type": "value_error.missing"}
    says(answer, 422, {"detail": [missing]})


def test_an_instance_that_connects_again_gets_its_shard_back_and_its_former_session_ends(nodes):
    others = [take(nodes[i], f"other-{i}") for i in range(2)]
    former = take(nodes[0], "pod-3")
    says(disconnect(nodes[0], others[0]["session_id"]), 204)  # so that a lower shard is free
    for node in (nodes[0], nodes[1], nodes[2], nodes[1]):
        again = take(node, "pod-3")
        assert again["shard_id"] == former["shard_id"] and again["session_id"] != former["session_id"]
        says(beat(node, again["session_id"]), 204)
        eventually("the former session ended", lambda: says(beat(node, former["session_id"]), 404, LOST))
        former = again
    says(beat(nodes[0], others[1]["session_id"]), 204)


def test_an_empty_instance_counts_as_missing(nodes):
    shards = [take(node, "") for node in nodes]
    assert len({shard["shard_id"] for shard in shards}) == 3
    for node, shard in zip(nodes, shards):
        says(beat(node, shard["session_id"]), 204)


def test_only_identifies_of_the_same_bucket_are_five_seconds_apart(new_mesh):
    mesh = started(new_mesh(**POOL | {"max_shards": 4, "max_concurrency": 2}))

    def first_grant() -> tuple[float, dict]:
        sent, answer = time.monotonic(), connect(mesh.nodes[0])
        says(answer, 200)
        return sent, answer.json()
    began, one = eventually("the first shard is granted", first_grant, within=20, every=0.2)
    two, three = (take(node) for node in mesh.nodes[1:])
    granted = time.monotonic()
    assert [shard["shard_id"] for shard in (one, two, three)] == [0, 1, 2]
    at = {}
    for node, shard in zip(mesh.nodes, (one, two, three)):
        answer = identify(node, shard["session_id"])
        at[shard["shard_id"]] = time.monotonic()
        says(answer, 200)
        assert set(answer.json()) == {"permit_seconds"} and 0 < answer.json()["permit_seconds"] <= 0.5
    # A permit is valid for half a second, so the first one may be used that late.
    assert at[2] - granted >= 5.0
    assert two["sleep_duration"] < 5 <= granted - began + three["sleep_duration"]


# Failures

def test_sessions_of_a_killed_node_move_to_others_and_silent_ones_are_freed(new_mesh):
    dies, lives, other = started(new_mesh(**SHORT | {"max_shards": 4, "max_seconds": 15})).nodes
    moving, silent = take(dies), take(dies)
    stays, expires = take(lives), take(lives)
    began = time.monotonic()
    for node, shard in ((dies, moving), (dies, silent), (lives, expires)):
        says(beat(node, shard["session_id"]), 204)
    dies.kill()

    # The bot of `moving` reaches another node within its promise, even if the killed node was the coordinator.
    def renewed() -> bool:
        answer = beat(lives, moving["session_id"])
        assert answer.status_code in (204, 503), f"{answer.status_code} {answer.text}"
        return answer.status_code == 204
    eventually("renewed elsewhere", renewed, within=8, every=0.2)
    free_at: dict[int, float] = {}
    while len(free_at) < 2:
        says(beat(lives, moving["session_id"]), 204)
        says(beat(other, stays["session_id"]), 204)
        answer = connect(other)
        assert answer.status_code in (200, 401, 503), answer.text
        if answer.status_code == 200:
            free_at[answer.json()["shard_id"]] = time.monotonic() - began
        assert time.monotonic() - began < BUSY * (15 + 20), f"only these shards became free: {free_at}"
        time.sleep(0.3)
    # No shard was free while its bot could still run or close its connection.
    assert set(free_at) == {silent["shard_id"], expires["shard_id"]}
    assert min(free_at.values()) >= 15 + 1
    for node in (lives, other):
        for lost in (silent, expires):
            says(beat(node, lost["session_id"]), 404, LOST)


def test_sessions_survive_a_restart_of_their_node(new_mesh):
    mesh = started(new_mesh(**SHORT | {"max_seconds": 15}))
    shard = take(mesh.nodes[0])
    mesh.nodes[0].kill()
    mesh.nodes[0].start()
    assert keeps(mesh.nodes[0], shard["session_id"])
    assert keeps(mesh.nodes[2], shard["session_id"])
    code, _ = mesh.nodes[0].terminate()
    assert code == 0
    assert keeps(mesh.nodes[1], shard["session_id"])


@pytest.mark.parametrize("identifies", [False, pytest.param(True, marks=pytest.mark.long)])
def test_without_a_majority_bots_get_503_and_not_401(new_mesh, identifies):
    mesh = started(new_mesh(**SHORT))
    alone = mesh.nodes[0]
    sessions = [take(alone)["session_id"] for _ in range(3)]
    says(connect(alone), 401, NONE_FREE)
    for session in sessions:
        says(beat(alone, session), 204)
    for node in mesh.nodes[1:]:
        node.kill()
    time.sleep(4)  # The coordinator's lease. No beat that is sent after it may be accepted.

    def refused() -> bool:
        return says(beat(alone, sessions[0]), 503) and says(connect(alone), 503)
    throughout("503", refused, seconds=8)
    if identifies:  # The node looks for a coordinator for 45 s before it answers.
        says(identify(alone, sessions[0]), 503)


def test_a_drained_node_grants_no_shards_and_its_bots_run_on(new_mesh):
    mesh = started(new_mesh(**SHORT))
    drained, other = mesh.nodes[0], mesh.nodes[1]
    stays = take(drained)
    drain(drained)
    says(connect(drained), 503)
    assert keeps(drained, stays["session_id"]) and keeps(other, stays["session_id"])
    assert take(other)["shard_id"] != stays["shard_id"]
    throughout("no new ones", lambda: says(connect(drained), 503), seconds=1)


def test_the_view_names_the_cluster_of_a_shard_if_its_bot_does(nodes):
    """Of two bots with shards, only one names its cluster. Another cluster at the node has no shard."""
    for name in ("holder-a", "holder-b"):
        registered = requests.post(f"{nodes[0].url}/fleet/register", json={"identity": name}, timeout=10,
                                   headers={"Authorization": f"Bearer {nodes[0].token}"})
        assert registered.status_code == 200, registered.text
    named = requests.get(f"{nodes[0].url}/connect", headers=HEADERS | {"Rollcall-Cluster": "holder-a"}, timeout=10)
    says(named, 200)
    nameless = take(nodes[0])

    def names_holder(node) -> bool:
        [pool] = node.native("/v1/shards")["applications"]
        holder = {row[0]: row[pool["columns"].index("identity")] for row in pool["rows"]}
        return (holder[named.json()["shard_id"]], holder[nameless["shard_id"]]) == ("holder-a", None)
    for node in nodes:
        eventually(f"{node.name} shows it", lambda: names_holder(node))


def test_a_protected_status_needs_the_secret(new_mesh):
    mesh = new_mesh(shard_secret=SECRET, max_shards=2, protect_status=True)
    node = mesh.add()
    says(requests.get(f"{node.url}/status", timeout=10), 422, NO_HEADER)
    says(requests.get(f"{node.url}/status", headers={"Authorization": "WRONG"}, timeout=10), 403, WRONG_SECRET)
    says(requests.get(f"{node.url}/status", headers=HEADERS, timeout=10), 200)
