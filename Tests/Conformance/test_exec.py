"""`member-agent exec` runs a program on a shard. The program is gone before another one may run there."""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess
import textwrap
import time
from pathlib import Path

import pytest

import networks
import shards
from planes import agent_binary, clean_environment
from waiting import eventually

PROMISE = 8
GRACE = 1  # The shortest one
SHORT = {"max_shards": 1, "max_concurrency": 16, "max_seconds": PROMISE, "lease_grace": GRACE,
         "shard_secret": shards.SECRET}

# Writes a line ten times a second, as does the process that it starts. Neither ends on SIGTERM.
STUBBORN = textwrap.dedent("""
    trap '' TERM
    life() { while :; do echo "$1 $SHARD_ID/$SHARD_COUNT $SHARDS $(date +%s.%N)" >>"$LOG"; sleep 0.1; done; }
    life child &
    life parent
""")

# The same in other languages.
PYTHON = textwrap.dedent('''
    import os, signal, subprocess, sys, time

    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    name = "child" if sys.argv[1:] else "parent"
    if name == "parent":
        subprocess.Popen([sys.executable, __file__, "child"])
    shard = f"{os.environ['SHARD_ID']}/{os.environ['SHARD_COUNT']} {os.environ['SHARDS']}"
    while True:
        with open(os.environ["LOG"], "a") as log:
            log.write(f"{name} {shard} {time.time()}\\n")
        time.sleep(0.1)
''')
NODE = textwrap.dedent('''
    process.on("SIGTERM", () => {});
    const name = process.argv.length > 2 ? "child" : "parent";
    if (name === "parent") require("child_process").spawn(process.execPath, [__filename, "child"]);
    const { LOG, SHARD_ID, SHARD_COUNT, SHARDS } = process.env;
    setInterval(() => require("fs").appendFileSync(
        LOG, `${name} ${SHARD_ID}/${SHARD_COUNT} ${SHARDS} ${Date.now() / 1000}\\n`), 100);
''')
LANGUAGES = ["shell", *(pytest.param(name, marks=pytest.mark.long)
                        for name in ["python", *(["node"] if shutil.which("node") else [])])]


class Exec:
    """A running `member-agent exec`."""

    def __init__(self, node, directory: Path, name: str, script: str, shard_count: int = 1, **more: str) -> None:
        self.log = directory / f"{name}.log"
        self.log.touch()
        self.errors = directory / f"{name}.err"
        environment = clean_environment({
            "ROLLCALL_HTTP": f"{node.host}:{node.port}", "SECRET_KEY": shards.SECRET, "LOG": str(self.log)} | more)
        with self.errors.open("wb") as errors:
            self.process = subprocess.Popen(
                [agent_binary(), "exec", f"--shards={shard_count}", "--stop-timeout=2s", "--", "sh", "-c", script],
                env=environment, stdout=errors, stderr=errors)

    def lines(self) -> list[list[str]]:
        return [line.split() for line in self.log.read_text().splitlines() if len(line.split()) == 4]

    def runs(self) -> bool:
        return {line[0] for line in self.lines()} == {"parent", "child"}

    def last(self) -> float:
        """When a process of the program wrote the last line."""
        return max(float(line[3]) for line in self.lines())

    def guard(self) -> int:
        """The process id of the guard."""
        return int(subprocess.check_output(["pgrep", "-P", str(self.process.pid)]))


@pytest.fixture
def start(tmp_path):
    """Starts programs under `exec`, and ends them."""
    started: list[Exec] = []

    def start(node, script: str = STUBBORN, **more) -> Exec:
        started.append(Exec(node, tmp_path, f"program-{len(started)}", script, **more))
        return started[-1]
    yield start
    for one in started:
        if one.process.poll() is None:
            one.process.send_signal(signal.SIGCONT)
            one.process.terminate()
            one.process.wait(30)


@pytest.fixture
def scripts(tmp_path) -> dict[str, str]:
    """The stubborn program in each language."""
    (tmp_path / "bot.py").write_text(PYTHON)
    (tmp_path / "bot.js").write_text(NODE)
    return {"shell": STUBBORN, "python": f"exec python3 {tmp_path}/bot.py", "node": f"exec node {tmp_path}/bot.js"}


@pytest.fixture
def node(new_mesh):
    return new_mesh(**SHORT).grow(1).nodes[0]


def test_a_program_finds_its_shard_and_its_exit_code_counts(node, start):
    one = start(node, 'echo "parent $SHARD_ID/$SHARD_COUNT $SHARDS $(date +%s)" >>"$LOG"; exit 0')
    assert one.process.wait(40) == 0, one.errors.read_text()
    assert one.lines()[0][:3] == ["parent", "0/1", "[0]"]
    # It gave the shard back, so the next one gets it at once. A program that fails is started again.
    two = start(node, 'echo "parent $SHARD_ID/$SHARD_COUNT $SHARDS $(date +%s)" >>"$LOG"; [ $(wc -l <"$LOG") -ge 2 ]')
    assert two.process.wait(60) == 0, two.errors.read_text()
    assert len(two.lines()) == 2


