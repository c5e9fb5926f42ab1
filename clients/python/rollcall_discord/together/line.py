"""This process's connection for calls (docs/bots/calls.md, The lines)."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import itertools
import json
import logging
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Protocol

VALUE_BYTES_MAX = 1 << 20
LINE_BYTES_MAX = 32 << 20
PATIENCE_SECONDS = 2.0
"""How long a call waits for the connection, and for its answer beyond its own timeout."""

log = logging.getLogger("rollcall")
_within: ContextVar[int | None] = ContextVar("within", default=None)
"""The call whose handler runs. Its own calls pass the queue, which may be full of calls that wait for them."""


class Host(Protocol):
    """What runs the bot: `exec`, or `rollcall_discord`."""

    name: str

    async def connect(self, *, limit: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Opens a connection on which the node's first line comes next."""

    def address(self) -> str:
        """The connection is made again when this changes."""

    def shards(self) -> list[tuple[int, int]]:
        """The id and count of each shard for which the process takes calls now."""

    def is_leader(self) -> bool: ...


@dataclass(frozen=True)
class Result:
    """What one target of a call gave: a `value`, or an `error`."""

    shards: list[int]
    process: str | None
    node: str
    value: Any = None
    error: str | None = None
    message: str = ""


class CallError(Exception):
    """A call gave no value from every target. `results` has what there is, and `missing` the shards without a process."""

    def __init__(self, code: str, message: str, results: Sequence[Result] = (), missing: Sequence[int] = ()) -> None:
        super().__init__(message)
        self.code, self.results, self.missing = code, list(results), list(missing)


class Refused(Exception):
    """The node takes no connection for calls now."""

    def __init__(self, message: str, seconds: float) -> None:
        super().__init__(message)
        self.seconds = seconds


def encoded(value: Any, what: str = "A line has") -> bytes:
    """A lone surrogate becomes its escape, which is valid JSON."""
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")
    if len(text) > VALUE_BYTES_MAX:
        raise CallError("too_large", f"{what} over 1 MiB of JSON.")
    return text


class Line:
    """Belongs to one event loop. It connects again and again until `close`."""

    def __init__(self, host: Host, handlers: dict[str, Callable[[Any], Any]]) -> None:
        self._host, self._handlers = host, handlers
        self._writer: asyncio.StreamWriter | None = None
        self._is_open = asyncio.Event()
        self._address, self._trouble = "", "The node does not answer."
        self._served: list[tuple[int, int]] = []
        self._ids = itertools.count(1)
        self._questions: dict[int, asyncio.Future[dict[str, Any]]] = {}
        self._tasks = {asyncio.create_task(self._keep_connected())}

    def close(self) -> None:
        for task in self._tasks:
            task.cancel()

    def refresh(self) -> None:
        """Tells the node if the shards have changed."""
        if self._writer is None:
            return
        if self._host.address() != self._address:
            self._writer.close()
        elif (shards := self._host.shards()) != self._served:
            self._served = shards
            self._writer.write(encoded({"type": "serve", "process": self._host.name, "shards": shards}) + b"\n")

    async def ask(self, fields: dict[str, Any], arguments: Any, seconds: float) -> dict[str, Any]:
        """Returns the node's answer."""
        number = next(self._ids)
        if (within := _within.get()) is not None:
            fields = fields | {"within": within}
        line = b'%s,"args":%s}\n' % (encoded(fields | {"id": number})[:-1], encoded(arguments, "The arguments have"))
        if self._writer is None:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self._is_open.wait(), PATIENCE_SECONDS)
        if self._writer is None:
            raise CallError("unreachable", self._trouble)
        self.refresh()
        self._questions[number] = asyncio.get_running_loop().create_future()
        self._writer.write(line)
        try:
            return await asyncio.wait_for(self._questions[number], max(seconds, 0) + PATIENCE_SECONDS)
        except asyncio.TimeoutError:
            raise CallError("timeout", "The node gave no answer.") from None
        finally:
            del self._questions[number]

    async def _keep_connected(self) -> None:
        while True:
            pause, self._address = 0.5, self._host.address()
            try:
                reader, writer = await asyncio.wait_for(self._host.connect(limit=LINE_BYTES_MAX), 5)
                with contextlib.closing(writer):
                    while True:
                        self._take(json.loads(await reader.readuntil()), writer)
            except Refused as refusal:
                self._trouble, pause = str(refusal), refusal.seconds
            except (OSError, EOFError, ValueError, asyncio.LimitOverrunError, asyncio.TimeoutError) as error:
                log.debug("The connection for calls has ended: %r", error)
            finally:
                self._writer, self._served = None, []
                self._is_open.clear()
                for question in self._questions.values():
                    if not question.done():
                        question.set_exception(CallError("lost", "The connection to the node ended before the answer."))
            await asyncio.sleep(pause)

    def _take(self, message: dict[str, Any], writer: asyncio.StreamWriter) -> None:
        kind = message.get("type")
        if kind == "answer" and (question := self._questions.get(message["id"])) and not question.done():
            question.set_result(message)
        elif kind == "call":
            self._tasks.add(task := asyncio.create_task(self._run(message, writer)))
            task.add_done_callback(self._tasks.discard)
        elif kind == "welcome":
            self._writer = writer
            self._is_open.set()
            self.refresh()
        elif kind == "refused":
            raise Refused(message["message"], message.get("retry_after", 1))
        elif kind == "error":
            log.warning("Rollcall says: %s", message["message"])

    async def _run(self, call: dict[str, Any], writer: asyncio.StreamWriter) -> None:
        outcome = b'"error":"no_handler","message":"The process has no such handler."}'
        _within.set(call["id"])
        try:
            if handler := self._handlers.get(call["name"]):
                value = handler(call["args"])
                outcome = b'"value":%s}' % encoded(await value if inspect.isawaitable(value) else value, "The value has")
        except Exception as error:
            log.exception("The handler %r has failed", call["name"])
            code = "too_large" if isinstance(error, CallError) and error.code == "too_large" else "failed"
            outcome = encoded({"error": code, "name": type(error).__name__, "message": str(error)[:2000]})[1:]
        except asyncio.CancelledError:  # Nobody waits for this task.
            outcome = b'"error":"failed","name":"CancelledError","message":"The handler was cancelled."}'
        if not writer.is_closing():
            writer.write(b'{"type":"result","id":%d,%s\n' % (call["id"], outcome))
