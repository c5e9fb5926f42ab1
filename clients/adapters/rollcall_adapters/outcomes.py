"""Counts the bot's commands, and those that fail (docs/reference/channel.md, Outcomes).

A command is known by the id of its interaction or message, so it counts once, however often a library reports it.
"""

from __future__ import annotations

import time
from collections import OrderedDict, deque
from collections.abc import Callable
from dataclasses import dataclass

from .rivalry import Outcome

ANSWER_SECONDS = 3
COUNTED_MAX = 4096
"""A late error is ignored once so many later commands have been counted."""


@dataclass(slots=True)
class Command:
    due: float
    needs_answer: bool
    answers: int = 0
    """Those that are under way, or may have been accepted."""
    is_timely: bool = False
    has_raised: bool = False
    is_lost: bool = False
    """Another process has answered first."""
    counted_as_failed: bool | None = None

    @property
    def has_failed(self) -> bool:
        return not self.is_lost and (self.has_raised or self.needs_answer and not (self.answers and self.is_timely))


class Outcomes:
    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._commands: OrderedDict[int, Command] = OrderedDict()
        self._uncounted: deque[Command] = deque()
        self._total = self._failed = 0
        self.on_answered: Callable[[int], None] = lambda cause_id: None

    def on_command(self, cause_id: int, *, needs_answer: bool) -> None:
        if cause_id not in self._commands:
            self._commands[cause_id] = command = Command(self._clock() + ANSWER_SECONDS, needs_answer)
            self._uncounted.append(command)

    def begin_answer(self, cause_id: int) -> None:
        if command := self._commands.get(cause_id):
            if not command.answers:
                command.is_timely = self._clock() < command.due
            command.answers += 1

    def end_answer(self, cause_id: int, outcome: Outcome) -> None:
        if not (command := self._commands.get(cause_id)):
            return
        if outcome is Outcome.MAYBE_ACCEPTED:
            self.on_answered(cause_id)
        else:
            command.answers -= 1
            command.is_lost |= outcome is Outcome.LOST and not command.answers  # Otherwise it has lost to itself.

    def on_mistake(self, cause_id: int) -> None:
        """The library has turned the user away. Many bots say nothing then."""
        if command := self._commands.get(cause_id):
            command.needs_answer = False

    def on_error(self, cause_id: int) -> None:
        if command := self._commands.get(cause_id):
            command.has_raised = True
            if command.counted_as_failed is False:
                self._judge(command)

    def count(self) -> tuple[int, int]:
        """Returns the numbers of commands and of failures since the start."""
        while self._uncounted and self._uncounted[0].due <= self._clock():
            self._total += 1
            self._judge(self._uncounted.popleft())
        while len(self._commands) > len(self._uncounted) + COUNTED_MAX:
            self._commands.popitem(last=False)
        return self._total, self._failed

    def _judge(self, command: Command) -> None:
        command.counted_as_failed = command.has_failed
        self._failed += command.has_failed
