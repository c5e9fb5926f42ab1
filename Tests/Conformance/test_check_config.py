"""`check-config` judges a configuration as `run` does, and changes nothing."""

import json
import socket
import subprocess

import pytest
from planes import agent_binary, clean_environment


def ask(command, folder, settings):
    usual = {"state_dir": "state", "gossip": "127.0.0.1:0", "http": "127.0.0.1:0"}
    (folder / "node.json").write_text(json.dumps(usual | settings))
    return subprocess.run([agent_binary(), command, "--config", "node.json"], cwd=folder, env=clean_environment({}),
                          capture_output=True, text=True, timeout=60)


def test_a_valid_file_passes_while_its_port_is_taken(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        done = ask("check-config", tmp_path, {"http": f"127.0.0.1:{taken.getsockname()[1]}", "webhook_content": "x"})
    assert done.returncode == 0, done.stderr
    warning, verdict = done.stdout.splitlines()
    assert warning.startswith("Warning: webhook_content") and verdict == "node.json is valid."
    assert [path.name for path in tmp_path.iterdir()] == ["node.json"]


@pytest.mark.parametrize("settings", [
    {"regoin": "asia"}, {"max_seconds": 1}, {"token_file": "absent"}, {"http": "0.0.0.0:0"}, {"join": ["127.0.0.1:1"]},
    {"group_key_file": "node.json"}, {"tls_certificate_file": "node.json", "tls_key_file": "node.json"},
    {"advertise": "0.0.0.0:1"}], ids=lambda settings: next(iter(settings)))
def test_a_mistake_gets_the_answer_of_run(tmp_path, settings):
    checked = ask("check-config", tmp_path, settings)
    assert not (tmp_path / "state").exists()
    ran = ask("run", tmp_path, settings)
    assert checked.returncode == ran.returncode != 0
    assert checked.stderr.splitlines()[-1] == ran.stderr.splitlines()[-1]
