"""The image, with buildah alone: it needs no container engine."""

from __future__ import annotations

import json
import os
import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest
from debian import get, run
from planes import ROOT
from waiting import eventually


@pytest.fixture(scope="module")
def buildah(tmp_path_factory):
    """The beginning of each command: a storage and an isolation that work everywhere."""
    storage = tmp_path_factory.mktemp("buildah")
    return ["env", "BUILDAH_ISOLATION=chroot", "buildah", "--storage-driver=vfs", f"--root={storage}/root",
            f"--runroot={storage}/run"]


@pytest.fixture(scope="module")
def container(buildah, package):
    return run(*buildah, "from", "--quiet", f"docker-archive:{package('-image-*.tar')}").stdout.strip()


def test_it_refuses_to_start_without_secrets(buildah, container):
    started = run(*buildah, "run", container, "--", "member-agent", "run", check=False)
    assert started.returncode != 0 and "ROLLCALL_TOKEN" in started.stderr


def test_it_has_the_files_that_the_images_of_bots_copy(buildah, container):
    root = Path(run(*buildah, "mount", container).stdout.strip())
    paths = [path for file in (ROOT / "deploy/images").iterdir()
             for path in re.findall(r"--from=rollcall /(\S+)", file.read_text())]
    assert paths and [path for path in paths if not (root / path).exists()] == []


def test_it_runs_a_node_but_not_as_root(buildah, container):
    key = run(*buildah, "run", container, "--", "member-agent", "keygen").stdout.strip()
    secrets = [f"--env=ROLLCALL_GROUP_KEY={key}", "--env=ROLLCALL_TOKEN=secret", "--env=ROLLCALL_ADVERTISE=127.0.0.1:9189"]
    inside = subprocess.Popen(
        ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
         'ip link set lo up && exec "$@"', "sh", *buildah, "run", *secrets, container, "--", "member-agent", "run"])
    try:
        eventually("the node is ready", lambda: get(inside.pid, "/readyz") == "ready", within=60)
        assert users(inside.pid) == {10001}
    finally:
        inside.kill()
        inside.wait()


@contextmanager
def new_container(buildah, package, *options):
    """Runs a node in a fresh container, and yields a function that returns its numbers."""
    name = run(*buildah, "from", "--quiet", f"docker-archive:{package('-image-*.tar')}").stdout.strip()
    # With several mounts, buildah sometimes prefers a declared volume to the one that is mounted at its path.
    run(*buildah, "config", "--volume=/var/lib/rollcall-", name)
    inside = subprocess.Popen(
        ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", 'ip link set lo up && exec "$@"',
         "sh", *buildah, "run", "--env=ARGUS_FLEET_TOKEN=change-me", *options, name, "--", "member-agent", "run"])

    def numbers():
        fleets = json.loads(get(inside.pid, "/api/fleet/view?token=change-me"))["fleets"]
        return {it["identity"]: it["number"] for fleet in fleets for it in fleet["clusters"]}
    try:
        eventually("the node is ready", lambda: get(inside.pid, "/readyz") == "ready", within=60)
        yield numbers
    finally:
        inside.kill()
        inside.wait()


def volume(path: Path) -> Path:
    path.mkdir()
    os.chown(path, 10001, 10001)
    return path


def test_the_volume_of_argus_keeps_its_numbers(buildah, package, tmp_path):
    data = volume(tmp_path / "data")
    state = data / "argus-fleet-state.json"
    state.write_text('{"counters": {"asia": 2}, "entries": [{"identity": "a", "fleet": "asia", "number": 2}]}')
    with new_container(buildah, package, f"--volume={data}:/data"):
        eventually("they are imported", (data / "argus-fleet-state.rollcall/argus-imported").exists)
    state.unlink()
    prometheus = "--env=ARGUS_FLEET_PROMETHEUS_URL=http://127.0.0.1:9090"
    with new_container(buildah, package, f"--volume={data}:/data", prometheus) as numbers:
        eventually("the next container has them", lambda: numbers() == {"a": 2})


def test_a_node_stays_on_its_own_volume(buildah, package, tmp_path):
    own, data = volume(tmp_path / "own"), volume(tmp_path / "data")
    for more in ([], [f"--volume={data}:/data"]):
        with new_container(buildah, package, f"--volume={own}:/var/lib/rollcall", *more):
            assert (own / "node.key").exists() and not list(data.iterdir())


def users(network_of: int) -> set[int]:
    """The users of all member-agents in the network of a process."""
    network = Path(f"/proc/{network_of}/ns/net").readlink()
    found = set()
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "comm").read_text() == "member-agent\n" and (process / "ns/net").readlink() == network:
                found.add(process.stat().st_uid)
        except OSError:
            continue  # It has ended.
    return found


def test_its_settings(buildah, container):
    config = json.loads(run(*buildah, "inspect", container).stdout)["Docker"]["config"]
    assert config["Entrypoint"] == ["member-agent"] and config["Cmd"] == ["run"]
    assert config["User"] == "rollcall" and config["Volumes"] == {"/var/lib/rollcall": {}}
    assert config["Healthcheck"]["Test"] == ["CMD", "member-agent", "status"]
