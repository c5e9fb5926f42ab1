"""One gateway connection. It sends heartbeats, and records what arrives."""

import asyncio
import contextlib
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import aiohttp

from .limits import ANSWER_SECONDS

DISPATCH, HEARTBEAT, IDENTIFY, RESUME, RECONNECT, INVALID_SESSION, HELLO, HEARTBEAT_ACK = 0, 1, 2, 6, 7, 9, 10, 11
END_SESSION, KEEP_SESSION = 1000, 4000


@dataclass(frozen=True)
class Event:
    name: str
    data: Any
    at: float


async def until(condition: Callable[[], object], seconds: float = ANSWER_SECONDS) -> bool:
    deadline = time.monotonic() + seconds
    while not condition() and time.monotonic() < deadline:
        await asyncio.sleep(0.02)
    return bool(condition())


class Connection:
    def __init__(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        self._socket = socket
        self.opened_at = time.monotonic()
        self.events: list[Event] = []
        self.sequence: int | None = None
        self.has_hello = self.is_invalid = self.must_reconnect = False
        self.ack, self.pong = asyncio.Event(), asyncio.Event()
        self._tasks = [asyncio.create_task(self._read())]

    @property
    def has_ended(self) -> bool:
        return self.is_invalid or self._tasks[0].done()

    @property
    def ending(self) -> str:
        """How Discord has ended the connection, if it has."""
        if self.is_invalid:
            return "invalid session"
        return f"closed with {self._socket.close_code}" if self.has_ended else ""

    def find(self, name: str, id: str | None = None) -> list[Event]:
        return [each for each in self.events if each.name == name and (id is None or each.data.get("id") == id)]

    async def gets(self, name: str, id: str | None = None) -> bool:
        await until(lambda: self.has_ended or self.find(name, id))
        return bool(self.find(name, id))

    async def send(self, op: int, data: Any) -> None:
        with contextlib.suppress(ConnectionError):  # The reader notices it.
            await self._socket.send_json({"op": op, "d": data})

    async def ping(self) -> None:
        self.pong.clear()
        with contextlib.suppress(ConnectionError):
            await self._socket.ping()

    async def beat(self) -> None:
        self.ack.clear()
        await self.send(HEARTBEAT, self.sequence)

    async def close(self, code: int = END_SESSION) -> None:
        # The reader ends first. Otherwise aiohttp would not wait for Discord to confirm the close.
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self._socket.close(code=code)

    async def _read(self) -> None:
        async for message in self._socket:
            if message.type is aiohttp.WSMsgType.PING:
                await self._socket.pong(message.data)
            elif message.type is aiohttp.WSMsgType.PONG:
                self.pong.set()
            elif message.type is aiohttp.WSMsgType.TEXT:
                await self._on_payload(message.json())

    async def _on_payload(self, payload: dict[str, Any]) -> None:
        op = payload["op"]
        if op == DISPATCH:
            self.sequence = payload["s"]
            self.events.append(Event(payload["t"], payload["d"], time.monotonic()))
        elif op == HELLO:
            self.has_hello = True
            self._tasks.append(asyncio.create_task(self._keep_beating(payload["d"]["heartbeat_interval"] / 1000)))
        elif op == HEARTBEAT:
            await self.send(HEARTBEAT, self.sequence)
        elif op == HEARTBEAT_ACK:
            self.ack.set()
        elif op == INVALID_SESSION:
            self.is_invalid = True
        elif op == RECONNECT:
            self.must_reconnect = True

    async def _keep_beating(self, interval: float) -> None:
        await asyncio.sleep(interval / 2)
        while not self.has_ended:
            await self.send(HEARTBEAT, self.sequence)
            await asyncio.sleep(interval)
