"""A deploy lets a discord.js bot finish its work. deployed_bot.js has the habits that these tests name."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from library_pool import ADAPTER_VARIABLES, bot_command
from moving import MEMBERS, Moving
from stage import under_exec
from waiting import eventually

pytestmark = pytest.mark.long
Start = Callable[..., Moving]


def version(habits: str, set_up_seconds: int = 0) -> str:
    command = " ".join(bot_command("discord.js", program="deployed_bot.js"))
    return f"HABITS={habits} SET_UP_SECONDS={set_up_seconds} exec {command}"


@pytest.fixture
def start(own: Any, tmp_path: Path) -> Start:
    def make(habits: str = "", shards_each: int = 2) -> Moving:
        bots: Moving = own(Moving(tmp_path / "bots", "discord.js", 1, 2, shards_each, command=version(habits)))
        bots.wait_calm(2)
        return bots
    return make


def deploy(bots: Moving) -> None:
    assert "Standbys will take over" in bots.command("restart", "--all")
    bots.wait_calm(2)


def seen(bots: Moving, kind: str) -> list[int]:
    return sorted(event["id"] for event in bots.fake.events() if event["event"] == kind)


def check_exact(bots: Moving) -> None:
    print(tally := bots.tally())
    assert tally.events > 0 and (tally.lost, tally.doubled, tally.reactions_lost, tally.reactions_doubled) == (0, 0, 0, 0)


def test_deferred_commands_finish_although_nothing_awaits_them(start: Start) -> None:
    bots = start("defers")
    bots.talk(2, "interaction")
    deploy(bots)
    check_exact(bots)
    eventually("all commands have finished", lambda: seen(bots, "followed_up") == seen(bots, "interaction"), within=20)


def test_running_handlers_finish(start: Start) -> None:
    bots = start("thinks")
    bots.talk(5)
    deploy(bots)
    check_exact(bots)
    eventually("all handlers have ended", lambda: sorted(map(int, bots.noted("thought"))) == seen(bots, "message"))


def test_the_ready_handler_ends_before_the_first_event(start: Start) -> None:
    bots = start("loadsSettings")
    bots.talk(10)
    deploy(bots)
    check_exact(bots)
    assert not bots.noted("early") and "A ready handler has not ended" not in bots.bots[0].log.read_text()


def test_endless_ready_handlers_cost_no_event(start: Start) -> None:
    bots = start("loops")
    bots.talk(20, "mixed")
    deploy(bots)
    check_exact(bots)
    assert "A ready handler has not ended" in bots.bots[0].log.read_text()


@pytest.mark.parametrize("habit", ["restoresWhenActive", "restoresInHook"])
def test_saved_state_is_complete(start: Start, habit: str) -> None:
    bots = start(habit)
    bots.talk(20)
    deploy(bots)
    check_exact(bots)
    assert int(bots.noted("count")[-1]) == len(seen(bots, "message"))


def test_an_old_process_that_lags_costs_no_message(start: Start) -> None:
    bots = start("lags")
    bots.talk(10)
    Path(f"{bots.notes}.lag").touch()
    deploy(bots)
    bots.talk(0)
    eventually("each is handled once", lambda: sorted(map(int, bots.noted("message"))) == seen(bots, "message"))


def test_a_standby_that_stalls_at_the_switch_doubles_nothing(start: Start) -> None:
    bots = start("savesSlowly")
    bots.talk(10)
    with ThreadPoolExecutor() as threads:
        deploying = threads.submit(deploy, bots)
        eventually("the old process saves", lambda: bots.noted("saving"), within=40)
        os.kill(standby := int(bots.noted("started")[-1]), signal.SIGSTOP)
        time.sleep(8)
        os.kill(standby, signal.SIGCONT)
        deploying.result()
    check_exact(bots)


def test_the_old_process_goes_on_if_the_standby_dies_while_it_restores(start: Start) -> None:
    bots = start("savesSlowly,diesRestoring")
    bots.talk(10)
    bots.command("restart", "--all", code=1)
    eventually("it reopens", lambda: "The program goes on" in bots.bots[0].log.read_text())
    bots.version.write_text(version(""))
    deploy(bots)
    check_exact(bots)


def test_guilds_that_join_during_a_resize_are_greeted_once_and_get_their_members(start: Start) -> None:
    bots = start("loadsMembers", shards_each=1)
    with ThreadPoolExecutor() as threads:
        resizing = threads.submit(bots.command, "resize", "4", "--live", "--wait")
        while not resizing.done():
            bots.fake.control("join")
            time.sleep(0.7)
        assert "will stop" not in resizing.result()
    bots.wait_calm(4)
    print(joins := len(seen(bots, "join")), "joins")
    eventually("all guilds have their members", within=40, every=1, probe=lambda: [
        size for each in bots.ask("members")["results"] for size in each["value"]] == [MEMBERS] * (16 + joins))
    assert len(bots.noted("joined")) == len(set(bots.noted("joined"))) == joins


def test_an_exec_that_gets_sigterm_hands_over_to_another(start: Start) -> None:
    bots = start(shards_each=1)
    bots.talk(10)
    bots.add_bot(bots.node, prefix=under_exec("--processes=auto", "--instance", "new"), command=["sh", str(bots.version)],
                 MOVING=str(bots.notes), **ADAPTER_VARIABLES)
    time.sleep(12)  # As a scheduler does between two steps of a rollout.
    bots.bots[0].terminate(within=120)
    bots.wait_calm(2)
    check_exact(bots)


def test_jobs_from_one_function_all_run(start: Start) -> None:
    bots = start("polls")
    eventually("all three have run", lambda: set(bots.noted("polled")) == set("abc"))


def test_a_version_that_needs_80_s_before_its_login_can_be_deployed(start: Start) -> None:
    bots = start()
    bots.version.write_text(version("", set_up_seconds=80))
    bots.talk(2)
    deploy(bots)
    check_exact(bots)
