"""A program for `exec` that reports its load on the channel. As a standby, it never becomes ready.

With `CRASH_ONCE=PATH`, the first process crashes after five reports.
"""

import itertools
import json
import os
import socket
import threading
import time

channel = socket.socket(socket.AF_UNIX)
channel.connect(os.environ["ROLLCALL_CHANNEL"])
shard = int(os.environ["SHARD_ID"])


def send(kind, **fields):
    channel.sendall(json.dumps({"type": kind, **fields}).encode() + b"\n")


def report():
    for count in itertools.count():
        if count == 5 and not os.path.exists(marker := os.environ.get("CRASH_ONCE", __file__)):
            os.mkdir(marker)
            os._exit(3)
        send("figures", shards=[{"id": shard, "guilds": 10, "latency": 0.25}], loop_delay=0.01,
             events=int(10 * time.monotonic()))
        time.sleep(1)


send("hello", gate=True, steps=True, ages=True, signs=True)
send("identify", shard=shard)
for order in map(json.loads, channel.makefile()):
    if order["type"] == "clock":
        send("clock", time=int(time.time() * 1000))
    elif order["type"] == "turn":
        send("state", shard=shard, state="connected")
        send("loading", guilds=int("ROLLCALL_STANDBY" in os.environ))
        threading.Thread(target=report, daemon=True).start()
