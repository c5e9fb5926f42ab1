"""The programs that Tests/Deploy/install provides."""

from __future__ import annotations

import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from containers import hosts
from networks import available
from planes import ROOT
from waiting import eventually

TOOLS = ROOT / ".build/deploy-tools"
needs_tools = [
    pytest.mark.skipif(not (TOOLS / "installed").exists(), reason="needs micromamba, for Tests/Deploy/install"),
    pytest.mark.skipif(not available(), reason="needs root and network namespaces"),
]


class Tools:
    """Runs the tools in a network of their own, without the developer's settings."""

    def __init__(self, directory: Path, cleanup: ExitStack, addresses: dict[str, str] | None = None) -> None:
        self.directory, self.cleanup = directory, cleanup
        self.environment = {"HOME": str(directory), "PATH": f"{TOOLS}/bin:/usr/sbin:/usr/bin:/bin"}
        self.hosts = cleanup.enter_context(hosts(addresses or {}, "10.0.0.254"))

    def run(self, *command: object, succeeds: bool = True) -> str:
        """Returns the output, or the errors of a command that must fail."""
        done = subprocess.run(list(map(str, command)), cwd=self.directory, env=self.environment, capture_output=True,
                              text=True, timeout=120)
        assert (done.returncode == 0) == succeeds, done.stdout + done.stderr
        return done.stdout if succeeds else done.stdout + done.stderr

    def serve(self, *command: str) -> None:
        process = subprocess.Popen(command, cwd=self.directory, env=self.environment)
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)

    def write(self, name: str, text: str) -> Path:
        (self.directory / name).write_text(text)
        return self.directory / name

    def changed(self, path: Path, old: str, new: str) -> Path:
        assert old in path.read_text()
        return self.write(f"changed-{path.name}", path.read_text().replace(old, new))

    def serve_nomad(self, name: str, settings: str, *prefix: str) -> None:
        path = self.write(f"{name}.hcl", f"""
            name = "{name}"
            data_dir = "{self.directory}/{name}/data"
            log_level = "WARN"
            disable_update_check = true
            consul {{
              auto_advertise = false
              server_auto_join = false
              client_auto_join = false
            }}
            {settings}
            """)
        self.serve(*prefix, "nomad", "agent", f"-config={path}")

    def start_nomad_server(self) -> None:
        self.environment |= {"NOMAD_ADDR": "http://10.0.0.254:4646"}
        self.serve_nomad("server", """
            bind_addr = "10.0.0.254"
            server {
              enabled = true
              bootstrap_expect = 1
            }""")
        eventually("the server leads", lambda: self.run("nomad", "job", "status"), within=60, every=0.5)
