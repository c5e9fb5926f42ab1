"""Waiters, timers and calls from ready handlers go through deploys, with each Python library
(docs/operating/deploying.md)."""

from __future__ import annotations

import shlex
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from library_pool import PYTHON_LIBRARIES, bot_command
from moving import Moving
from planes import free_port
from waiting import eventually, throughout

pytestmark = pytest.mark.long


class Bots(Moving):
    def __init__(self, directory: Path, library: str, count: int = 1, prefix: str = "") -> None:
        self.script = f"{prefix}\nexec {shlex.join(bot_command(library, program='waiting_bot.py'))}"
        super().__init__(directory / "bots", library, 1, count, 1, command=self.script, flags=["--finish-timeout=600"])
        self.fake.control("set", json={"acknowledge_ms": 600_000})

    def log(self, *words: str) -> list[tuple[int, str]]:
        return [(int(pid), word) for pid, word, *_ in map(str.split, self.notes.read_text().splitlines()) if word in words]

    def who(self, word: str, count: int = 1) -> list[int]:
        """Waits for so many notes, and returns the processes of all."""
        eventually(f"{word} is noted {count} times", lambda: len(self.log(word)) >= count, within=30)
        return [pid for pid, _ in self.log(word)]

    def send(self, kind: str, **query: str) -> None:
        self.fake.control("send", kind=kind, guild=1, **query)

    def write(self, text: str) -> None:
        self.fake.control("set", json={"message_prefix": text})
        self.send("message")

    def redeploy(self) -> None:
        assert "Standbys will take over" in self.command("restart", "--all", "--soak", "1s")

    def check_clicks(self) -> None:
        counts = Counter(event["event"] for event in self.fake.events())
        assert (counts["acknowledged"], counts["acknowledged_again"]) == (counts["button"] + counts["form"], 0)


def wait_ended(pid: int) -> None:
    eventually("the old process has ended", lambda: not Path(f"/proc/{pid}").exists(), within=30)


@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
def test_a_running_command_gets_what_it_waits_for_and_listeners_get_the_rest(own, tmp_path, library):
    bots = own(Bots(tmp_path, library))
    bots.wait_calm(1)
    for turn in (1, 2):
        bots.write("ask")
        old = bots.who("asking", turn)[-1]
        (hold := Path(f"{bots.notes}.hold")).touch()
        with ThreadPoolExecutor() as threads:
            deploy = threads.submit(bots.redeploy)
            bots.who("saving", turn)
            bots.write("word")
            bots.write("word")
            hold.unlink()
        deploy.result()
        new = bots.who("serving", turn + 1)[-1]
        bots.who("word", 2 * turn)
        bots.send("reaction")
        bots.who("confirming", turn)
        for kind, custom_id, word in ("button", "other", "catch-all"), ("button", "yes", "click"), ("form", "why", "form"):
            bots.send(kind, custom_id=custom_id)
            bots.who(word, turn)
        wait_ended(old)
        for word, expected in {"word": [old] * 2, "reaction": [old], "click": [old], "form": [old],
                               "listener": [new] * 2, "background": [new], "catch-all": [new]}.items():
            assert bots.who(word, turn * len(expected))[(turn - 1) * len(expected):] == expected, word
    bots.check_clicks()


@pytest.mark.parametrize("library", ["discord.py", "py-cord", "interactions.py"])
def test_a_paginator_keeps_its_process_until_it_ends(own, tmp_path, library):
    bots = own(Bots(tmp_path, library))
    bots.wait_calm(1)
    for turn in (1, 2):
        bots.write("pages")
        old = bots.who("paging", turn)[-1]
        bots.redeploy()
        throughout("the old process stays", Path(f"/proc/{old}").exists, seconds=7)
        bots.send("button", custom_id=bots.noted("paging")[-1])
        wait_ended(old)
    assert bots.who("page") == bots.who("paging")
    bots.check_clicks()


def test_a_click_during_the_switch_goes_to_the_command_and_not_to_a_persistent_view(own, tmp_path):
    bots = own(Bots(tmp_path, "discord.py"))
    bots.wait_calm(1)
    for turn in (1, 2):
        for text, word, count in ("ask", "asking", turn), ("word", "word", 2 * turn - 1), ("word", "word", 2 * turn):
            bots.write(text)
            bots.who(word, count)
        bots.send("reaction_to_bot" if turn == 2 else "reaction")
        bots.who("confirming", turn)
        (hold := Path(f"{bots.notes}.hold")).touch()
        with ThreadPoolExecutor() as threads:
            deploy = threads.submit(bots.redeploy)
            bots.who("saving", turn)
            bots.send("button")
            hold.unlink()
        deploy.result()
        assert bots.who("click", turn) == bots.who("asking")
        bots.send("form")
        wait_ended(bots.who("form", turn)[-1])
    assert not bots.noted("catch-all")
    bots.check_clicks()


def test_a_fixed_port_goes_through_a_failed_deploy_two_good_ones_and_a_stop(own, tmp_path):
    bots = own(Bots(tmp_path, "discord.py", prefix=f"export PORT={free_port()}"))
    bots.wait_calm(1)
    bots.version.write_text(f"export FAIL=1\n{bots.script}")
    bots.command("restart", "--all", code=1)
    bots.who("serving", 2)
    bots.version.write_text(bots.script)
    bots.redeploy()
    bots.redeploy()
    first, _, second, third = bots.who("serving", 4)
    bots.bots[0].terminate(120)
    expected = [(pid, word) for pid in (first, first, second, third) for word in ("serving", "served")]
    assert bots.log("serving", "served") == expected


@pytest.mark.parametrize("library", ["discord.py", "hikari", "interactions.py"])
def test_the_last_shard_tells_all_at_a_start_and_in_deploys(own, tmp_path, library):
    prefix = f'if [ "$SHARDS" = "[2]" ]; then export TELL=1; else until [ -e {tmp_path}/go ]; do sleep 0.1; done; fi'
    bots = own(Bots(tmp_path, library, 3, prefix))
    bots.who("telling")
    throughout("nobody is told", lambda: not bots.noted("told"), seconds=1)
    (tmp_path / "go").touch()
    bots.wait_calm(3)
    for count in (3, 6, 9):
        if count > 3:
            bots.redeploy()
        assert sorted(bots.who("told", count)) == sorted(bots.who("serving", count))
    assert "still runs" not in bots.bots[0].log.read_text()
