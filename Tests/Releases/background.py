"""Threads that run beside a test: a webhook, a reader of the event stream, and periodic heartbeats."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import requests

from planes import Node


class Receiver:
    """A webhook that keeps whole bodies, whichever release sent them."""

    def __init__(self) -> None:
        self.bodies: list[dict[str, Any]] = []
        bodies = self.bodies

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                bodies.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(204)
                self.end_headers()

            def log_message(self, *arguments: Any) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def items(self, key: str) -> list[dict[str, Any]]:
        """All `notices` or all `changes` so far."""
        return [item for body in self.bodies for item in body.get(key, [])]

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()


def follow_events(node: Node, events: list[tuple[str, Any]]) -> None:
    """Appends the name and the data of each event until the node ends. An unknown id makes `reset` the first one."""
    for query in ("last_event_id=unknown", "kinds=picture"):
        stream = node.get(f"/v1/events?{query}", stream=True, timeout=120)
        assert stream.status_code == 200, stream.text
        threading.Thread(target=_read_events, args=(stream, events), daemon=True).start()


def _read_events(stream: requests.Response, events: list[tuple[str, Any]]) -> None:
    name = ""
    with suppress(requests.RequestException):
        for line in stream.iter_lines(chunk_size=None):
            field, _, value = line.decode().partition(": ")
            if field == "event":
                name = value
            elif field == "data":
                events.append((name, json.loads(value)))


class Heartbeats:
    """Repeats requests until it is closed. Like a bot, it ignores a node that does not answer."""

    def __init__(self, seconds: float) -> None:
        self.seconds = seconds
        self.closed = threading.Event()

    def add(self, send: Callable[[], Any]) -> None:
        def repeat() -> None:
            while not self.closed.wait(self.seconds):
                with suppress(requests.RequestException):
                    send()
        send()
        threading.Thread(target=repeat, daemon=True).start()

    def close(self) -> None:
        self.closed.set()
