"""How a bot names itself and how it ends. The tests take the place of `exec`."""

from __future__ import annotations

import json
import re
import socket
import tempfile
import time

import pytest
import requests
from channels import accept_channel
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from rollcall_adapters.delivery import Delivery
from rollcall_adapters.program import bot_id_in
from stage import Stage

long = pytest.mark.long
LIBRARIES = [name if name == "discord.py" else pytest.param(name, marks=long) for name in PYTHON_LIBRARIES]


@pytest.fixture
def stage(own, tmp_path):
    return own(Stage(tmp_path, nodes=0, fake={"guilds": 2, "token": TOKEN, "strict": True}))


@pytest.fixture
def start(stage, own):
    def start_bot(library, style, until="connected"):
        """Returns the bot, its channel, and its messages up to the first whose type or state is `until`."""
        command = bot_command(library, "sharded" if "sharded" in style else "plain",
                              None if library == "discord.js" else "closing_bot.py")
        with tempfile.TemporaryDirectory() as folder, socket.create_server(f"{folder}/s", family=socket.AF_UNIX) as server:
            bot = stage.new_bot(None, command=command, STYLE=style, STAY="1", SHARDS="[0]", SHARD_COUNT="1",
                                ROLLCALL_EXEC="1", ROLLCALL_CHANNEL=f"{folder}/s", **ADAPTER_VARIABLES).start()
            server.settimeout(60)
            channel = own(accept_channel(server))
        channel.settimeout(60)
        messages, deadline = [], time.time() + 60
        answers = {"hello": {"type": "welcome"}, "identify": {"type": "turn", "shard": 0, "until": deadline * 1000}}
        with channel.makefile() as lines:
            for message in map(json.loads, lines):
                assert time.time() < deadline, bot.tail()
                messages.append(message)
                if until in (message["type"], message.get("state")):
                    return bot, channel, messages
                if answer := answers.get(message["type"]):
                    channel.sendall(json.dumps(answer).encode() + b"\n")
        pytest.fail(bot.tail())
    return start_bot


def steps(bot):
    return re.findall(r"Step: (\w+)", bot.log.read_text())


@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
@pytest.mark.parametrize(("style", "until"), [
    ("run", "connected"), pytest.param("start replaced sharded", "connected", marks=long),
    pytest.param("run", "identify", marks=long)])
def test_sigterm_runs_close_once_and_to_its_end(start, library, style, until):
    bot, channel, _ = start(library, style, until)
    assert (bot.terminate(60), steps(bot)) == (0, ["closing", "closed"]), bot.tail()
    assert channel.recv(1 << 20).count(b'"terminated"') == 1


@long
@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize("style", ["run early", "run late", "start loop"])
def test_only_the_bots_own_handler_runs(start, library, style):
    bot, _, _ = start(library, style)
    assert (bot.terminate(60), steps(bot)) == (0, ["handled"]), bot.tail()


@long
def test_a_thread_does_not_keep_a_closed_bot_alive(start):
    bot, _, _ = start("discord.py", "run stubborn")
    assert (bot.terminate(60), steps(bot)) == (1, ["closing", "closed"])


@pytest.mark.parametrize("library", [*LIBRARIES, "discord.js"])
def test_a_bot_sends_its_id_and_ends_with_its_channel(start, stage, library):
    bot, channel, messages = start(library, "start")
    user = requests.get(f"{stage.fake.url}/users/@me", headers={"Authorization": f"Bot {TOKEN}"}, timeout=30).json()
    told = [each.get("id", "identify") for each in messages if each["type"] in ("bot", "identify")]
    assert told == ["123", "identify", *{user["id"]} - {"123"}]
    channel.close()
    bot.process.wait(60)
    assert steps(bot) == ([] if library == "discord.js" else ["closing", "closed"]), bot.tail()


def test_a_late_lease_does_not_open_a_revoked_gate():
    gate, handled = Delivery([0], is_standby=False), []
    gate.revoke()
    gate.receive(0, "TYPING_START", {}, lambda: handled.append(True))
    gate.renew(time.time() + 60, time.monotonic() + 60)
    assert not handled and not gate.is_open(0)


@pytest.mark.parametrize(("token", "bot_id"), [
    (" Bot MTIzNA.a.b\n", "1234"), ("MTIzNA==.a", "1234"), ("fake-token", None),
    ("c2VjcmV0.a", None), ("M.a", None), (None, None)])
def test_only_an_id_is_read_from_a_token(token, bot_id):
    assert bot_id_in(token) == bot_id
