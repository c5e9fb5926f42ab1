"""Both adapters compute the same `loop_delay` (docs/reference/channel.md)."""

import itertools
import subprocess
import sys

import pytest
from planes import ROOT

sys.path.insert(0, str(ROOT / "clients" / "adapters"))
from rollcall_adapters.loop_delay import LoopDelay  # noqa: E402

IDLE = [0.25] * 30
CASES = {
    "at the start": ([0], 0),
    "idle": (IDLE, 0),
    "always blocked": ([5, 5, 5], 4.51),
    "right after a tick": ([5, 5, 0], 4.51),
    "before an overdue tick": ([*IDLE, 5], 4.51),
    "one short block": ([*IDLE, 1.25, 0.25], 0.2),
    "long after a block": ([5, *IDLE], 0),
}
"""The seconds between the ticks, the last of them until the question, and the answer."""


def in_python(times: list[float]) -> float:
    delay = LoopDelay(0.25, iter(times).__next__)
    for _ in times[1:]:
        delay.tick()
    return delay.seconds()


def in_javascript(times: list[float]) -> float:
    script = f"""const times = {times}, delay = new (require("./loop-delay.js").LoopDelay)(250, () => 1000 * times.shift());
                 while (times.length > 1) delay.tick();
                 delay.seconds"""
    return float(subprocess.check_output(["node", "-p", script], cwd=ROOT / "clients" / "discord.js", timeout=60))


@pytest.mark.parametrize("measure", [in_python, in_javascript])
@pytest.mark.parametrize("case", CASES)
def test_the_delay_is_weighted_by_time(measure, case):
    gaps, expected = CASES[case]
    assert measure(list(itertools.accumulate(gaps, initial=100))) == pytest.approx(expected, abs=0.01)
