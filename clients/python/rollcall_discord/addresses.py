"""Chooses among several sidecars."""

from __future__ import annotations

from .lease import now
from .settings import parse_url, split_list

RETURN_SECONDS = 10.0
"""Between two tries to return to the first sidecar."""
SPARE_RETURN_SECONDS = 60.0
"""The same for a spare. Only /connect shows whether a node has a majority, and its 503 can delay a failover by 3 s."""


class Addresses:
    """Prefers the first sidecar: it is usually the local one, and only a local one can see this process die."""

    def __init__(self, text: str) -> None:
        self.all = list(dict.fromkeys(parse_url(address) for address in split_list(text) or [text]))
        self.first = self.current = self.all[0]
        self._tried_at = 0.0

    def on_failed(self, url: str) -> None:
        if url == self.current:  # Several shards may report the same failure.
            self.current = self.all[(self.all.index(url) + 1) % len(self.all)]
            self._tried_at = now()

    def claim_probe(self, *, is_spare: bool = False) -> bool:
        """Whether the caller should try the first sidecar now."""
        seconds = SPARE_RETURN_SECONDS if is_spare else RETURN_SECONDS
        if self.current == self.first or now() < self._tried_at + seconds:
            return False
        self._tried_at = now()
        return True

    def on_first_recovered(self) -> None:
        self.current = self.first
