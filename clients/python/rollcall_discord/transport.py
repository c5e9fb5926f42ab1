"""Access to the TCP sockets of gateway connections from other threads and from forked children."""

from __future__ import annotations

import contextlib
import os
import socket
import weakref
from collections.abc import Iterator

_transports: weakref.WeakSet[Transport] = weakref.WeakSet()
fork_count = 0


class Transport:
    """A socket that the event loop owns, and may close at any time."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor, self._identity = descriptor, os.fstat(descriptor)
        _transports.add(self)

    def shut(self) -> None:
        """Ends the TCP connection without the event loop."""
        with contextlib.suppress(OSError), self._duplicate() as duplicate:
            duplicate.shutdown(socket.SHUT_RDWR)

    def drop_copy(self) -> None:
        """Leaves the connection to the parent. The descriptor stays in use, because the child's objects may close it."""
        with contextlib.suppress(OSError), self._duplicate(), socket.socket() as unconnected:
            os.dup2(unconnected.fileno(), self._descriptor, inheritable=False)

    @contextlib.contextmanager
    def _duplicate(self) -> Iterator[socket.socket]:
        # The first check keeps us from closing a copy of someone's file, which would release its POSIX locks.
        self._check(self._descriptor)
        with socket.fromfd(self._descriptor, socket.AF_INET, socket.SOCK_STREAM) as duplicate:
            self._check(duplicate.fileno())
            yield duplicate

    def _check(self, descriptor: int) -> None:
        if not os.path.samestat(os.fstat(descriptor), self._identity):
            raise OSError("The socket is closed, and its descriptor was reused")


def count_fork() -> None:
    global fork_count
    fork_count += 1


def drop_in_child() -> None:
    for transport in list(_transports):
        transport.drop_copy()


os.register_at_fork(after_in_parent=count_fork, after_in_child=drop_in_child)
