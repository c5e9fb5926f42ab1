"""By default, the fake Discord takes the harsher reading of what Discord documents or users report."""

import asyncio
import json
import time
from collections import Counter

import aiohttp
import requests
import zstandard
from discord_api.delivery import Delivery
from discord_api.protocol import ALL_INTENTS
from discord_api.traffic import ALL_KINDS
from fakes import TOKEN
from gateway import connected
from test_fake_discord import run
from test_fake_limits import get
from waiting import eventually


def logged(fake, *kinds):
    return [event for event in fake.events() if event["event"] in kinds]


def test_gateway_bot_is_limited_and_its_count_lags(new_fake):
    fake = new_fake()

    async def story():
        async with connected(fake) as client:
            await client.identify()
    run(story())
    answers = [get(fake, "/gateway/bot") for _ in range(3)]
    assert [(each.status_code, each.headers["X-RateLimit-Remaining"]) for each in answers] == [
        (200, "1"), (200, "0"), (429, "0")]
    assert len(logged(fake, "limited")) == 1 and answers[0].json()["session_start_limit"]["remaining"] == 1000
    assert fake.control("set", json={"gateway_bot_limit": 0, "count_lag_ms": 200})["remaining"] == 999
    eventually("the count falls", lambda: get(fake, "/gateway/bot").json()["session_start_limit"]["remaining"] == 999)


def test_own_messages_reach_every_session_and_replies_only_one(new_fake):
    fake = new_fake(identify_window_ms=0)

    def post(files=None, **body):
        sent = {"files": files, "data": {"payload_json": json.dumps(body)}} if files else {"json": body}
        return requests.post(f"{fake.url}/channels/1/messages", **sent, headers={"Authorization": f"Bot {TOKEN}"},
                             timeout=5).json()

    async def story():
        async with connected(fake) as one, connected(fake) as two:
            await asyncio.gather(one.identify(), two.identify())
            await one.socket.send_json({"op": 31, "d": {"guild_ids": ["0"]}})
            await one.socket.send_json({"op": 43, "d": {"guild_id": "0", "fields": ["status"]}})
            assert [(await one.hear())["t"] for _ in range(2)] == ["SOUNDBOARD_SOUNDS", "CHANNEL_INFO"]
            first = post(content="a", nonce="n")
            assert first["nonce"] == "n" and post(content="b", nonce="n", enforce_nonce=True) == first
            assert post(content="c", nonce="n" * 26)["code"] == 50035
            second = post(content="d", nonce="n", files={"files[0]": b"file"})
            assert second["nonce"] == "n"
            for client in (one, two):
                assert [(await client.hear())["d"] for _ in range(2)] == [first, second]
    run(story())
    assert [each["content"] for each in logged(fake, "reply", "message")] == ["a", "d"]


def test_a_second_answer_gets_either_error(new_fake):
    fake = new_fake()
    fake.control("send", kind="interaction")
    _, *others = (requests.post(f"{fake.url}/interactions/1/token-1/callback", timeout=5) for _ in range(40))
    assert {(each.status_code, each.json()["code"]) for each in others} == {(400, 40060), (404, 10062)}


def test_a_fifth_of_the_events_is_late_but_no_interaction():
    delivery, now = Delivery(None, skew=0), time.monotonic()
    delays = [delivery.delay(number % 7, "MESSAGE_CREATE", now + number / 3, 2) for number in range(5000)]
    assert 1.5 < max(delays) <= 2 and 0.15 < sum(map(bool, delays)) / len(delays) < 0.25
    assert not any(delivery.delay(guild, "INTERACTION_CREATE", now, 2) for guild in range(100))


def test_sessions_differ_in_order_but_each_guild_arrives_first_and_keeps_its_order(new_fake):
    fake = new_fake(guilds=20, identify_window_ms=0, disorder_ms=300)

    async def numbers(client, count):
        last, found = {}, []
        while len(found) < count:
            event = await client.hear()
            if event["t"] == "GUILD_CREATE":
                last[event["d"]["id"]] = 0
            else:
                found.append(int(event["d"]["content"]))
                assert last[event["d"]["guild_id"]] < found[-1]
                last[event["d"]["guild_id"]] = found[-1]
        return found

    async def story():
        async with connected(fake) as one, connected(fake) as two:
            await asyncio.gather(one.identify(0, 1), two.identify(0, 1))
            fake.control("talk", rate=300)
            eventually("users have written", lambda: len(logged(fake, "message")) > 400)
            fake.control("talk", rate=0)
            sent = [each["id"] for each in logged(fake, "message")]
            first, second = await numbers(one, len(sent)), await numbers(two, len(sent))
            assert sorted(first) == sorted(second) == sent and sent != first != second
    run(story())
    assert 0 < max(each["delay"] for each in logged(fake, "message")[200:]) <= 0.3


def test_every_guild_gets_every_kind(new_fake):
    kinds = len(ALL_KINDS)
    fake = new_fake(guilds=kinds, disorder_ms=0, guild_interval_ms=0)

    async def story():
        async with connected(fake) as client:
            await client.identify(0, 1, intents=ALL_INTENTS)
            fake.control("talk", rate=500, kind="all")
            names = Counter([(await client.hear())["t"] for _ in range(kinds * (kinds + 1))])
            assert list(names.values()) == [kinds] * (kinds + 1)
    run(story())
    assert len({(each["event"], each["guild"]) for each in logged(fake, *ALL_KINDS)}) == kinds * kinds


def test_a_session_ends_with_4009_and_pings_can_close_a_connection(new_fake):
    fake = new_fake(logs_pings=1)

    async def story():
        async with connected(fake) as client:
            session = (await client.identify())["d"]["session_id"]
            await asyncio.gather(asyncio.to_thread(fake.control, "close", shard=0, code=4009), client.closed_with())
        async with connected(fake) as client:
            assert (await client.resume(session))["op"] == 9
            for _ in range(120):
                await client.socket.ping()
            assert await client.closed_with() == 4008
        fake.control("set", json={"closes_on_ping": 4002})
        async with connected(fake) as client:
            await client.socket.ping()
            assert await client.closed_with() == 4002
    run(story())
    assert len(logged(fake, "ping")) == 121


def test_zstd_is_one_stream(new_fake):
    fake, stream = new_fake(), zstandard.ZstdDecompressor().decompressobj()

    async def story():
        async with aiohttp.ClientSession() as http:
            async with http.ws_connect(f"{fake.url}/gateway-socket?compress=zstd-stream") as socket:
                await socket.send_json({"op": 1, "d": None})
                assert [json.loads(stream.decompress(await socket.receive_bytes()))["op"] for _ in range(2)] == [10, 11]
    run(story())
