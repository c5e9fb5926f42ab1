"""A mistake in a call of `attach` ends the program with advice."""

from __future__ import annotations

import subprocess

import pytest
from library_pool import ADAPTERS, interpreter
from planes import ROOT, clean_environment

ENVIRONMENTS = [
    ({"SHARDS": "4"}, "Does a .env file set them?"),
    ({"SHARD_COUNT": "1"}, "Does a .env file set them?"),
    ({"ROLLCALL_CHANNEL": None}, "needs member-agent 0.5.0")]


def error_of(command: list[str], changes: dict[str, str | None]) -> str:
    variables = {"ROLLCALL_EXEC": "{}", "SHARDS": "[1]", "SHARD_COUNT": "2", "PYTHONPATH": str(ADAPTERS),
                 "ROLLCALL_CHANNEL": "/unused"} | changes
    result = subprocess.run(command, env=clean_environment({name: value for name, value in variables.items() if value}),
                            capture_output=True, text=True, timeout=60)
    assert result.returncode == 1
    return result.stderr


@pytest.mark.parametrize(("code", "changes", "advice"), [
    *(("attach(bot)", *case) for case in ENVIRONMENTS),
    ("discord.__version__ = '3.0.0a'; attach(bot)", {}, "supports discord.py from 2.0 on and before 3.0, not 3.0.0a"),
    ("attach(discord.Client)", {}, "not the class Client"),
    ("attach(attach(bot))", {}, "once in a process"),
    ("attach(bot)", {"SHARDS": "[0,1]"}, "Use the library's auto-sharded class")])
def test_python(code, changes, advice):
    setup = "import discord; from rollcall_adapters import attach; bot = discord.Client(intents=discord.Intents.none())"
    assert advice in error_of([interpreter("discord.py"), "-c", f"{setup}; {code}"], changes).splitlines()[-1]


@pytest.mark.long
@pytest.mark.parametrize(("code", "changes", "advice"), [
    *(("attach(bot)", *case) for case in ENVIRONMENTS),
    ("attach(Client)", {}, "takes an instance of Client"),
    ("attach(attach(bot))", {}, "once in a process"),
    ("attach(bot)", {"SHARDING_MANAGER": "true"}, "replaces ShardingManager")])
def test_javascript(code, changes, advice):
    setup = (f"const {{ Client }} = require('discord.js'), {{ attach }} = require('{ROOT}/clients/discord.js');"
             "const bot = new Client({ intents: [] })")
    assert advice in error_of([interpreter("discord.js"), "-e", f"{setup}; {code}"], changes)
