"""Knows how long the bot needs to answer each command, and so how late it may get the next one."""

from __future__ import annotations

import math
from collections import deque
from typing import Any

AGE_SECONDS_MAX = 2.5
"""Discord allows 3 s. The rest is for an answer that is slower than the recent ones."""
ANSWERS_KEPT = 20
COMMANDS_MAX = 4096
"""Each guild can have commands of its own."""


def command_of(interaction: dict[str, Any]) -> str:
    """All clicks are one command, and so are all forms."""
    return f"{interaction.get('type')} {(interaction.get('data') or {}).get('name', '')}"


class AnswerTimes:
    def __init__(self) -> None:
        self._times: dict[str, deque[float]] = {}

    def add(self, command: str, seconds: float) -> None:
        """The time runs from the start of its handlers to Discord's response."""
        times = self._times[command] = self._times.pop(command, deque(maxlen=ANSWERS_KEPT))
        times.append(seconds)
        if len(self._times) > COMMANDS_MAX:
            del self._times[next(iter(self._times))]

    def room(self, command: str, age: float) -> float:
        """Returns 0 for a command that it has not seen answered."""
        return max(AGE_SECONDS_MAX - age - max(self._times.get(command, [math.inf])), 0)
