"""The settings, the sessions and the log of one application."""

from __future__ import annotations

import json
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from aiohttp import web

from .delivery import Delivery
from .limits import Window
from .protocol import DISPATCH, PRIVILEGED_INTENTS, WINDOW_SECONDS


@dataclass
class Settings:
    """Discord's settings for a bot. Tests change them while it runs."""

    token: str = "fake-token"
    shards: int = 1
    """The number that `GET /gateway/bot` recommends."""
    required_shards: int = 1
    """An identify with fewer shards is refused with 4011, as if a shard had too many guilds."""
    max_concurrency: int = 1
    identify_window_ms: int = round(WINDOW_SECONDS * 1000)
    """Each bucket takes one identify in this time."""
    refusals_restart_window: int = 1
    """With 1, an early identify restarts that time. Processes that only pace themselves then block each other for ever."""
    total: int = 1000
    remaining: int = 1000
    """The identifies that are left today. The next day begins with `total`."""
    reset_after_ms: int = 86_400_000
    """The length of the first day. It begins with the first identify or request for it. Later days have 24 h."""
    count_lag_ms: int = 10_000
    """`GET /gateway/bot` shows an identify only after this time. The daily limit goes by the true count."""
    gateway_bot_limit: int = 2
    """Requests for `GET /gateway/bot` in each window, for the whole bot. With 0, there is no limit."""
    gateway_bot_window_ms: int = 5000
    heartbeat_ms: int = 41_250
    answers_pings: int = 1
    """With 0, WebSocket pings get no pong. RFC 6455 requires one, but Discord's documentation does not mention them."""
    pings_count: int = 1
    """With 1, pings count toward the 120 payloads a minute."""
    closes_on_ping: int = 0
    """If set, a ping closes the connection with this code."""
    logs_pings: int = 0
    resumes_after_timeout: int = 0
    """With 1, a session can be resumed after 4009."""
    latency_ms: int = 0
    """Until a heartbeat is acknowledged. discord.js measures in whole milliseconds, and so finds none on loopback."""
    guilds: int = 0
    """The bot has joined so many guilds. Their ids are multiples of 2^22, so that `id >> 22` counts them."""
    skew_ms: int = 0
    """Messages reach each session up to so much later than Discord sends them, always in order."""
    disorder_ms: int = 2000
    """In each session, each guild stalls now and then for up to this time. Interactions do not wait."""
    guild_interval_ms: int = 25
    """The time before each GUILD_CREATE after READY. Large shards get theirs faster, all within a second."""
    echoes_messages: int = 1
    """With 1, the bot's own messages come back as events."""
    echoes_nonce: int = 1
    enforces_nonce: int = 1
    failed_posts: int = 0
    """So many of the bot's next messages are created, but get a 502."""
    second_answer_code: int = 0
    """The error for a second answer to an interaction: 40060 or 10062. With 0, it is either, at random."""
    members: int = 1
    """In each guild, including the bot."""
    members_window_ms: int = 30_000
    """A guild's full list of members is sent once in this time."""
    drop_at_request: int = 0
    """Counts requests for members down. The one that makes it 0 is lost with its connection."""
    drop_ends_session: int = 0
    """With 1, that connection cannot be resumed."""
    shard_multiple: int = 1
    """The number that Discord assigns to a large bot. A number of shards that is no multiple of it gets 4010."""
    approved_intents: int = PRIVILEGED_INTENTS
    resume_ms: int = 180_000
    """A session without a connection expires after this time. Assumed: the documentation gives no exact figure."""
    acknowledge_ms: int = 3000
    """An interaction must get its first answer in this time."""
    global_limit: int = 50
    """REST requests a second."""
    route_limit: int = 5
    route_window_ms: int = 1000
    """Assumed, like `route_limit`: the limits of routes are not published."""
    invalid_limit: int = 10_000
    """So many answers with 401, 403 or 429 in ten minutes ban an address."""
    json_ban_seconds: int = 0
    """If set, a ban is in JSON, with this `Retry-After`."""
    firewall_refusals: int = 0
    """So many of the next REST requests get a 403 in HTML."""
    dead_address_ms: int = 0
    """How long a dead resume address takes to refuse."""
    zero_reset_after: int = 0
    """With 1, `GET /gateway/bot` says `reset_after: 0`. Assumed to be possible."""
    guild_status: int = 200
    """The status of the routes that read a guild. With 404, the guild is unknown."""
    message_prefix: str = ""
    """Comes before the number in each message, to make it a command."""


