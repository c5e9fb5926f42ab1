"""The rows of bench_outages.py, longest first. To add one, write a function with `@row`.

A failed assertion is a missed goal. A returned text is shown beside the result.
"""

from __future__ import annotations

import contextlib
import json
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import shards
from drill import Drill

Fault = Callable[[Drill], str | None]


@dataclass(frozen=True)
class Row:
    run: Fault
    dark_max: float | None
    """None if no spare can help, so the outage lasts as long as the fault."""
    wrong_max: float
    is_lossless: bool
    may_overlap: bool


ROWS: dict[str, Row] = {}


def row(*, dark_max: float | None = 45, wrong_max: float = 15, is_lossless: bool = False,
        may_overlap: bool = False) -> Callable[[Fault], Fault]:
    def register(run: Fault) -> Fault:
        ROWS[run.__name__.replace("_", "-")] = Row(run, dark_max, wrong_max, is_lossless, may_overlap)
        return run
    return register


def twice(drill: Drill, *, says_up: bool = True) -> Iterator[int]:
    """Two rounds of a fault. The bot must be healthy before and after each."""
    drill.talk()
    for attempt in range(3):
        drill.wait_replies(within=240)
        drill.wait("the nodes say that the bot is up", lambda: not says_up or drill.is_up(), 60)
        if attempt < 2:
            drill.run_for(8)
            yield attempt


def wait_moved(drill: Drill, shard: int) -> None:
    former = drill.holder(shard)
    drill.wait("a spare runs the shard", lambda: drill.holder(shard) is not former, 150)


class DiscordWebhook:
    """Keeps the messages that it gets. With another `status` than 200 it refuses them."""

    def __init__(self, status: int = 200) -> None:
        self.messages: list[str] = []
        messages = self.messages

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["content"])
                self.log_message("%s", messages[-1])
                body = b"{}" if status == 200 else b'{"message": "Unknown Webhook", "code": 10015}'
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def url_file(self, drill: Drill) -> str:
        path = drill.directory / "webhook-url"
        path.write_text(f"http://127.0.0.1:{self._server.server_port}/")
        return str(path)

    def outage_seconds(self) -> int:
        """The longest duration in an all-clear about a shard."""
        text = "\n".join(self.messages)
        ages = re.findall(r"Over after ([^:]*): .*[Ss]hard", text) + re.findall(r"The outage was over after (.*)", text)
        return max((sum(int(count) * (60 if unit == "m" else 1) for count, unit in re.findall(r"(\d+) ([ms])", age))
                    for age in ages), default=0)


@row(dark_max=20)
def stepwise_resize(drill: Drill) -> None:
    """8 to 16 to 32 shards, with one identify every 5 s"""
    drill.start(8, spares=24, guilds=32)
    for attempt in twice(drill):
        drill.resize(16 << attempt)


@row(dark_max=None, is_lossless=True, may_overlap=True)
def live_resize(drill: Drill) -> None:
    """2 to 4 to 8 to 16 shards with --live"""
    drill.start(2, spares=14, guilds=16)
    drill.talk()
    for count in (4, 8, 16):
        drill.resize(count, "--live")
    drill.wait_pool(16)


@row(dark_max=None, is_lossless=True)
def grow_and_shrink(drill: Drill) -> None:
    """the nodes go 1, 3, 5, 3, 2, 1; the last but one is also drained and stopped for 75 s"""
    drill.start(2, spares=0, nodes=1)
    drill.talk()
    others = [drill.mesh.add(start=False, settings={"bootstrap_expect": 0}) for _ in range(4)]

    def wait_voters(count: int) -> None:
        drill.wait(f"there are {count} voters", lambda: len(drill.node.status()["voters"]) == count)

    for _ in twice(drill):
        for node, voters in zip(others, (1, 3, 3, 5), strict=True):
            node.start()
            wait_voters(voters)
        for node, voters in zip(others, (3, 3, 1, 1), strict=True):
            shards.drain(node)
            if node is others[-1]:
                node.terminate()
                drill.run_for(75)
                node.start()
                drill.run_for(5)
            assert shards.operate(node, "leave").returncode == 0, "leave was refused"
            drill.run_for(5)
            assert shards.operate(drill.node, "forget", node.name).returncode == 0, "the node has not left"
            wait_voters(voters)
        drill.run_for(75)


@row(dark_max=None, is_lossless=True)
def slow_disks(drill: Drill) -> None:
    """each fsync of all voters takes 2 s, for 150 s"""
    drill.start(2, spares=0)
    for _ in twice(drill):
        with contextlib.ExitStack() as tracers:
            for node in drill.mesh.nodes:
                assert node.process is not None
                tracer = tracers.enter_context(subprocess.Popen(
                    ["strace", "-qq", "-f", "-o", "/dev/null", "-p", str(node.process.pid), "-e", "trace=fsync,fdatasync",
                     "-e", "inject=fsync,fdatasync:delay_enter=2s"]))
                tracers.callback(tracer.terminate)
            drill.run_for(150)
            assert drill.names("disk"), "the disk is not named"
        drill.run_for(35)


