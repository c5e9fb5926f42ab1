"""The adapters answer the libraries' requests for `GET /gateway/bot`."""

import json
import shutil
import subprocess
import sys

import pytest
from library_pool import ADAPTER_VARIABLES, ADAPTERS, PYTHON_LIBRARIES, bot_command
from stage import under_exec

long = pytest.mark.long
each_asking_library = pytest.mark.parametrize("library", ["disnake", "hikari", "interactions.py", "discord.js"])
VARIABLE = "ROLLCALL_SESSION_START_LIMIT"
PYTHON = f"""
import json, os, sys, types
from rollcall_adapters.gateway_info import gateway_info
for os.environ["{VARIABLE}"] in sys.argv[1:]:
    print(json.dumps(gateway_info(types.SimpleNamespace(shard_ids=[0, 1], shard_count=8), "")))
"""
JAVASCRIPT = f"""
const {{ gatewayInfo }} = require("../discord.js/gateway-info.js");
for (process.env.{VARIABLE} of process.argv.slice(1)) {{
  console.log(JSON.stringify(gatewayInfo({{ shardIds: [0, 1], shardCount: 8 }}, "")));
}}
"""


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON], ["node", "-e", JAVASCRIPT]], ids=["python", "node"])
def test_the_answer_has_the_limits_of_the_pool_unless_they_would_hinder_the_start(command):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    expected = {'{"max_concurrency":16,"remaining":987}': (16, 987), '{"max_concurrency":1,"remaining":0}': (2, 8),
                **dict.fromkeys(["", "{}", "null", "[]", '{"remaining":"many"}'], (2, 1000))}
    lines = subprocess.check_output([*command, *expected], cwd=ADAPTERS, timeout=60).splitlines()
    limits = [json.loads(line)["session_start_limit"] for line in lines]
    assert [(each["max_concurrency"], each["remaining"]) for each in limits] == list(expected.values())


@long
@pytest.mark.parametrize("library", [*PYTHON_LIBRARIES, "discord.js"])
def test_sixteen_processes_start_once_each(new_pool, library):
    pool = new_pool(16, 16)
    bot = pool.add_bot(prefix=[*under_exec("--processes=16"), "sh", "-c", 'echo One start; exec "$@"', "-"],
                       command=bot_command(library, "sharded"), **ADAPTER_VARIABLES)
    with pool.timed(library):
        pool.wait_pool(16, within=90)
    pool.wait_state("connected")
    assert bot.log.read_text().count("One start\n") == pool.identifies() == 16
    assert pool.count("gateway_bot") == pool.count("limited") == 0


@long
@each_asking_library
def test_a_process_starts_with_fewer_identifies_left_than_the_bot_has_shards(new_pool, library):
    pool = new_pool(8, 8)
    pool.fake.control("set", json={"remaining": 2})
    pool.start(library, shards=2, wrapper=("env", VARIABLE + '={"remaining":0}'))  # The pool may have counted both turns.
    pool.wait_logged("is ready")
    assert pool.count("ready") == pool.identifies() == 2


@long
@each_asking_library
def test_all_shards_of_a_process_wait_for_their_turns_together(new_pool, library, tmp_path):
    pool = new_pool(2, 1)
    script = 'echo Held; until [ -e "$0" ]; do sleep 0.2; done; exec "$@"'
    pool.start(library, shards=2, wrapper=("sh", "-c", script, str(tmp_path / "go")))
    pool.wait_logged("Held")
    with pool.no_turns():
        (tmp_path / "go").touch()
        pool.wait_in_line()
    pool.check_answers(identifies=2)


@long
@each_asking_library
def test_a_bot_that_asks_on_purpose_gets_the_answer_of_discord(new_pool, library):
    pool = new_pool(1, 1)
    program = "asking_bot.js" if library == "discord.js" else "asking_bot.py"
    pool.add_bot(prefix=under_exec(), command=bot_command(library, program=program), **ADAPTER_VARIABLES)
    pool.wait_logged("Recommended: 2")
    pool.wait_state("connected")
    assert pool.count("gateway_bot") == 1
