"""Speaks the channel of `exec` without a gateway, and notes what it gets to restore (docs/reference/channel.md)."""

import json
import math
import os
import socket

SHARDS, COUNT = [int(shard) for shard in os.environ["SHARDS"].strip("[]").split(",")], int(os.environ["SHARD_COUNT"])
channel = socket.socket(socket.AF_UNIX)
channel.connect(os.environ["ROLLCALL_CHANNEL"])


def send(kind: str, **fields: object) -> None:
    channel.sendall(json.dumps({"type": kind, **fields}).encode() + b"\n")


send("hello", gate=True, steps=os.environ["STEPS"] == "1")
send("state", state="connected")
send("loading", guilds=0)
for order in map(json.loads, channel.makefile()):
    if order["type"] == "close":
        groups = math.gcd(COUNT, order["shards"])
        for own in SHARDS:
            send("closed", shard=own, parts=[{"shard": new, "from": 1 + own, "keys": [new] * order["limit"]}
                                             for new in range(own % groups, order["shards"], groups)])
        send("saved")
    elif order["type"] == "restore":
        with open(os.environ["LOG"], "a") as log:
            log.write(json.dumps(order) + "\n")
        send("restored", shard=order["shard"])
    elif order["type"] == "finish":
        send("finished")
