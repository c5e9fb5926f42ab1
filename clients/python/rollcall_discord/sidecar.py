"""The requests of a bot to its sidecar. docs/reference/writing-a-client.md in Rollcall's repository explains the rules."""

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

from . import lifelines, settings
from .addresses import Addresses
from .lease import Lease, now
from .restarting import RestartOrdered
from .settings import DEFAULT_URL

BEAT_SECONDS = 5.0
"""Between two beats."""
RETRY_SECONDS = 1.0
"""Between two beats while Rollcall does not accept them, the bot is not connected, or the number of shards changes."""
SHORT_BEAT_SECONDS = 2.0
SHORT_RETRY_SECONDS = 0.25
"""With a short lease: after an accepted beat, and after a failed one."""
SPARE_SECONDS = 0.5
"""Between two requests of a spare."""
VIEW_FIELDS = ("guild_count", "latency", "loop_delay", "extra")
"""The fields of a beat that a lease does not depend on."""
FURTHER_PLACE_ROUNDS = 4
"""A process with room for several shards asks for the further ones only every 2 s, or when it has just got one."""
PROBE_SECONDS = 1.0
"""The timeout of a try to return to the first sidecar. A short lease has at least 6 s left before it."""
YIELD_SECONDS = 5.0
"""A bot that lost its shard while it was not connected waits this long, so that a spare gets the shard."""
DELAY_BEATS = 60
"""How many beats the average delay of the event loop covers."""
REMEDIES = {
    403: "Set SECRET_KEY to the shard secret of the sidecars, and restart this bot.",
    503: "If this lasts, run `member-agent doctor` beside a sidecar.",
}

log = logging.getLogger("rollcall")


class ShardLost(Exception):
    """The lease is over, so another bot may run the shard."""


def _is_json(value: Any) -> bool:
    try:
        json.dumps(value)
    except (TypeError, ValueError, RecursionError):
        return False
    return True


