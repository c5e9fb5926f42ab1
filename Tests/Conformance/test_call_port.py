"""The limits for connections to the call port that do not show the group key (docs/internals/threats.md)."""

import socket
import time
from contextlib import ExitStack

from planes import Node
from waiting import eventually

GREETING_SECONDS = 2
STRANGERS_MAX = 256


def connect(node: Node) -> socket.socket:
    return socket.create_connection((node.gossip_host, node.gossip_port), timeout=10)


def is_open(connection: socket.socket) -> bool:
    """Reads until the end or, if the socket does not block, until nothing is left."""
    try:
        while connection.recv(4096):
            pass
    except BlockingIOError:
        return True
    return False


def test_a_silent_connection_is_closed(new_mesh):
    node, began = new_mesh().add(), time.monotonic()
    with connect(node) as connection:
        assert not is_open(connection)
    assert time.monotonic() - began >= GREETING_SECONDS


def test_one_connection_too_many_displaces_the_oldest(new_mesh):
    node = new_mesh().add()

    def displaces() -> bool:
        """On a busy machine, the oldest may expire first. That shows nothing, so the attempt is repeated."""
        with ExitStack() as stack:
            began = time.monotonic()
            oldest, *others = [stack.enter_context(connect(node)) for _ in range(STRANGERS_MAX + 1)]
            for connection in others:
                connection.setblocking(False)
            return not is_open(oldest) and all(map(is_open, others)) and time.monotonic() - began < GREETING_SECONDS
    eventually("only the oldest is closed, before it expires", displaces, within=60)
