"""Runs `ordinary_bot.py`, and judges it by what its users see."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import requests

import judge
from fakes import PROGRAMS, BotProcess
from planes import free_port
from stage import Stage
from waiting import eventually


def printed(bot: BotProcess, word: str) -> list[str]:
    """The rest of each line that begins with this word."""
    return re.findall(rf"^{word} ?(.*)\n", bot.log.read_text(), re.MULTILINE)


class OrdinaryStage(Stage):
    def __init__(self, directory: Path, nodes: int = 1, *, shard_count: int = 1, fake: dict[str, Any] | None = None,
                 **settings: Any) -> None:
        defaults = {"guilds": 8, "heartbeat_ms": 41_250, "max_concurrency": 4, "message_prefix": "!ping "}
        super().__init__(directory, nodes, shard_count=shard_count, fake=defaults | (fake or {}), max_concurrency=4,
                         **settings)

    def add(self, **environment: str) -> BotProcess:
        """Starts a bot, and returns when it has a shard or waits as a spare."""
        bot = self.add_bot(program=PROGRAMS / "ordinary_bot.py", CLUSTER_ID=self.next_bot_name, ARGUS_HOST="127.0.0.1",
                           ARGUS_PORT=str(free_port()), **environment)
        eventually("the bot asks for a shard", lambda: re.search("Got shard|waits as a spare", bot.tail(100)), within=20)
        return bot

    def wait_ready(self, bot: BotProcess, times: int = 1) -> BotProcess:
        eventually("on_ready runs", lambda: len(printed(bot, "on_ready")) == times, within=30)
        return bot

    def hand_over(self, bot: BotProcess) -> BotProcess:
        spare = self.add(ROLLCALL_HANDOVER="1")
        assert bot.terminate(45) == 0
        return self.wait_ready(spare)

    def send_command(self, name: str = "ping", guild: int = 1, kind: str = "message") -> None:
        self.fake.control("set", json={"message_prefix": f"!{name} "})
        self.fake.control("send", kind=kind, guild=guild)
        self.fake.control("set", json={"message_prefix": "!ping "})

    @contextmanager
    def arriving_together(self, bot: BotProcess) -> Iterator[None]:
        """The events of this block are all in the bot's socket before it reads the first. Later ones are not delayed either.

        If the first one makes the bot identify, any event that is still on its way ends with the former session.
        """
        self.fake.control("set", json={"disorder_ms": 0})
        bot.pause()
        yield
        bot.resume()

    def events(self, *kinds: str, since: float = 0) -> list[judge.Event]:
        return [event for event in self.fake.events(since) if event["event"] in kinds]

    def answers(self) -> Counter[int]:
        return Counter([*(int(event["content"]) for event in self.events("reply")),
                        *(event["id"] for event in self.events("acknowledged", "acknowledged_again")),
                        *(int(number) for bot in self.bots for number in printed(bot, "reaction"))])

    def check_answers(self, since: float = 0) -> int:
        """Waits until all that users have sent so far is answered, once. Returns how much that is."""
        kinds = ("message", "thread_message", "direct_message", "interaction", "button", "reaction")
        sent = {event["id"] for event in self.events(*kinds, since=since)}

        def is_answered() -> bool:
            assert not (missing := sent - self.answers().keys()), sorted(missing)
            return True
        eventually("all is answered", is_answered, within=20, every=0.2)
        assert sent and max(self.answers().values()) == 1, self.answers().most_common(5)
        return len(sent)

    def check_one_life(self, bot: BotProcess) -> None:
        """Its set-up ran once, its loop runs once, nothing has failed, and Argus shows its shards."""
        before = len(printed(bot, "stats"))
        eventually("the loop still runs", lambda: len(printed(bot, "stats")) > before)
        rounds = [line.split()[:2] for line in printed(bot, "stats")]
        assert rounds == [[str(number), "open"] for number in range(len(rounds))]
        assert len(printed(bot, "setup_hook")) == 1 and not printed(bot, "failed") and "Traceback" not in bot.log.read_text()
        metrics = requests.get(f"http://127.0.0.1:{bot.environment['ARGUS_PORT']}/metrics", timeout=30).text
        up = sorted(map(int, re.findall(r'^discord_shard_up\{shard="(\d+)"\} 1', metrics, re.MULTILINE)))
        assert up and str(up) in printed(bot, "stats")[-1]
