"""What the adapter for discord.js does for the canary of a deploy (docs/reference/channel.md, Outcomes and The way back)."""

import subprocess

import pytest
from library_pool import LIBRARY_BOTS, bot_command
from test_js_gate import run_node


@pytest.fixture(autouse=True)
def needs_the_library() -> None:
    bot_command("discord.js")


def test_commands_and_their_failures_are_counted() -> None:
    run_node(LIBRARY_BOTS / "outcomes_test.js")


@pytest.mark.parametrize(("command", "said"), [("throws", "// The bot's own line"), ("rejects", "Unhandled 'error' event")])
def test_an_unhandled_error_of_a_command_still_ends_the_process(command: str, said: str) -> None:
    done = subprocess.run(["node", LIBRARY_BOTS / "outcomes_test.js", command], capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and said in done.stderr, done.stderr


def test_a_process_that_has_left_its_shards_can_return() -> None:
    run_node(LIBRARY_BOTS / "way_back_test.js")
