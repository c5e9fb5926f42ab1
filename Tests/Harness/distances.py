"""Puts the nodes of a mesh into regions, with real delay between them. It needs neither root nor `tc netem`.

Each node advertises the address of a relay socket in this process. What arrives there goes on to the node after the delay,
from the relay socket of its sender.
"""

from __future__ import annotations

import heapq
import itertools
import selectors
import socket
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager

from mesh import Mesh
from planes import Node

ROUND_TRIPS = {("america", "europe"): 0.09, ("america", "asia"): 0.18, ("asia", "europe"): 0.28}


class Distances:
    def __init__(self, mesh: Mesh, regions: Sequence[str]) -> None:
        """Adds a node for each entry of `regions`, on an IP address of its own. They are not started."""
        self._mesh = mesh
        self._blocked: set[tuple[str, str]] = set()
        self._relays: dict[tuple[str, int], tuple[Node, socket.socket]] = {}
        self._selector = selectors.DefaultSelector()
        self._is_closed = False
        seeds: list[str] = []
        for place, region in enumerate(regions):
            relay = socket.socket(type=socket.SOCK_DGRAM)
            relay.bind((f"127.0.2.{place + 1}", 0))
            address = ":".join(map(str, relay.getsockname()))
            node = mesh.add(f"{region}-{regions[:place + 1].count(region)}", start=False, region=region, join=seeds[:1],
                            settings={"advertise": address})
            seeds.append(address)
            self._relays[node.gossip_host, node.gossip_port] = (node, relay)
            self._selector.register(relay, selectors.EVENT_READ, node)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def cut(self, *regions: str) -> AbstractContextManager[None]:
        """Drops all datagrams between two regions."""
        return self._blocking({(one.name, other.name) for one in self._mesh.nodes for other in self._mesh.nodes
                               if {one.region, other.region} == set(regions)})

    def deaf(self, node: Node) -> AbstractContextManager[None]:
        return self._blocking({(sender.name, node.name) for sender in self._mesh.nodes})

    @contextmanager
    def _blocking(self, paths: set[tuple[str, str]]) -> Iterator[None]:
        self._blocked = paths
        try:
            yield
        finally:
            self._blocked = set()

    def close(self) -> None:
        self._is_closed = True
        self._thread.join()
        for _, relay in self._relays.values():
            relay.close()
        self._selector.close()

    def _run(self) -> None:
        flying: list[tuple[float, int, socket.socket, bytes, Node]] = []
        order = itertools.count()
        while not self._is_closed:
            for key, _ in self._selector.select(flying[0][0] - time.monotonic() if flying else 0.1):
                assert isinstance(key.fileobj, socket.socket)
                datagram, source = key.fileobj.recvfrom(2048)
                if source not in self._relays:
                    continue
                (sender, relay), receiver = self._relays[source], key.data
                if (sender.name, receiver.name) not in self._blocked:
                    first, second = sorted((str(sender.region), str(receiver.region)))
                    due = time.monotonic() + ROUND_TRIPS.get((first, second), 0) / 2
                    heapq.heappush(flying, (due, next(order), relay, datagram, receiver))
            while flying and flying[0][0] <= time.monotonic():
                _, _, relay, datagram, receiver = heapq.heappop(flying)
                relay.sendto(datagram, (receiver.gossip_host, receiver.gossip_port))