@row(dark_max=None)
def stalled_resize(drill: Drill) -> None:
    """Discord refuses the new number of shards (4010)"""
    drill.start(4, spares=4, guilds=8)
    drill.talk()
    drill.fake.control("set", json={"shard_multiple": 3})
    assert shards.resize(drill.node, 8).returncode == 0, "the resize was refused"
    drill.wait("the cause is named", lambda: drill.names("4010"))
    drill.wait("the resize is a problem", lambda: drill.names("", "resize"), 330)
    drill.run_for(30)
    assert len(drill.live_shards()) >= 3, "more than one group was stopped"


@row(dark_max=None)
def crash_loop(drill: Drill) -> None:
    """one bot crashes after each READY, for four minutes"""
    drill.start(spares=0)
    drill.talk()
    drill.set_fault(drill.holder(1), "crash")
    drill.run_for(240)
    assert drill.names("", "crash loop"), "the crash loop is not named"
    # 5 without back-off, then pauses of 10 s that grow by a fifth: 10 of them take 260 s.
    assert drill.identifies() <= 15, "no back-off"
    drill.fake.control("op9", shard=2)
    drill.wait("a healthy shard may identify", lambda: (2, 4) in drill.live_shards(), 20)


@row(dark_max=85)  # Nobody can confirm that the bot has stopped, so its lease must expire first, which takes 71 s.
def host_crash(drill: Drill) -> str:
    """a node and its bot are killed"""
    hook = DiscordWebhook()
    drill.start(2, spares=1, discord_webhook_url_file=hook.url_file(drill))
    drill.restarts_bots = False
    notes = []
    for _ in twice(drill):
        bot = drill.holder(1)
        node = drill.mesh.nodes[drill.bots.index(bot)]
        hook.messages.clear()
        node.kill()
        bot.kill()
        killed_at = time.monotonic()
        wait_moved(drill, 1)
        seconds = time.monotonic() - killed_at
        drill.wait("the webhook gets the all-clear", hook.outage_seconds, 60)
        drill.run_for(10)
        notes.append(f"{hook.outage_seconds()} s for {seconds:.0f} s")
        assert seconds - 10 <= hook.outage_seconds() <= seconds + 15, f"the webhook says {notes[-1]}"
        node.start()
        bot.start()
    return "the webhook says " + ", ".join(notes)


@row(dark_max=None)
def discord_outage(drill: Drill) -> None:
    """the gateway refuses all bots for 45 s"""
    drill.start()
    for _ in twice(drill):
        moves = sum(bot.tail(100_000).count("is lost") for bot in drill.bots)
        drill.fake.control("refuse")
        drill.run_for(45)
        assert drill.names("Discord"), "the cause is not named"
        assert sum(bot.tail(100_000).count("is lost") for bot in drill.bots) == moves, "a shard was moved"
        drill.fake.control("admit")
    assert drill.identifies() <= 8, "more than one identify a shard and outage"


@row(dark_max=None)
def fatal_code(drill: Drill) -> None:
    """every connection and identify is closed with 4011 for 45 s"""
    hook = DiscordWebhook()
    drill.start(2, spares=1, discord_webhook_url_file=hook.url_file(drill))
    for _ in twice(drill):
        hook.messages.clear()
        drill.fake.control("set", json={"required_shards": 3})
        for shard in range(2):
            drill.fake.control("close", shard=shard, code=4011)
        drill.run_for(45)
        assert drill.names("4011"), "the code is not named"
        drill.wait("the webhook names the code", lambda: "4011" in "".join(hook.messages))
        drill.fake.control("set", json={"required_shards": 1})
        # An alarm that is still open would rightly not be repeated in the next round.
        drill.wait("the webhook gets the all-clear", hook.outage_seconds, 240)


@row(dark_max=None)
def token_reset(drill: Drill) -> None:
    """the bot token is reset, and the bots get the new one after 30 s"""
    drill.start(2, spares=1, with_token=True)
    for attempt in twice(drill):
        drill.fake.control("reset_token", token=f"token-{attempt}")
        drill.run_for(30)
        assert drill.names("token"), "the token is not named"
        for bot in drill.bots:
            bot.environment["DISCORD_TOKEN"] = f"token-{attempt}"


