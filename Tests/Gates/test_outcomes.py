"""The Python adapter counts commands and failures (docs/reference/channel.md, Outcomes)."""

import pytest
from rollcall_adapters.outcomes import Outcomes
from rollcall_adapters.rivalry import Outcome
from test_steps import Bot, in_loop


@pytest.mark.parametrize(("steps", "failed"), [
    ("MAYBE_ACCEPTED", 0), ("", 1), ("REFUSED", 1), ("REFUSED MAYBE_ACCEPTED", 0), ("wait MAYBE_ACCEPTED", 1),
    ("mistake", 0), ("error mistake MAYBE_ACCEPTED", 1), ("LOST error", 0), ("MAYBE_ACCEPTED LOST error", 1),
    ("MAYBE_ACCEPTED wait count error error", 1), ("wait count error", 1)])
def test_a_command_counts_once_after_three_seconds(steps, failed):
    now = 0
    (outcomes := Outcomes(lambda: now)).on_command(1, needs_answer=True)
    for step in [*steps.split(), "wait"]:
        assert now or outcomes.count() == (0, 0)
        if step == "wait":
            now += 3
        elif step == "count":
            outcomes.count()
        elif step.isupper():
            outcomes.begin_answer(1)
            outcomes.end_answer(1, Outcome[step])
        else:
            getattr(outcomes, f"on_{step}")(1)
    assert outcomes.count() == (1, failed)


@in_loop
async def test_a_canary_counts_from_its_begin_but_no_held_command_or_autocompletion(monkeypatch):
    monkeypatch.setattr("rollcall_adapters.outcomes.ANSWER_SECONDS", 0)
    await (bot := Bot(monkeypatch, is_standby=True)).get_ready()
    bot.event("INTERACTION_CREATE", {"id": str(1 << 22), "type": 2})
    await bot.step("restore")
    await bot.step("begin")
    for kind in 2, 4:
        bot.event("INTERACTION_CREATE", {"id": str(kind << 22), "type": kind})
    assert len(bot.handled) == 3 and bot.program.delivery.outcomes.count() == (1, 1)