@dataclass(frozen=True)
class Answer:
    """Rollcall's answer to a request. `status` is None if there was none."""

    status: int | None
    text: str
    retry_seconds: float = 2.0
    run_until: float = -math.inf
    order: str = ""
    hold_seconds: float = 0.0
    lifeline: str = ""
    leave: str = ""
    is_host_drained: bool = False
    """Whether the sidecar on this host is drained. The bot must not take a shard from another one then."""
    dropped: str = ""
    rest_share: float | None = None

    def is_unavailable(self) -> bool:
        """Whether another sidecar might do better. A proxy answers 502 or 504 for one that is down."""
        return self.status in (None, 502, 503, 504) and not self.is_host_drained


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
                 hands_over: bool = False, lifelines: bool = False, short_leases: bool = False) -> None:
        """`secret` is the shard secret of the sidecars. `url` is one address, or several with commas between them.

        With the name `instance`, the bot gets the same shard again after a restart. The name tells Rollcall that its former
        process is gone. If two running processes have the same name, both run one shard.

        With `hands_over`, bots leave their session at Discord to the next bot on the shard.

        With `lifelines`, a local sidecar frees the shard as soon as this process dies. So no other process may hold the
        connection to Discord.

        With `short_leases`, a lease may lapse and be renewed. Hold the events while `lease.is_over()`. `keep` calls `follow`
        after each renewal.
        """
        self.url = url
        self.lifelines = lifelines
        self.short_leases = short_leases
        self.hands_over = hands_over
        self._headers = {"Authorization": secret}
        if instance:
            self._headers["Rollcall-Instance"] = instance
        if hands_over:
            self._headers["Rollcall-Handover"] = "1"
        self._more_headers: Callable[[], dict[str, str]] = dict
        self._http: aiohttp.ClientSession | None = None
        self._problems: dict[tuple[str, bool], str] = {}
        self._yields_until = 0.0
        self._waiting_places: list[int] = []
        self._grants = 0
        self._dropped: set[str] = set()
        self._other_spelling = secret

    @property
    def url(self) -> str:
        """The address of the sidecar in use."""
        return self._addresses.current

    @url.setter
    def url(self, addresses: str) -> None:
        self._addresses = Addresses(addresses)

    @classmethod
    def from_environment(cls, **options: bool) -> Sidecar:
        """Takes the settings from the variables in the package's README. `options` are `lifelines` and `short_leases`."""
        sidecar = cls(settings.secret(), settings.urls(), instance=settings.unquote(os.environ.get("ROLLCALL_INSTANCE", "")),
                      hands_over=settings.unquote(os.environ.get("ROLLCALL_HANDOVER", "")) == "1", **options)
        # Older nodes take quotes as part of the secret.
        if (verbatim := os.environ.get("SECRET_KEY", "").strip()) and verbatim.isprintable():
            sidecar._other_spelling = verbatim
        return sidecar

    async def __aenter__(self) -> Sidecar:
        self._http = aiohttp.ClientSession()
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._http is not None:
            await self._http.close()

    async def connect(self, *, can_stand_by: bool = False, place: int = 0) -> Lease:
        """Waits until there is a shard for this bot.

        With `can_stand_by`, the bot may have to wait with its events (`Lease.stands_by`).
        A process with several shards numbers its calls with `place`, from 0. Each place has its own instance name.
        """
        headers = {"Rollcall-Identify": "ask"} | ({"Rollcall-Standby": "1"} if can_stand_by else {})
        if self.short_leases:
            headers["Rollcall-Lease"] = "short"
        if place:
            headers["Rollcall-Place"] = str(place)
        if place and (instance := self._headers.get("Rollcall-Instance")):
            headers["Rollcall-Instance"] = f"{instance}/{place}"
        self._waiting_places.append(place)
        try:
            while (answer := await self._ask_for_shard(headers)).status != 200:
                if answer.leave == "restart":
                    raise RestartOrdered
                await self._pause_after(answer, place)
        finally:
            self._waiting_places.remove(place)
        self._grants += 1
        shard = json.loads(answer.text)
        log.info("Got shard %d of %d%s", shard["shard_id"], shard["max_shards"],
                 ", with a short lease" if answer.hold_seconds else "")
        lease = Lease(
            session_id=shard["session_id"], shard_id=shard["shard_id"], shard_count=shard["max_shards"],
            identify_at=now() + shard["sleep_duration"], ends_at=answer.run_until, handover=shard.get("handover"),
            stands_by=shard.get("standby", False), hold_seconds=answer.hold_seconds if self.short_leases else 0.0)
        if self.lifelines:
            lifelines.attach(lease, answer.lifeline)
        return lease

    async def _ask_for_shard(self, headers: dict[str, str]) -> Answer:
        await asyncio.sleep(max(0, self._yields_until - now()))
        # Not with /connect: if that timed out, a shard might stay reserved for nobody.
        is_due = self._addresses.claim_probe(is_spare=True)
        if is_due or self.url != self._addresses.first and settings.is_loopback(self._addresses.first):
            probe = await self._send(self._addresses.first, "GET", "/readyz", timeout=SPARE_SECONDS)
            if probe.is_host_drained or is_due and probe.status == 200:
                self._addresses.on_first_recovered()
        if self._yields_until:
            headers = headers | {"Rollcall-Failed": "1"}
        secret = self._headers["Authorization"]
        answer = await self._request_any("GET", "/connect", timeout=10, headers=headers)
        if answer.status == 403 and secret == self._headers["Authorization"]:
            self._headers["Authorization"], self._other_spelling = self._other_spelling, secret
        return answer

    async def _pause_after(self, answer: Answer, place: int) -> None:
        if answer.status != 401:
            return await asyncio.sleep(answer.retry_seconds)
        grants = self._grants
        for _ in range(FURTHER_PLACE_ROUNDS):
            await asyncio.sleep(SPARE_SECONDS)
            if place == min(self._waiting_places) or grants != self._grants:
                return

    async def keep(self, lease: Lease, details: Callable[[], Mapping[str, Any]] = dict,
                   follow: Callable[[str], None] = lambda order: None) -> None:
        """Beats for the shard, and returns when it is lost.

        `details` returns the keyword arguments for `beat`. `follow` is called with the order in each answer, or with "".
        """
        loop_delay = 0.0
        while not lease.is_lost():
            lease._changed.clear()
            accepted = await self.beat(lease, **{"loop_delay": loop_delay} | dict(details()))
            if accepted and not lease.is_over():
                follow(lease.order)
            if not lease.is_lost():
                wakes_at = now() + seconds_until_beat(lease, accepted)
                await asyncio.sleep(0.1)  # Limits the beats of a connection that flaps.
                await lease._wait_for_change(wakes_at - now())
                # A machine that was suspended is no slow event loop.
                loop_delay += (min(max(0, now() - wakes_at), BEAT_SECONDS) - loop_delay) / DELAY_BEATS
        log.warning("Shard %d is lost", lease.shard_id)

    async def beat(self, lease: Lease, *, guild_count: int | None = None, latency: float | None = None,
                   loop_delay: float | None = None, extra: Any = None, **switching: int) -> bool:
        """Reports that the bot runs, and returns whether this extended the lease. `keep` does it in time.

        Rollcall's view shows the number of guilds, the latency in seconds, and `extra`: any JSON of up to 16 KiB.
        If Rollcall does not take one of them, that is logged, and the lease is extended without it.
        `loop_delay` is how many seconds the event loop is late on average. With 0.5, Rollcall recommends more shards.
        `switching` is `max_shards`, `ready_for` and `switched_at`, for live resizes (docs/reference/writing-a-client.md). It also takes
        `loading_guilds` (docs/reference/writing-a-client.md), and `rest_limit` and `rest_demand` (docs/bots/rest-limits.md).
        """
        seconds_left = lease.seconds_left() + lease.hold_seconds
        if seconds_left <= 0:
            return False
        details = {"guild_count": guild_count, "loop_delay": loop_delay, "extra": extra,
                   "gateway_state": lease.gateway_state, "close_code": lease.close_code,
                   "latency": latency if latency is not None and math.isfinite(latency) else None} | switching
        body = {"session_id": lease.session_id} | {key: value for key, value in details.items() if value is not None}
        answer, body = await self._send_beat(body, timeout=min(4, seconds_left))
        if answer.status == 204:
            self._renew(lease, answer)
            await self._try_first_sidecar(lease, body)
        elif answer.status in (401, 404):  # The shard is gone, or will soon be another bot's.
            lease.end()
        # After any other answer the bot runs on until its lease is over.
        return answer.status == 204

    async def _send_beat(self, body: dict[str, Any], timeout: float) -> tuple[Answer, dict[str, Any]]:
        """Returns the answer and the body that got it. Details for the view must not cost the shard."""
        unfit = [key for key in VIEW_FIELDS if not _is_json(body.get(key))]
        body = {key: value for key, value in body.items() if key not in unfit}
        answer = await self._request("POST", "/beat", timeout=timeout, json=body)
        if answer.status in (413, 422) and (sent := [key for key in VIEW_FIELDS if key in body]):
            # Older nodes refuse an `extra` of over 512 bytes.
            unfit += [key for key in sent if f'"{key}"' in answer.text] or sent
            body = {key: value for key, value in body.items() if key not in unfit}
            answer = await self._request("POST", "/beat", timeout=timeout, json=body)
        for key in unfit + answer.dropped.replace(",", " ").split():
            if key not in self._dropped:
                self._dropped.add(key)
                log.warning("Rollcall does not get `%s` of the beats: it is invalid or too large. The shard is kept.", key)
        return answer, body

    def _renew(self, lease: Lease, answer: Answer) -> None:
        lease.extend(answer.run_until)
        lease.order, lease.leave, lease.rest_share = answer.order, answer.leave, answer.rest_share
        if self.lifelines and not lease.is_lost():
            lifelines.attach(lease, answer.lifeline)

    async def _try_first_sidecar(self, lease: Lease, beat: dict[str, Any]) -> None:
        """Repeats an accepted beat there. The lease has just been renewed, so a failure does no harm."""
        if lease.seconds_left() > 3 * PROBE_SECONDS and self._addresses.claim_probe():
            answer = await self._send(self._addresses.first, "POST", "/beat", timeout=PROBE_SECONDS, json=beat)
            if answer.status == 204:
                self._addresses.on_first_recovered()
                self._renew(lease, answer)

    async def identify(self, lease: Lease) -> None:
        """Waits until this shard may identify. Then do it within half a second. A resume needs no permission.

        Raises `ShardLost` if the lease ends before.
        """
        while not lease.is_lost():
            if lease.is_over():
                await asyncio.sleep(SHORT_RETRY_SECONDS)
            elif (answer := await self._ask_for_turn(lease)).status != 200:
                await asyncio.sleep(answer.retry_seconds)
            elif not lease.is_over():  # It is over if this process stood still.
                return
        raise ShardLost(f"Shard {lease.shard_id} is lost")

    async def _ask_for_turn(self, lease: Lease) -> Answer:
        """Stops waiting when the beats move to another sidecar, because this one may never answer."""
        url = self.url
        asking = asyncio.create_task(self._request("POST", "/identify", timeout=50, params={"session_id": lease.session_id}))
        try:
            while self.url == url and not asking.done():
                await asyncio.wait({asking}, timeout=SHORT_RETRY_SECONDS)
            return asking.result() if asking.done() else Answer(None, "", retry_seconds=0)
        finally:
            asking.cancel()

    async def disconnect(self, lease: Lease) -> None:
        """Frees the shard. Another bot may run it at once, so close the connection to Discord first."""
        await self._release(lease, "GET", "/disconnect")

    async def handover(self, lease: Lease, session: Any) -> None:
        """Frees the shard as `disconnect` does, and leaves the session at Discord to the next bot.

        That bot finds it in `Lease.handover`. `session` is any JSON of up to 512 bytes.
        """
        await self._release(lease, "POST", "/handover", json=session)

    async def _release(self, lease: Lease, method: str, path: str, **options: Any) -> None:
        try:
            if lease.close_code is not None:  # The bot may have ended before `keep` could send the cause.
                await self.beat(lease)
            self._yields_until = now() + YIELD_SECONDS if lease.is_over() and lease._is_offline() else 0.0
            await self._request_any(method, path, timeout=5, params={"session_id": lease.session_id}, **options)
        finally:
            lifelines.release(lease)

    async def _request_any(self, method: str, path: str, **options: Any) -> Answer:
        """Tries each sidecar at most once."""
        for _ in self._addresses.all:
            if not (answer := await self._request(method, path, **options)).is_unavailable():
                break
        return answer

    async def _request(self, method: str, path: str, **options: Any) -> Answer:
        url = self.url
        answer = await self._send(url, method, path, **options)
        if answer.is_unavailable() and path != "/identify":  # There, a 503 also means that the turn is far away.
            self._addresses.on_failed(url)
        self._log_change(answer, url, path)
        return answer

    async def _send(self, url: str, method: str, path: str, *, timeout: float, headers: dict[str, str] | None = None,
                    **options: Any) -> Answer:
        if self._http is None:
            raise RuntimeError("Open the sidecar first: `async with Sidecar(...) as sidecar:`")
        sent_at = now()  # A lease counts from here, because the answer may be read much later than it was given.
        try:
            async with self._http.request(
                    method, url + path, timeout=aiohttp.ClientTimeout(timeout),
                    headers=self._more_headers() | self._headers | (headers or {}), **options) as response:
                answer = Answer(
                    response.status, await response.text(),
                    retry_seconds=float(response.headers.get("Retry-After", 2)),
                    run_until=sent_at + float(response.headers.get("Rollcall-Run-Seconds", 0)),
                    order=response.headers.get("Rollcall-Switch", ""),
                    hold_seconds=float(response.headers.get("Rollcall-Hold-Seconds", 0)),
                    lifeline=response.headers.get("Rollcall-Lifeline", ""), leave=response.headers.get("Rollcall-Leave", ""),
                    dropped=response.headers.get("Rollcall-Dropped", ""),
                    rest_share=float(response.headers.get("Rollcall-Rest-Share", 0)) or None,
                    is_host_drained="Rollcall-Drained" in response.headers and settings.is_loopback(url))
        except asyncio.TimeoutError:
            answer = Answer(None, "no answer in time")
        except (aiohttp.ClientError, ValueError) as error:  # A ValueError means that something else answered.
            answer = Answer(None, str(error))
        return answer

    def _log_change(self, answer: Answer, url: str, path: str) -> None:
        """Logs a problem when it begins and when it is over, not at each retry."""
        if path == "/beat" and (answer.status == 413 or any(f'"{key}"' in answer.text for key in VIEW_FIELDS)):
            return  # `_send_beat` says why, and repeats the beat.
        if answer.status in (200, 204):
            problem = ""
        elif answer.status is None:
            remedy = "If it has no HTTPS, write http:// in" if "WRONG_VERSION" in answer.text else "Start it, or correct"
            problem = f"does not answer at {url}: {answer.text}. {remedy} ROLLCALL_URL."
        elif (answer.status, path) == (401, "/connect"):
            problem = "has no free shard. This bot waits as a spare."
        elif answer.is_host_drained:
            problem = "has drained this host. This bot gets no shard meanwhile."
        else:
            problem = f"refuses: {answer.status} {answer.text}. {REMEDIES.get(answer.status, '')}".rstrip()
        topic = (url, path == "/connect")  # A process may beat for one shard while it is refused another.
        if problem and problem != self._problems.get(topic):
            log.log(logging.INFO if answer.status == 401 else logging.WARNING, "Rollcall %s", problem)
        elif self._problems.get(topic) and not problem:
            log.info("Rollcall accepts requests again")
        self._problems[topic] = problem


def seconds_until_beat(lease: Lease, was_accepted: bool) -> float:
    if lease.hold_seconds and not was_accepted:
        return SHORT_RETRY_SECONDS
    if not was_accepted or lease.order or lease.stands_by or lease._is_offline():
        pause = RETRY_SECONDS
    else:
        pause = SHORT_BEAT_SECONDS if lease.hold_seconds else BEAT_SECONDS
    return max(0.1, min(pause, lease.seconds_left() / 3))
