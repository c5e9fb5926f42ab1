"""Rates and upper bounds on time. They depend on the machine, so a test only notes them.

`benchmarks/run goals` runs the tests with the mark `goals` on an idle machine, and fails those that miss one.
"""

from __future__ import annotations

from dataclasses import dataclass
from math import inf


@dataclass(frozen=True)
class Goal:
    what: str
    value: float
    at_least: float
    at_most: float

    @property
    def is_met(self) -> bool:
        return self.at_least <= self.value <= self.at_most

    def __str__(self) -> str:
        bounds = [f"{words} {bound:g}" for words, bound in (("at least", self.at_least), ("at most", self.at_most))
                  if abs(bound) < inf]
        return f"{self.value:.2f} (goal: {' and '.join(bounds)}{'' if self.is_met else '; missed'})"


noted: list[Goal] = []
"""Those of the running test. `conftest.py` takes them into its report."""


def goal(what: str, value: float, *, at_least: float = -inf, at_most: float = inf) -> None:
    noted.append(Goal(what, value, at_least, at_most))
