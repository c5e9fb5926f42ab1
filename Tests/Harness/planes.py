"""Servers of Argus's HTTP API: a `member-agent`, or the original control plane.

Both are real processes with the same methods here. So a test of their common behaviour runs against both, and the
original shows that the test is right.
"""

from __future__ import annotations

import atexit
import functools
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import uuid
from collections import deque
from http.cookiejar import DefaultCookiePolicy
from pathlib import Path
from typing import Any

import requests

from waiting import BUSY, eventually

ROOT = Path(__file__).resolve().parents[2]
TOKEN = "test-token"
START_SECONDS = 20.0
_used_ports: set[int] = set()
_claims: deque[socket.socket] = deque()
_CLAIMS_MAX = 200


def free_port() -> int:
    """A port that is free for TCP and UDP. It is below the ephemeral range, so that no client socket takes it.

    A name in the abstract namespace claims it against other test processes, until this one has taken 200 more.
    """
    while True:
        port = random.randrange(20_000, 30_000)
        if port in _used_ports:
            continue
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0rollcall-test-port-{port}")
            with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        _used_ports.add(port)
        _claims.append(claim)
        if len(_claims) > _CLAIMS_MAX:
            _claims.popleft().close()
        return port


def agent_binary() -> Path:
    named = os.environ.get("ROLLCALL_AGENT")
    candidates = [Path(named)] if named else [ROOT / ".build" / kind / "member-agent" for kind in ("debug", "release")]
    for path in candidates:
        if path.is_file():
            return path.resolve()
    raise AssertionError(f"no member-agent at {', '.join(map(str, candidates))}: build it, or set ROLLCALL_AGENT")


