"""Resumes at the gateway if a session's resume address is dead. Most libraries would try that address for ever.

Every library connects through aiohttp, so this is done there.
"""

from __future__ import annotations

import asyncio
import functools
import logging
from typing import Any

HANDSHAKE_SECONDS = 5.0

log = logging.getLogger("rollcall_adapters")
_gateways: dict[str, str] = {}
"""By resume address. Discord has only a few of those."""


def _address(url: object) -> str:
    return str(url).partition("?")[0].rstrip("/")


def note_resume_address(ready: dict[str, Any], socket: Any) -> None:
    """`socket` is the connection on which this READY came."""
    if (response := getattr(socket, "_response", None)) is None or not ready.get("resume_gateway_url"):
        return
    address, used = _address(ready["resume_gateway_url"]), _address(response.url)
    # Some libraries also identify at their last resume address.
    if address != (gateway := _gateways.get(used, used)):
        _gateways[address] = gateway
        _hook_aiohttp()


@functools.cache
def _hook_aiohttp() -> None:
    from aiohttp import ClientError, ClientSession

    connect: Any = ClientSession._ws_connect

    @functools.wraps(connect)
    async def falling_back(session: Any, url: Any, **options: Any) -> Any:
        if gateway := _gateways.get(_address(url)):
            try:
                return await asyncio.wait_for(connect(session, url, **options), HANDSHAKE_SECONDS)
            except (ClientError, OSError, asyncio.TimeoutError) as error:
                log.warning("Cannot connect to %s (%s). Trying %s", _address(url), type(error).__name__, gateway)
                url = f"{gateway}?{str(url).partition('?')[2]}"
        return await connect(session, url, **options)

    ClientSession._ws_connect = falling_back  # type: ignore[assignment]
