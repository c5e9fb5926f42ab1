"""A Python bot runs the shards that `exec` has given it, whatever its variables and settings say."""

import pytest
from library_pool import PYTHON_LIBRARIES
from rollcall_adapters.assignment import read_shards

MEDDLER = """
import os, runpy, sys, rollcall_adapters
attach = rollcall_adapters.attach
def meddle(bot, *_):
    attach(bot)
    exec(os.environ["CHANGE"])
rollcall_adapters.attach = meddle
del sys.argv[0]
sys.path.append(os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")
"""


@pytest.mark.parametrize(("given", "count", "ignored"), [
    ('{"sessions":{"10":"a","9":"b"},"shardCount":12}', 12, "SHARDS=auto and SHARD_COUNT=16 and SHARD_ID=0:"),
    ('{"sessions":{"10":"a","9":"b"}}', 16, "SHARDS=auto and SHARD_ID=0:")])
def test_one_warning_names_the_variables_that_differ(caplog, given, count, ignored):
    assert read_shards({"ROLLCALL_EXEC": given, "SHARDS": "[9,10]", "SHARD_COUNT": str(count)}) == ([9, 10], count)
    assert read_shards({"ROLLCALL_EXEC": given, "SHARDS": "auto", "SHARD_COUNT": "16", "SHARD_ID": "0"}) == ([9, 10], count)
    assert [ignored in message for message in caplog.messages] == [True]


@pytest.mark.long
@pytest.mark.parametrize("library", PYTHON_LIBRARIES)
def test_a_leftover_shard_count_is_ignored(new_pool, library):
    pool = new_pool(1, 1)
    pool.start(library, wrapper=("env", "SHARD_COUNT=4"))
    pool.check_answers(identifies=1)
    pool.wait_logged("Ignoring SHARD_COUNT=4")


@pytest.mark.long
@pytest.mark.parametrize(("library", "change", "shard"), [
    ("discord.py", "bot._connection.shard_count = 4", "0 of 4"), ("disnake", "bot.shard_id = 3", "3"),
    ("interactions.py", "bot.total_shards = 4", "0 of 4")])
def test_a_wrong_identify_is_not_sent(new_pool, library, change, shard):
    pool = new_pool(1, 1)
    pool.start(library, wrapper=("sh", "-c", 'exec "$0" -c "$MEDDLER" "$@"'), MEDDLER=MEDDLER, CHANGE=change)
    pool.wait_logged(f"about to identify as shard {shard}, but")
    assert pool.identifies() == 0
