"""The gate of the adapter for discord.js."""

import json
import shutil
import subprocess
import zlib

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


def run_node(*arguments):
    node = shutil.which("node") or pytest.skip("needs Node.js")
    done = subprocess.run([node, *arguments], cwd=ROOT / "clients/discord.js", capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_steps_of_a_switch():
    run_node(ROOT / "Tests/Libraries/switch_test.js")


def test_the_parts_that_keep_habits():
    run_node(ROOT / "Tests/Libraries/habits_test.js")


def test_a_subject_is_the_checksum_of_its_fields():
    full = {"id": "4194304", "guild_id": "8388608", "channel_id": "3", "message_id": "4", "user_id": "5",
            "user": {"id": "6"}, "role": {"id": "7"}, "role_id": "8", "emoji": {"id": "9", "name": "👍"},
            "answer_id": 0, "code": "c", "edited_timestamp": "t",
            "ids": ["10", "11"], "nick": "n", "roles": [], "self_mute": True, "self_deaf": False}
    fields = "|4194304|8388608|3|4|5|6|7|8|9|👍|0|c|t|10|n|0|1|0"
    cases = [("X", full, 2, fields), ("GUILD_UPDATE", full, 1, fields), ("GUILD_CREATE", full, 1, "|4194304"),
             ("X", {"user": None, "nick": None, "ids": []}, 0, "|" * 18), ("X", None, 0, "|" * 18)]
    said = run_node("-p", f'JSON.stringify({json.dumps(cases)}.map(([t, d]) => require("./marks.js").markOf({{ t, d }})))')
    assert [(mark["guild"], mark["subject"]) for mark in json.loads(said)] == [
        (guild, zlib.crc32((name + text).encode())) for name, _, guild, text in cases]


def test_a_handler_that_throws_does_not_stop_the_held_events():
    said = run_node("-e", THROWING_HANDLER)
    assert said.split() == ["handled", "reported"]
