"""Joins the leases of a process with calls, the leader, and the share of Discord's global limit."""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
from collections.abc import Collection, Iterator
from typing import Any

import yarl

from . import settings
from .shard_run import ShardRun
from .sidecar import Sidecar
from .together import Peers, RestShare
from .together.line import Refused

REST_LIMIT_MAX = 100_000


class Cooperation:
    def __init__(self, peers: Peers, sidecar: Sidecar, runs: Collection[ShardRun]) -> None:
        self.peers, self._sidecar, self._runs = peers, sidecar, runs
        self.name = sidecar._headers.get("Rollcall-Instance", f"{socket.gethostname()}/{os.getpid()}")
        self._rest = RestShare(on_demand=self._report_rest)
        self._timer: asyncio.TimerHandle | None = None
        limit = settings.unquote(os.environ.get("ROLLCALL_REST_LIMIT", "")) or "0"
        if not (limit.isdecimal() and int(limit) <= REST_LIMIT_MAX):
            raise ValueError(f"ROLLCALL_REST_LIMIT must be a number from 0 to {REST_LIMIT_MAX}, and is {limit!r}.")
        self._limit = int(limit)

    @contextlib.contextmanager
    def running(self, token: str) -> Iterator[None]:
        self._rest.watch(token.strip())
        self.peers._attach(self)
        self._end_second()
        try:
            yield
        finally:
            self.peers._detach()
            if self._timer is not None:
                self._timer.cancel()

    def beat_fields(self) -> dict[str, Any]:
        return {"rest_limit": self._limit, "rest_demand": self._rest.demand} if self._limit else {}

    def on_share(self, share: float | None) -> None:
        if share:
            self._rest.set_share(share)

    async def connect(self, *, limit: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        url, secret = yarl.URL(self.address()), self._sidecar._headers["Authorization"]
        reader, writer = await asyncio.open_connection(url.host, url.port, ssl=url.scheme == "https" or None, limit=limit)
        with contextlib.ExitStack() as unless_upgraded:
            unless_upgraded.callback(writer.close)
            writer.write(f"GET /calls HTTP/1.1\r\nHost: {url.raw_authority}\r\nConnection: Upgrade\r\n"
                         f"Upgrade: rollcall-calls\r\nAuthorization: {secret}\r\n\r\n".encode())
            status = (await reader.readuntil(b"\r\n\r\n"))[9:12].decode(errors="replace")
            if status != "101":
                remedy = "It refuses the secret." if status == "403" else "Calls need a node of 0.5.0 or later."
                # An older node counts each try as a wrong token.
                raise Refused(f"The node at {url} answered {status}. {remedy}", 1 if status.startswith("5") else 30)
            unless_upgraded.pop_all()
        return reader, writer

    def address(self) -> str:
        return self._sidecar.url

    def shards(self) -> list[tuple[int, int]]:
        return sorted((run.lease.shard_id, run.lease.shard_count) for run in self._runs if run.is_serving())

    def is_leader(self) -> bool:
        return any(run.lease.shard_id == 0 and run.is_serving() for run in self._runs)

    def _end_second(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(1, self._end_second)
        self._rest.end_second()

    def _report_rest(self) -> None:
        for place, run in enumerate(self._runs):
            run.report_ban(self._rest.is_banned)
            if place == 0 and self._rest.demand > self._rest.share:
                run.lease._changed.set()  # Only a beat can bring a larger share.
