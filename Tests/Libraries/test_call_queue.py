"""Floods of calls, and the errors of the connection for calls (docs/bots/calls.md, Limits)."""

import shutil
import subprocess

import pytest
from crew import Crew
from library_pool import ADAPTERS
from waiting import eventually


@pytest.mark.long
@pytest.mark.parametrize(("library", "program"), [("discord.py", "flooding_bot.py"), ("discord.js", "flooding_bot.js")])
def test_six_processes_flood_each_other_and_every_call_runs_once(own, tmp_path, library, program):
    crew = own(Crew(tmp_path / "crew", library, 3, 6))
    for host in range(3):
        crew.start(host, 2, program=program)
    crew.wait_all(6, within=120)
    eventually("each node reaches all", lambda: all(crew.ask("who", host=host)["complete"] for host in range(3)))
    for guild in range(6):
        crew.fake.control("send", kind="message", guild=guild)
    eventually("each process is at its limit", lambda: len(crew.said("Held")) == 6, within=60)
    assert crew.ask("rollcall:open")["complete"], "an adapter's call passes the queues"
    eventually("all floods have ended", lambda: len(crew.said("Failed")) == 6, within=120)
    assert crew.said("Failed") == ["0"] * 6
    assert [each["runs"] for each in crew.wait_all(6)] == [6 * 300] * 6


LOST_CALL = """
const { Line } = require("../discord.js/line.js");
const channel = process.argv[1];
const server = require("node:net").createServer((socket) => socket.end('{"type":"welcome"}\\n'));
server.listen(channel, async function leaderboard() {
  try {
    await new Line({ channel }, () => false).ask({ type: "totals" });
  } catch (error) {
    console.log(error.code, error.stack);
  }
  process.exit();
});
"""


def test_the_stack_of_a_lost_call_names_its_caller(tmp_path):
    node = shutil.which("node") or pytest.skip("needs Node.js")
    printed = subprocess.check_output([node, "-e", LOST_CALL, tmp_path / "s"], cwd=ADAPTERS, text=True, timeout=60)
    assert printed.startswith("lost") and "leaderboard" in printed
