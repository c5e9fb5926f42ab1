"""The requests of a bot to its sidecar. docs/bots.md in Rollcall's repository explains the rules."""

from __future__ import annotations

import asyncio
import json
import logging
import math
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import aiohttp

from .lease import Lease, now

DEFAULT_URL = "http://127.0.0.1:9190"
BEAT_SECONDS = 5.0
"""Between two beats."""
RETRY_SECONDS = 1.0
"""Between two beats while Rollcall does not accept them, the bot is not connected, or the number of shards changes."""
YIELD_SECONDS = 5.0
"""A bot that lost its shard while it was not connected waits this long, so that a spare gets the shard."""
DELAY_BEATS = 60
"""How many beats the average delay of the event loop covers."""
REMEDIES = {
    401: "No shard is free. This bot waits as a spare.",
    403: "Set SECRET_KEY to the shard secret of the sidecars, and restart this bot.",
    503: "If this lasts, run `member-agent doctor` beside a sidecar.",
}

log = logging.getLogger("rollcall")


class ShardLost(Exception):
    """The lease is over, so another bot may run the shard."""


@dataclass(frozen=True)
class Answer:
    """Rollcall's answer to a request. `status` is None if there was none."""

    status: int | None
    text: str
    retry_seconds: float = 2.0
    run_until: float = -math.inf
    order: str = ""


