"""Requests of a bot about its shard, as in the example of the original shard manager."""

from __future__ import annotations

import subprocess
from typing import Any

import requests

from planes import Node, agent_binary, clean_environment
from waiting import eventually

SECRET = "SECRET"
HEADERS = {"Accept": "application/json", "Authorization": SECRET}
LOST = {"detail": "Session Not Found"}
NONE_FREE = {"detail": "No Shards Available"}
WRONG_SECRET = {"detail": "Invalid Token"}
NO_HEADER = {"detail": [
    {"loc": ["header", "authorization"], "msg": "field required", "type": "value_error.missing"}]}


def connect(node: Node, instance: str | None = None) -> requests.Response:
    more = {} if instance is None else {"Rollcall-Instance": instance}
    return requests.get(f"{node.url}/connect", headers=HEADERS | more, timeout=10)


def beat(node: Node, session: str, **report: Any) -> requests.Response:
    return requests.post(f"{node.url}/beat", json={"session_id": session} | report, headers=HEADERS, timeout=10)


def disconnect(node: Node, session: str) -> requests.Response:
    return requests.get(f"{node.url}/disconnect", params={"session_id": session}, headers=HEADERS, timeout=10)


def identify(node: Node, session: str) -> requests.Response:
    return requests.post(f"{node.url}/identify", params={"session_id": session}, headers=HEADERS, timeout=50)


def status(node: Node) -> dict[str, Any]:
    answer = requests.get(f"{node.url}/status", timeout=10)
    assert answer.status_code == 200, answer.text
    return answer.json()


def board(node: Node) -> dict[int, dict[str, Any]]:
    """The shards of `/status` by number."""
    return {shard["shard_id"]: shard for shard in status(node)["shards"]}


def says(answer: requests.Response, code: int, body: Any = None) -> bool:
    """Checks the status and the body of an answer, and the headers that belong to the status."""
    assert answer.status_code == code, f"{answer.status_code} {answer.text}, not {code}"
    if code == 204:
        assert answer.content == b""
    elif code == 503:
        assert int(answer.headers["Retry-After"]) >= 1
    if body is not None:
        assert answer.json() == body
        assert answer.headers["Content-Type"].split(";")[0] == "application/json"
    return True


def operate(node: Node, *command: str) -> subprocess.CompletedProcess[str]:
    """Runs a command of `member-agent` against this node."""
    where = {"ROLLCALL_HTTP": f"{node.host}:{node.port}", "ROLLCALL_TOKEN": node.token or "",
             "ROLLCALL_STATE_DIR": str(node.state_dir)}
    return subprocess.run([agent_binary(), *command], capture_output=True, text=True, timeout=30,
                          env=clean_environment(where))


def drain(node: Node) -> None:
    done = operate(node, "drain")
    assert done.returncode == 0, done.stderr


def resize(node: Node, count: int, *flags: str) -> subprocess.CompletedProcess[str]:
    """Changes the number of shards of the default application."""
    return operate(node, "resize", "default", str(count), *flags)


def take(node: Node, instance: str | None = None, within: float = 20.0) -> dict[str, Any]:
    """Waits until this node grants a shard, and returns the answer."""
    def taken() -> dict[str, Any] | None:
        answer = connect(node, instance)
        assert answer.status_code in (200, 401, 503), f"{answer.status_code} {answer.text}"
        return answer.json() if answer.status_code == 200 else None
    return eventually(f"{node.name} gives a shard", taken, within=within, every=0.2)


def keeps(node: Node, session: str) -> bool:
    """Whether the session is renewed. On 503 it asks again, as a bot does."""
    return eventually(f"{node.name} renews", lambda: beat(node, session).status_code == 204, within=10, every=0.2)


def stopped(node: Node, *arguments: str, answer: str = "") -> subprocess.CompletedProcess[str]:
    """Runs a command on the state of a stopped node."""
    return subprocess.run([str(agent_binary()), *arguments, "--state-dir", str(node.state_dir)], input=answer,
                          capture_output=True, text=True, timeout=20, env=clean_environment())
