"""Random nodes are killed and paused while bots register. Every number that was answered stays valid (INV-1, 2, 15)."""

from __future__ import annotations

import os
import random
import time

import pytest
import requests

from waiting import eventually

SECONDS = float(os.environ.get("ROLLCALL_CHAOS_SECONDS", "20"))
SEED = os.environ.get("ROLLCALL_CHAOS_SEED")


@pytest.mark.parametrize("seed", [SEED] if SEED else ["first", pytest.param("second", marks=pytest.mark.long)])
def test_numbers_answered_during_crashes_and_pauses_stay_valid(new_mesh, seed):
    mesh = new_mesh(ttl_factor=60).grow(5)
    chance = random.Random(seed)
    answered: dict[str, tuple[str, int]] = {}
    asked: set[str] = set()
    frozen: dict[int, float] = {}
    down: dict[int, float] = {}

    def register(identity: str, fleet_name: str) -> None:
        i = chance.choice([i for i in range(5) if i not in down and i not in frozen])
        asked.add(identity)
        try:
            answer = mesh.nodes[i].register(identity, fleet_name)
        except requests.RequestException:
            return  # The node was not ready yet, so there was no answer.
        if answer.status_code == 200 and answer.json()["number"] is not None:
            number = (fleet_name, answer.json()["number"])
            assert answered.setdefault(identity, number) == number, f"{identity} was {answered[identity]}, now {number}"

    began = time.monotonic()
    # A busy machine gets more time, so that there is something to check.
    while time.monotonic() < began + SECONDS or len(answered) <= 10 and time.monotonic() < began + 10 * SECONDS:
        now = time.monotonic()
        for i in [i for i, due in down.items() if due < now]:
            mesh.nodes[i].launch()
            del down[i]
        for i in [i for i, due in frozen.items() if due < now]:
            mesh.nodes[i].resume()
            del frozen[i]
        # At least three of five nodes always run, so that numbers can be decided.
        if len(down) + len(frozen) < 2 and chance.random() < 0.2:
            i = chance.choice([i for i in range(5) if i not in down and i not in frozen])
            if chance.random() < 0.6:
                mesh.nodes[i].kill()
                down[i] = now + chance.uniform(0, 2)
            else:
                mesh.nodes[i].pause()
                frozen[i] = now + chance.uniform(0.2, 4)
        if answered and chance.random() < 0.3:
            identity = chance.choice(sorted(answered))
            register(identity, answered[identity][0])
        else:
            register(f"bot-{len(asked)}", chance.choice(["asia", "europe"]))
        time.sleep(0.05)  # sets the pace, and waits for nothing

    for i in frozen:
        mesh.nodes[i].resume()
    for i in down:
        mesh.nodes[i].launch()
    for node in mesh.nodes:
        node.wait_ready()
    mesh.wait_whole(within=60)
    assert len(answered) > 10, "hardly any registration succeeded"

    def settled() -> bool:
        tables = [node.numbers() for node in mesh.nodes]
        assert all(table == tables[0] for table in tables)
        wrong = {identity: (number, tables[0].get(identity)) for identity, number in answered.items()
                 if tables[0].get(identity) != number}
        assert not wrong, f"these numbers changed after the answer: {wrong}"
        for name in ("asia", "europe"):
            numbers = sorted(number for fleet_name, number in tables[0].values() if fleet_name == name)
            assert numbers == list(range(1, len(numbers) + 1)), f"{name} has gaps or duplicates: {numbers}"
        return True
    eventually("every node shows every number that was answered", settled, within=30)
