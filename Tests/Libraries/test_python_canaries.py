"""Real Python libraries count their outcomes, and come back after a switch. The test takes the place of `exec`."""

import itertools
import sys

import pytest
import requests
from library_pool import PYTHON_LIBRARIES, TOKEN
from stage import Stage
from test_python_signs import Scene
from waiting import eventually

FAKE = {"guilds": 6, "token": TOKEN, "strict": True, "acknowledge_ms": 600_000, "second_answer_code": 40060,
        "disorder_ms": 0, "identify_window_ms": 0, "route_limit": 100}
LIBRARIES = [name if name == "discord.py" else pytest.param(name, marks=pytest.mark.long) for name in PYTHON_LIBRARIES]


class Users:
    def __init__(self, scene, folder):
        self._scene, self._folder, self._numbers = scene, folder, itertools.count(1)

    def send(self, plan):
        """A plan that begins with `!` is for a command with a prefix."""
        (self._folder / str(next(self._numbers))).write_text(plan.lstrip("!"))
        return self._scene.send("!ping", kind="message" if plan.startswith("!") else "interaction")


@pytest.fixture
def stage(own, tmp_path):
    return own(Stage(tmp_path, nodes=0, fake=FAKE))


def lines_of(scene, kind):
    return [line for line in scene.lines if line["type"] == kind]


def ask(scene, answer, kind, **fields):
    before = len(lines_of(scene, answer))
    scene.tell(kind, **fields)
    eventually(f"it says {answer}", lambda: len(lines_of(scene, answer)) > before, within=30)


def switch(old, new):
    ask(old, "saved", "close", shards=3, limit=100, ages=True)
    closed = lines_of(old, "closed")[-2:]
    for each in closed:
        ask(new, "restored", "restore", shard=each["shard"], shards=3, parts=each["parts"])
    old.tell("finish")
    for each in closed:
        new.tell("begin", shard=each["shard"], **{"from": each["parts"][0]["from"]})


@pytest.mark.parametrize("library", [*LIBRARIES, pytest.param("hybrid", marks=pytest.mark.long)])
def test_errors_and_silence_are_failures_but_refusals_and_lost_races_are_not(stage, tmp_path, library):
    def failures_among(count):
        eventually(f"{count} commands are counted", lambda: scene.said("outcomes", "commands")[-1] == count, within=30)
        return scene.said("outcomes", "failed")[-1]

    scene = Scene(stage, library.replace("hybrid", "discord.py"), tmp_path, "failing_bot.py",
                  HYBRID="1" * (library == "hybrid"))
    users, good, bad = Users(scene, tmp_path), ["wait answer", "answer wait raise", "answer"], ["", "raise", "answer raise"]
    if library != "hikari":
        good, bad = [*good, "refuse", "!", "!refuse"], [*bad, "misjudge", "!raise", "!misjudge"]
    users.send(good[0])
    scene.post("/interactions/1/token-1/callback", type=5)
    scene.result(1)
    (tmp_path / "1").write_text("answer")
    for plan in good[1:]:
        users.send(plan)
    assert failures_among(len(good)) == 0
    (tmp_path / "2").write_text("answer raise")
    for plan in bad:
        users.send(plan)
    assert failures_among(len(good + bad)) == len(bad) + 1
    assert "command_watch" not in scene.bot.log.read_text() or sys.version_info < (3, 11)
    if library == "hikari":
        eventually("the figures follow", lambda: scene.said("figures", "commands")[-1] == 6, within=30)
        assert scene.said("figures", "command_errors")[-1] == 4
        assert sum(map(len, scene.said("figures", "durations"))) == 3


@pytest.mark.long
@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
def test_a_process_comes_back_by_a_switch_and_then_after_a_crash(stage, tmp_path, library):
    def answers(scene, terms):
        eventually("it is active", lambda: scene.bot.log.read_text().count("Active.") == terms, within=30)
        eventually("it answers", lambda: any(map(scene.results, sent)) or sent.append(users.send("answer")), every=0.3)
        assert all(len(old.results(number) + new.results(number)) <= 1 for number in sent)
        sent.clear()

    old = Scene(stage, library, tmp_path, "failing_bot.py")
    new = Scene(stage, library, tmp_path, "failing_bot.py", ROLLCALL_STANDBY="1")
    users, sent = Users(old, tmp_path), []
    assert old.said("hello", "returns") == [True]
    switch(old, new)
    answers(new, 1)
    ask(old, "loading", "standby")
    switch(new, old)
    answers(old, 2)
    ask(old, "saved", "close", shards=3, limit=100, ages=True)
    old.tell("finish")
    old.tell("standby")
    for shard in 0, 1:
        old.tell("begin", shard=shard, **{"from": 0})
    answers(old, 3)
    assert old.bot.log.read_text().count("Restored.") == 2


@pytest.mark.long
def test_players_come_back_with_their_process(stage, tmp_path):
    def playing_session():
        players = requests.get(f"{stage.fake.url}/voice/audible", timeout=10).json()
        return next((each["session"] for each in players.values()), None)

    requests.post(f"{stage.fake.url}/voice/enable", timeout=10).raise_for_status()
    old = Scene(stage, "wavelink", tmp_path, "music_bot.py", STORE=str(tmp_path))
    old.send()
    first = eventually("it plays", playing_session)
    new = Scene(stage, "wavelink", tmp_path, "music_bot.py", STORE=str(tmp_path), ROLLCALL_STANDBY="1")
    switch(old, new)
    eventually("the new process plays", lambda: playing_session() not in (first, None))
    ask(old, "loading", "standby")
    switch(new, old)
    eventually("the old process plays", lambda: playing_session() == first)
    assert "voice_left" not in [each["event"] for each in stage.fake.events()]
