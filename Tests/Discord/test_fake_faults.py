"""The fake Discord goes silent, changes the bot's guilds, and loses its resume addresses."""

import asyncio
import time

import aiohttp
import pytest
import requests
from fakes import TOKEN
from gateway import Client, connected
from waiting import eventually


def run(story):
    asyncio.run(asyncio.wait_for(story, 20))


async def stays_pending(work):
    task = asyncio.ensure_future(work)
    done, _ = await asyncio.wait([task], timeout=0.3)
    assert not done
    return task


def test_the_heartbeat_is_slow_and_pings_can_be_free(new_fake):
    fake = new_fake(pings_count=0)

    async def story():
        async with aiohttp.ClientSession() as http, http.ws_connect(f"{fake.url}/gateway-socket", autoping=False) as socket:
            assert (await socket.receive_json())["d"] == {"heartbeat_interval": 41_250}
            for _ in range(130):
                await socket.ping()
                assert (await socket.receive()).type is aiohttp.WSMsgType.PONG
            fake.control("set", json={"answers_pings": 0})
            await socket.ping()
            await socket.send_json({"op": 1, "d": None})
            assert (await socket.receive_json())["op"] == 11
    run(story())


def test_nothing_passes_either_way_until_the_silence_ends(new_fake):
    fake = new_fake(max_concurrency=2)

    async def story():
        async with connected(fake) as one, connected(fake) as two, aiohttp.ClientSession() as http:
            await one.identify(0)
            fake.control("silence", via="127.0.0.2")
            fake.control("say", shard=0)
            assert (await one.hear())["s"] == 2
            fake.control("silence")
            fake.control("say", shard=0, times=2)
            since = time.monotonic()
            event, ready, handshake = await asyncio.gather(
                *map(stays_pending, [one.hear(), two.identify(1), http.ws_connect(f"{fake.url}/gateway-socket")]))
            assert fake.events(since) == []
            fake.control("unsilence")
            assert [(await event)["s"], (await one.hear())["s"], (await ready)["t"]] == [3, 4, "READY"]
            assert (await Client(await handshake).hear())["op"] == 10
    run(story())


def test_a_silent_shard_can_resume_on_a_new_connection(new_fake):
    fake = new_fake(max_concurrency=2)

    async def story():
        async with connected(fake) as one, connected(fake) as two:
            session = (await one.identify(0))["d"]["session_id"]
            await two.identify(1)
            fake.control("silence", shard=0)
            for shard in (0, 1):
                fake.control("say", shard=shard)
            assert (await two.hear())["t"] == "FAKE"
            async with connected(fake) as new:
                assert [(await new.resume(session))["t"], (await new.hear())["t"]] == ["FAKE", "RESUMED"]
            event = await stays_pending(one.hear())
            fake.control("unsilence")
            await event
    run(story())


def test_a_silent_connection_times_out_without_the_bot_noticing(new_fake):
    fake = new_fake(heartbeat_ms=500)

    async def story():
        async with connected(fake) as client:
            await client.identify()
            fake.control("silence")
            eventually("Discord has given the connection up", lambda: not fake.live())
            code = await stays_pending(client.closed_with())
            fake.control("unsilence")
            assert await code == 4009
    run(story())
    assert [event["code"] for event in fake.events() if event["event"] == "close"] == [4009]


def test_guilds_join_and_leave(new_fake):
    fake = new_fake(guilds=1, identify_window_ms=0)

    def get(path):
        return requests.get(fake.url + path, headers={"Authorization": f"Bot {TOKEN}"}, timeout=5)

    async def hear(client):
        event = await client.hear()
        return event["t"], int(event["d"]["id"]) >> 22, event["d"].get("unavailable")

    async def story():
        async with connected(fake) as client, connected(fake) as later:
            await client.identify(0)
            assert await hear(client) == ("GUILD_CREATE", 0, False)
            fake.control("join")  # Guild 1 is on the other shard.
            fake.control("join")
            assert await hear(client) == ("GUILD_CREATE", 2, None)
            fake.control("leave", guild=0)
            assert await hear(client) == ("GUILD_DELETE", 0, None)
            assert [int(guild["id"]) >> 22 for guild in (await later.identify(0))["d"]["guilds"]] == [2]
            assert [int(guild["id"]) >> 22 for guild in get("/users/@me/guilds").json()] == [1, 2]
            assert get("/guilds/0").status_code == 404
            fake.control("send", kind="message", guild=0)
            fake.control("join", guild=0)
            assert await hear(client) == ("GUILD_CREATE", 0, None)
    run(story())


def test_a_session_with_a_dead_resume_address_resumes_at_the_main_one(new_fake):
    fake = new_fake(max_concurrency=2)

    async def story():
        async with connected(fake) as one, connected(fake) as two, aiohttp.ClientSession() as http:
            old = (await one.identify(0))["d"]
            await one.socket.close(code=4000)
            fake.control("kill_resume_addresses")
            with pytest.raises(aiohttp.WSServerHandshakeError, match="503"):
                await http.ws_connect(old["resume_gateway_url"])
            async with connected(fake) as client:
                assert (await client.resume(old["session_id"]))["t"] == "RESUMED"
            async with http.ws_connect((await two.identify(1))["d"]["resume_gateway_url"]) as socket:
                assert (await socket.receive_json())["op"] == 10
    run(story())
