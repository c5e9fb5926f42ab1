"""Events that pass the Python gate at once get the same decisions and parts as those that go through its queue."""

import asyncio
import random
from types import SimpleNamespace

import pytest
from rollcall_adapters import delivery, gate, handlers, marks
from rollcall_adapters.delivery import Delivery

START = 1_800_000_000


def story(seed, monkeypatch):
    """Unlike the simulator's traces, it has real payloads, replays, and switches without steps."""
    dice, now, log = random.Random(seed), START, []
    for module in delivery, marks:
        monkeypatch.setattr(module, "time", SimpleNamespace(time=lambda: now, monotonic=lambda: now))

    def parse(number, data):
        log.append((number, handlers.is_muted()))
        data.clear()

    shard = (events := Delivery([0], is_standby=True)).gates[0]
    if seed % 3 == 0:
        shard.restore([{"shard": 0, "from": now * 1000, "keys": [127], "is_partial": False}], 1)
    shard.begin(0 if seed % 3 == 1 else now * 1000, now * 1000)
    for number in range(400):
        now += dice.random()
        match dice.randrange(60):
            case 0:
                shard.skip(int(now - 9) * 1000, int(now) * 1000)
            case 1:
                shard.is_replaying = True
            case 2:
                shard.on_session()
            case 3 | 4 | 5:
                events.renew(now + 20, now + 20)
            case 6:
                log.append(shard.parts(0, 1, dice.choice([1, 2]), 40, with_ages=dice.random() < 0.5))
        data = {"id": str(int((now - dice.expovariate(0.3)) * 1000) - marks.DISCORD_EPOCH << 22),
                "guild_id": str(dice.randrange(4) << 22), "embeds": [{"title": number}]}
        events.receive(0, dice.choice(["PRESENCE_UPDATE", "MESSAGE_CREATE", "MESSAGE_UPDATE"]), data, parse, (number, data))
        assert sum(len(getattr(each, "snapshot", "")) for each in shard._passed) <= gate.SNAPSHOT_BYTES_MAX
    return log


@pytest.mark.parametrize("snapshot_bytes", [1000, gate.SNAPSHOT_BYTES_MAX])
def test_both_paths_agree(monkeypatch, snapshot_bytes):
    async def stories():
        return [story(seed, monkeypatch) for seed in range(12)]

    monkeypatch.setattr(gate, "SNAPSHOT_BYTES_MAX", snapshot_bytes)
    direct = asyncio.run(stories())
    monkeypatch.setattr(gate.Gate, "passes", lambda *_: False)
    assert direct == asyncio.run(stories())