SEVERAL = 'echo "parent ${SHARD_ID-none}/$SHARD_COUNT $SHARDS $(date +%s)" >>"$LOG"; exec sleep 1000'


def test_a_process_with_several_shards_loses_them_together_and_gets_further_ones(new_mesh, start):
    node = new_mesh(**SHORT | {"max_shards": 5}).grow(1).nodes[0]
    one = start(node, SEVERAL, shard_count=3, ROLLCALL_INSTANCE="one")
    eventually("the first one runs", one.lines, within=30)
    assert one.lines()[0][1:3] == ["none/5", "[0,1,2]"]
    # Another process takes one of the three by its name. The first one ends, and takes all three again.
    assert shards.connect(node, "one/1").json()["shard_id"] in (0, 1, 2)
    eventually("it was started again", lambda: len(one.lines()) == 2, within=60)
    assert one.lines()[1][1:3] == ["none/5", "[0,1,2]"]
    # Only two shards are left. The second one waits a moment for a third one, and then starts without.
    two = start(node, SEVERAL, shard_count=3)
    eventually("the second one runs", two.lines, within=60)
    assert two.lines()[0][1:3] == ["none/5", "[3,4]"]
    one.process.terminate()
    eventually("it has a third shard", lambda: len(two.lines()) == 2, within=90)
    assert two.lines()[1][1:3] == ["none/5", "[0,3,4]"]


