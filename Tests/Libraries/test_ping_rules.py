"""Pings do no harm if Discord counts them or closes the connection. Both adapters' probes run here in virtual time."""

import json
import shutil
import subprocess
import sys
from itertools import pairwise

import pytest
from library_pool import ADAPTER_VARIABLES, LIBRARY_BOTS
from planes import clean_environment

NEVER = 10**9


@pytest.fixture(params=[(sys.executable, "py"), ("node", "js")], ids=["python", "node"])
def simulate(request):
    program, suffix = request.param
    if not shutil.which(program):
        pytest.skip("needs Node.js")

    def run(seconds, **story):
        """Returns the times of each `ping`, `command`, `heartbeat` and `close`, and when the probe said `silent`.

        `bursts` has numbers of commands by second. In the spans of `closing`, a ping ends its connection.
        """
        defaults = {"bursts": {}, "heartbeats": [], "closing": [], "silent_from": NEVER, "has_events": False}
        command = [program, LIBRARY_BOTS / f"simulated_probe.{suffix}", json.dumps(defaults | story | {"seconds": seconds})]
        return json.loads(subprocess.check_output(command, env=clean_environment(ADAPTER_VARIABLES), timeout=60))
    return run


def test_bursts_after_a_quiet_spell_stay_within_the_limit_in_any_minute(simulate):
    heartbeats = sorted([*range(20, 400, 41), 103, 104, 105])
    log = simulate(420, bursts={100: 117, 160: 117, 220: 117}, heartbeats=heartbeats, silent_from=400)
    frames = log["ping"] + log["command"] + log["heartbeat"]
    assert max(sum(begin <= at <= begin + 60 for at in frames) for begin in frames) <= 120
    assert log["heartbeat"] == heartbeats
    assert len(log["command"]) == 3 * 117 and log["command"][90] == 100 and log["command"][-1] < 290
    assert 400 < log["silent"][0] <= 408


@pytest.mark.parametrize(("has_events", "seconds"), [(True, 8), (False, 66)])
def test_silence_is_noticed_while_commands_use_up_the_limit(simulate, has_events, seconds):
    log = simulate(200, bursts={100: 117, 160: 117}, has_events=has_events, silent_from=105)
    assert 105 < log["silent"][0] <= 105 + seconds


def test_a_gateway_that_has_never_answered_a_ping_closes_only_once(simulate):
    log = simulate(700, closing=[(0, NEVER)])
    assert log["ping"] == log["close"] == [0]


def test_a_gateway_that_begins_to_close_gets_ever_fewer_pings(simulate):
    log = simulate(7000, closing=[(10, NEVER)])
    assert [later - earlier for earlier, later in pairwise(log["close"])] == [60, 600, 6000]


def test_each_unrelated_close_stops_the_probe_for_only_a_minute(simulate):
    log = simulate(4100, closing=[(10, 15), (4000, 4005)], silent_from=4070)
    assert len(log["close"]) == 2 and 4070 < log["silent"][0] <= 4078
