"""Opens sessions. Every identify passes through here, which paces and counts them."""

import asyncio
import sys
import time

import aiohttp

from .connection import IDENTIFY, RESUME, Connection, until
from .limits import IDENTIFIES_MAX
from .report import Inconclusive, ProbeError, Report

INTENTS = 1 << 0 | 1 << 9
"""Guilds and their messages. Neither is privileged."""


class Gateway:
    def __init__(self, http: aiohttp.ClientSession, token: str, pace: float, report: Report) -> None:
        self._http, self._token, self._pace, self._report = http, token, pace, report
        self._connections: list[Connection] = []
        self.url = ""
        self.identifies = self.sessions = 0
        self.answered_at = time.monotonic()
        """Of the last identify. An earlier run may have identified just before this one."""

    async def connect(self, url: str | None = None) -> Connection:
        try:
            socket = await self._http.ws_connect(f"{(url or self.url).rstrip('/')}/?v=10&encoding=json", autoping=False)
        except (aiohttp.ClientError, asyncio.TimeoutError) as error:
            raise Inconclusive(f"no connection: {type(error).__name__}") from None
        self._connections.append(connection := Connection(socket))
        if not await until(lambda: connection.has_hello):
            raise Inconclusive("no HELLO")
        return connection

    async def wait_for_turn(self) -> None:
        """The pace counts from the answer, so that a delayed packet cannot bring two identifies closer."""
        await asyncio.sleep(self.answered_at + self._pace - time.monotonic())

    async def identify(self, connection: Connection, shard: int = 0, shards: int = 1) -> bool:
        if self.identifies >= IDENTIFIES_MAX:
            raise ProbeError(f"The probe has used its {IDENTIFIES_MAX} identifies")
        await self.wait_for_turn()
        if connection.has_ended:
            return False
        self.identifies += 1
        await connection.send(IDENTIFY, {
            "token": self._token, "intents": INTENTS, "shard": [shard, shards],
            "properties": {"os": sys.platform, "browser": "rollcall-probe", "device": "rollcall-probe"}})
        is_ready = await connection.gets("READY")
        self.answered_at = time.monotonic()
        self.sessions += is_ready
        return is_ready

    async def session(self, shard: int = 0, shards: int = 1) -> Connection:
        """After a refusal it halves the pace, and tries once more."""
        for _ in range(2):
            connection = await self.connect()
            is_prompt = self.sessions > 0 and time.monotonic() < self.answered_at + self._pace
            if await self.identify(connection, shard, shards):
                if is_prompt:
                    self._report.record("pace", True)
                return connection
            if not connection.is_invalid:
                break
            if self.sessions:
                self._report.record("pace", False, connection.ending)
            self._pace *= 2
        raise ProbeError(f"Discord has refused an identify: {connection.ending or 'no answer'}")

    async def resume(self, former: Connection, *, at_main_address: bool = False) -> Connection:
        ready = former.find("READY")[0].data
        connection = await self.connect(None if at_main_address else ready["resume_gateway_url"])
        await connection.send(RESUME, {"token": self._token, "session_id": ready["session_id"], "seq": former.sequence})
        if not await connection.gets("RESUMED") and not connection.has_ended:
            raise Inconclusive("no answer to a resume")
        return connection

    async def close_all(self) -> None:
        await asyncio.gather(*(each.close() for each in self._connections), return_exceptions=True)
