"""The leader's jobs (docs/bots/calls.md)."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .registry import Entry, Registry


@dataclass(eq=False)
class Job(Entry):
    seconds: float = math.inf
    due: float = 0.0

    def plan(self) -> None:
        self.due = (math.floor(time.time() / self.seconds) + 1) * self.seconds


class Jobs(Registry[Job]):
    def __init__(self) -> None:
        super().__init__(Job, keeps_namesakes=False)

    def add(self, seconds: float, function: Callable[[], Any]) -> None:
        job = self.register(function)
        job.seconds = seconds
        job.plan()
        for each in self:
            if each.is_replaced:
                each.due = math.inf
