"""Bots under `exec --processes auto` that operators move while users write (docs/operating/deploying.md)."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import judge
from crew import Crew
from library_pool import ADAPTER_VARIABLES, bot_command
from stage import under_exec
from waiting import eventually

MEMBERS = 20
DEADLINE_SECONDS = 3


@dataclass(frozen=True)
class Tally:
    """Of messages and interactions. Reactions are counted apart, since their ids do not tell their time."""

    events: int
    lost: int
    doubled: int
    slowest: float
    reactions: int
    reactions_lost: int
    reactions_doubled: int


class Moving(Crew):
    def __init__(self, directory: Path, library: str, hosts: int, count: int, shards_each: int, *,
                 processes: str = "auto", command: str = "", flags: Sequence[str] = (), wrapper: Sequence[str] = (),
                 **settings: object) -> None:
        super().__init__(directory, library, hosts, count, guilds=8 * count, **settings)
        self.fake.control("set", json={"members": MEMBERS, "global_limit": 10_000, "skew_ms": 100})
        self.count, self.version, self._since = count, directory / "version.sh", 0.0
        if command:
            self.version.write_text(command)
        else:
            self.deploy()
        for host, node in enumerate(self.mesh.nodes):
            prefix = under_exec(f"--processes={processes}", f"--shards={shards_each}", "--instance", f"host-{host}", *flags)
            self.add_bot(node, name=f"host-{host}", prefix=[*wrapper, *prefix], command=["sh", str(self.version)],
                         MOVING=str(self.notes), **ADAPTER_VARIABLES)

    def deploy(self, prefix: str = "", program: Path | None = None) -> None:
        """Puts a version on the disk."""
        self.version.write_text(f"{prefix} exec {' '.join(bot_command(self.library, 'sharded', program))}\n")

    def wait_calm(self, count: int) -> None:
        """Until each shard has one session, and its members."""
        def is_calm() -> bool:
            pool = self.pool()
            return pool["states"]["connected"] == count and not pool["resize"] and "loading_guilds" not in pool
        eventually("all shards are connected", is_calm, within=180, every=0.5)
        self.wait_pool(count, within=60)

    def talk(self, rate: float, kind: str = "message") -> None:
        self._since = time.monotonic()
        self.fake.control("talk", rate=rate, kind=kind)

    def shards_by_host(self) -> list[int]:
        rows = self.pool()["rows"]
        return [sum(row[2] == node.name for row in rows) for node in self.mesh.nodes]

    def noted(self, word: str) -> list[str]:
        return [words[-1] for words in map(str.split, self.notes.read_text().splitlines()) if words[1] == word]

    def tally(self) -> Tally:
        """Ends the traffic, and counts all since it began. An event is lost if the wait for its answer ends without one."""
        self.fake.control("talk", rate=0)
        time.sleep(DEADLINE_SECONDS + 1)  # For second answers, which must not come.
        with suppress(AssertionError):
            eventually("all is answered", lambda: not ((tally := self._count()).lost or tally.reactions_lost), every=0.5)
        return self._count()

    def _count(self) -> Tally:
        events = self.fake.events(self._since)
        sent = {event["id"]: event["at"] + event["delay"] for event in events
                if event["event"] in ("message", "interaction")}
        answers = [(int(event.get("id") or event["content"]), event["at"]) for event in events
                   if event["event"] in ("reply", "acknowledged", "acknowledged_again")]
        counts, noted = Counter(number for number, _ in answers), Counter(map(int, self.noted("reaction")))
        reactions = [noted[event["id"]] for event in events if event["event"] == "reaction"]
        assert judge.smallest_distance(events) >= 5
        return Tally(len(sent), sum(not counts[number] for number in sent), sum(count > 1 for count in counts.values()),
                     max(at - sent[number] for number, at in answers), len(reactions), reactions.count(0),
                     sum(count > 1 for count in reactions))

    def check_members(self) -> None:
        assert min(map(int, self.noted("members"))) >= MEMBERS, self.noted("members")

    def tour(self) -> None:
        """Every planned move, for a pool of 12 shards on three hosts."""
        for host in (1, 2):
            assert "Standbys will take over" in self.command("restart", "--all", host=host)
        assert "Standbys will take over" in self.command("drain", "--evacuate")
        assert self.shards_by_host()[0] == 0
        self.command("drain", "--undo")
        self.command("rebalance", host=1)
        assert self.shards_by_host() == [4, 4, 4]
        for count in (24, 48):
            assert "will stop" not in self.command("resize", str(count), "--live", "--wait")
        self.wait_calm(48)
        self.check_members()
