"""Small HTTP servers that stand in for other services, and one that answers as Prometheus does."""

from __future__ import annotations

import contextlib
import json
import ssl
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

Answer = Callable[[BaseHTTPRequestHandler], tuple[int, bytes]]


@contextlib.contextmanager
def serving(answer: Answer, tls: ssl.SSLContext | None = None) -> Iterator[int]:
    """Answers GET and POST on loopback, and yields the port. With `tls` it is also a proxy whose tunnels end at itself."""
    class Handler(BaseHTTPRequestHandler):
        tunnel: tuple[str, str | None] | None = None

        def do_CONNECT(self) -> None:
            assert tls is not None
            self.tunnel = (self.path, self.headers["Proxy-Authorization"])
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            with contextlib.suppress(OSError), tls.wrap_socket(self.connection.dup(), server_side=True) as self.request:
                self.setup()
                self.handle_one_request()

        def do_GET(self) -> None:
            status, body = answer(self)
            with contextlib.suppress(OSError):
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        def do_POST(self) -> None:
            self.do_GET()

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def vector(rows: list[tuple[dict[str, str], str]]) -> tuple[int, bytes]:
    """The answer to an instant query."""
    result = [{"metric": labels, "value": [1.5, value]} for labels, value in rows]
    return 200, json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}).encode()
