"""A discord.js bot keeps the habits from its former manager. habits_bot.js has those that these tests name."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from library_pool import bot_command
from moving import Moving
from test_js_deploys import seen
from waiting import eventually

pytestmark = pytest.mark.long
Start = Callable[..., Moving]


def version(habit: str) -> str:
    return f"HABIT={habit} exec {' '.join(bot_command('discord.js', program='habits_bot.js'))}"


@pytest.fixture
def start(own: Any, tmp_path: Path) -> Start:
    return lambda habit, count=1, shards_each=1: own(
        Moving(tmp_path / "bots", "discord.js", 1, count, shards_each, command=version(habit)))


def deploy(bots: Moving) -> None:
    assert "Standbys will take over" in bots.command("restart", "--all")


def authors(bots: Moving, note: str) -> list[str]:
    return [pid for pid, _, text in (line.partition(" ") for line in bots.notes.read_text().splitlines()) if text == note]


def wait_note(bots: Moving, pid: str, note: str) -> None:
    eventually(f"{pid} notes {note}", lambda: pid in authors(bots, note), within=60)


def check_told(bots: Moving, note: str) -> None:
    eventually(f"each is {note} once", lambda: sorted(authors(bots, note)) == sorted(authors(bots, "started")), within=30)


def test_collectors_get_their_events_and_listeners_run_once(start: Start) -> None:
    bots = start("collects")
    bots.wait_calm(1)
    for is_held in (False, True):
        old = authors(bots, "started")[-1]
        bots.fake.control("send", kind="interaction", guild=1)
        wait_note(bots, old, "awaits button")
        with ThreadPoolExecutor() as threads:
            deploying = threads.submit(deploy, bots)
            wait_note(bots, old, "saving")
            if not is_held:
                deploying.result()
            for custom_id in ("persistent", "yes"):
                bots.fake.control("send", kind="button", guild=1, custom_id=custom_id)
            deploying.result()
        for kind in ("form", "reaction_to_bot", "message"):
            wait_note(bots, old, f"awaits {kind}")
            bots.fake.control("send", kind=kind, guild=1)
        wait_note(bots, old, "awaits nothing")
        time.sleep(4)  # Only the paginator keeps the old process now.
        bots.fake.control("send", kind="button", guild=1, custom_id=f"next-{old}")
        wait_note(bots, old, "paged")
        eventually("it has finished", lambda pid=old: not Path(f"/proc/{pid}").exists())
    asked = sorted(number for kind in ("interaction", "button", "form") for number in seen(bots, kind))
    assert (seen(bots, "acknowledged"), seen(bots, "acknowledged_again")) == (asked, [])
    assert bots.noted("expired") == ["persistent"] * 2
    assert len(bots.noted("listener")) == len(asked) + 2
    assert (authors(bots, "loop"), authors(bots, "endless")) == (authors(bots, "started")[1:], [])


def test_a_timer_runs_in_one_process_and_again_after_a_failed_deploy(start: Start) -> None:
    bots = start("hasTimer")
    bots.wait_calm(1)
    bots.version.write_text(f"FAILS=1 {version('hasTimer')}")
    bots.command("restart", "--all", code=1)
    bots.version.write_text(version("hasTimer"))
    deploy(bots)
    deploy(bots)
    first, *_, second, third = authors(bots, "started")
    wait_note(bots, third, "timer start")
    bots.bots[0].terminate(within=60)
    assert bots.noted("timer") == ["start", "end", "saved"] * 3 + ["start", "end"]
    assert authors(bots, "timer start") == [first, first, second, third]
    assert "whileActive" not in bots.bots[0].log.read_text()


def test_the_last_shard_tells_all_at_the_start_and_in_deploys(start: Start) -> None:
    bots = start("tellsAll", 3)
    bots.wait_calm(3)
    for is_deploy in (False, True, True):
        if is_deploy:
            deploy(bots)
        check_told(bots, "told")
        check_told(bots, "called")
    assert "A ready handler has not ended" not in bots.bots[0].log.read_text()


def test_a_hybrid_bot_changes_only_its_import(start: Start) -> None:
    bots = start("isHybrid", 5, 2)
    bots.wait_calm(5)
    deploy(bots)
    deploy(bots)
    eventually("all have asked", lambda: len(bots.noted("cluster")) == 9, within=30)
    assert sorted(map(json.loads, bots.noted("cluster"))) == [
        [number // 3, 3, [0, 1, 2], [2], [0, 1], [1], [2], [16, 16, 8], [2]] for number in range(9)]
    assert len(authors(bots, "started")) == 9


def test_old_variables_are_ignored_with_a_warning(start: Start) -> None:
    bots = start("hasOldVariables")
    bots.wait_calm(1)
    assert bots.noted("guilds") == ["8"]
    assert bots.bots[0].log.read_text().count("Ignoring SHARDS=[3] and SHARD_COUNT=4") == 1


@pytest.mark.parametrize("habit", ["changesOptions", "changesPayload"])
def test_a_wrong_identify_is_not_sent(start: Start, habit: str) -> None:
    bots = start(habit)
    eventually("it is refused", lambda: "would identify as shard 0 of 4" in bots.bots[0].log.read_text(), within=60)
    assert not [event for event in bots.fake.events() if event["event"] == "identify"]
