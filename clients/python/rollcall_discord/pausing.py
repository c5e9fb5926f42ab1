"""The time before a handover, in which a connection stays open, and its events are left to the next bot."""

from __future__ import annotations

import math
from typing import Any

from .connection import Connection
from .events import Event
from .lease import now
from .shard_table import ShardTable

INTERACTION_SECONDS = 0.5
"""Of the 3 s for an interaction, this is for running handlers. The rest is for `close`, the resume and the next bot."""
ANSWERS = ("VOICE_STATE_UPDATE", "VOICE_SERVER_UPDATE", "GUILD_MEMBERS_CHUNK")
"""discord.py waits for these when a handler or `close` uses the connection."""


class Pause:
    def __init__(self, table: ShardTable, connection: Connection) -> None:
        self._table, self._connection = table, connection
        self._session = connection.present_session()
        self._urgent_at = math.inf

    def receive(self, event: Event) -> None:
        ws, session = self._connection.ws, self._session
        if ws is not None and session is not None and ws.session_id == session.id:
            ws.sequence = session.sequence  # A heartbeat must not confirm what the next bot will ask for.
        if event.name == "INTERACTION_CREATE":
            self._urgent_at = min(self._urgent_at, now() + INTERACTION_SECONDS)
        elif event.name in ANSWERS:
            self._table.deliver(event, is_muted=True)

    def is_urgent(self) -> bool:
        """Whether an interaction waits for the next bot, and would expire if this one took longer."""
        return now() >= self._urgent_at

    def handover(self) -> dict[str, Any] | None:
        """What the next bot needs, once the connection is closed. None if the session has ended meanwhile."""
        session, last = self._session, self._connection.session
        if session is None or last is None or last.id != session.id:
            return None
        return {"session_id": session.id, "resume_gateway_url": session.url, "seq": session.sequence,
                "guild_count": self._connection.guild_count}
