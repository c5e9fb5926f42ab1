"""A successor decides who gets a click, also if verdicts come early, late or not at all."""

import asyncio

import pytest
from rollcall_adapters import Peers, clicks, handlers
from rollcall_adapters.waiters import Fit, Views


@pytest.mark.parametrize(("steps", "own_fit", "outcome"), [
    ("claim click", Fit.NONE, ["granted"]),
    ("click claim claim", Fit.NONE, ["granted", "refused"]),
    ("click", Fit.NONE, ["handled"]),
    ("click wait claim", Fit.NONE, ["handled", "granted"]),
    ("click wait answer claim", Fit.NONE, ["handled", "refused"]),
    ("click claim", Fit.CUSTOM_ID, ["refused", "handled"])])
def test_a_claim_succeeds_unless_the_click_is_taken(monkeypatch, steps, own_fit, outcome):
    async def run():
        successor, click = clicks.Successor(Peers(), Views), {"id": "1"}
        successor._on_notice({"process": "old", "shards": [0], "count": 2, "seconds": 600})
        assert not successor.hold({"id": "2"}, 1, 0, pytest.fail), "the guild is not the predecessor's"
        for step in [*steps.split(), "wait"]:
            if step == "click":
                assert successor.hold(click, 0, 2, lambda: seen.append("handled"))
            elif step == "claim":
                verdict = {"process": "old", "click": click, "wanted": True, "fit": Fit.CUSTOM_ID}
                seen.append("granted" if successor._on_verdict(verdict) else "refused")
            elif step == "answer":
                successor.on_answer("1")
            else:
                await asyncio.gather(*handlers.of_events)

    seen = []
    monkeypatch.setattr(handlers, "of_events", set())
    monkeypatch.setattr(Views, "fit", lambda *_: own_fit)
    asyncio.run(run())
    assert seen == outcome
