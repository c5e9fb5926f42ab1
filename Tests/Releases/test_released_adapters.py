"""The adapters of former releases work under today's `exec`."""

from __future__ import annotations

import shlex
import subprocess
from pathlib import Path

import pytest

from library_pool import bot_command
from moving import Moving
from ordering import Ordering
from planes import ROOT

COMMITS = {"0.5.0": "af3f4e1b", "0.6.0": "17b0c1f8", "0.7.0": "983e2df5"}


@pytest.fixture(params=COMMITS)
def checkout(request, tmp_path) -> Path:
    """The adapters of a release, and the bots that were written for them."""
    commit = COMMITS[request.param]
    if subprocess.run(["git", "cat-file", "-e", commit], cwd=ROOT, timeout=60).returncode:
        pytest.skip(f"needs a clone with the commit {commit}")
    archive = subprocess.check_output(["git", "archive", commit, "clients", "Tests/Libraries"], cwd=ROOT, timeout=60)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True, timeout=60)
    assert (tmp_path / "clients/adapters/rollcall_adapters").is_dir(), "Python would import today's adapter"
    # These bots would answer their own messages for ever.
    for name, call, check in [("echo_bot.py", "await message.channel.send(message.content)", "message.author.bot or "),
                              ("echo_bot.js", "message.channel.send(message.content)", "message.author.bot || ")]:
        bot = tmp_path / "Tests/Libraries" / name
        bot.write_text(bot.read_text().replace(call, check + call))
    return tmp_path


def start(own, tmp_path: Path, checkout: Path, library: str) -> Moving:
    # The bot in JavaScript finds its adapter by a relative path.
    program = checkout / "Tests/Libraries" / ("echo_bot.js" if library == "discord.js" else "echo_bot.py")
    command = ["exec", "env", f"PYTHONPATH={checkout}/clients/adapters", *bot_command(library, "sharded", program)]
    bots = own(Moving(tmp_path / "bots", library, hosts=1, count=1, shards_each=1, command=shlex.join(command)))
    bots.fake.control("set", json={"members_window_ms": 1})  # Else the standby waits 30 s for its members.
    bots.wait_calm(1)
    bots.talk(20, "mixed")
    return bots


@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_a_bot_starts_and_a_standby_takes_over(own, tmp_path, checkout, library):
    bots = start(own, tmp_path, checkout, library)
    assert "Standbys will take over without a gap" in bots.command("restart", "--shard", "0", "--soak", "1s")
    assert bots.noted("started") == ["active", "standby"] and len(bots.noted("leaving")) == 1
    assert bots.value("standby") is False
    tally = bots.tally()
    assert tally.events > 20 and (tally.lost, tally.doubled) == (0, 0), tally
    bots.wait_calm(1)
    bots.check_members()


@pytest.mark.long
@pytest.mark.parametrize("library", ["discord.py", "discord.js"])
def test_a_deploy_leads_to_todays_adapter_and_back(own, tmp_path, checkout, library):
    bots = start(own, tmp_path, checkout, library)
    released = bots.version.read_text()
    bots.deploy()
    for version in bots.version.read_text(), released:
        bots.version.write_text(version)
        assert "Standbys will take over without a gap" in bots.command("restart", "--all", "--soak", "1s")
        bots.wait_calm(1)
    assert bots.noted("started") == ["active", "standby", "standby"] and len(bots.noted("leaving")) == 2
    tally = bots.tally()
    assert tally.events > 20 and tally.lost == tally.doubled == tally.reactions_lost == tally.reactions_doubled == 0, tally


@pytest.mark.long
@pytest.mark.parametrize(("checkout", "shards_each"), [("0.5.0", 1), ("0.6.0", 2), ("0.7.0", 2)], indirect=["checkout"])
def test_both_adapters_carry_out_each_others_orders_in_a_deploy_and_back(own, tmp_path, checkout, shards_each):
    """The adapter of 0.5.0 offers its shards for calls one by one, so with several, a broadcast can miss some."""
    bots = own(Ordering(tmp_path / "bots", hosts=1, checkout=checkout, shards_each=shards_each))
    for version in ROOT, checkout:
        bots.version.write_text(Ordering.version_of(version))
        bots.order_during("restart", "--all", "--soak", "3s")
        bots.check_each_ran_once()