@pytest.mark.parametrize("before, after, processes, room", [(6, 12, 4, 3), pytest.param(2, 4, 1, 4, marks=pytest.mark.long)])
def test_a_pool_grows_whose_processes_have_several_shards(new_mesh, start, before, after, processes, room):
    node = new_mesh(**SHORT | {"max_shards": before}).grow(1).nodes[0]
    bots = [start(node, SEVERAL, shard_count=room) for _ in range(-(-before // room))]
    eventually("all shards have a program", lambda: all(bot.lines() for bot in bots), within=60)
    bots += [start(node, SEVERAL, shard_count=room) for _ in range(processes - len(bots))]
    assert shards.resize(node, after).returncode == 0

    def runs_all() -> bool:
        last = [bot.lines()[-1] for bot in bots if bot.lines()]
        running = sorted(int(shard) for line in last for shard in line[2].strip("[]").split(","))
        return {line[1] for line in last} == {f"none/{after}"} and running == list(range(after))
    eventually("all new shards have a program", runs_all, within=240)


@pytest.mark.long
def test_a_process_whose_shards_are_of_two_sizes_of_the_pool_holds_up_no_resize(new_mesh, start):
    node = new_mesh(**SHORT | {"max_shards": 2, "max_concurrency": 1}).grow(1).nodes[0]
    small = start(node, SEVERAL)
    eventually("the small process runs", small.lines, within=60)
    large = start(node, SEVERAL, shard_count=3)
    eventually("the large process runs", large.lines, within=60)
    # With one bucket, shard 0 moves first. The large process is to run one of its new shards, but still runs shard 1 of 2.
    assert shards.resize(node, 4).returncode == 0
    eventually("each process has its new shards", lambda: sorted(
        shard for bot in [small, large] for shard in bot.lines()[-1][2].strip("[]").split(",")
        if bot.lines()[-1][1].endswith("/4")) == ["0", "1", "2", "3"], within=120)


def test_a_program_that_does_not_exist_is_not_started_again(node, start):
    one = start(node, "exec /no/such/program")
    assert one.process.wait(40) == 127, one.errors.read_text()
    answer = subprocess.run([agent_binary(), "exec"], capture_output=True, text=True, timeout=30)
    assert answer.returncode == 2 and "exec -- python bot.py" in answer.stderr


def test_a_program_waits_for_its_turn_to_identify_again(node, start):
    alone = subprocess.run([agent_binary(), "identify", "0"], capture_output=True, text=True, timeout=30,
                           env=clean_environment())
    assert alone.returncode == 2 and "`member-agent exec`" in alone.stderr
    agent = agent_binary()
    one = start(node, f'{agent} identify 7 2>"$LOG" || {agent} identify 0')
    assert one.process.wait(60) == 0, one.errors.read_text()
    assert "It runs 0." in one.log.read_text()


# Programs that start the stubborn one in a group of its own, and do not pass SIGTERM on to it.
QUOTED = STUBBORN.replace("'", '"')
WRAPPED = f"exec setsid -w sh -c '{QUOTED}'"
IN_BACKGROUND = f"setsid sh -c '{QUOTED}' & sleep 1000"


@pytest.mark.parametrize("script, ended_by", [
    (STUBBORN, signal.SIGKILL), (WRAPPED, signal.SIGTERM), (IN_BACKGROUND, signal.SIGTERM)])
def test_sigterm_ends_the_program_and_all_that_it_started(node, start, script, ended_by):
    one = start(node, script)
    eventually("it runs", one.runs, within=30)
    one.process.terminate()
    assert one.process.wait(20) == 128 + ended_by
    ended = time.time()
    time.sleep(0.5)  # for lines that must not come
    assert one.last() <= ended


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGSTOP])
@pytest.mark.parametrize("script", [STUBBORN, WRAPPED, IN_BACKGROUND])
def test_a_program_does_not_outlive_its_guard(node, start, script, how):
    one = start(node, script)
    eventually("it runs", one.runs, within=30)
    os.kill(one.guard(), how)
    one.process.terminate()
    one.process.wait(20)
    ended = time.time()
    time.sleep(0.5)  # for lines that must not come
    assert one.last() <= ended


def test_a_program_ends_when_exec_and_its_guard_are_killed_together(node, start):
    one = start(node, 'while :; do echo "parent 0 0 $(date +%s.%N)" >>"$LOG"; sleep 0.1; done')
    eventually("it runs", one.lines, within=30)
    guard = one.guard()
    # If `exec` died first, the guard would still end the program. If it ran on, it would do that itself.
    one.process.send_signal(signal.SIGSTOP)
    os.kill(guard, signal.SIGKILL)
    one.process.kill()
    killed = time.time()
    time.sleep(2)  # for lines that must not come
    assert one.last() < killed + 1


def test_what_a_program_leaves_behind_ends_with_it(node, start):
    one = start(node, f"setsid sh -c '{QUOTED}' & sleep 2")
    eventually("it runs", one.runs, within=30)
    assert one.process.wait(30) == 0, one.errors.read_text()
    ended = time.time()
    time.sleep(0.5)  # for lines that must not come
    assert one.last() <= ended


def test_a_program_with_a_session_of_its_own_ends_too(node, start):
    one = start(node, WRAPPED)
    eventually("it runs", one.runs, within=30)
    one.process.kill()
    killed = time.time()
    time.sleep(2)  # for lines that must not come
    assert one.last() < killed + 1


@pytest.mark.skipif(not networks.available(), reason="needs root, ip and network namespaces")
@pytest.mark.parametrize("language", LANGUAGES)
def test_no_two_programs_run_a_shard_when_the_network_is_cut(new_cut_network, start, scripts, language):
    mesh = new_cut_network(3, bootstrap_expect=3, **SHORT)
    mesh.launch()
    mesh.wait_voters(3)
    one = start(mesh.nodes[1], scripts[language])
    eventually("it runs", one.runs, within=30)
    other = start(mesh.nodes[2])
    mesh.cut(1)
    eventually("the other one runs", other.runs, within=PROMISE + GRACE + 30)
    assert one.last() < min(float(line[3]) for line in other.lines())


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("fault", ["node killed", "node stopped", "exec killed", "exec stopped", "guard stopped"])
def test_no_two_programs_run_a_shard(new_mesh, start, scripts, fault, language):
    mesh = new_mesh(**SHORT).grow(3)
    for node in mesh.nodes:
        node.wait_ready()
    one = start(mesh.nodes[1], scripts[language])
    eventually("it runs", one.runs, within=30)
    other = start(mesh.nodes[2])
    whom, how = fault.split()
    number = signal.SIGKILL if how == "killed" else signal.SIGSTOP
    process = one.guard() if whom == "guard" else (mesh.nodes[1] if whom == "node" else one).process.pid
    os.kill(process, number)
    if whom == "guard":
        mesh.nodes[1].kill()  # Now the shard is lost, too.
    eventually("the other one runs", other.runs, within=PROMISE + GRACE + 20)
    first = min(float(line[3]) for line in other.lines())
    assert one.last() < first, f"both ran for {one.last() - first:.1f} s"
    if how == "stopped" and whom != "guard":  # `exec` has killed that guard.
        os.kill(process, signal.SIGCONT)
        # The one that stood still ends its program, and waits for a shard.
        time.sleep(1)  # for lines that must not come
        assert one.last() < first


@pytest.mark.parametrize("kind", ["file", "abstract"])
def test_systemd_hears_which_shard_the_program_runs(node, start, tmp_path, kind):
    address = str(tmp_path / "notify") if kind == "file" else f"@{tmp_path}/notify"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(address.replace("@", "\0", 1))
        manager.settimeout(40)
        # The program must not get the address.
        one = start(node, f'[ -S "$NOTIFY_SOCKET" ] && [ "$NOTIFY_SOCKET" != "{address}" ]', NOTIFY_SOCKET=address)
        heard = [manager.recv(4096).decode() for _ in range(2)]
    assert heard == ["READY=1\nSTATUS=Waiting for a shard\n", "READY=1\nSTATUS=Runs shard 0 of 1\n"]
    assert one.process.wait(40) == 0, one.errors.read_text()
