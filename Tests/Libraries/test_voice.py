"""The recipe of docs/bots/voice.md, with real Wavelink and Shoukaku."""

from __future__ import annotations

import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
import requests
from crew import Crew
from library_pool import ADAPTER_VARIABLES, LIBRARY_BOTS, interpreter
from stage import under_exec
from waiting import eventually

PLAYERS = 8


@pytest.mark.long
@pytest.mark.parametrize(("library", "program"), [("wavelink", "music_bot.py"), ("discord.js", "music_bot.js")])
def test_all_players_play_on_after_good_and_bad_deploys(own: Any, tmp_path: Path, library: str, program: str) -> None:
    runtime = interpreter(library)
    if library == "discord.js" and subprocess.run([runtime, "-e", "require.resolve('shoukaku')"], timeout=60).returncode:
        pytest.skip("needs shoukaku in NODE_PATH")
    (fault := tmp_path / "fault").touch()
    crew = own(Crew(tmp_path / "bots", library, 1, 2, guilds=PLAYERS))
    requests.post(f"{crew.fake.url}/voice/enable", timeout=10).raise_for_status()
    crew.add_bot(crew.node, prefix=under_exec("--processes=auto", "--shards=2"),
                 command=[runtime, str(LIBRARY_BOTS / program)], STORE=str(tmp_path), **ADAPTER_VARIABLES)
    eventually("the bot has loaded", within=60,
               probe=lambda: crew.pool()["states"]["connected"] == 2 and "loading_guilds" not in crew.pool())
    for guild in range(PLAYERS):
        crew.fake.control("send", kind="message", guild=guild)

    def playing_session() -> Any:
        players = requests.get(f"{crew.fake.url}/voice/audible", timeout=10).json()
        assert len(players) == PLAYERS, players
        assert all(each["track"] == f"song-{guild}" and each["position"] >= 60_000 for guild, each in players.items())
        (session,) = {each["session"] for each in players.values()}
        return session

    sessions = {eventually("all players are audible", playing_session)}
    for _ in range(2):
        assert "Standbys will take over" in crew.command("restart", "--all")
        eventually("the old process has ended", lambda: crew.fake.control("connections") == 2, within=30)
        sessions.add(eventually("all players are audible", playing_session))
    counts = Counter(event["event"] for event in crew.fake.events())
    assert (len(sessions), counts["voice_joined"], counts["voice_left"]) == (3, 3 * PLAYERS, 0)

    old = playing_session()
    crew.fake.control("talk", rate=5, kind="interaction")
    for kind in ("fail", "crash"):
        fault.write_text(kind)
        assert "The old process runs" in crew.command("restart", "--all", code=1)
        eventually("the new process has ended", lambda: crew.fake.control("connections") == 2, within=60)
        if kind == "crash":  # Nothing was saved, so users start the players again.
            crew.fake.control("send_all", json=[["message", guild] for guild in range(PLAYERS)])
        assert eventually("all players are audible", playing_session) == old
    counts = Counter(event["event"] for event in crew.fake.events())
    assert (counts["voice_joined"], counts["voice_left"]) == (7 * PLAYERS, 0)
