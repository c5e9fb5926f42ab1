"""The rows of bench_outages.py about restarts, evacuations and the history (docs/reference/actions.md,
docs/reference/history.md)."""

from __future__ import annotations

import json
import time
from datetime import datetime
from typing import Any

import shards
from outage_faults import DiscordWebhook, row, twice, wait_moved
from drill import Drill

HANDOVER = {"ROLLCALL_HANDOVER": "1"}
TOLERANCE_SECONDS = 10


def start_with_webhook(drill: Drill, shard_count: int, spares: int) -> DiscordWebhook:
    hook = DiscordWebhook()
    drill.bot_environment = HANDOVER
    drill.start(shard_count, spares=spares, concurrency=16, discord_webhook_url_file=hook.url_file(drill))
    return hook


@row(dark_max=5, is_lossless=True)
def rolling_restart(drill: Drill) -> str:
    """restart --all of ten bots with handover, and a spare"""
    hook = start_with_webhook(drill, 10, spares=1)
    seconds = []
    for attempt in twice(drill):
        since = time.monotonic()
        code, said = drill.operate(drill.node, "restart", "--all")
        assert code == 0, said
        seconds.append(f"{time.monotonic() - since:.0f} s")
        assert {drill.starts(bot) for bot in drill.bots} == {attempt + 2}, "not each process has restarted once"
    assert not hook.messages, f"an alarm: {hook.messages[0]}"
    assert drill.identifies() == 0, "a bot identified"
    return "took " + ", ".join(seconds)


@row(dark_max=5, is_lossless=True)
def evacuation(drill: Drill) -> str:
    """drain --evacuate of a host with ten bots with handover, which is then switched off"""
    hook = DiscordWebhook()
    drill.bot_environment, drill.restarts_bots = HANDOVER, False
    drill.start(10, spares=0, concurrency=16, at=0, discord_webhook_url_file=hook.url_file(drill))
    drill.add_bots(10, at=1)
    seconds = []
    for attempt in twice(drill):
        node, bots, since = drill.mesh.nodes[attempt], drill.bots[attempt * 10:attempt * 10 + 10], time.monotonic()
        code, said = drill.operate(node, "drain", "--evacuate")
        assert code == 0, said
        seconds.append(f"{time.monotonic() - since:.0f} s")
        node.kill()
        for bot in bots:
            bot.kill()
        drill.run_for(80)  # A warning is sent after a minute.
        node.start()
        for bot in bots:
            bot.start()
    assert not hook.messages, f"an alarm: {hook.messages[0]}"
    assert drill.identifies() == 0, "a bot identified"
    return "took " + ", ".join(seconds)


@row(dark_max=None)
def broken_restart(drill: Drill) -> str:
    """restart --all of ten bots into a version that crashes on its first message"""
    start_with_webhook(drill, 10, spares=1)
    drill.talk()
    for bot in drill.bots:
        drill.set_fault(bot, "broken")
    code, said = drill.operate(drill.node, "restart", "--all")
    assert code == 1 and "Stopped after 0 of 10 shards" in said, said
    assert {guild for guild, _, _ in drill.replies.outages(time.monotonic())} == {0}, "a further shard was hit"
    return said.splitlines()[-1].removeprefix("member-agent: ")


def told_outages(drill: Drill) -> list[dict[str, Any]]:
    """The outages of `events`, with `begin` and `until` on the clock of the fake's log. All nodes must tell the same."""
    answers = [[event for event in map(json.loads, shards.operate(node, "events", "--json").stdout.splitlines())
                if event["kind"] == "outage"] for node in drill.mesh.nodes]
    assert all(answer == answers[0] for answer in answers), "the nodes tell different outages"
    offset = time.time() - time.monotonic()
    for event in answers[0]:
        event["begin"] = datetime.fromisoformat(event["at"]).timestamp() - offset
        event["until"] = event["begin"] + event["seconds"]
    return [event for event in answers[0] if event["begin"] > drill.began_at + 5]


@row(dark_max=None)
def night(drill: Drill) -> str:
    """the coordinator's host and another die, a bot crash-loops, the pool doubles, all nodes restart; then `events`"""
    drill.start(4, spares=4, nodes=4, guilds=8, bootstrap_expect=3)
    drill.restarts_bots = False
    drill.talk()
    drill.run_for(10)
    for is_coordinator in (True, False):
        homes = {shard: drill.mesh.nodes[drill.bots.index(drill.holder(shard)) % 4] for shard in range(4)}
        victims = [node for node in homes.values() if (node.name == drill.pool()["coordinator"]) == is_coordinator]
        node = (victims or list(homes.values()))[0]
        bots = drill.bots[drill.mesh.nodes.index(node)::4]
        node.kill()
        for bot in bots:
            bot.kill()
        wait_moved(drill, next(shard for shard, home in homes.items() if home is node))
        drill.wait_replies()
        node.start()
        for bot in bots:
            bot.start()
        drill.run_for(20)
    drill.restarts_bots = True
    for bot in drill.bots:
        drill.set_fault(bot, "crash 1")
    drill.wait("the crash loop is named", lambda: drill.names("", "crash loop"), 180)
    for bot in drill.bots:
        drill.set_fault(bot, "")
    drill.wait_replies()
    drill.run_for(20)
    drill.resize(8)
    drill.wait_replies()
    drill.run_for(10)
    for node in drill.mesh.nodes:
        node.terminate()
    drill.mesh.launch()
    drill.run_for(15)

    told, errors = told_outages(drill), []
    real = drill.replies.outages(time.monotonic())
    for guild, begin, until in real:
        # Before the resize, the guild was on a shard of four.
        parts = [event for event in told if event["shard_id"] in (guild, guild % 4)
                 and event["begin"] < until + 1 and event["until"] > begin - 1]
        assert parts, f"an outage of {until - begin:.0f} s in guild {guild} is not told"
        errors.append(max(min(abs(event["begin"] - begin) for event in parts),
                          min(abs(event["until"] - until) for event in parts)))
    for event in told:
        assert event["seconds"] < TOLERANCE_SECONDS or any(
            guild % 4 == event["shard_id"] % 4 and begin < event["until"] and until > event["begin"]
            for guild, begin, until in real), f"it did not happen: {event['text']}"
    causes = {event["cause"] for event in told}
    assert {"node down", "crash loop", "resize"} <= causes, f"the causes are {sorted(causes)}"
    assert max(errors) <= TOLERANCE_SECONDS, f"a time is off by {max(errors):.1f} s"
    return f"{len(real)} outages of guilds, each told within {max(errors):.1f} s"