@dataclass(eq=False)
class Connection:
    """One gateway connection."""

    id: int
    socket: web.WebSocketResponse
    remote: str
    via: str
    """The address of the fake that the bot used. It tells bots on one host apart."""
    compress: Callable[[bytes], bytes] | None = None
    session: Session | None = None
    beat_at: float = field(default_factory=time.monotonic)
    closed_by_us: int | None = None
    payloads: Window = field(default_factory=lambda: Window(60))
    transport: Any = None
    held: deque[str] | None = None
    """While the connection is silent, the payloads that have not reached the bot."""
    on_silent_close: Callable[[Connection], None] = lambda _: None
    """Discord gives a silent connection up at once, although its socket stays open."""

    def silence(self) -> None:
        """Nothing passes either way, not even a close. As with TCP, it all arrives if the silence ends."""
        if self.held is None:
            self.held = deque()
            self.transport.pause_reading()

    async def unsilence(self) -> None:
        if self.held is None:
            return
        while self.held:
            await self.write(self.held.popleft())
        self.held = None
        self.transport.resume_reading()
        if self.closed_by_us is not None:
            await self.socket.close(code=self.closed_by_us)

    async def send(self, op: int, data: Any = None, event: str | None = None) -> None:
        if event is not None and self.session is not None:
            await self.session.emit(event, data)
        else:
            await self.send_text(json.dumps({"op": op, "d": data, "s": None, "t": event}))

    async def send_text(self, text: str) -> None:
        if self.held is None:
            await self.write(text)
        else:
            self.held.append(text)

    async def write(self, text: str) -> None:
        try:
            if self.compress is None:
                await self.socket.send_str(text)
            else:
                await self.socket.send_bytes(self.compress(text.encode()))
        except (ConnectionError, RuntimeError):
            pass  # The connection is closed, which the reader notices.

    async def close(self, code: int) -> None:
        self.closed_by_us = code
        if self.held is None:
            await self.socket.close(code=code)
        else:
            self.on_silent_close(self)


@dataclass(eq=False)
class Session:
    """A gateway session. It begins with READY, and can be resumed until it is ended."""

    id: str
    shard: int
    shards: int
    intents: int
    sequence: int = 0
    left_at: float = 0.0
    connection: Connection | None = None
    delay: float = 0.0
    """The seconds that messages need to this session."""
    sent: deque[tuple[int, str]] = field(default_factory=lambda: deque(maxlen=20_000))
    """The last events, for a bot that resumes."""

    def __post_init__(self) -> None:
        self.delivery = Delivery(self.emit, self.delay)

    def has(self, guild: int | None) -> bool:
        """Whether it gets the events of this guild. Shard 0 gets those without a guild."""
        return (guild or 0) % self.shards == self.shard

    async def emit(self, event: str, data: Any) -> None:
        """Sends an event. Without a connection, the bot gets it when it resumes."""
        self.sequence += 1
        text = json.dumps({"op": DISPATCH, "d": data, "s": self.sequence, "t": event})
        self.sent.append((self.sequence, text))
        if self.connection is not None:
            await self.connection.send_text(text)


@dataclass
class Interaction:
    number: int
    guild: int
    sent_at: float = field(default_factory=time.monotonic)
    is_acknowledged: bool = False


