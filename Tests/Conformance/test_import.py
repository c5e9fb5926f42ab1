"""A move from the original control plane: each bot keeps its number."""

from __future__ import annotations

import json
import os
import subprocess

from planes import ArgusPlane, agent_binary, clean_environment
from waiting import eventually


def test_numbers_are_taken_over(new_mesh, tmp_path):
    with_token = {"token": "change-me"}
    argus = ArgusPlane("argus", tmp_path / "argus", with_token)
    argus.start()
    try:
        for identity, fleet in [("a", "asia"), ("b", "asia"), ("c", "asia"), ("e", "europe")]:
            assert argus.register(identity, fleet).ok
        # Argus lets a cluster that moves keep its number. So asia #1 is unused now, and europe #1 is there twice.
        assert argus.register("a", "europe").ok
        before = argus.numbers()
        argus.flush()
    finally:
        argus.close()
    assert before == {"a": ("europe", 1), "b": ("asia", 2), "c": ("asia", 3), "e": ("europe", 1)}

    mesh = new_mesh(**with_token).grow(2)
    node = mesh.nodes[0]
    line = [agent_binary(), "import-numbers", argus.directory / "state.json", "--state-dir", node.state_dir]
    done = subprocess.run(line, capture_output=True, text=True, timeout=100, env=clean_environment())
    assert done.returncode == 0, done.stderr
    assert "3 clusters keep their numbers" in done.stdout and "e gets a new number" in done.stdout
    expected = {identity: before[identity] for identity in "abc"}
    mesh.everywhere("the numbers are the same", lambda it: it.numbers() == expected)
    assert {it["status"] for it in node.clusters().values()} == {"down"}
    assert node.register("new", "asia").ok and node.register("e", "europe").ok
    eventually("new clusters get new ones", lambda: node.numbers() == expected | {"new": ("asia", 4), "e": ("europe", 2)})


def test_high_numbers_are_taken_over(new_mesh, tmp_path):
    entries = [{"identity": f"pod-{number}", "fleet": "eu", "number": number} for number in (3, 1203)]
    (tmp_path / "state.json").write_text(json.dumps({"counters": {"eu": 1210}, "entries": entries}))
    mesh = new_mesh().grow(2)
    node = mesh.nodes[0]
    line = [agent_binary(), "import-numbers", tmp_path / "state.json", "--state-dir", node.state_dir]
    done = subprocess.run(line, capture_output=True, text=True, timeout=100, env=clean_environment())
    assert done.returncode == 0, done.stderr
    assert node.register("new", "eu").ok
    expected = {"pod-3": ("eu", 3), "pod-1203": ("eu", 1203), "new": ("eu", 1211)}
    mesh.everywhere("the numbers are the same", lambda it: it.numbers() == expected)


def test_an_oversized_file_is_refused_unread(tmp_path):
    with (tmp_path / "state.json").open("wb") as file:
        file.truncate(2 << 30)
    line = [agent_binary(), "import-numbers", tmp_path / "state.json", "--state-dir", tmp_path]
    with subprocess.Popen(line, stderr=subprocess.PIPE, text=True, env=clean_environment()) as command:
        message = command.stderr.read()
        _, status, usage = os.wait4(command.pid, 0)
    assert os.waitstatus_to_exitcode(status) == 1 and "it is larger than 1024 MiB" in message
    assert usage.ru_maxrss < 512 << 10  # KiB
