"""A root with only the static executable, /proc and /dev/null, in a network of its own."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from debian import run

HOLD = """
set -e
cd "$0"
ip link set lo up
mount -t proc proc proc
mount --bind /dev/null dev/null
echo ready
exec cat
"""


class EmptyRoot:
    def __init__(self, path: Path, agent: Path) -> None:
        self.path = path
        self.log = path.with_suffix(".log")
        self.log.touch()
        self.write("dev/null", "")
        (path / "proc").mkdir()
        (path / "tmp").mkdir()
        (path / "tmp").chmod(0o1777)
        shutil.copy(agent, path)
        holder = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", HOLD, path],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout.readline() == b"ready\n"
        self.processes = [holder]
        #: Precedes a command of the host that is to run in this network.
        self.beside = ["nsenter", f"--target={holder.pid}", "--net", "--mount"]

    def write(self, name: str, text: str) -> None:
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text)

    def agent(self, arguments: str, *, user: int = 10001, **environment: str) -> list[str]:
        """The command that runs member-agent in the root."""
        variables = [f"{name}={value}" for name, value in {"HOME": "/tmp", **environment}.items()]
        return [*self.beside, "env", "-i", *variables, shutil.which("unshare"), f"--root={self.path}", f"--setuid={user}",
                f"--setgid={user}", "/member-agent", *arguments.split()]

    def ask(self, arguments: str, **options) -> str:
        """The output and the errors of member-agent."""
        done = run(*self.agent(arguments, **options), check=False)
        return done.stdout + done.stderr

    def start(self, command: list[str]) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        return self.processes[-1]

    def logs(self) -> str:
        return self.log.read_text()

    def close(self) -> None:
        for process in reversed(self.processes):
            process.kill()
            process.communicate()
