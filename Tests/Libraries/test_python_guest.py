"""On an ordinary day the Python adapter only observes, and outside `exec` it leaves the bot alone."""

import json
import re
import subprocess

import pytest
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from planes import clean_environment
from stage import Stage, under_exec
from waiting import eventually

FAKE = {"shards": 1, "guilds": 2, "token": TOKEN, "strict": True, "identify_window_ms": 0, "gateway_bot_limit": 0}


@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
def test_the_bots_own_doings_and_a_second_client_are_left_alone(library):
    variables = ADAPTER_VARIABLES | {"ROLLCALL_EXEC": "{}", "SHARDS": "[0]", "SHARD_COUNT": "1", "ROLLCALL_CHANNEL": "none"}
    subprocess.run(bot_command(library, program="guest_bot.py"), env=clean_environment(variables), check=True, timeout=120)


def run(stage, library, kind, node=None, **more):
    """Returns the bot's log, and the results of its calls."""
    bot = stage.new_bot(node, command=bot_command(library, kind, "standalone_bot.py"), **ADAPTER_VARIABLES, **more).start()
    found = eventually("the bot has made its calls", lambda: re.search(r"Results: (.*)\n", bot.log.read_text()), within=60)
    return bot.log.read_text(), json.loads(found[1])


@pytest.mark.parametrize(("kind", "variables"), [("plain", {}), ("sharded", {"SKIP": "1"})], ids=["attached", "unattached"])
@pytest.mark.parametrize("library", [name if name == "discord.py" else pytest.param(name, marks=pytest.mark.long)
                                     for name in PYTHON_LIBRARIES])
def test_outside_exec_the_bot_is_its_only_process(own, tmp_path, library, kind, variables):
    log, results = run(own(Stage(tmp_path, nodes=0, fake=FAKE)), library, kind, **variables)
    assert "Unchanged: True Leads: False" in log
    assert log.count("runs as a single process") == (0 if variables else 1)
    assert results[:3] == [[{"1": [None, "ü"]}], 5, "TypeError"]
    assert [each[0] for each in results[3:]] == [
        "failed", "failed", "no_handler", "timeout", "no_such_shard", "too_large", *["invalid"] * 5]


@pytest.mark.long
def test_calls_give_the_same_values_and_errors_as_through_a_node(own, tmp_path):
    stage = own(Stage(tmp_path, shard_count=1, fake=FAKE))
    assert run(stage, "discord.py", "plain")[1] == run(stage, "discord.py", "plain", stage.node, prefix=under_exec())[1]
