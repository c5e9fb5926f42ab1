"""Asks all nodes all the time whether the bots run, and compares the answers with what Discord sees."""

from __future__ import annotations

import threading
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass

import requests

import judge
from planes import Node

CALM_SECONDS = 10.0
"""A node may go on to say "down" for this long after all bots are back."""


@dataclass(frozen=True)
class Answer:
    """What a node said of the bots, in its view and in `doctor`."""

    at: float
    node: str
    bots: str
    headline: str


class Watch:
    """Runs in the background from `start` to `stop`."""

    def __init__(self, nodes: list[Node], events: Callable[[], list[judge.Event]], shards: int) -> None:
        self.nodes, self.events, self.shards = nodes, events, shards
        self.answers: list[Answer] = []
        self.late = 0.0
        """How many seconds after a bot is gone a node may still say that all is well."""
        self.since = 0.0
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._ended.set()
        self._thread.join(10)

    def forget(self) -> None:
        """Begins a chapter."""
        self.late = 10.0
        self.since = time.monotonic()

    def _run(self) -> None:
        while not self._ended.wait(0.5):
            for node in self.nodes:
                try:
                    answer = requests.get(f"{node.url}/v1/overview", timeout=2,
                                          headers={"Authorization": f"Bearer {node.token}"})
                    if answer.ok:
                        said = answer.json()
                        self.answers.append(
                            Answer(time.monotonic(), node.name, said["bots"], plain(said["headline"])))
                except requests.RequestException:
                    pass  # It does not run now, or is cut off.

    def gaps(self) -> list[tuple[float, float]]:
        """The times in which a shard had no bot."""
        now, gaps = time.monotonic(), []
        lives = judge.lives(self.events())
        for shard in range(self.shards):
            end = None
            for life in (life for life in lives if life.shard == shard):
                if end is not None and life.begin > end:
                    gaps.append((end, life.begin))
                end = max(end or 0, life.end)
            gaps.append((end or 0, now))
        return [(begin, end) for begin, end in gaps if end > begin]

    def mistakes(self) -> list[str]:
        """All wrong answers of this chapter, by node and text."""
        gaps, wrong = self.gaps(), defaultdict(list)
        for answer in self.answers:
            if answer.at < self.since:
                continue
            if answer.bots == "up":
                seconds = [answer.at - begin for begin, end in gaps if begin + self.late < answer.at < end]
                if seconds:
                    wrong[f"{answer.node} said without a bot: {answer.headline}"].append(max(seconds))
            # The clusters of these tests are no bots. Bots that "stop" run on for a while.
            elif answer.bots == "down" and "cluster" not in answer.headline and "stop" not in answer.headline:
                if not any(begin <= answer.at <= end + CALM_SECONDS for begin, end in gaps):
                    wrong[f"{answer.node} said while all bots ran: {answer.headline}"].append(answer.at - self.since)
        return [f"{text} ({len(at)} times, from {min(at):.1f} to {max(at):.1f} s)" for text, at in wrong.items()]


def plain(phrase: list) -> str:
    """The text of a phrase of `/v1/overview`."""
    return "".join(part if isinstance(part, str) else part["text"] for part in phrase)
