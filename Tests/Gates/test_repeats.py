"""A user does the very same thing again around a switch. Times are seconds."""

import pytest
from rollcall_adapters.gate import Event, Gate

ON, OFF = (1000, 1000), (2000, 2000)
IDENTIFY, ARM, CLOSE, BEGIN = 100, 102, 108, 109


def handled(events):
    """An event is its keys, and its arrival at the holder and at the standby. Returns the numbers that each handles."""
    now, results = 0, ([], [])
    gates = holder, standby = Gate(False, lambda: now * 1000), Gate(True, lambda: now * 1000)
    for now in range(130):
        if now == IDENTIFY:
            standby.on_identify()
        if now in (ARM, BEGIN):
            standby.on_caught_up(now * 1000)
            standby.is_armed = True
        if now == CLOSE:
            holder.close()
            standby.restore(holder.parts(0, 1, 1, 168, with_ages=True), 1)
        if now == BEGIN:
            holder.finish()
            standby.begin(1, 0)
        for side, gate in enumerate(gates):
            for number, (keys, *arrivals) in enumerate(events):
                if arrivals[side] == now:
                    gate.receive(Event(number, 0, keys=keys))
            results[side].extend(number for number, is_own in gate.drain(True) if is_own)
    return results


@pytest.mark.parametrize("again", [CLOSE, BEGIN + 5])
@pytest.mark.parametrize("first", [70, IDENTIFY - 1])
def test_an_event_from_before_the_standbys_session_matches_none(first, again):
    assert handled([(ON, first, None), (ON, again, again)]) == ([0], [1])


def test_nor_does_one_that_reached_the_holder_late():
    assert handled([(ON, IDENTIFY + 2, None), (ON, BEGIN + 1, BEGIN + 1)]) == ([0], [1])


def test_a_late_copy_is_skipped_and_its_repetition_is_handled():
    assert handled([(ON, CLOSE - 1, CLOSE + 4), (ON, CLOSE + 5, CLOSE + 5)]) == ([0], [1])


def test_the_standby_handles_the_later_of_two_equal_events():
    assert handled([(ON, 105, 105), (OFF, CLOSE, CLOSE), (ON, CLOSE, CLOSE)]) == ([0], [1, 2])
