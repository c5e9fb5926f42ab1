"""The tutorials of Argus's fleet and of shardman, step by step, with a node in the place of their server."""

from __future__ import annotations

import re

import pytest
import requests

from fakes import BotProcess
from planes import ROOT, Node, free_port
from waiting import eventually

pytestmark = pytest.mark.basic


@pytest.fixture
def start(tmp_path):
    started: list = []

    def start(thing):
        started.append(thing)
        return thing.start()
    yield start
    for thing in started:
        thing.kill()


def test_the_fleet_tutorial(start, new_fake, tmp_path):
    # 1. Run the control plane, and open its page.
    plane = start(Node("server", tmp_path / "plane", {}, variables={
        "ARGUS_FLEET_TOKEN": "change-me", "ARGUS_FLEET_HEARTBEAT_INTERVAL": "6", "ARGUS_FLEET_READ_BURST": "0"}))
    assert requests.get(f"{plane.url}/?token=change-me", timeout=5).ok
    assert plane.names() == {}

    # 2. Opt each bot in.
    fake = new_fake(shards=1)

    def bot(identity: str, fleet: str) -> BotProcess:
        return start(BotProcess(identity, tmp_path, fake.url, {
            "CLUSTER_ID": identity, "ARGUS_PORT": str(free_port()), "ARGUS_FLEET_STATE_DIR": str(tmp_path / identity),
            "ARGUS_FLEET_URL": plane.url, "ARGUS_FLEET_TOKEN": "change-me", "ARGUS_FLEET_GROUP": fleet,
        }, program=ROOT / "examples" / "argus_bot.py"))

    def wait(**names: str) -> None:
        expected = {identity.replace("_", "-"): name for identity, name in names.items()}
        eventually(f"the view says {expected}", lambda: plane.names() == expected, within=40)
    first = bot("asia-0", "asia")
    wait(asia_0="asia #1 up")
    bot("asia-1", "asia")
    wait(asia_0="asia #1 up", asia_1="asia #2 up")
    bot("eu-0", "europe")
    wait(asia_0="asia #1 up", asia_1="asia #2 up", eu_0="europe #1 up")

    # 3. Kill asia-0: it keeps its number while it is down, a new process gets the next one, and it comes back as #1.
    first.kill()
    wait(asia_0="asia #1 down", asia_1="asia #2 up", eu_0="europe #1 up")
    bot("asia-2", "asia")
    wait(asia_0="asia #1 down", asia_1="asia #2 up", asia_2="asia #3 up", eu_0="europe #1 up")
    first.start()
    wait(asia_0="asia #1 up", asia_1="asia #2 up", asia_2="asia #3 up", eu_0="europe #1 up")


def test_the_page_of_shardman(start, tmp_path):
    server = start(Node("server", tmp_path / "manager", {},
                        variables={"SECRET_KEY": "SECRET", "MAX_SECONDS": "20", "MAX_SHARDS": "1"}))
    headers = {"Accept": "application/json", "Authorization": "SECRET"}

    def connect(headers: dict) -> requests.Response:
        return requests.get(f"{server.url}/connect", headers=headers, timeout=10)

    def beat(**data: object) -> requests.Response:
        return requests.post(f"{server.url}/beat", data=data, headers=headers, timeout=10)
    answer = eventually("a shard", lambda: (found := connect(headers)).ok and found.json())
    assert (answer["shard_id"], answer["max_shards"]) == (0, 1) and re.fullmatch(r"\S+", answer["session_id"])
    assert connect(headers).status_code == 401  # No shards available.
    assert connect({"Authorization": "wrong"}).status_code == 403
    assert connect({}).status_code == 422
    assert beat(session_id=answer["session_id"], guild_count=3, latency=0.1, extra="x").status_code == 204
    assert beat(session_id="unknown").status_code == 404
    assert set(beat().json()["detail"][0]) >= {"loc", "msg", "type"}

    def shown() -> bool:
        shard = requests.get(f"{server.url}/status", headers=headers, timeout=10).json()["shards"][0]
        return (shard["shard_id"], shard["guild_count"], shard["latency"]) == (0, 3, 0.1)
    eventually("the status has what the bot said", shown)
