"""Runs a probe in virtual time. test_ping_rules.py describes the story that it reads and the log that it prints."""

import asyncio
import json
import sys
from collections import defaultdict
from types import SimpleNamespace

from aiohttp import WSMsgType
from rollcall_adapters import ping_backoff, send_limit
from rollcall_adapters.gateway import GatedSocket
from rollcall_adapters.probe import Probe

story, log, now = json.loads(sys.argv[1]), defaultdict(list), 0


class Socket(asyncio.Queue):
    def arrive(self, kind):
        if now < story["silent_from"]:
            self.put_nowait(SimpleNamespace(type=WSMsgType[kind]))

    async def receive(self, _):
        return await self.get()

    async def ping(self):
        log["ping"].append(now)
        self.arrive("CLOSED" if any(begin <= now < end for begin, end in story["closing"]) else "PONG")

    async def send_str(self, payload):
        log["heartbeat" if payload == "heartbeat" else "command"].append(now)
        self.arrive("TEXT")


async def connect():
    global socket
    backoff, shard = ping_backoff.PingBackoff(), SimpleNamespace(on_closed=lambda *_: None)
    while True:
        plain, limit = Socket(), send_limit.SendLimit()
        socket = GatedSocket(plain, shard, limit, Probe(plain, limit, backoff, lambda: log["silent"].append(now)))
        socket.probe.start()
        while (await socket.probe.receive(None)).type.name != "CLOSED":
            pass
        log["close"].append(now)
        socket.probe.stop()
        await asyncio.sleep(1)


async def main():
    tasks = [asyncio.create_task(connect())]
    for second in range(1, story["seconds"]):
        await asyncio.sleep(1)
        tasks += [asyncio.create_task(socket.write("command")) for _ in range(story["bursts"].get(str(second), 0))]
        if second in story["heartbeats"]:
            await socket.write("heartbeat", is_urgent=True)
        if story["has_events"]:
            socket.arrive("TEXT")
    print(json.dumps(log))
    for task in tasks:
        task.cancel()
    await asyncio.wait(tasks)


def skip(seconds):
    global now
    now += seconds
    return []


loop = asyncio.new_event_loop()
loop._selector.select = skip
loop.time = ping_backoff.monotonic = send_limit.monotonic = lambda: now
loop.run_until_complete(main())
