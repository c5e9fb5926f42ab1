"""A session that sends many more beats than a bot, to measure how long no node answered."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from itertools import pairwise

import requests

import shards
from planes import Node

PERIOD_SECONDS = 0.2
PATIENCE_SECONDS = 4.0
"""The longest time that a bot waits for an answer."""

Answer = tuple[float, int | None]
"""The time of an answer, and its status. None if there was no answer in time."""


def longest_outage(answers: Iterable[Answer], begin: float, end: float) -> float:
    """The longest time between `begin` and `end` without a 204."""
    good = [at for at, status in answers if status == 204 and begin < at < end]
    return max(later - earlier for earlier, later in pairwise([begin, *good, end]))


class BeatLog:
    """Sends the beats of one session to one node until `close`."""

    def __init__(self, node: Node, session: str) -> None:
        self.node, self.session = node, session
        self.answers: list[Answer] = []
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        while not self._is_over.wait(PERIOD_SECONDS):
            status = None
            try:
                status = requests.post(f"{self.node.url}/beat", json={"session_id": self.session},
                                       headers=shards.HEADERS, timeout=PATIENCE_SECONDS).status_code
            except requests.RequestException:
                pass
            self.answers.append((time.monotonic(), status))

    def close(self) -> None:
        self._is_over.set()
        self._thread.join(PATIENCE_SECONDS + 1)
