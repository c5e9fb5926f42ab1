"""Nodes that `member-agent init` sets up, on hosts in network namespaces."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

from networks import CutMesh
from planes import Node, agent_binary
from waiting import eventually

SYSTEMCTL = """#!/bin/sh
cd "$(dirname "$0")" && echo "$*" >request.new && mv request.new request
while [ -e request ]; do sleep 0.05; done
"""


def code_in(said: str) -> str:
    [code] = re.findall(r"^  (\S{100,})$", said, re.MULTILINE)
    return code


class SetUpNode(Node):
    """A node that runs with what `init` wrote. With `has_service`, `init` finds a unit, and this class acts as systemd."""

    def __init__(self, number: int, mesh: CutMesh) -> None:
        super().__init__(f"node-{number}", mesh.directory / f"host-{number}", {})
        self.machine = mesh.hosts[number]
        self.prefix, self.gossip_host = self.machine.prefix, self.machine.address
        self.host, self.port = mesh.nodes[number].host, 9190
        self.files = self.directory / "etc"
        self.variables = {"ROLLCALL_NAME": self.name, "ROLLCALL_READ_LIMIT": "0", "ROLLCALL_PROFILE": "local",
                          "ROLLCALL_STATE_DIR": str(self.state_dir), "PATH": f"{self.directory}:{os.environ['PATH']}"}
        self.has_service = False

    @property
    def token(self) -> str:
        return (self.files / "token").read_text().strip()

    def command(self) -> list[str]:
        return [*self.prefix, str(agent_binary()), "run", "--config", str(self.files / "rollcall.json"), *self.arguments]

    def run(self, *arguments: str, typed: str = "", code: int | None = 0) -> str:
        line = [str(agent_binary()), *arguments]
        if self.has_service:
            (self.directory / "systemctl").write_text(SYSTEMCTL)
            (self.directory / "systemctl").chmod(0o755)
            script = """mount -t tmpfs run /run; mkdir -p /run/systemd/system /run/etc/systemd/system
                touch /run/etc/systemd/system/rollcall.service
                mount -t overlay -o lowerdir=/run/etc:/etc etc /etc; exec "$@" """
            line = ["unshare", "--mount", "sh", "-ec", script, "sh", *line]
        # In a session of its own there is no terminal, so it asks nothing.
        with subprocess.Popen([*self.prefix, *line], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, env=self.environment(), start_new_session=True) as process:
            try:
                process.stdin.write(typed + "\n")
                process.stdin.close()
                eventually("the command has ended", lambda: self.serve() or process.poll() is not None, within=60)
            finally:
                process.kill()
            said = process.stdout.read()
        assert code in (None, process.returncode), said
        return said

    def serve(self) -> None:
        request = self.directory / "request"
        if not request.exists():
            return
        words = request.read_text().split()
        if "restart" in words and self.is_running:
            self.terminate()
        if {"restart", "--now"} & set(words) and not self.is_running:
            self.launch()
        request.unlink()

    def init(self, *arguments: str, typed: str = "", code: int = 0) -> str:
        own = [] if self.has_service else ["--no-start"]
        return self.run("init", "--directory", str(self.files), "--state-dir", str(self.state_dir), *own, *arguments,
                        typed=typed, code=code)

    def lose_state(self) -> Path:
        self.terminate()
        return self.state_dir.rename(self.directory / "state.old")

    def command_of_doctor(self) -> list[str]:
        """The command that `doctor` gives for a new mesh."""
        [remedy] = [it["remedy"] for it in json.loads(self.run("doctor", "--json", code=None))["problems"]
                    if "no state of it" in it["remedy"]]
        return shlex.split(re.findall(r"has that mesh, run `?(.*?)`?, and restart the node", remedy)[0])

    def configure(self, **settings: object) -> None:
        file = self.files / "rollcall.json"
        file.write_text(json.dumps(json.loads(file.read_text()) | settings))


def await_init(mesh: CutMesh) -> CutMesh:
    """Replaces the nodes with ones that have no configuration yet. The default routes lead to the other hosts."""
    mesh.nodes = [SetUpNode(number, mesh) for number in range(len(mesh.hosts))]
    for host in mesh.hosts:
        host.ip("route add default dev gossip")
    return mesh