@functools.cache
def _exec_states() -> str:
    folder = tempfile.mkdtemp(prefix="exec-states-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder


def clean_environment(extra: dict[str, str] | None = None) -> dict[str, str]:
    """The environment without settings that a developer may have exported for a real mesh.

    Each has its own STATE_DIRECTORY, or `exec` would note its clusters in the developer's home.
    """
    ours = ("ROLLCALL_", "ARGUS_", "SECRET_KEY", "MAX_SECONDS", "MAX_SHARDS", "BOT_TOKEN", "WEBHOOK_")
    keep = {k: v for k, v in os.environ.items() if not k.startswith(ours)}
    return keep | {"STATE_DIRECTORY": f"{_exec_states()}/{uuid.uuid4()}"} | (extra or {})


class Plane:
    """A process that serves the API. Subclasses define how it is started."""

    is_original = False

    def __init__(self, name: str, directory: Path, settings: dict[str, Any]) -> None:
        self.name = name
        self.directory = directory
        self.directory.mkdir(parents=True, exist_ok=True)
        self.settings = settings
        self.host = "127.0.0.1"
        self.port = free_port()
        self.log = directory / f"{name}.log"
        self.process: subprocess.Popen[bytes] | None = None
        self.session = requests.Session()
        self.session.trust_env = False
        # The page sets a cookie. Tests of tokens must not succeed because of it.
        self.session.cookies.set_policy(DefaultCookiePolicy(allowed_domains=[]))

    # Start

    def command(self) -> list[str]:
        raise NotImplementedError

    def environment(self) -> dict[str, str]:
        raise NotImplementedError

    def launch(self) -> Plane:
        """Starts the process, and does not wait until it is ready."""
        assert self.process is None or self.process.poll() is not None, f"{self.name} already runs"
        with self.log.open("ab") as log:
            log.write(b"--- start: " + " ".join(self.command()).encode() + b"\n")
            log.flush()
            self.process = subprocess.Popen(
                self.command(), cwd=self.directory, env=self.environment(),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def start(self) -> Plane:
        self.launch()
        self.wait_ready()
        return self

    def wait_ready(self, within: float = START_SECONDS) -> None:
        def ready() -> bool:
            assert self.process is not None
            if self.process.poll() is not None:
                raise RuntimeError(f"{self.name} ended with {self.process.returncode}:\n{self.tail()}")
            return self.session.get(f"{self.url}/readyz", timeout=2).status_code == 200
        eventually(f"{self.name} is ready", ready, within=within)

    # End

    def kill(self) -> None:
        """Ends the process with SIGKILL, like a crash."""
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.kill()
            self.process.wait(10)

    def terminate(self, within: float = 10.0) -> tuple[int, float]:
        """Ends the process with SIGTERM. Returns its exit code and the seconds that it took."""
        assert self.process is not None
        began = time.monotonic()
        self.process.terminate()
        code = self.process.wait(BUSY * within)
        return code, time.monotonic() - began

    def pause(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGCONT)

    def close(self) -> None:
        self.kill()
        self.session.close()

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def tail(self, lines: int = 40) -> str:
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return "\n".join(line[:400] for line in text.splitlines()[-lines:])

    def logs(self) -> str:
        return f"===== {self.name}\n{self.tail()}"

    # Requests

    @property
    def scheme(self) -> str:
        return "https" if "tls_key_file" in self.settings else "http"

    @property
    def url(self) -> str:
        return f"{self.scheme}://{self.host}:{self.port}"

    @property
    def token(self) -> str | None:
        return self.settings.get("token")

    def request(self, method: str, path: str, *, token: str | None = "", **kwargs: Any) -> requests.Response:
        """Sends a request with the server's own token, or without one for `token=None`."""
        shown = self.token if token == "" else token
        headers = dict(kwargs.pop("headers", {}) or {})
        if shown and "Authorization" not in headers:
            headers["Authorization"] = f"Bearer {shown}"
        kwargs.setdefault("timeout", BUSY * 10)
        return self.session.request(method, f"{self.url}{path}", headers=headers, **kwargs)

    def get(self, path: str, **kwargs: Any) -> requests.Response:
        return self.request("GET", path, **kwargs)

    def post(self, path: str, body: Any, **kwargs: Any) -> requests.Response:
        """Sends a POST. Text and bytes are sent unchanged, and everything else as JSON."""
        if isinstance(body, str):
            body = body.encode("utf-8", "surrogatepass")
        data = {"data": body} if isinstance(body, bytes) else {"json": body}
        return self.request("POST", path, **data, **kwargs)

    def register(self, identity: Any, fleet: Any = None, **more: Any) -> requests.Response:
        body = {"identity": identity} | ({} if fleet is None else {"fleet": fleet}) | more
        return self.post("/fleet/register", body)

    def beat(self, identity: Any, snapshot: Any = None, **more: Any) -> requests.Response:
        body = {"identity": identity} | ({} if snapshot is None else {"snapshot": snapshot}) | more
        return self.post("/fleet/heartbeat", body)

    def view(self) -> dict:
        answer = self.get("/api/fleet/view")
        assert answer.status_code == 200, answer.text
        return answer.json()

    def clusters(self) -> dict[str, dict]:
        """The clusters of the view by identity. Fails if an identity is in two fleets."""
        found = [c for fleet in self.view()["fleets"] for c in fleet["clusters"]]
        by_identity = {c["identity"]: c for c in found}
        assert len(by_identity) == len(found), "the view has an identity twice"
        return by_identity

    def numbers(self) -> dict[str, tuple[str, int]]:
        return {identity: (c["fleet"], c["number"]) for identity, c in self.clusters().items()}

    def names(self) -> dict[str, str]:
        """The fleet, number and status of each cluster as text, for example `asia #1 up`."""
        return {i: f"{c['fleet']} #{c['number']} {c['status']}" for i, c in self.clusters().items()}


class ArgusPlane(Plane):
    """The original control plane, `python -m argus.fleet`."""

    is_original = True
    _VARIABLES = {
        "token": "ARGUS_FLEET_TOKEN", "ingest_token": "ARGUS_FLEET_INGEST_TOKEN",
        "viewer_token": "ARGUS_FLEET_VIEWER_TOKEN", "heartbeat_interval": "ARGUS_FLEET_HEARTBEAT_INTERVAL",
        "ttl_factor": "ARGUS_FLEET_TTL_FACTOR", "register_limit": "ARGUS_FLEET_REGISTER_BURST",
        "beat_limit": "ARGUS_FLEET_HEARTBEAT_BURST", "read_limit": "ARGUS_FLEET_READ_BURST",
        "max_clusters": "ARGUS_FLEET_MAX_CLUSTERS", "namespace": "ARGUS_NAMESPACE",
        "require_lease": "ARGUS_FLEET_REQUIRE_LEASE", "cors_origins": "ARGUS_FLEET_CORS_ORIGINS",
    }

    def command(self) -> list[str]:
        return [sys.executable, "-m", "argus.fleet"]

    def environment(self) -> dict[str, str]:
        own = {"ARGUS_FLEET_HOST": self.host, "ARGUS_FLEET_PORT": str(self.port),
               "ARGUS_FLEET_STATE": str(self.directory / "state.json"),
               "ARGUS_FLEET_VIEW_CACHE_MS": "50", "ARGUS_FLEET_ENV_FILE": str(self.directory / "none")}
        for key, value in self.settings.items():
            if key.endswith("_limit") and value == 0:
                value = 1_000_000  # With 0 the original refuses all requests. An agent has no limit then.
            own[self._VARIABLES[key]] = "1" if value is True else str(value)
        return clean_environment(own)

    def flush(self) -> None:
        """Ends the process gracefully, because it writes its state only then, or once in an interval."""
        self.terminate()


class Node(Plane):
    """A node: a process of `member-agent run`."""

    def __init__(self, name: str, directory: Path, settings: dict[str, Any], *, key_file: Path | None = None,
                 join: list[str] | None = None, region: str | None = None, arguments: list[str] | None = None,
                 variables: dict[str, str] | None = None):
        super().__init__(name, directory, settings)
        self.gossip_host = self.host
        self.gossip_port = free_port()
        self.key_file = key_file
        self.join = list(join or [])
        self.region = region
        self.arguments = list(arguments or [])
        self.state_dir = directory / "state"
        self.prefix: list[str] = []
        self.variables = dict(variables or {})
        self.binary: Path | None = None
        """Replaces the executable under test."""
        self.bind: str | None = None
        """Where HTTP listens, if not only at `host`."""
        self.profile: str | None = "local"

    @property
    def gossip(self) -> str:
        return f"{self.gossip_host}:{self.gossip_port}"

    @property
    def token(self) -> str | None:
        file = self.settings.get("token_file")
        return file.read_text().split(",")[0] if file else super().token or self.variables.get("ARGUS_FLEET_TOKEN")

    @property
    def host_token(self) -> str:
        """The token for commands on the node's host."""
        return (self.state_dir / "client").read_text().split()[1]

    def reload(self) -> None:
        """Has the node read its files again."""
        assert self.process is not None
        self.process.send_signal(signal.SIGHUP)

    def command(self) -> list[str]:
        line = [*self.prefix, str(self.binary or agent_binary()), "run", "--name", self.name, "--gossip", self.gossip,
                "--http", f"{self.bind or self.host}:{self.port}", "--state-dir", str(self.state_dir)]
        if self.profile is not None:
            line += ["--profile", self.profile]
        if self.key_file is not None:
            line += ["--group-key-file", str(self.key_file)]
        for seed in self.join:
            line += ["--join", seed]
        if self.region is not None:
            line += ["--region", self.region]
        for key, value in self.settings.items():
            flag = "--" + key.replace("_", "-")
            line += [flag] if value is True else [flag, str(value)]
        return line + self.arguments

    def environment(self) -> dict[str, str]:
        return clean_environment(self.variables)

    def flush(self) -> None:
        """Kills the process. A node has written everything before it answers."""
        self.kill()

    # The native API

    def native(self, path: str) -> Any:
        answer = self.get(path)
        assert answer.status_code == 200, f"{path}: {answer.status_code} {answer.text[:200]}"
        return answer.json()

    def status(self) -> dict:
        return self.native("/v1/status")

    def members(self) -> dict[str, str]:
        """The state of each member by name. If two have one name, as after a host was replaced, the living one counts."""
        members = sorted(self.native("/v1/members"), key=lambda m: m["state"] in ("alive", "suspect"))
        return {m["name"]: m["state"] for m in members}

    def member_ids(self) -> dict[str, str]:
        return {m["name"]: m["node_id"] for m in self.native("/v1/members")}

    def numbers(self) -> dict[str, tuple[str, int]]:
        # Right after a restart, Argus's view lacks the clusters that were not heard yet.
        return {i: (c["fleet"], c["number"]) for i, c in self.full_clusters().items() if c["number"] is not None}

    def full_clusters(self) -> dict[str, dict]:
        """The clusters of `/v1/fleets` by identity, with pending ones."""
        return {c["identity"]: c for fleet in self.native("/v1/fleets")["fleets"] for c in fleet["clusters"]}

    def full_without_looking(self) -> dict[str, dict]:
        """The same, but the node does not subscribe to reports because of it."""
        fleets = self.native("/v1/fleets?look=no")["fleets"]
        return {c["identity"]: c for fleet in fleets for c in fleet["clusters"]}

    def dropped(self) -> dict[str, int]:
        return self.status()["traffic"]["dropped"]
