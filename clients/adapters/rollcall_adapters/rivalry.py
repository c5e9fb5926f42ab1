"""Decides when a process without a majority leaves one shard to another process (docs/reference/channel.md, Signs).

It must agree with Rivalry.swift. Times are seconds of a monotonic clock, and interactions are their ids.
"""

from __future__ import annotations

import enum
import math

from .marks import LATE_SECONDS

WAIT_SECONDS, AGE_SECONDS_MAX = 1, 2
FIRST_WAIT_SECONDS = 1.5
"""A process that has never had a lease is the likelier one to be out of date."""
UNMARKED_SECONDS = 10
HOLD_SECONDS_MAX = 3
"""An answer that is still under way so long after a lost race may have been accepted. Its request can hang for minutes."""


class Outcome(enum.Enum):
    MAYBE_ACCEPTED = enum.auto()
    REFUSED = enum.auto()
    LOST = enum.auto()


class Rivalry:
    def __init__(self) -> None:
        self.has_given_way = False
        self._rank, self._is_alone = 0, False
        self._highest_rank = 0
        self._wait = FIRST_WAIT_SECONDS
        self._open_marks, self._marked_at, self._unmarked_until = 0, -math.inf, -math.inf
        self._open_answers: list[int] = []
        self._last_accepted = 0
        self._losses: dict[int, float] = {}
        """The lost races that wait for later answers to end, with their deadlines."""
        self._refuses_after = math.inf

    def on_lease(self, rank: int, is_alone: bool, is_current: bool) -> None:
        """The rank is 0 if the lease has none."""
        self._rank, self._is_alone = rank, is_alone and rank > 0
        if not self._is_alone:
            self.has_given_way, self._refuses_after, self._unmarked_until = False, math.inf, -math.inf
            self._losses.clear()
            self._wait = WAIT_SECONDS
            if is_current:  # A lease that is over does not prove that the rivals are gone.
                self._highest_rank = 0
        self.on_mark(self._highest_rank)

    def on_mark(self, rank: int) -> None:
        self._highest_rank = max(self._highest_rank, rank)
        self.has_given_way |= self._is_alone and self._highest_rank > self._rank

    def begin_mark(self, now: float) -> bool:
        """Returns whether to mark a message. If so, call `end_mark` when its request has ended."""
        may_mark = self._rank > 0 and not self.has_given_way and now >= self._unmarked_until
        self._open_marks += may_mark
        return may_mark

    def end_mark(self, now: float) -> None:
        self._open_marks, self._marked_at = self._open_marks - 1, now

    def answer_time(self, created_at: float, now: float) -> float:
        return max(now, min(now + self._wait, created_at + AGE_SECONDS_MAX)) if self._is_alone else now

    def holds_answer(self, interaction: int, now: float) -> bool:
        return any(lost < interaction and now < deadline for lost, deadline in self._losses.items())

    def begin_answer(self, interaction: int) -> bool:
        """Returns whether to send an answer that is not held. If so, call `end_answer` when its request has ended."""
        if may_send := interaction <= self._refuses_after:
            self._open_answers.append(interaction)
        return may_send

    def end_answer(self, interaction: int, outcome: Outcome, created_at: float, now: float) -> None:
        self._open_answers.remove(interaction)
        if outcome is Outcome.MAYBE_ACCEPTED:
            self._last_accepted = max(self._last_accepted, interaction)
        elif outcome is Outcome.LOST and self._is_alone:
            self._unmarked_until = now + UNMARKED_SECONDS
            # The winner may yet give way to a mark that it had not seen.
            if not self._open_marks and self._marked_at < created_at - LATE_SECONDS:
                self._losses[interaction] = now + HOLD_SECONDS_MAX
        self._settle_losses(now)

    def _settle_losses(self, now: float) -> None:
        """Whoever has won the latest race stays."""
        for lost, deadline in list(self._losses.items()):
            if self._last_accepted > lost or now >= deadline:
                del self._losses[lost]
            elif max(self._open_answers, default=0) <= lost:
                del self._losses[lost]
                self.has_given_way, self._refuses_after = True, min(self._refuses_after, lost)
