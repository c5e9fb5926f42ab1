"""The fake Discord's limits, close codes and kinds of events."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

import aiohttp
import pytest
import requests

from discord_api.protocol import DIRECT_MESSAGES, GUILD_MEMBERS
from fakes import TOKEN, Fake
from gateway import connected
from test_fake_discord import run
from waiting import eventually

NewFake = Callable[..., Fake]


def get(fake: Fake, path: str, token: str = TOKEN) -> requests.Response:
    return requests.get(fake.url + path, headers={"Authorization": f"Bot {token}"}, timeout=10)


def identify(shard: int = 0, shards: int = 2, intents: int | None = 0) -> dict[str, Any]:
    return {"op": 2, "d": {"token": TOKEN, "shard": [shard, shards], "intents": intents}}


def test_each_mistake_gets_its_close_code(new_fake: NewFake) -> None:
    fake = new_fake(guilds=5001, shard_multiple=2, approved_intents=0)
    mistakes = [
        (4001, [{"op": 99}]), (4002, [{"op": 1, "d": "x" * 4096}]), (4003, [{"op": 3}]), (4005, [identify(1)] * 2),
        (4008, [{"op": 1}] * 121), (4010, [identify(shards=3)]), (4011, [identify(0)]),
        (4013, [identify(1, intents=1 << 17)]), (4013, [identify(1, intents=None)]),
        (4014, [identify(1, intents=GUILD_MEMBERS)])]

    async def story() -> None:
        for code, payloads in mistakes:
            async with connected(fake) as client:
                for payload in payloads:
                    await client.socket.send_json(payload)
                assert await client.closed_with() == code
        async with aiohttp.ClientSession() as http, http.ws_connect(f"{fake.url}/gateway-socket?v=5") as socket:
            assert (await socket.receive()).data == 4012
    run(story())


def test_a_resume_needs_a_valid_sequence_and_a_session_that_has_not_expired(new_fake: NewFake) -> None:
    fake = new_fake(max_concurrency=2)

    async def story() -> None:
        sessions = []
        for shard in range(2):
            async with connected(fake) as client:
                sessions.append((await client.identify(shard))["d"]["session_id"])
                await client.socket.close(code=4000)
        eventually("both are closed", lambda: not fake.live())
        async with connected(fake) as client:
            await client.socket.send_json({"op": 6, "d": {"token": TOKEN, "session_id": sessions[0], "seq": 2}})
            assert await client.closed_with() == 4007
        fake.control("set", json={"resume_ms": 0})
        async with connected(fake) as client:
            assert (await client.resume(sessions[1]))["op"] == 9
    run(story())


def test_rest_limits_each_route_all_requests_and_invalid_requests(new_fake: NewFake) -> None:
    fake = new_fake(route_limit=2, route_window_ms=600_000, invalid_limit=3)
    answers = [get(fake, f"/guilds/{guild}") for guild in (1, 1, 1, 2)]
    assert [(each.status_code, each.headers["X-RateLimit-Remaining"]) for each in answers] == [
        (200, "1"), (200, "0"), (429, "0"), (200, "1")]
    assert 0 < answers[2].json()["retry_after"] <= int(answers[2].headers["Retry-After"])
    fake.control("set", json={"global_limit": 0})
    assert get(fake, "/users/@me").headers["X-RateLimit-Global"] == "true"
    assert get(fake, "/users/@me", "wrong").status_code == 401
    assert get(fake, "/gateway").status_code == 429
    assert [event["scope"] for event in fake.events() if event["event"] == "limited"] == ["user", "global", "ban"]


def test_events_go_by_shard_and_intent(new_fake: NewFake) -> None:
    fake = new_fake(max_concurrency=2)

    async def story() -> None:
        async with connected(fake) as zero, connected(fake) as one:
            await zero.identify(0, intents=DIRECT_MESSAGES)
            await one.identify(1, intents=DIRECT_MESSAGES | GUILD_MEMBERS)
            for kind, guild in [("message", 0), ("member", 0), ("direct_message", 1), ("member", 1)]:
                fake.control("send", kind=kind, guild=guild)
            assert "guild_id" not in (await zero.hear())["d"]
            assert (await one.hear())["t"] == "GUILD_MEMBER_ADD"
    run(story())


def test_members_come_in_chunks_and_the_whole_list_is_rate_limited(new_fake: NewFake) -> None:
    fake = new_fake(members=1500)

    async def story() -> None:
        async with connected(fake) as client:
            await client.identify(intents=GUILD_MEMBERS)
            for wanted in ({"query": ""}, {"query": "user"}, {"user_ids": [1001]}, {"query": ""}):
                await client.socket.send_json({"op": 8, "d": {"guild_id": "0", "limit": 0, "nonce": "n"} | wanted})
            assert [len((await client.hear())["d"]["members"]) for _ in range(4)] == [1000, 500, 100, 1]
            limited = await client.hear()
            assert (limited["t"], limited["d"]["meta"]["nonce"]) == ("RATE_LIMITED", "n")
    run(story())


def test_an_interaction_is_acknowledged_once_and_within_three_seconds(new_fake: NewFake) -> None:
    fake = new_fake(global_limit=0, second_answer_code=40060)

    def post(path: str) -> int:
        answer = requests.post(fake.url + path, json={"type": 5}, timeout=10)
        return answer.status_code if answer.ok else answer.json()["code"]

    async def story() -> None:
        async with connected(fake) as client:
            await client.identify(intents=0)
            for delay, expected in [(0, [204, 40060, 200]), (3.1, [10062, 10062, 10015])]:
                fake.control("send", kind="interaction")
                data = (await client.hear())["d"]
                await asyncio.sleep(delay)
                callback = "/interactions/{id}/{token}/callback"
                paths = (callback, callback, "/webhooks/{application_id}/{token}")
                assert [post(path.format(**data)) for path in paths] == expected
    run(story())


def test_the_gateway_can_refuse_connections(new_fake: NewFake) -> None:
    fake = new_fake()

    async def connect() -> None:
        async with connected(fake):
            pass
    fake.control("refuse", via="127.0.0.2")
    run(connect())
    fake.control("refuse")
    with pytest.raises(aiohttp.WSServerHandshakeError):
        run(connect())
    fake.control("admit")
    run(connect())
