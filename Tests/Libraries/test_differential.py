"""With a valid lease and no switch under way, a bot behaves with its adapter exactly as without it.

Two copies of a bot play the same script, each at its own fake Discord. Their requests, results, errors and `finally` blocks
must agree. Only nonces that the bot did not choose may differ.
"""

from __future__ import annotations

import difflib
import json
import re
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict
from typing import Any

import pytest
from differential_script import Command, rounds_of
from fakes import Fake
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from stage import Stage, under_exec
from waiting import eventually

# Only the script causes errors, however slow the machine is.
DISCORD = {"strict": True, "token": TOKEN, "disorder_ms": 0, "guild_interval_ms": 0, "second_answer_code": 40060,
           "acknowledge_ms": 600_000, "global_limit": 10_000, "route_limit": 1000, "gateway_bot_limit": 0}
VARYING = re.compile(r"(?<=boundary=)[-\w]+|(?<=token-)\d+|(?<=127\.0\.0\.1:)\d+|\d{15,}")
"""The boundaries of forms, the tokens of interactions, ports and ids."""
NO_COMMAND = 0
"""The guild of notes that belong to no command. The bot only greets users there."""
AS_IN_START = ("--processes", "auto", "--restart", "always", "--rest-limit", "50")


class Run:
    """One copy of the bot, and its users."""

    def __init__(self, stage: Stage, fake: Fake, command: list[str], script: dict[int, Command], is_attached: bool) -> None:
        name = "attached" if is_attached else "bare"
        self._fake, self._script, self._is_attached = fake, script, is_attached
        self._tracks: dict[tuple[int, str], list[str]] = defaultdict(list)
        self._notes, self._bytes_read = stage.directory / f"{name}.notes", 0
        self._notes.touch()
        fake.control("script", json={NO_COMMAND: []} | {guild: each.faults for guild, each in script.items()})
        self._bot = stage.new_bot(
            stage.node if is_attached else None, name=name, command=command, discord=fake.url,
            prefix=under_exec(*AS_IN_START) if is_attached else (), ATTACH="1" * is_attached, NOTES=str(self._notes),
            SCRIPT=json.dumps({guild: asdict(each) for guild, each in script.items()}), **ADAPTER_VARIABLES).start()

    def play(self, rounds: list[list[Command]]) -> None:
        eventually(f"the {self._bot.name} bot is ready", lambda: self._have_noted([NO_COMMAND], "ready"), within=40)
        if self._is_attached:
            eventually("the witness is on", self._marks_nonces, within=20, every=0.2)
        unused = iter(self._script)
        for commands in rounds:
            guilds = [next(unused) for _ in commands]
            self._fake.control("send_all", json=[(self._script[guild].trigger, guild) for guild in guilds])
            with suppress(AssertionError):  # A command that never ends is one more difference.
                eventually("the round ends", lambda guilds=guilds: self._have_noted(guilds, "finally"), within=30)

    def unfinished(self) -> list[str]:
        return [str(each) for guild, each in self._script.items() if "finally" not in self._tracks[guild, "command"]]

    def requests(self) -> list[dict[str, Any]]:
        return [event for event in self._fake.events() if event["event"] == "request"]

    def record(self) -> dict[int, list[str]]:
        """The lines of each guild. Order counts within a track, since that between tracks depends on timing."""
        lines = defaultdict(list)
        for (guild, track), notes in sorted(self._tracks.items()):
            lines[guild] += [f"{track}: {note}" for note in notes]
        for request in self.requests():
            if request["guild"] != NO_COMMAND:
                lines[request["guild"]].append(f"request: {described(request)}")
        return {guild: [VARYING.sub("#", line) for line in lines[guild]] for guild in (NO_COMMAND, *self._script)}

    def _marks_nonces(self) -> bool:
        self._fake.control("send", kind="message", guild=NO_COMMAND)
        return any(str(request["body"].get("nonce")).startswith("rc") for request in self.requests())

    def _have_noted(self, guilds: list[int], text: str) -> bool:
        """Reads the new notes, and sends the events that commands are waiting for."""
        *lines, _incomplete = self._notes.read_bytes()[self._bytes_read:].split(b"\n")
        for line in lines:
            self._bytes_read += len(line) + 1
            guild, track, note = json.loads(line)
            self._tracks[guild, track].append(note)
            if track == "awaits":
                self._fake.control("send", kind=note, guild=guild, custom_id=f"button-{guild}")
        return all(text in self._tracks[guild, "command"] for guild in guilds)


def described(request: dict[str, Any]) -> str:
    body = dict(request["body"])
    if body.get("content") != "with nonce":
        body.pop("nonce", None)
    headers = sorted((name.lower(), value) for name, value in request["headers"].items() if name.lower() != "content-length")
    return f"{request['method']} {request['path']} {json.dumps(body, sort_keys=True)} {dict(headers)}"


def differences(script: dict[int, Command], bare: dict[int, list[str]], attached: dict[int, list[str]]) -> list[str]:
    found = []
    for guild in bare:
        if changes := list(difflib.unified_diff(bare[guild], attached[guild], n=0))[2:]:
            title = f"guild {guild}: {script.get(guild, 'outside of commands')}"
            found.append("\n    ".join([title, *(line for line in changes if not line.startswith("@@"))]))
    return found


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.long) for seed in (2, 3, 4))])
@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_a_bot_behaves_the_same_with_and_without_its_adapter(own, new_fake, tmp_path, library, seed):
    is_js = library == "discord.js"
    command = bot_command(library, "plain" if seed % 2 else "sharded", f"differential_bot.{'js' if is_js else 'py'}")
    rounds = rounds_of(seed, has_outages=is_js or seed == 4)
    script = dict(enumerate((each for commands in rounds for each in commands), NO_COMMAND + 1))
    discord = DISCORD | {"guilds": len(script) + 1}
    stage = own(Stage(tmp_path, shard_count=1, fake=discord, without_majority="witness", failover="fast"))
    attached = Run(stage, stage.fake, command, script, is_attached=True)
    bare = Run(stage, new_fake(**discord), command, script, is_attached=False)
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda run: run.play(rounds), (bare, attached)))

    assert bare.unfinished() == []
    scripted = {fault for each in script.values() for fault in each.faults}
    assert {request["fault"] for request in bare.requests()} == scripted
    if found := differences(script, bare.record(), attached.record()):
        pytest.fail("\n".join([f"{len(found)} commands differ (- without the adapter, + with it)", *found]), pytrace=False)
