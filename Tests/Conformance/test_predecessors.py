"""Nodes that are started with the settings of Argus or shardman."""

from __future__ import annotations

import json
import subprocess

import pytest
from planes import TOKEN, ArgusPlane, Node, agent_binary, clean_environment
from waiting import eventually


class Successor(Node):
    """A node with the environment of an Argus control plane."""

    def command(self):
        return [str(agent_binary()), "run", "--gossip", self.gossip, "--read-limit", "0", *self.arguments]

    def environment(self):
        return clean_environment({"XDG_STATE_HOME": str(self.directory), "ARGUS_FLEET_TOKEN": TOKEN,
                                  "ARGUS_FLEET_PORT": str(self.port), **self.variables})


@pytest.fixture
def node(tmp_path):
    made = Successor("node", tmp_path, {"token": TOKEN})
    made.variables = {"ARGUS_FLEET_STATE": str(tmp_path / "state.json")}
    yield made
    made.close()


def write_state(directory, count):
    entries = [{"identity": f"bot-{n}", "fleet": "asia", "number": n, "last_snapshot": {"padding": "x" * 1000}}
               for n in range(1, count + 1)]
    (directory / "state.json").write_text(json.dumps({"counters": {"asia": count + 1}, "entries": entries}))


def test_the_state_of_a_real_argus_is_imported_once(node, tmp_path):
    argus = ArgusPlane("argus", tmp_path, {"token": TOKEN}).start()
    try:
        assert argus.register("a", "asia").ok
        lease = argus.register("b", "asia", scrape_target="127.0.0.1:9191").json().get("lease")
        assert argus.post("/fleet/heartbeat", '{"identity": "b", "snapshot": {"latency": Infinity}}').ok
        argus.flush()
    finally:
        argus.close()
    saved = (tmp_path / "state.json").read_text()
    assert "Infinity" in saved
    node.host = "127.0.0.2"
    (tmp_path / ".env").write_text("ARGUS_FLEET_HOST=127.0.0.2\nARGUS_FLEET_LOG_FORMAT=json\nARGUS_FLEET_REQUIRE_LEASE=1")
    node.variables["ARGUS_FLEET_ENV_FILE"] = str(tmp_path / ".env")
    node.start()
    eventually("both are down", lambda: node.names() == {"a": "asia #1 down", "b": "asia #2 down"})
    assert json.loads(node.tail(1))
    assert node.beat("b", lease=lease).ok
    assert node.post("/fleet/register?reserve=yes", {"identity": "b", "fleet": "asia"}).json()["number"] == 2
    assert node.post("/v1/clusters/a/forget", "").ok
    eventually("b is up", lambda: node.names() == {"b": "asia #2 up"})
    eventually("b has its target", lambda: "127.0.0.1:9191" in node.get("/api/fleet/targets").text)
    subprocess.run([agent_binary(), "members"], env=node.environment(), check=True, timeout=60)
    node.terminate()
    node.start()
    assert node.register("c", "asia").ok
    eventually("a stays forgotten", lambda: node.numbers() == {"b": ("asia", 2), "c": ("asia", 3)})
    assert (tmp_path / "state.json").read_text() == saved and (tmp_path / "state.rollcall/node.key").exists()


def test_neither_a_crash_nor_an_early_bot_disturbs_the_import(node, tmp_path):
    write_state(tmp_path, 100)
    node.start()
    eventually("the import has begun", node.numbers)
    node.kill()
    node.start()
    assert eventually("a new bot has a number", lambda: node.register("new", "asia").json()["number"], within=60) == 102
    expected = {f"bot-{n}": ("asia", n) for n in range(1, 101)} | {"new": ("asia", 102)}
    eventually("all have their numbers", lambda: node.numbers() == expected)


def test_a_node_keeps_the_state_that_it_has(node, tmp_path):
    variables, node.variables = node.variables, {}
    node.start()
    eventually("it has a number", lambda: node.register("own", "asia").json()["number"] == 1)
    node.terminate()
    write_state(tmp_path, 2)
    node.variables = variables
    node.start()
    eventually("the log names the conflict", lambda: "bot-1 cannot get number 1" in node.tail())
    assert node.numbers() == {"own": ("asia", 1)} and node.register("next", "asia").json()["number"] == 2


def test_a_new_node_refuses_a_damaged_state_file(node, tmp_path):
    (tmp_path / "state.json").write_text('{"counters": {},\n"entries": [')
    assert node.launch().process.wait(60) == 1
    assert "state.json: line 2: the file ends too early" in node.tail()
    assert not (tmp_path / "state.rollcall").exists()


def test_the_env_file_of_shardman(node, tmp_path):
    text = 'SECRET="first"\r\nMAX_SHARDS=2\r\nCORS_ORIGINS=https://a.example/\r\nDATABASE=shardman\r\n'
    (tmp_path / ".env").write_text(text, encoding="utf-16")
    node.arguments = ["--env-file", ".env"]
    node.start()
    answer = eventually("a shard", lambda: node.get("/connect", headers={"Authorization": "first"}), every=0.5)
    assert answer.json()["max_shards"] == 2
    assert "Access-Control-Allow-Origin" in node.get("/v1/status", headers={"Origin": "https://a.example"}).headers
    (tmp_path / ".env").write_text(text.replace("first", "second"))
    node.reload()
    session = {"session_id": answer.json()["session_id"]}
    eventually("the new secret counts", lambda: node.post("/beat", session, token="second"))
