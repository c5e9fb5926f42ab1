"""Unix sockets whose end proves to a local sidecar that this process has died."""

from __future__ import annotations

import math
import os
import socket

from .lease import Lease

_leases: dict[int, tuple[Lease, dict[str, socket.socket]]] = {}
"""The lifelines of each lease, by header value. Global, because the garbage collector must never close one."""


def attach(lease: Lease, header: str) -> None:
    """Opens the lifeline that `Rollcall-Lifeline` offers, if it is a new one. `header` may be empty."""
    _, lines = _leases.setdefault(id(lease), (lease, {}))
    for line in lines.values():
        if was_closed_by_sidecar(line):
            line.close()
    ticket, _, address = header.partition(" ")
    if not address or header in lines:
        return
    try:
        line = lines[header] = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        line.setblocking(False)
        line.connect("\0" + address[1:] if address.startswith("@") else address)
        line.sendall(f"{ticket}\n".encode())
    except OSError:  # Usually the sidecar is on another host. It has no whole ticket, so closing frees nothing.
        if header in lines:
            lines.pop(header).close()


def release(lease: Lease) -> None:
    """Closes the lease's lifelines, which frees its shard."""
    _, lines = _leases.pop(id(lease), (lease, {}))
    for line in lines.values():
        line.close()


def was_closed_by_sidecar(line: socket.socket) -> bool:
    try:
        return line.recv(1) == b""
    except OSError as error:
        return isinstance(error, ConnectionError)


def drop_in_child() -> None:
    """A forked worker must neither keep a dead parent's shard reserved, nor believe that it may run it."""
    for lease, _ in list(_leases.values()):
        lease.ends_at = -math.inf  # Not `end`: another thread may have held its lock at the fork.
        release(lease)


os.register_at_fork(after_in_child=drop_in_child)
