"""How the adapter for discord.js gives and reads signs (docs/reference/channel.md)."""

from library_pool import LIBRARY_BOTS, bot_command
from test_js_gate import run_node


def test_the_rules_of_one_shard():
    run_node(LIBRARY_BOTS / "rivalry_test.js")


def test_signs_with_the_library():
    bot_command("discord.js")  # Skips the test if the library is missing.
    run_node(LIBRARY_BOTS / "signs_test.js")
