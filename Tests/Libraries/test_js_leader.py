"""SIGTERM to a leader with the adapter for discord.js (docs/bots/calls.md)."""

import shutil
import signal
import subprocess

import pytest
from crew import Crew
from planes import ROOT

SETUP = """
const program = Object.assign(new (require("node:events"))(), { gate: { hasLease: true } });
const { Peers } = require("./peers.js");
const activity = new (require("./activity.js").Activity)(() => true);
const others = new Peers(program, {}, { activity, jobs: new Set(), work: { track: (run) => run } }, () => true);
const lead = () => program.emit("leader", { is_leader: true });
const listen = () => others.on("leaderLost", () => console.log("lost"));
const terminate = () => process.kill(process.pid, "SIGTERM");
const own = () => { console.log("own"); setTimeout(() => process.exit(7), 50); };
const job = (signal) => new Promise((end) => { signal.onabort = end; terminate(); }).then(() => console.log("aborted"));
setInterval(() => {}, 1000);
"""
KILLED = -signal.SIGTERM
CASES = {
    "a listener is told": ("listen(); lead(); terminate()", ["lost"], KILLED),
    "a job is aborted": ("lead(); others.every(1, job)", ["aborted"], KILLED),
    "whileActive is awaited": ("others.whileActive((signal) => job(signal).then(() => new Promise((end) => "
                               "setTimeout(end, 50))).then(() => console.log('ended')))", ["aborted", "ended"], KILLED),
    "whileActive ends beside a handler": ("process.on('SIGTERM', own); others.whileActive(job)", ["own", "aborted"], 7),
    "exec says it too": ("listen(); lead(); terminate(); program.emit('leader', { is_leader: false })", ["lost"], KILLED),
    "an earlier handler decides": ("process.once('SIGTERM', own); listen(); lead(); terminate()", ["own"], 7),
    "a later handler decides": ("listen(); lead(); process.on('SIGTERM', own); terminate()", ["own"], 7),
    "a blocked follower ends": ("listen(); program.emit('state'); terminate(); for (;;);", [], KILLED),
    "a blocked leader without work ends": ("lead(); terminate(); for (;;);", [], KILLED),
}


@pytest.mark.parametrize(("script", "said", "code"), CASES.values(), ids=CASES)
def test_sigterm_without_the_library(script: str, said: list[str], code: int) -> None:
    node = shutil.which("node") or pytest.skip("needs Node.js")
    done = subprocess.run([node, "-e", SETUP + script], cwd=ROOT / "clients/discord.js", capture_output=True, text=True,
                          timeout=30)
    assert (done.stdout.split(), done.returncode) == (said, code), done.stderr


@pytest.mark.long
def test_a_real_bot_is_told_when_exec_stops(own, tmp_path):
    crew = own(Crew(tmp_path / "crew", "discord.js", hosts=1, count=1))
    crew.start(0)
    crew.wait_all(1)
    crew.bots[0].process.terminate()
    crew.bots[0].process.wait(20)  # SIGKILL would come after 30 s.
    assert [what for _, _, what in crew.job_log() if what in ("gained", "lost")] == ["gained", "lost"]
