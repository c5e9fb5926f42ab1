"""Tracks whether a bot is connected to Discord's gateway."""

from __future__ import annotations

import contextlib
import socket
from collections.abc import Awaitable, Callable
from typing import Any

from aiohttp import ClientWebSocketResponse

from .lease import GatewayState, Lease

AUTHENTICATION_FAILED = 4004


class Gateway:
    """The state of one bot's connection, across reconnects."""

    def __init__(self, lease: Lease, ws_connect: Callable[..., Awaitable[ClientWebSocketResponse]]) -> None:
        self.state: GatewayState = "starting"
        self._close_code: int | None = None
        self._lease, self._ws_connect = lease, ws_connect
        self._is_reporting = False
        self._websocket: ClientWebSocketResponse | None = None
        self._socket: socket.socket | None = None

    def start_reporting(self) -> None:
        """Makes this connection the one that beats describe. In a live resize, a lease has two."""
        self._is_reporting = True
        self._lease.report(self.state, self._close_code)

    def stop_reporting(self) -> None:
        """Keeps a planned close from being reported as an outage."""
        self._is_reporting = False

    async def ws_connect(self, url: str, **options: Any) -> ClientWebSocketResponse:
        """Wraps the method of discord.py's HTTP client, whose events give neither the socket nor the close code."""
        if "encoding=" not in url:  # Voice connections use the same method, without this parameter.
            return await self._ws_connect(url, **options)
        try:
            websocket = await self._ws_connect(url, **options)
        except Exception:
            self.on_disconnected()
            raise
        self._websocket, self._socket = websocket, websocket.get_extra_info("socket")
        if self._lease.is_over():
            self.shut_socket()
        return websocket

    def on_connected(self) -> None:
        self._enter("connected", None)

    def on_disconnected(self) -> None:
        self._enter("disconnected", self._websocket.close_code if self._websocket is not None else None)

    def on_login_refused(self) -> None:
        self._enter("disconnected", AUTHENTICATION_FAILED)

    def shut_socket(self) -> None:
        """Ends the TCP connection without the event loop. Any thread may call this."""
        if (opened := self._socket) is not None:
            # The transport owns the original. An OSError means that it is closed already.
            with contextlib.suppress(OSError), opened.dup() as duplicate:
                duplicate.shutdown(socket.SHUT_RDWR)

    def _enter(self, state: GatewayState, close_code: int | None) -> None:
        self.state, self._close_code = state, close_code
        if self._is_reporting:
            self._lease.report(state, close_code)
