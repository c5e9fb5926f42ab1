"""The messages that the probe posts, and their removal."""

import asyncio
import contextlib
import secrets

from .rest import Answer, Refused, Rest


class Channel:
    def __init__(self, rest: Rest, id: str) -> None:
        self._rest, self._path = rest, f"/channels/{id}/messages"
        self.text = f"Rollcall probe {secrets.token_hex(4)}"
        self.nonces: dict[str, str] = {}
        """By message id, also of deleted messages."""
        self._present: set[str] = set()
        self._posting: asyncio.Task[Answer] | None = None
        self._may_have_strays = False
        """Whether a post got no clear answer, so that its id is unknown."""

    async def post(self) -> Answer:
        await self._rest.wait_until_allowed(self._path)
        self._posting = asyncio.create_task(self._post())
        return await asyncio.shield(self._posting)  # Ctrl-C must not lose the id.

    async def edit(self, id: str) -> Answer:
        return await self._rest.request("PATCH", f"{self._path}/{id}", {"content": f"{self.text}, edited"})

    async def delete(self, id: str) -> Answer:
        answer = await self._rest.request("DELETE", f"{self._path}/{id}")
        self._present.discard(id)
        return answer

    async def clean(self) -> bool:
        """Returns whether all messages are gone."""
        if self._posting is not None:
            await asyncio.gather(self._posting, return_exceptions=True)
        for _ in range(2):
            if self._may_have_strays:
                with contextlib.suppress(Exception):
                    recent = (await self._rest.request("GET", self._path)).body
                    self._present |= {each["id"] for each in recent
                                      if each["content"] == self.text and each["author"].get("bot")}
                    self._may_have_strays = False
            for id in sorted(self._present):
                try:
                    await self.delete(id)
                except Exception as error:
                    if isinstance(error, Refused) and error.status == 404:
                        self._present.remove(id)
        return not (self._present or self._may_have_strays)

    async def _post(self) -> Answer:
        nonce = "probe" + secrets.token_hex(10)  # As long as a mark, but no adapter takes it for one.
        try:
            answer = await self._rest.request("POST", self._path, {"content": self.text, "nonce": nonce})
            self._present.add(answer.body["id"])
        except Exception as error:
            self._may_have_strays |= not (isinstance(error, Refused) and error.status < 500)
            raise
        self.nonces[answer.body["id"]] = nonce
        return answer
