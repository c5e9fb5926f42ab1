"""Each adapter's gate releases the same events as EventGate.swift."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from planes import ROOT
from rollcall_adapters.gate import Event, Gate

SEEDS = range(1, 25)


@pytest.fixture(scope="module")
def traces(tmp_path_factory) -> list[Path]:
    simulator = Path(os.environ.get("ROLLCALL_SIMULATE", ROOT / ".build/release/simulate"))
    assert simulator.is_file(), "Build the simulator with scripts/build, or set ROLLCALL_SIMULATE."
    folder = tmp_path_factory.mktemp("traces")
    for seed in map(str, SEEDS):
        subprocess.run([simulator, "--shards", "--story", "gates", "--seed", seed, "--trace", folder / seed],
                       check=True, timeout=120)
    return sorted(folder.iterdir())


class Replay:
    """One gate of a trace."""

    def __init__(self, start: dict, may_pass: bool) -> None:
        self.may_pass, self.passed = may_pass, 0
        self.start, self.now, self.has_lease = start, 0, True
        self.gate = Gate(start["is_standby"], lambda: self.now, read_keys=json.loads)

    def lets_pass(self, event: Event) -> bool:
        gate = self.gate
        time = event.guessed_time if event.time is None and gate.is_guessing else event.time
        if not (self.may_pass and self.has_lease and gate.passes(time)):
            return False
        if event.keys and event.time is not None:
            gate.note_message(event.guild, event.time, event.keys[0])
        elif event.keys:
            gate.note_other(event.guild, json.dumps(event.keys).encode())
        self.passed += 1
        return True

    def check(self, line: dict, place: str) -> None:
        self.now, gate = line["at"], self.gate
        match line["step"]:
            case "event":
                keys = (line["key"], line.get("subject")) if "key" in line else None
                if self.lets_pass(event := Event(line["number"], line["guild"], line.get("time"), keys)):
                    assert line["released"] == [[line["number"], True]], place
                    return
                gate.receive(event)
            case "caught up":
                gate.on_caught_up(self.now)
            case "lease":
                self.has_lease = line["has_lease"]
            case "arm":
                gate.is_armed = True
            case "close":
                gate.close()
            case "parts":
                parts = gate.parts(self.start["shard"], self.start["shards"], line["shards"], line["limit"], line["ages"])
                assert parts == line["parts"], place
            case "restore":
                gate.restore(line["parts"], line["shards"])
            case "forget":
                gate.forget_parts()
            case "begin":
                gate.begin(line["from"], self.now)
            case "skip":
                gate.skip(line["from"], line.get("until"))
            case "standby":
                gate.stand_by_again()
            case "reopen":
                gate.reopen()
            case "finish":
                gate.finish()
                assert gate.late_wait == line["wait"], place
            case step:
                assert step == "start", place
                gate.on_identify()
        assert list(map(list, gate.drain(self.has_lease))) == line["released"], place


def test_the_traces_have_the_rare_steps(traces):
    text = "".join(trace.read_text() for trace in traces)
    wanted = ['"reopen"', '"finish"', '"from":0', '"is_partial":true', '"is_partial":false', '"has_lease":false',
              '"ages":true', '"ages":false', '"skip"', '"until"', '"standby"']
    assert [each for each in wanted if each not in text] == []


@pytest.mark.parametrize("may_pass", [False, True], ids=["queued", "at once"])
def test_the_python_gate_agrees(traces, may_pass):
    for trace in traces:
        replays = {}
        for number, line in enumerate(map(json.loads, trace.read_text().splitlines()), 1):
            if line["step"] == "start":
                replays[line["gate"]] = Replay(line, may_pass)
            replays[line["gate"]].check(line, f"{trace}:{number}")
        assert any(each.passed for each in replays.values()) == may_pass


def test_the_javascript_gate_agrees(traces):
    node = shutil.which("node") or pytest.skip("needs Node.js")
    subprocess.run([node, ROOT / "Tests/Gates/replay.js", *traces], check=True, timeout=120)