def refuse_one(drill: Drill, kind: str) -> None:
    # Both spares wait at one node. So at the second fault, the bot that is still refused is the only one on another host.
    drill.start(kind=kind, spares=0)
    first = drill.bots.index(drill.holder(1))
    drill.add_bots(2, at=first + 1, named=kind == "package")
    drill.run_for(5)
    for _ in twice(drill):
        drill.refuse(drill.holder(1))
        wait_moved(drill, 1)


def hang_one(drill: Drill, kind: str) -> None:
    drill.start(kind=kind)
    for _ in twice(drill):
        bot = drill.holder(1)
        drill.set_fault(bot, "hang")
        wait_moved(drill, 1)
        drill.set_fault(bot, "")


@row()
def refused(drill: Drill) -> None:
    """the gateway refuses one bot, then also the spare that replaced it"""
    refuse_one(drill, "package")


@row()
def hung(drill: Drill) -> None:
    """one bot blocks its event loop"""
    hang_one(drill, "package")


@row()
def exec_refused(drill: Drill) -> None:
    """like refused, under exec"""
    refuse_one(drill, "exec")


@row()
def exec_hung(drill: Drill) -> None:
    """like hung, under exec"""
    hang_one(drill, "exec")


def refuse_the_only_bot(drill: Drill, kind: str) -> None:
    drill.start(1, spares=0, kind=kind, nodes=1)
    for _ in twice(drill, says_up=kind != "plain"):
        drill.fake.control("refuse")
        drill.run_for(35)
        drill.fake.control("admit")


@row(dark_max=None, wrong_max=30)  # Argus sends a snapshot only every 15 s.
def argus(drill: Drill) -> None:
    """a bot that reports only through Argus is refused for 35 s"""
    refuse_the_only_bot(drill, "argus")


@row(dark_max=None, wrong_max=0)
def plain(drill: Drill) -> None:
    """a bot that does not report is refused for 35 s"""
    refuse_the_only_bot(drill, "plain")
    assert drill.pool()["states"]["held"] == 1, "the shard is not shown as held"


@row(dark_max=None)
def stale_token(drill: Drill) -> None:
    """the identifies are used up, and the nodes' token is stale when the day ends"""
    drill.fake.control("set", json={"remaining": 21, "reset_after_ms": 60_000})  # Rollcall keeps a reserve of 20.
    drill.start(1, spares=0, with_token=True)
    drill.talk()
    drill.bots[0].environment["DISCORD_TOKEN"] = "new"
    drill.fake.control("reset_token", token="new")
    drill.run_for(2)
    # A minute each at most: the rest of the day, the refill's margin, the mesh's clock in whole minutes, and Retry-After.
    drill.wait_replies(within=4 * 60 + 10)
    assert any(event["event"] == "new_day" for event in drill.events), "the reserve was spent"
    drill.wait("the token is named", lambda: drill.names("", "bot token"))


@row()
def no_token(drill: Drill) -> None:
    """the nodes have no bot token, and Discord ends all sessions"""
    drill.start(spares=0)
    for _ in twice(drill):
        for shard in (0, 3, 2, 1):
            drill.fake.control("op9", shard=shard)
        drill.run_for(1)
        drill.wait_pool(4)
        order = [event["shard"] for event in drill.events if event["event"] == "ready"][-3:]
        assert order == sorted(order), f"the waiting shards identified in the order {order}"
    drill.wait("12 identifies are counted", lambda: (drill.pool()["identify"]["left"] or 1000) <= 988, 15)


@row(dark_max=None, is_lossless=True)
def zero_reset_after(drill: Drill) -> str:
    """Discord says reset_after: 0"""
    drill.fake.control("set", json={"zero_reset_after": 1})
    drill.start(1, spares=0, nodes=1, with_token=True)
    drill.talk()
    drill.run_for(60)
    polls = sum(event["event"] == "gateway_bot" and event["at"] > drill.began_at for event in drill.events)
    assert polls <= 2, f"{polls} polls in a minute"
    return f"polls in a minute: {polls}"


@row(dark_max=None, is_lossless=True)
def too_few_shards(drill: Drill) -> None:
    """four shards of 1,500 guilds are to become two"""
    drill.start(spares=0, guilds=6000)
    drill.wait("the guilds are known", lambda: sum(s["guild_count"] or 0 for s in shards.board(drill.node).values()) == 6000)
    drill.talk()
    for _ in range(2):
        assert shards.resize(drill.node, 2).returncode != 0, "the resize was accepted"
        drill.run_for(10)


@row(dark_max=None)
def broken_webhook(drill: Drill) -> None:
    """the webhook answers 404 during an outage"""
    drill.start(1, spares=0, nodes=1, discord_webhook_url_file=DiscordWebhook(404).url_file(drill))
    drill.talk()
    drill.fake.control("refuse")
    drill.wait("a problem has Discord's explanation", lambda: drill.names("Unknown Webhook"))
