"""`member-agent` as the command of a container (docs/operating/containers.md)."""

from __future__ import annotations

import subprocess
from pathlib import Path

import requests

import first_process
from places import CHANNEL, ExecMesh
from planes import agent_binary, clean_environment, free_port
from sites import needs_root
from waiting import eventually


def children(pid: int) -> list[int]:
    """With those that have ended and are not reaped yet."""
    found = subprocess.run(["pgrep", "--parent", str(pid)], capture_output=True, timeout=30)
    return [int(it) for it in found.stdout.split()]


@needs_root
def test_without_proc_it_refuses_to_start(tmp_path: Path) -> None:
    script = 'mount -t tmpfs none /proc && exec "$0" keygen'
    done = subprocess.run(["unshare", "--mount", "--net", "sh", "-c", script, agent_binary()], capture_output=True,
                          env=clean_environment({"ROLLCALL_STATE_DIR": str(tmp_path)}), text=True, timeout=30)
    assert done.returncode == 1 and "without /proc" in done.stderr and not list(tmp_path.iterdir())


@needs_root
def test_as_process_1_it_reaps_orphans_and_stops_at_sigterm(host: ExecMesh) -> None:
    host.node_with(1)
    program = """import signal
signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("has saved")))
connect()
time.sleep(600)"""
    places = host.run(CHANNEL + program, "--processes=auto", prefix=first_process.PREFIX)
    places.wait_said("runs as")
    [first] = children(places.process.pid)
    with subprocess.Popen(["nsenter", f"--target={first}", "--pid", "setsid", "--fork", "cat"], stdin=subprocess.PIPE):
        eventually("it has the guard and an orphan", lambda: len(children(first)) == 2)
    eventually("the orphan is reaped", lambda: len(children(first)) == 1)
    assert places.stop() == 0 and "has saved" in places.said()


def test_it_is_ready_only_with_a_coordinator_and_connected_clusters(host: ExecMesh, tmp_path: Path) -> None:
    def run(program: str, **variables: str) -> int:
        port: int = free_port()
        host.run(program, "--processes=1", f"--ready-http=127.0.0.1:{port}", ROLLCALL_INSTANCE=str(port), **variables)
        return port

    def expect(port: int, status: int, text: str) -> None:
        eventually(text, within=30, probe=lambda: (
            (it := requests.get(f"http://127.0.0.1:{port}/readyz", timeout=10)).status_code == status and text in it.text))

    host.node_with(2, max_concurrency=2)
    unheard = run("", SECRET_KEY="wrong")
    holder = run(CHANNEL + f"""
import signal
signal.signal(signal.SIGTERM, signal.SIG_IGN)
while not os.path.exists("{tmp_path}/run"): time.sleep(0.05)
connect()
while os.path.exists("{tmp_path}/run"): time.sleep(0.05)""")
    expect(holder, 503, "not connected")
    (tmp_path / "run").touch()
    expect(holder, 200, "ready")
    expect(run("raise SystemExit(1)"), 503, "has failed")
    expect(unheard, 503, "no coordinator")
    host.started[1].process.terminate()
    expect(holder, 503, "stopping")
    (tmp_path / "run").unlink()
