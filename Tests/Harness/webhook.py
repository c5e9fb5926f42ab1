"""A webhook that keeps what it gets."""

from __future__ import annotations

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


class Webhook:
    """`notices` has all notices so far, as docs/reference/webhooks.md describes them."""

    def __init__(self) -> None:
        self.notices: list[dict[str, Any]] = []
        hook = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                hook.notices += json.loads(body)["notices"]
                self.send_response(204)
                self.end_headers()

            def log_message(self, *arguments: Any) -> None:
                pass

        self.server = ThreadingHTTPServer(("0.0.0.0", 0), Handler)
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def told(self, text: str, *, over: bool = False) -> bool:
        """Whether there was a notice with this text."""
        return any(text in notice["what"] and notice["is_over"] == over for notice in self.notices)

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