class Sidecar:
    """The node that a bot asks for a shard, usually `member-agent` on the same host.

    `Client` and `Bot` use it for you. A gateway client of your own uses it like this::

        async with Sidecar.from_environment() as sidecar:
            lease = await sidecar.connect()
            gateway = asyncio.create_task(run_gateway(sidecar, lease))
            try:
                await sidecar.keep(lease)
            finally:
                gateway.cancel()
                await close_gateway()
                await sidecar.disconnect(lease)

    `run_gateway` awaits `identify` before each identify. It drops all events once `lease.is_over()`. It calls
    `lease.report` whenever its connection to Discord changes.
    """

    def __init__(self, secret: str, url: str = DEFAULT_URL, *, instance: str | None = None,
                 hands_over: bool = False) -> None:
        """`secret` is the shard secret of the sidecars.

        With the name `instance`, the bot gets the same shard again after a restart. The name tells Rollcall that its former
        process is gone. If two running processes have the same name, both run one shard.

        With `hands_over`, bots leave their session at Discord to the next bot on the shard.
        """
        if not url.startswith(("http://", "https://")):
            raise ValueError(f"The address of a sidecar must begin with http://, and is {url!r}. Correct ROLLCALL_URL.")
        self.url = url
        self.hands_over = hands_over
        self._headers = {"Authorization": secret}
        if instance:
            self._headers["Rollcall-Instance"] = instance
        if hands_over:
            self._headers["Rollcall-Handover"] = "1"
        self._http: aiohttp.ClientSession | None = None
        self._problem = ""
        self._yields_until = 0.0

    @classmethod
    def from_environment(cls) -> Sidecar:
        """Takes the settings from SECRET_KEY, ROLLCALL_URL, ROLLCALL_INSTANCE and ROLLCALL_HANDOVER."""
        secret = os.environ.get("SECRET_KEY")
        if not secret:
            raise RuntimeError("SECRET_KEY is not set. Set it to the shard secret of the sidecars.")
        return cls(secret, os.environ.get("ROLLCALL_URL") or DEFAULT_URL,
                   instance=os.environ.get("ROLLCALL_INSTANCE"), hands_over=os.environ.get("ROLLCALL_HANDOVER") == "1")

    async def __aenter__(self) -> Sidecar:
        self._http = aiohttp.ClientSession(self.url, headers=self._headers)
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._http is not None:
            await self._http.close()

    async def connect(self, *, can_stand_by: bool = False) -> Lease:
        """Waits until there is a shard for this bot.

        With `can_stand_by`, the bot may have to wait with its events (`Lease.stands_by`).
        """
        await asyncio.sleep(max(0, self._yields_until - now()))
        headers = {"Rollcall-Identify": "ask"} | ({"Rollcall-Standby": "1"} if can_stand_by else {})
        if self._yields_until:
            headers["Rollcall-Failed"] = "1"
        answer = await self._request("GET", "/connect", timeout=10, headers=headers)
        while answer.status != 200:
            await asyncio.sleep(answer.retry_seconds)
            answer = await self._request("GET", "/connect", timeout=10, headers=headers)
        shard = json.loads(answer.text)
        log.info("Got shard %d of %d", shard["shard_id"], shard["max_shards"])
        return Lease(
            session_id=shard["session_id"], shard_id=shard["shard_id"], shard_count=shard["max_shards"],
            identify_at=now() + shard["sleep_duration"], ends_at=answer.run_until, handover=shard.get("handover"),
            stands_by=shard.get("standby", False))

    async def keep(self, lease: Lease, details: Callable[[], Mapping[str, Any]] = dict,
                   follow: Callable[[str], None] = lambda order: None) -> None:
        """Beats for the shard, and returns when it is lost.

        `details` returns the keyword arguments for `beat`. `follow` is called with the order in each answer, or with "".
        """
        loop_delay = 0.0
        while not lease.is_over():
            lease._changed.clear()
            accepted = await self.beat(lease, **{"loop_delay": loop_delay} | dict(details()))
            if accepted:
                follow(lease.order)
            if not lease.is_over():
                is_settled = accepted and not (lease.order or lease.stands_by or lease._is_offline())
                pause = BEAT_SECONDS if is_settled else RETRY_SECONDS
                wakes_at = now() + max(0.1, min(pause, lease.seconds_left() / 3))
                await asyncio.sleep(0.1)  # Limits the beats of a connection that flaps.
                await lease._wait_for_change(wakes_at - now())
                # A machine that was suspended is no slow event loop.
                loop_delay += (min(max(0, now() - wakes_at), BEAT_SECONDS) - loop_delay) / DELAY_BEATS
        log.warning("Shard %d is lost", lease.shard_id)

    async def beat(self, lease: Lease, *, guild_count: int | None = None, latency: float | None = None,
                   loop_delay: float | None = None, extra: Any = None, **switching: int) -> bool:
        """Reports that the bot runs, and returns whether this extended the lease. `keep` does it in time.

        Rollcall's view shows the number of guilds, the latency in seconds, and `extra`: any JSON of up to 512 bytes.
        `loop_delay` is how many seconds the event loop is late on average. With 0.5, Rollcall recommends more shards.
        `switching` is `max_shards`, `ready_for` and `switched_at`, for live resizes (docs/bots.md).
        """
        seconds_left = lease.seconds_left()
        if seconds_left <= 0:
            return False
        details = {"guild_count": guild_count, "loop_delay": loop_delay, "extra": extra,
                   "gateway_state": lease.gateway_state, "close_code": lease.close_code,
                   "latency": latency if latency is not None and math.isfinite(latency) else None} | switching
        answer = await self._request(
            "POST", "/beat", timeout=min(4, seconds_left),
            json={"session_id": lease.session_id} | {key: value for key, value in details.items() if value is not None})
        if answer.status == 204:
            lease.extend(answer.run_until)
            lease.order = answer.order
        elif answer.status in (401, 404):  # The shard is gone, or will soon be another bot's.
            lease.end()
        # After any other answer the bot runs on until its lease is over.
        return answer.status == 204

    async def identify(self, lease: Lease) -> None:
        """Waits until this shard may identify. Then do it within half a second. A resume needs no permission.

        Raises `ShardLost` if the lease ends before.
        """
        while not lease.is_over():
            answer = await self._request("POST", "/identify", timeout=50, params={"session_id": lease.session_id})
            if answer.status != 200:
                await asyncio.sleep(answer.retry_seconds)
            elif not lease.is_over():  # It is over if this process stood still.
                return
        raise ShardLost(f"Shard {lease.shard_id} is lost")

    async def disconnect(self, lease: Lease) -> None:
        """Frees the shard. Another bot may run it at once, so close the connection to Discord first."""
        await self._before_release(lease)
        await self._request("GET", "/disconnect", timeout=5, params={"session_id": lease.session_id})

    async def handover(self, lease: Lease, session: Any) -> None:
        """Frees the shard as `disconnect` does, and leaves the session at Discord to the next bot.

        That bot finds it in `Lease.handover`. `session` is any JSON of up to 512 bytes.
        """
        await self._before_release(lease)
        await self._request("POST", "/handover", timeout=5, params={"session_id": lease.session_id}, json=session)

    async def _before_release(self, lease: Lease) -> None:
        if lease.close_code is not None:  # The bot may have ended before `keep` could send the cause.
            await self.beat(lease)
        self._yields_until = now() + YIELD_SECONDS if lease.is_over() and lease._is_offline() else 0.0

    async def _request(self, method: str, path: str, *, timeout: float, **options: Any) -> Answer:
        if self._http is None:
            raise RuntimeError("Open the sidecar first: `async with Sidecar(...) as sidecar:`")
        sent_at = now()  # A lease counts from here, because the answer may be read much later than it was given.
        try:
            async with self._http.request(
                    method, path, timeout=aiohttp.ClientTimeout(timeout), **options) as response:
                answer = Answer(
                    response.status, await response.text(),
                    retry_seconds=float(response.headers.get("Retry-After", 2)),
                    run_until=sent_at + float(response.headers.get("Rollcall-Run-Seconds", 0)),
                    order=response.headers.get("Rollcall-Switch", ""))
        except asyncio.TimeoutError:
            answer = Answer(None, "no answer in time")
        except (aiohttp.ClientError, ValueError) as error:  # A ValueError means that something else answered.
            answer = Answer(None, str(error))
        self._log_change(answer)
        return answer

    def _log_change(self, answer: Answer) -> None:
        """Logs a problem when it begins and when it is over, not at each retry."""
        if answer.status in (200, 204):
            problem = ""
        elif answer.status is None:
            problem = f"does not answer: {answer.text}. Start `member-agent` at {self.url}, or set ROLLCALL_URL."
        else:
            problem = f"refuses: {answer.status} {answer.text}. {REMEDIES.get(answer.status, '')}".rstrip()
        if problem and problem != self._problem:
            log.warning("Rollcall %s", problem)
        elif self._problem and not problem:
            log.info("Rollcall accepts requests again")
        self._problem = problem
