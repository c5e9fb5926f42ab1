"""The table of results. Its names are those of docs/internals/assumptions.md."""

CHECKS = {
    "address": "/gateway and /gateway/bot give one address",
    "route-limit": "/gateway/bot allows two requests in 5 s",
    "pace": "identifies may be 5.25 s apart",
    "count": "identifies count within 30 s, resumes never",
    "late-identify": "a connection may wait 60 s to identify",
    "guilds": "guilds follow READY at most 2 s apart",
    "two-sessions": "two sessions of a shard get each event once",
    "delay": "an event is at most 5 s late",
    "order": "a guild's events come in one order",
    "payloads": "two sessions get equal payloads",
    "no-history": "no event is from before the identify",
    "id-time": "a message's id has its time",
    "nonce": "own messages come back with their nonce",
    "marks": "every session gets that nonce and the author",
    "replies": "only the session that asks gets the reply",
    "routing": "guilds follow the formula, at any shard count",
    "resume": "a resume replays the missed events",
    "main-address": "a session can resume at the main address",
    "session-end": "close code 1000 ends a session",
    "heartbeat": "an extra heartbeat is acknowledged",
    "pong": "a ping gets a pong within 5 s",
    "ping-close": "pings leave the connection open",
}
NOT_CHECKABLE = {
    "daily-limit": ("the count is refilled when announced", "takes a day"),
    "large-bots": ("buckets and multiples follow max_concurrency", "needs a large bot"),
    "interactions": ("every session gets an interaction", "needs a user"),
    "one-answer": ("of two answers at once, exactly one counts", "needs a user"),
    "second-answer": ("a second answer gets 40060", "needs a user"),
    "deadlines": ("an interaction has 3 s, its token 15 minutes", "needs a user"),
    "send-limit": ("120 payloads a minute, including pings", "would exceed a limit"),
    "member-limit": ("a refused member list gets RATE_LIMITED", "would exceed a limit"),
    "rest-limit": ("50 requests a second for the whole bot", "would exceed a limit"),
    "bans": ("a ban looks different from a rate limit", "would exceed a limit"),
    "fatal-codes": ("4004 and 4010 to 4014 are permanent", "needs invalid identifies"),
    "voice": ("the last session to join has the voice", "needs a listener"),
}


class ProbeError(Exception):
    """Ends the run. Its text is the probe's own, so it has no secrets."""


class Inconclusive(ProbeError):
    """Ends only one experiment."""


def describe(error: BaseException) -> str:
    """The text of a library's error may quote a header or a payload."""
    return str(error) if isinstance(error, ProbeError) else type(error).__name__


class Report:
    def __init__(self) -> None:
        self._results: dict[str, tuple[str, str]] = {}

    def record(self, name: str, holds: bool, seen: str = "") -> None:
        """One counterexample decides a check."""
        assert name in CHECKS
        if self._results.get(name, ("", ""))[0] != "differs":
            self._results[name] = ("holds" if holds else "differs", seen)

    def skip(self, name: str, why: str) -> None:
        assert name in CHECKS
        self._results.setdefault(name, ("not checkable", why))

    def count(self, result: str) -> int:
        return sum(each == result for each, _ in self._results.values())

    def table(self) -> str:
        rows = [("check", "assumption", "result", "seen")]
        rows += [(name, text, *self._results.get(name, ("not checkable", "not reached"))) for name, text in CHECKS.items()]
        rows += [(name, text, "not checkable", why) for name, (text, why) in NOT_CHECKABLE.items()]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)