class State:
    """What the gateway, REST and the traffic share."""

    def __init__(self, settings: Settings, log: Path) -> None:
        self.settings = settings
        self.file = log.open("a", buffering=1)
        self.sessions: dict[str, Session] = {}
        self._by_shard: dict[int, dict[int, list[Session]]] = defaultdict(lambda: defaultdict(list))
        """By the number of shards, and then the shard. It may still list sessions that have ended."""
        self.connections: set[Connection] = set()
        self.left_guilds: set[int] = set()
        self.day_ends: float | None = None
        self.unreported: deque[float] = deque()
        """The times of the identifies that `GET /gateway/bot` may not show yet."""
        self.interactions: dict[str, Interaction] = {}
        """By their tokens."""
        self.message_with_button: dict[str, Any] = {}
        """The last one that a bot sent."""
        self.messages_by_button: dict[str, dict[str, Any]] = {}
        self.last_replies: dict[int, str] = {}
        """The id of the bot's last message in each guild."""
        self.form: dict[str, Any] = {}
        """The last one that a bot opened."""
        self.member_requests: dict[int, Window] = defaultdict(lambda: Window(settings.members_window_ms / 1000))

    def log(self, event: str, connection: Connection | None = None, **more: Any) -> None:
        line: dict[str, Any] = {"at": round(time.monotonic(), 6), "event": event}
        if connection is not None:
            line |= {"connection": connection.id, "remote": connection.remote, "via": connection.via}
            if connection.session is not None:
                session = connection.session
                line |= {"session": session.id, "shard": session.shard, "shards": session.shards}
        self.file.write(json.dumps(line | more) + "\n")

    def guilds(self, shard: int = 0, shards: int = 1) -> list[int]:
        """The guilds that the bot is in now."""
        return [guild for guild in range(shard, self.settings.guilds, shards) if guild not in self.left_guilds]

    def day_left(self) -> float:
        """The seconds until the next day. Begins it if it is due."""
        now = time.monotonic()
        if self.day_ends is None:
            self.day_ends = now + self.settings.reset_after_ms / 1000
        if now >= self.day_ends:
            self.log("new_day", left=self.settings.remaining)
            self.day_ends, self.settings.remaining = now + 86_400, self.settings.total
            self.unreported.clear()
        return self.day_ends - now

    def count_identify(self) -> None:
        self.day_left()
        self.settings.remaining -= 1
        self.unreported.append(time.monotonic())

    def reported_remaining(self) -> int:
        while self.unreported and time.monotonic() - self.unreported[0] >= self.settings.count_lag_ms / 1000:
            self.unreported.popleft()
        return self.settings.remaining + len(self.unreported)

    async def publish(self, guild: int | None, event: str, intent: int, data: Any, kind: str = "", number: int = 0) -> None:
        """Sends an event to the present sessions with its guild and its intent. Logs it if it has a `kind`."""
        now, disorder = time.monotonic(), self.settings.disorder_ms / 1000
        delays = {each: each.delivery.delay(guild, event, now, disorder)
                  for each in self.sessions_of(guild) if each.intents & intent == intent}
        if kind:
            self.log(kind, id=number, guild=guild, sessions=len(delays), delay=round(max(delays.values(), default=0), 6))
        for session, delay in delays.items():
            await session.delivery.send(guild, event, data, now + delay)

    def add_session(self, session: Session) -> None:
        self.sessions[session.id] = session
        self._by_shard[session.shards][session.shard].append(session)

    def sessions_of(self, guild: int | None) -> list[Session]:
        """The sessions that get the events of a guild, oldest first. The cost does not grow with the number of shards."""
        found = []
        for shards, by_shard in self._by_shard.items():
            sessions = by_shard[(guild or 0) % shards]
            sessions[:] = [each for each in sessions if each.id in self.sessions]
            found += sessions
        self.expire_sessions(found)
        return sorted((each for each in found if each.id in self.sessions), key=lambda each: each.id)

    def expire_sessions(self, sessions: Iterable[Session]) -> None:
        for session in list(sessions):
            if session.connection is None and time.monotonic() - session.left_at > self.settings.resume_ms / 1000:
                del self.sessions[session.id]
                self.log("expired", session=session.id, shard=session.shard)
