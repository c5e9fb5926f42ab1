"""The gate of the adapter for discord.js."""

import shutil
import subprocess

import pytest
from planes import ROOT

THROWING_HANDLER = """
const gate = new (require("./gate.js").Gate)([0], true);
process.on("unhandledRejection", (error) => console.log(error.message));
gate.arm();
gate.receive(0, { t: "TYPING_START" }, () => { throw new Error("reported"); });
gate.receive(0, { t: "TYPING_START" }, () => console.log("handled"));
gate.begin({ shard: 0, from: 1 });
"""


def test_a_handler_that_throws_does_not_stop_the_held_events():
    node = shutil.which("node") or pytest.skip("needs Node.js")
    said = subprocess.check_output([node, "-e", THROWING_HANDLER], cwd=ROOT / "clients/discord.js", text=True, timeout=60)
    assert said.split() == ["handled", "reported"]
