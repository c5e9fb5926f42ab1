"""The test bot, as the experiments use it."""

from dataclasses import dataclass

from .channel import Channel
from .connection import Connection
from .gateway import Gateway
from .limits import Waits
from .report import Inconclusive, Report
from .rest import Answer, Rest


@dataclass(frozen=True)
class Bot:
    rest: Rest
    gateway: Gateway
    channel: Channel
    report: Report
    waits: Waits
    guild_id: str
    first_reading: Answer
    """Of `GET /gateway/bot`, before any identify."""

    async def loaded_session(self, shard: int = 0, shards: int = 1) -> Connection:
        session = await self.gateway.session(shard, shards)
        if not await session.gets("GUILD_CREATE", self.guild_id):
            raise Inconclusive("the guild did not arrive")
        return session

    async def post_to(self, session: Connection) -> str:
        """Posts a message, and returns its id once the session has it."""
        id: str = (await self.channel.post()).body["id"]
        if not await session.gets("MESSAGE_CREATE", id):
            raise Inconclusive(session.ending or "the bot's message did not come back")
        return id
