"""Decides when a process without a majority leaves one shard to another process (docs/reference/channel.md, Signs).

It must agree with Rivalry.swift. Times are seconds of a monotonic clock, and interactions and messages are their ids.
"""

from __future__ import annotations

import enum
import math

from .marks import LATE_SECONDS

WAIT_SECONDS, AGE_SECONDS_MAX = 1, 2
FIRST_WAIT_SECONDS = 1.5
"""A process that has never had a lease is the likelier one to be out of date."""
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
        self._top_mark = (0, 0)
        """The highest rank that it has read, and the latest message with it."""
        self._wait = FIRST_WAIT_SECONDS
        self._open_marks, self._last_marked, self._mark_failed_at = 0, 0, -math.inf
        self._open_answers: list[int] = []
        self._last_accepted, self._last_lost = 0, 0
        self._losses: dict[int, float] = {}
        """The lost races that wait for later answers to end, with their deadlines."""
        self._refuses_after = math.inf

    def on_lease(self, rank: int, is_alone: bool, is_current: bool) -> None:
        """The rank is 0 if the lease has none."""
        self._rank, self._is_alone = rank, is_alone and rank > 0
        if not self._is_alone:
            self.has_given_way, self._refuses_after, self._last_lost = False, math.inf, 0
            self._losses.clear()
            self._wait = WAIT_SECONDS
            if is_current:  # A lease that is over does not prove that the rivals are gone.
                self._top_mark = (0, 0)
        self._judge_mark()

    def on_mark(self, rank: int, message: int) -> None:
        self._top_mark = max(self._top_mark, (rank, message))
        self._judge_mark()

    def begin_mark(self) -> bool:
        """Returns whether to mark a message. If so, call `end_mark` when its request has ended."""
        may_mark = self._rank > 0 and not self.has_given_way and self._last_lost <= self._last_accepted
        self._open_marks += may_mark
        return may_mark

    def end_mark(self, message: int | None, now: float) -> None:
        """The message is None if the request has failed, so that it may exist with any id."""
        self._open_marks -= 1
        if message is None:
            self._mark_failed_at = now
        else:
            self._last_marked = max(self._last_marked, message)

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
            self._last_lost = max(self._last_lost, interaction)
            # The winner may yet give way to a later mark.
            if not self._open_marks and self._last_marked < interaction and self._mark_failed_at < created_at - LATE_SECONDS:
                self._losses[interaction] = now + HOLD_SECONDS_MAX
        self._settle_losses(now)
        self._judge_mark()

    def _judge_mark(self) -> None:
        rank, message = self._top_mark
        if self._is_alone and rank > self._rank and max([self._last_accepted, *self._open_answers]) < message:
            self._give_way(message)

    def _settle_losses(self, now: float) -> None:
        """Whoever has won the latest race stays."""
        for lost, deadline in list(self._losses.items()):
            if self._last_accepted > lost or now >= deadline:
                del self._losses[lost]
            elif max(self._open_answers, default=0) <= lost:
                del self._losses[lost]
                self._give_way(lost)

    def _give_way(self, sign: int) -> None:
        self.has_given_way, self._refuses_after = True, min(self._refuses_after, sign)
