"""A sidecar that a test controls, for the cases of `exec` that need exact timing."""

from __future__ import annotations

import json
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit


@dataclass
class Call:
    at: float
    path: str
    shards: list[int]
    body: dict


class MockSidecar:
    """Gives out the shards in `free`; a session's id is its shard. Any other path gets `answer`, or no answer if None."""

    def __init__(self) -> None:
        self.free = [0]
        self.revoked: set[int] = set()
        self.run_seconds = 20
        self.on_identify = lambda shards: 204
        self.answer: tuple[int, dict] | None = (503, {})
        self.calls: list[Call] = []
        self._closed = threading.Event()
        mock = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
                url = urlsplit(self.path)
                sessions = [body["session_id"]] if "session_id" in body else parse_qs(url.query).get("session_id", [])
                call = Call(time.monotonic(), url.path, sorted(map(int, sessions)), body)
                answer = mock._respond(call)
                mock.calls.append(call)
                if answer is None:
                    mock._closed.wait()
                    return
                content = json.dumps(answer[1]).encode() if answer[1] else b""
                self.send_response(answer[0])
                self.send_header("Rollcall-Run-Seconds", str(mock.run_seconds))
                self.send_header("Retry-After", "1")
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            do_POST = do_GET

            def log_message(self, *arguments) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=[0.02], daemon=True).start()

    def _respond(self, call: Call) -> tuple[int, dict] | None:
        if call.path == "/connect":
            try:
                shard = self.free.pop(0)
            except IndexError:
                return 401, {}
            return 200, {"shard_id": shard, "max_shards": 4, "session_id": str(shard), "sleep_duration": 0}
        if self.revoked.intersection(call.shards):
            return 404, {}
        if call.path == "/identify":
            return self.on_identify(call.shards), {}
        return (204, {}) if call.path in ("/beat", "/disconnect") else self.answer

    def to(self, path: str) -> list[Call]:
        return [call for call in self.calls if call.path == path]

    def beats(self, shard: int = 0) -> list[dict]:
        return [call.body for call in self.to("/beat") if call.shards == [shard]]

    def close(self) -> None:
        self._closed.set()
        self._server.shutdown()
        self._server.server_close()
