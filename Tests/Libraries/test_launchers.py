"""The bot gets one SIGTERM, and the rest of its process group gets one when the bot has ended (docs/reference/exec.md)."""

import sys

import pytest
from library_pool import ADAPTER_VARIABLES, LIBRARY_BOTS
from stage import under_exec
from waiting import eventually

pytestmark = pytest.mark.long
FAMILY = [sys.executable, str(LIBRARY_BOTS / "family_bot.py")]


@pytest.fixture(params=[[], ["--processes=1"]], ids=["single", "processes"])
def events_of_a_stop(request, new_pool, tmp_path):
    def stop(launcher: str | None, role: str) -> list[str]:
        notes, command = tmp_path / "notes", [*([*FAMILY, launcher] if launcher else []), *FAMILY, role]
        pool = new_pool(1, 1)
        bot = pool.add_bot(prefix=under_exec(*request.param), command=command, MOVING=str(notes), **ADAPTER_VARIABLES)
        eventually("the program and its child run", lambda: notes.read_text().count(" up ") == 2, within=40)
        assert bot.terminate(120) in ((0, 143) if launcher == "silent" else (0,))  # The signal kills that launcher.
        return [words[2] for words in map(str.split, notes.read_text().splitlines()) if words[1] == "event"]
    return stop


@pytest.mark.parametrize("launcher", [None, "forwarding", "silent"])
def test_the_bot_saves_after_one_signal_and_then_its_child_gets_one(events_of_a_stop, launcher):
    assert events_of_a_stop(launcher, "bot") == ["bot-signalled", "bot-saved", "child-signalled", "child-saved"]


@pytest.mark.parametrize("launcher", [None, "silent"])
def test_without_an_adapter_the_whole_group_gets_one_signal(events_of_a_stop, launcher):
    assert sorted(events_of_a_stop(launcher, "bare")) == ["bare-saved", "bare-signalled", "child-saved", "child-signalled"]
