"""Calls, the leader and the totals (docs/bots/calls.md)."""

from __future__ import annotations

import asyncio
import functools
import inspect
import logging
import math
import os
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, TypeVar

from .activities import Activities
from .jobs import Jobs
from .line import CallError, Host, Line, Result
from .registry import Entry, Registry

Function = TypeVar("Function", bound=Callable[..., Any])

WATCH_SECONDS = 0.1
"""A lease ends without an event. The next holder begins at least 2 s later."""
JOB_END_SECONDS = 2.0
SWITCH_SECONDS = 5.0
ANY: Any = ...

log = logging.getLogger("rollcall")


@dataclass(frozen=True)
class Totals:
    """Unless it is `complete`, `guilds` is at least the last complete count."""

    guilds: int
    shards: int
    running_shards: int
    complete: bool


def _add_current_task(tasks: set[asyncio.Future[Any]]) -> None:
    if (task := asyncio.current_task()) is not None:
        tasks.add(task)
        task.add_done_callback(tasks.discard)


class Peers:
    """The other processes of a bot. Get it with `peers(bot)`. Functions that it takes may be coroutine functions."""

    def __init__(self) -> None:
        self._handlers: dict[str, Callable[[Any], Any]] = {}
        self._listeners: list[Callable[[bool], Any]] = []
        self._jobs = Jobs()
        self._host: Host | None = None
        self._line: Line | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._was_leader = False
        self._tasks: set[asyncio.Task[None]] = set()
        self._save_hooks = Registry(Entry)
        self._restore_hooks = Registry(Entry)
        self._activities = Activities(self._spawn)
        self._first_active_at = math.inf
        self._is_retired = False
        self._before_call_to_all: Callable[[], Awaitable[None]] | None = None
        self._waiters: set[asyncio.Future[Any]] = set()
        """The running tasks that wait to become active, or have done so."""
        self._served_calls: set[asyncio.Future[Any]] = set()
        self._restore_error: Exception | None = None
        self._is_active = asyncio.Event()
        if not os.environ.get("ROLLCALL_STANDBY"):
            self._is_active.set()

    @property
    def is_standby(self) -> bool:
        """Whether `exec` has started this process, or called it back, beside the one that still has its shards."""
        return not self._is_active.is_set()

    async def wait_until_active(self) -> None:
        """Returns when a standby takes over, and at once in any other process.

        Events are held until the calling task ends, for up to 0.5 s. Use `after_switch` for work that may take longer.
        """
        if self.is_standby:
            _add_current_task(self._waiters)
        await self._is_active.wait()

    def while_active(self, function: Function) -> Function:
        """A decorator for a function that starts whenever this process is ready and begins to handle events.

        It is cancelled when that ends, and has 5 s to clean up before a standby takes over. It is replaced as a job is.
        """
        if not callable(function):
            raise TypeError("Pass the function without calling it: peers(bot).while_active(function).")
        self._activities.register(function)
        self._begin()
        return function

    def before_switch(self, function: Function) -> Function:
        """A decorator for a function that runs before this process leaves its shards to a standby. It has 5 s."""
        self._save_hooks.register(function)
        return function

    def after_switch(self, function: Function) -> Function:
        """A decorator for a function that runs when this standby takes over, before its first event. It has 5 s."""
        self._restore_hooks.register(function)
        return function

    @property
    def is_leader(self) -> bool:
        """At most one process of the bot is the leader at a time."""
        return self._host is not None and self._host.is_leader()

    def handle(self, name: str) -> Callable[[Function], Function]:
        """A decorator for a function that gets the arguments of a call, and returns its value. Both are JSON.

        It replaces a handler of the same name, as when an extension is loaded again.
        """
        if not isinstance(name, str):
            raise TypeError('Give the handler a name: @peers(bot).handle("name").')

        def register(function: Function) -> Function:
            def serve(arguments: Any) -> Any:
                _add_current_task(self._served_calls)
                return function(arguments)

            self._handlers[name] = serve
            self._begin()
            return function
        return register

    def on_leadership(self, function: Function) -> Function:
        """A decorator for a function that gets True when this process becomes the leader, and False when that ends."""
        self._listeners.append(function)
        if self._was_leader:
            self._spawn(function, True)
        self._begin()
        return function

    def every(self, seconds: float) -> Callable[[Function], Function]:
        """A decorator for a job that the leader runs at each multiple of `seconds` since 1970, unless it is still running.

        It is cancelled when the process stops being the leader. It replaces a job whose function has the same name,
        if that has the same bound values, or is from an earlier load of its module.
        """
        if not (isinstance(seconds, int | float) and 0 < seconds < math.inf):
            raise ValueError("Give the job its interval in seconds: @peers(bot).every(60).")

        def register(function: Function) -> Function:
            self._jobs.add(seconds, function)
            self._begin()
            return function
        return register

    async def call(self, name: str, arguments: Any = None, *, shard: int = ANY, guild: int | str = ANY,
                   timeout: float = 10) -> Any:
        """Returns the value of the process with that shard or guild. Without either, a list with the value of each process.

        Raises `CallError` unless every target gave a value within `timeout` seconds. Before that time begins, a call to
        all waits until a standby is active, and at the start of the last shard until all shards take calls.
        """
        target = {key: value for key, value in (("shard", shard), ("guild", guild)) if value is not ANY}
        if None in (*target.values(), timeout):  # As the guild of a direct message is.
            raise CallError("invalid", "The shard, guild or timeout is None. Leave the first two out to call all processes.")
        if not target and self._before_call_to_all is not None:
            await self._before_call_to_all()
        answer = await self._ask({"type": "call", "name": name, "timeout": timeout} | target, arguments, timeout)
        results = [Result(each["shards"], each["process"], each["node"], each.get("value"), each.get("error"),
                          ": ".join(each[key] for key in ("name", "message") if each.get(key)))
                   for each in answer["results"]]
        for result in results:
            if result.error:
                raise CallError(result.error, f"Shards {result.shards}: {result.message}", results, answer["missing"])
        if not answer["complete"]:
            raise CallError("missing", f"No process takes calls on the shards {answer['missing']}.", results,
                            answer["missing"])
        return results[0].value if target else [result.value for result in results]

    async def totals(self) -> Totals:
        answer = await self._ask({"type": "totals"}, None, 10)
        return Totals(answer["guilds"], answer["shards"], answer["running_shards"], answer["complete"])

    async def _ask(self, fields: dict[str, Any], arguments: Any, seconds: float) -> dict[str, Any]:
        if self._host is None:
            raise CallError("unreachable", "The bot does not run under Rollcall yet, or not any more.")
        self._line = self._line or Line(self._host, self._handlers)
        self._begin()
        answer = await self._line.ask(fields, arguments, seconds)
        if "error" in answer:
            raise CallError(answer["error"], answer["message"])
        return answer

    def _attach(self, host: Host) -> None:
        """Call it in the bot's event loop. A bot that uses none of this makes no connection, and has no timer."""
        self._host, self._line, self._timer = host, None, None
        self._activities.on_new_loop()
        if self._handlers or self._listeners or self._jobs or self._activities:
            self._begin()

    def _detach(self) -> None:
        self._host = None
        self._notice()
        if self._line is not None:
            self._line.close()

    async def _settle(self) -> None:
        """Gives cancelled jobs a moment to end, before the shard is given back."""
        self._notice()
        if not self._was_leader and (tasks := self._tasks - self._activities.running):
            await asyncio.wait(tasks, timeout=JOB_END_SECONDS)

    def _retire(self) -> None:
        """Cancels the functions of `while_active` for good, although the process still handles events."""
        self._is_retired = True
        self._notice()

    async def _stop(self) -> None:
        self._retire()
        await self._run_hooks([], self._activities.ending)

    def _stand_by(self) -> None:
        self._is_active.clear()
        self._waiters, self._restore_error = set(), None

    async def _activate(self) -> None:
        self._is_active.set()
        await self._run_hooks([functools.partial(self._restore, hook.function) for hook in self._restore_hooks], set())

    async def _restore(self, hook: Callable[[], Any]) -> None:
        try:
            if inspect.isawaitable(result := hook()):
                await result
        except Exception as error:
            self._restore_error = error
            raise

    async def _save(self) -> None:
        """Runs the bot's hooks, and gives cancelled jobs and activities the same time to end."""
        self._notice()
        ending = self._activities.ending | {job.task for job in self._jobs if job.task is not None}
        await self._run_hooks([hook.function for hook in self._save_hooks], ending)

    async def _run_hooks(self, hooks: list[Callable[[], Any]], others: set[asyncio.Task[None]]) -> None:
        if tasks := others | {self._spawn(hook) for hook in hooks}:
            _, running = await asyncio.wait(tasks, timeout=SWITCH_SECONDS)
            if running:
                log.warning("A hook or job still runs after %d s. The switch no longer waits for it.", SWITCH_SECONDS)

    def _begin(self) -> None:
        if self._host is not None and self._handlers:
            self._line = self._line or Line(self._host, self._handlers)
        if self._host is not None and self._timer is None:
            self._watch()

    def _watch(self) -> None:
        self._notice()
        if self._host is not None:
            pause = min([WATCH_SECONDS, *(job.due - time.time() for job in self._jobs)])
            self._timer = asyncio.get_running_loop().call_later(max(pause, 0), self._watch)

    def _notice(self) -> None:
        if self._line is not None:
            self._line.refresh()
        if is_active := self._host is not None and bool(self._host.shards()):
            self._first_active_at = min(self._first_active_at, time.monotonic())
        self._activities.update(is_active and not self._is_retired)
        is_leader = self.is_leader
        for job in self._jobs:
            if self._was_leader and not is_leader and job.task is not None:
                job.task.cancel()
            if time.time() >= job.due:
                job.plan()
                # A round that was due before this process led may have been run by the former leader.
                if is_leader and self._was_leader and (job.task is None or job.task.done()):
                    job.task = self._spawn(job.function)
        if is_leader != self._was_leader:
            self._was_leader = is_leader
            for listener in self._listeners:
                self._spawn(listener, is_leader)

    def _spawn(self, function: Callable[..., Any], *arguments: Any) -> asyncio.Task[None]:
        async def run() -> None:
            try:
                if inspect.isawaitable(result := function(*arguments)):
                    await result
            except Exception:
                log.exception("%r has failed", function)

        self._tasks.add(task := asyncio.create_task(run()))
        task.add_done_callback(self._tasks.discard)
        return task
