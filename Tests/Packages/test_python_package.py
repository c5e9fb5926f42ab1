"""`rollcall-discord` installs into an empty environment, and runs a bot outside the checkout. The git URL has HEAD."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from fakes import DISCORD_BOT
from planes import ROOT
from stage import Stage
from waiting import eventually


@pytest.mark.parametrize("source", ["wheel", "git"])
def test_the_installed_package_runs_a_bot(own, tmp_path, monkeypatch, source):
    monkeypatch.delenv("PYTHONPATH", raising=False)
    python = tmp_path / "venv/bin/python"

    def run(*command) -> str:
        return subprocess.check_output(command, cwd=tmp_path, text=True, timeout=600).strip()
    run(sys.executable, "-m", "venv", "venv")
    if source == "wheel":
        run(python, "-m", "pip", "wheel", "--no-deps", ROOT / "clients/python")
        run(python, "-m", "pip", "install", *tmp_path.glob("*.whl"))
    else:
        run(python, "-m", "pip", "install", f"git+{ROOT.as_uri()}#subdirectory=clients/python")
    installed = Path(run(python, "-c", "import rollcall_discord; print(rollcall_discord.__file__)"))
    assert installed.is_relative_to(tmp_path) and installed.with_name("py.typed").exists()

    stage = own(Stage(tmp_path, shard_count=1, fake={"guilds": 3}))
    bot = stage.new_bot(stage.node, Path(shutil.copy(DISCORD_BOT, tmp_path)))
    bot.command[0] = str(python)
    bot.start()
    eventually("the bot is ready", lambda: "Ready, with 3 guilds" in bot.tail(), within=20)
    assert bot.terminate() == 0
