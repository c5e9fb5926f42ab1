"""Request Guild Members (op 8)."""

from __future__ import annotations

from typing import Any

from .objects import member_object
from .protocol import GUILD_MEMBERS, REQUEST_MEMBERS
from .state import Session, State

CHUNK_SIZE = 1000
MATCHES_MAX = 100


async def send_members(state: State, session: Session, request: dict[str, Any]) -> None:
    guild = int(request["guild_id"]) >> 22
    wants_all = not request.get("query") and not request.get("user_ids")
    if not session.has(guild) or guild in state.left_guilds or (wants_all and not session.intents & GUILD_MEMBERS):
        return  # Assumed: such a request gets no answer.
    echo = {"guild_id": str(guild << 22)}
    if isinstance(nonce := request.get("nonce"), str) and len(nonce.encode()) <= 32:
        echo["nonce"] = nonce
    window = state.member_requests[guild]
    if wants_all and not request.get("limit") and window.use() > 1:
        state.log("limited", session.connection, scope="members")
        return await session.emit(
            "RATE_LIMITED", {"opcode": REQUEST_MEMBERS, "retry_after": window.seconds_left(), "meta": echo})
    members = [member_object(number) for number in range(state.settings.members)]
    if ids := request.get("user_ids"):
        wanted = set(map(str, ids if isinstance(ids, list) else [ids]))
        members = [member for member in members if member["user"]["id"] in wanted][:MATCHES_MAX]
    elif not wants_all:
        members = [member for member in members if member["user"]["username"].startswith(request["query"])][:MATCHES_MAX]
    members = members[:request.get("limit") or None]
    starts = range(0, max(len(members), 1), CHUNK_SIZE)
    for index, start in enumerate(starts):
        await session.emit("GUILD_MEMBERS_CHUNK", echo | {
            "members": members[start:start + CHUNK_SIZE], "chunk_index": index, "chunk_count": len(starts)})
