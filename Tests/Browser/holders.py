"""Stand-ins for a bot's processes: they report their connection, obey restarts, and fail when told to."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass

import requests

import shards
from feeder import Feeder
from planes import Node
from waiting import eventually


@dataclass
class Holder:
    node: Node
    session: str | None = None
    shard: int | None = None
    beats: int = 0
    close_code: int | None = None
    """While set, the process reports that it is disconnected."""
    is_stopped: bool = False

    def step(self) -> None:
        if self.session is None:
            if not self.is_stopped:
                self._connect()
            return
        state = "disconnected" if self.close_code else "starting" if self.beats < 2 else "connected"
        self.beats += 1
        answer = shards.beat(self.node, self.session, gateway_state=state, close_code=self.close_code,
                             guild_count=1100 + 37 * self.shard, latency=0.08)
        if self.is_stopped or "Rollcall-Leave" in answer.headers or answer.status_code in (401, 404):
            if shards.disconnect(self.node, self.session).status_code != 503:
                self.session = None

    def _connect(self) -> None:
        answer = requests.get(f"{self.node.url}/connect", headers=shards.HEADERS | {"Rollcall-Identify": "ask"}, timeout=10)
        if answer.ok:
            self.session, self.shard, self.beats = answer.json()["session_id"], answer.json()["shard_id"], 0


class Holders(Feeder):
    """One process at each of the given nodes."""

    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(hands=4)
        self.all = [Holder(node) for node in nodes]
        self._feed(0.5, self.all, lambda some: list(self._pool.map(self._step, some)))

    @staticmethod
    def _step(holder: Holder) -> None:
        with suppress(requests.RequestException):  # Its node may have been killed.
            holder.step()


def wait_up(node: Node) -> None:
    eventually("the bot is up", lambda: node.native("/v1/overview")["bots"] == "up", within=120, every=0.3)


def begin(node: Node, route: str) -> None:
    """Starts an action as soon as the node accepts it."""
    eventually(f"{route} is accepted", lambda: node.request("POST", route, token=node.host_token).ok, within=60)
