"""Takes the node's place for a process that can only call itself (docs/bots/calls.md, The lines)."""

from __future__ import annotations

import asyncio
import contextlib
import json
import socket
from collections.abc import Callable
from typing import Any

from .together import CallError, Host

NAME_BYTES_MAX, TIMEOUT_SECONDS_MAX = 128, 100
"""As in CallLimits.swift."""


class Loopback:
    def __init__(self, host: Host, count_guilds: Callable[[], int]) -> None:
        self._host, self._count_guilds = host, count_guilds
        self._serving: asyncio.Task[None] | None = None

    async def connect(self, limit: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        near, far = socket.socketpair()
        reader, writer = await asyncio.open_connection(sock=far, limit=limit)
        self._serving = asyncio.create_task(Connection(self._host, self._count_guilds, writer).serve(reader))
        return await asyncio.open_connection(sock=near, limit=limit)


class Connection:
    def __init__(self, host: Host, count_guilds: Callable[[], int], writer: asyncio.StreamWriter) -> None:
        self._host, self._count_guilds, self._writer = host, count_guilds, writer
        self._open: dict[int, tuple[asyncio.TimerHandle, list[int], list[int]]] = {}
        """The timeout of each running call, the shards that it has reached, and the missing ones."""

    async def serve(self, reader: asyncio.StreamReader) -> None:
        with contextlib.closing(self._writer), contextlib.suppress(OSError):
            self._send("welcome")
            async for line in reader:
                message = json.loads(line, parse_constant=lambda _: None)
                try:
                    self._on_message(message)
                except CallError as error:
                    self._send("answer", id=message["id"], error=error.code, message=str(error))

    def _on_message(self, message: dict[str, Any]) -> None:
        shards = self._host.shards()
        own, count = [shard for shard, _ in shards], shards[0][1] if shards else 1
        if message["type"] == "call":
            self._begin_call(message, own, count)
        elif message["type"] == "result":
            self._end_call(message["id"], message)
        elif message["type"] == "totals":
            self._send("answer", id=message["id"], guilds=self._count_guilds(), shards=count, running_shards=len(own),
                       complete=len(own) == count)

    def _begin_call(self, call: dict[str, Any], own: list[int], count: int) -> None:
        number, name, seconds = call["id"], call["name"], call["timeout"]
        if not isinstance(name, str) or not 0 < len(name.encode(errors="replace")) <= NAME_BYTES_MAX:
            raise CallError("invalid", f"The name of the handler must be a text of 1 to {NAME_BYTES_MAX} bytes.")
        if type(seconds) not in (int, float) or not 0 < seconds <= TIMEOUT_SECONDS_MAX:
            raise CallError("invalid", f"The timeout must be above 0, and at most {TIMEOUT_SECONDS_MAX} seconds.")
        targets = _targets_of(call, count)
        if own and targets[-1] >= count:
            raise CallError("no_such_shard", "The bot has no such shard.")
        if (missing := [each for each in targets if each not in own]) == targets:
            self._send("answer", id=number, results=[], missing=missing, complete=False)
            return
        late = {"error": "timeout", "message": f"No answer came within {float(seconds)} s."}
        self._open[number] = asyncio.get_running_loop().call_later(seconds, self._end_call, number, late), own, missing
        self._send("call", id=number, name=name, args=call["args"])

    def _end_call(self, number: int, outcome: dict[str, Any]) -> None:
        if number in self._open:
            timer, shards, missing = self._open.pop(number)
            timer.cancel()
            result = outcome | {"shards": shards, "process": self._host.name, "node": socket.gethostname()}
            self._send("answer", id=number, results=[result], missing=missing, complete=not (missing or "error" in result))

    def _send(self, kind: str, **fields: Any) -> None:
        if not self._writer.is_closing():
            self._writer.write(json.dumps({"type": kind, **fields}).encode() + b"\n")


def _targets_of(call: dict[str, Any], count: int) -> list[int]:
    if "shard" in call and "guild" in call:
        raise CallError("invalid", "Name a shard or a guild, not both.")
    if "shard" in call:
        return [_whole(call["shard"], "The shard must be a number from 0 on.")]
    if "guild" in call:
        return [(_whole(call["guild"], "The guild must be an id of digits.") >> 22) % count]
    return list(range(count))


def _whole(value: object, advice: str) -> int:
    if not (text := str(value)).isdecimal() or len(text) > 20:
        raise CallError("invalid", advice)
    return int(text)
