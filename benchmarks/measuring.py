"""A light HTTP client and process measurements, for the benchmarks of this folder."""

from __future__ import annotations

import asyncio
import os
import time
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Answer:
    status: int
    """0 if no answer came in time."""
    head: bytes = b""
    """In lower case."""
    body: bytes = b""

    def header(self, name: bytes) -> bytes:
        return self.head.partition(b"\r\n" + name + b":")[2].partition(b"\r\n")[0].strip()


class Connection:
    """A connection to a node that is kept open and has one request at a time.

    It does as little as possible, because it shares the machine's cores with the nodes.
    """

    def __init__(self, host: str, port: int, authorization: str) -> None:
        self.host, self.port = host, port
        self.fields = f"Host: {host}\r\nAuthorization: {authorization}\r\n"
        self.reader: asyncio.StreamReader | None = None
        self.writer: asyncio.StreamWriter | None = None

    async def ask(self, method: str, path: str, body: bytes = b"", *, within: float = 10.0) -> Answer:
        try:
            async with asyncio.timeout(within):
                return await self._exchange(method, path, body)
        except (OSError, EOFError):  # a timeout is an OSError, too
            self.close()
            return Answer(0)

    async def _exchange(self, method: str, path: str, body: bytes) -> Answer:
        if self.writer is None:
            self.reader, self.writer = await asyncio.open_connection(self.host, self.port)
        head = f"{method} {path} HTTP/1.1\r\n{self.fields}Content-Length: {len(body)}\r\n\r\n"
        self.writer.write(head.encode() + body)
        head = (await self.reader.readuntil(b"\r\n\r\n")).lower()
        answer = Answer(int(head[9:12]), head)
        size = int(answer.header(b"content-length") or 0)
        return Answer(answer.status, head, await self.reader.readexactly(size)) if size else answer

    def close(self) -> None:
        if self.writer is not None:
            self.writer.close()
            self.writer = None


async def wait_until(at: float) -> None:
    """Waits until this moment of the monotonic clock."""
    await asyncio.sleep(max(0.0, at - time.monotonic()))


def quantile(values: list[float], share: float) -> float:
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def processor_seconds(pid: int) -> float:
    """The processor time that a process has used since its start."""
    stat = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")


def resident_mib(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition("VmRSS:")[2].split()[0]) / 1024
