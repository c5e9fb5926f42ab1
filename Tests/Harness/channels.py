"""For tests that play `exec` to a real adapter (docs/reference/channel.md)."""

from __future__ import annotations

import socket


def accept_channel(server: socket.socket) -> socket.socket:
    """Returns the connection of the login, after the empty one of `attach`."""
    with server.accept()[0] as announcement:
        announcement.settimeout(60)
        assert announcement.recv(1) == b"", "the adapter has not announced itself"
    return server.accept()[0]
