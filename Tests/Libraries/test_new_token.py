"""Follows docs/operating/discord-token.md."""

import pytest

from library_pool import ADAPTERS, TOKEN, Pool, bot_command
from stage import under_exec


@pytest.mark.long
def test_a_restart_brings_the_bot_back_with_the_token_in_its_environment_file(own, tmp_path):
    pool = own(Pool(tmp_path, shard_count=2, max_concurrency=2))
    file = pool.secret("bot.env", f"DISCORD_TOKEN={TOKEN}\n")
    bot = pool.new_bot(pool.node, prefix=under_exec("--processes=auto", "--restart=always", f"--env-file={file}"),
                       command=bot_command("discord.py"), PYTHONPATH=str(ADAPTERS), BLOCK=str(tmp_path / "block"))
    del bot.environment["DISCORD_TOKEN"]
    bot.start()
    pool.wait_state("connected")
    pool.wait_pool(2, within=30)

    pool.fake.control("reset_token", token=f"{TOKEN}-new")
    pool.wait_logged("LoginFailure")
    assert not pool.live()
    file.write_text(f"DISCORD_TOKEN={TOKEN}-new\n")
    pool.command("restart", "--all", "--soak", "1s")
    pool.wait_pool(2, within=30)
    assert sorted(pool.node.clusters()) == ["shard-0", "shard-1"]
