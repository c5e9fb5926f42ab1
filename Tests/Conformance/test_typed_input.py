"""Tokens, URLs and names as people type them."""

from __future__ import annotations

import subprocess

from planes import TOKEN, agent_binary, clean_environment
from waiting import eventually


def command(node, name, *words, token=TOKEN):
    return subprocess.run([agent_binary(), name, "--http", node.url + "/", *words], capture_output=True, text=True,
                          env=clean_environment({"ROLLCALL_TOKEN": token}), timeout=60, check=False)


def test_a_quoted_secret_works_with_and_without_its_quotes(new_mesh, tmp_path):
    (tmp_path / "secret").write_text('"hush"\r\n', encoding="utf-16")
    node = new_mesh(shard_secret_file=tmp_path / "secret", max_shards=1).add()
    session = {"session_id": eventually("a shard", lambda: node.get("/connect/", token="hush").json()["session_id"])}
    for header, status in [("hush ", 204), ('"hush"', 204), ("bearer  hush", 204), ("'hush'", 403), ("bearer", 403)]:
        assert node.post("/beat/", session, headers={"Authorization": header}).status_code == status


def test_commands_fall_back_to_the_quoted_token(new_mesh):
    # With two pairs of quotes, the node insists on the inner pair.
    node = new_mesh(token="""other,'"hush"'""", max_shards=1).add()
    assert node.get("/v1/status", token="hush").status_code == 401
    assert command(node, "members", token='"hush"').returncode == 0
    assert "started" in command(node, "exec", "--", "echo", "started", token='"hush"').stdout


def test_similar_fleets_stay_distinct_and_doctor_names_them(agent):
    for fleet in ("asia", "Asia", "asia "):
        assert eventually("a number", lambda fleet=fleet: agent.register(fleet + "1", fleet).json()["number"]) == 1
    assert '"Asia", "asia" and "asia "' in command(agent, "doctor").stdout


def test_labels_of_metrics_are_printable_and_distinct(agent):
    for index, fleet in enumerate(["x\u202e", "x<U+202E>", "y\x1b\r\x9b"]):
        assert agent.register(f"odd-{index}", fleet).ok
    eventually("the last is there", lambda: "y<U+001B><U+000D><U+009B>" in agent.get("/metrics").text)
    lines = agent.get("/metrics").content.decode().split("\n")
    assert all(line.isprintable() for line in lines) and len(set(lines)) == len(lines)
