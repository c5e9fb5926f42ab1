"""A process that speaks the lines of calls with its node (docs/bots/calls.md)."""

from __future__ import annotations

import contextlib
import json
import queue
import socket
import threading
from typing import Any

import shards
from planes import Node
from waiting import eventually


class Line:
    """It holds a shard, and answers `echo` with its arguments, `who` with its shard, and `never` not at all."""

    def __init__(self, node: Node, secret: str = shards.SECRET) -> None:
        self.node, self.runs, self.shard = node, [], None
        self.answers: queue.Queue[dict[str, Any]] = queue.Queue()
        self._writing = threading.Lock()
        self.socket = socket.create_connection((node.host, node.port))
        self.socket.sendall(f"GET /calls HTTP/1.1\r\nHost: localhost\r\nAuthorization: {secret}\r\n"
                            "Connection: Upgrade\r\nUpgrade: rollcall-calls\r\n\r\n".encode())
        self._lines = self.socket.makefile("rb")
        assert b" 101 " in self._lines.readline()
        while self._lines.readline() != b"\r\n":
            pass
        assert json.loads(self._lines.readline()) == {"type": "welcome", "restart": True, "logs": True}
        threading.Thread(target=self._listen, daemon=True).start()

    def take_shard(self, guilds: int = 10) -> Line:
        grant = shards.take(self.node)
        self.session, self.shard = grant["session_id"], grant["shard_id"]
        self.send(type="serve", process=f"p{self.shard}", shards=[[self.shard, grant["max_shards"]]])
        eventually("it beats", lambda: shards.beat(self.node, self.session, guild_count=guilds,
                                                   gateway_state="connected").ok)
        return self

    def send(self, **fields: Any) -> None:
        with self._writing:
            self.socket.sendall(json.dumps(fields).encode() + b"\n")

    def call(self, name: str, **fields: Any) -> dict[str, Any]:
        self.send(type="call", id=1, name=name, **fields)
        return self.answers.get(timeout=60)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)

    def _listen(self) -> None:
        with contextlib.suppress(OSError, ValueError):
            for message in map(json.loads, self._lines):
                if message["type"] != "call":
                    self.answers.put(message)
                    continue
                self.runs.append(message["name"])
                if message["name"] != "never":
                    value = message["args"] if message["name"] == "echo" else self.shard
                    self.send(type="result", id=message["id"], value=value)
