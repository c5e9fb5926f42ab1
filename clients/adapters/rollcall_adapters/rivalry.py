"""Decides when a process without a majority leaves one shard to another process (docs/reference/channel.md, Signs).

It must agree with Rivalry.swift. Times are seconds of a monotonic clock, and messages are their ids.
"""

from __future__ import annotations

import enum
import math
from dataclasses import dataclass

from .marks import LATE_SECONDS

DELAY_SECONDS = 1
FIRST_DELAY_SECONDS = 1.5
"""A process that has never had a lease is the likelier one to be out of date."""
PAUSE_SHARE, PAUSE_SECONDS_MAX = 1 / 20, 5
"""A successor mostly comes soon, so the pause between two trials is this share of the time without a majority."""
SETTLE_SECONDS_MAX = 3
"""An answer that is still under way so long after a lost race may have been accepted. Its request can hang for minutes."""


class Outcome(enum.Enum):
    MAYBE_ACCEPTED = enum.auto()
    REFUSED = enum.auto()
    LOST = enum.auto()


@dataclass(slots=True)
class Race:
    """An interaction, with all attempts to answer it."""

    id: int
    created_at: float
    attempts: int = 0
    is_in_pause: bool = False
    """Whether it came between two trials. A trial is as late as its command allows."""


class Rivalry:
    def __init__(self) -> None:
        self._rank, self._is_alone = 0, False
        self._top_mark = (0, 0)
        """The highest rank that it has read, and the latest message with it."""
        self._open_marks, self._last_marked, self._mark_failed_at = 0, 0, -math.inf
        self._open_answers: list[int] = []
        self._last_accepted = 0
        self._losses: list[int] = []
        """The latest two races that it has lost after the last trial that it has won, ascending."""
        self._defeat: tuple[int, float] | None = None
        """A second lost race and its deadline, while later answers are under way."""
        self._sign: int | None = None
        """The message or interaction that has made it give way."""
        self._refuses_after = math.inf
        """That sign, also while it stands aside afterwards."""
        self._delay = FIRST_DELAY_SECONDS
        self._alone_since, self._next_trial_at = 0.0, 0.0
        self._last_hint, self._last_won_trial = 0, 0
        """A hint of a rival stands until the process wins a later trial."""

    @property
    def has_given_way(self) -> bool:
        return self._sign is not None

    def on_lease(self, rank: int, is_alone: bool, is_current: bool, now: float) -> None:
        """The rank is 0 if the lease has none."""
        if not self._is_alone:
            self._alone_since = self._next_trial_at = now
        self._rank, self._is_alone = rank, is_alone and rank > 0
        if not self._is_alone:
            self._sign = self._defeat = None
            self._losses, self._last_hint, self._delay = [], 0, DELAY_SECONDS
            if is_current:  # A lease that is over does not prove that the rivals are gone.
                self._top_mark = (0, 0)
        if is_current and self._sign is None:
            self._refuses_after = math.inf
        self._judge_mark()

    def on_mark(self, rank: int, message: int) -> None:
        self._top_mark = max(self._top_mark, (rank, message))
        self._judge_mark()

    def begin_mark(self) -> bool:
        """Returns whether to mark a message. If so, call `end_mark` when its request has ended."""
        may_mark = self._rank > 0 and not self.has_given_way and max(self._losses, default=0) <= self._last_accepted
        self._open_marks += may_mark
        return may_mark

    def end_mark(self, message: int | None, now: float) -> None:
        """The message is None if the request has failed, so that it may exist with any id."""
        self._open_marks -= 1
        if message is None:
            self._mark_failed_at = now
        else:
            self._last_marked = max(self._last_marked, message)

    def delay(self, race: Race, room: float, now: float) -> float:
        """Returns how late the library gets a new interaction. After `room`, the bot would still answer in time."""
        race.is_in_pause = not self._is_alone or now < self._next_trial_at and self._last_hint <= self._last_won_trial
        if race.is_in_pause or room <= 0:
            return 0
        self._next_trial_at = now + min((now - self._alone_since) * PAUSE_SHARE, PAUSE_SECONDS_MAX)
        return min(self._delay, room)

    def leaves_to_rival(self, race: Race, now: float) -> bool:
        if race.id > self._refuses_after:
            return True
        return self._defeat is not None and race.id > self._defeat[0] and now < self._defeat[1]

    def begin_answer(self, race: Race, now: float) -> bool:
        """Returns whether to send the answer. If so, call `end_answer` when its request has ended."""
        if self.leaves_to_rival(race, now):
            return False
        race.attempts += 1
        self._open_answers.append(race.id)
        return True

    def end_answer(self, race: Race, outcome: Outcome, now: float) -> None:
        self._open_answers.remove(race.id)
        if outcome is Outcome.MAYBE_ACCEPTED:
            self._on_won(race)
        elif outcome is Outcome.LOST and race.attempts == 1 and self._is_alone:  # Or it may have lost to itself.
            self._on_lost(race, now)
        elif not race.is_in_pause and race.attempts == 1:
            self._last_hint = max(self._last_hint, race.id)
        if self._defeat and len(self._losses) == 2 and now < self._defeat[1] and self._last_accepted < self._defeat[0]:
            self._give_way_unless_answering(self._defeat[0])
        else:
            self._defeat = None
        self._judge_mark()

    def _on_won(self, race: Race) -> None:
        self._last_accepted = max(self._last_accepted, race.id)
        if not race.is_in_pause:  # Or it would also have won against a slower rival.
            self._last_won_trial = max(self._last_won_trial, race.id)
            self._losses = [lost for lost in self._losses if lost > race.id]

    def _on_lost(self, race: Race, now: float) -> None:
        self._last_hint = max(self._last_hint, race.id)
        if race.id < self._last_won_trial:
            return
        self._losses = sorted([*self._losses, race.id])[-2:]
        latest = self._losses[-1]
        # The winner may yet give way to a later mark.
        if not self._open_marks and self._last_marked < latest and self._mark_failed_at < race.created_at - LATE_SECONDS:
            self._defeat = (latest, now + SETTLE_SECONDS_MAX)

    def _judge_mark(self) -> None:
        rank, message = self._top_mark
        if self._is_alone and rank > self._rank:
            self._last_hint = max(self._last_hint, message)
            if self._last_accepted < message:
                self._give_way_unless_answering(message)

    def _give_way_unless_answering(self, sign: int) -> None:
        """Whoever wins the latest race stays."""
        if self._sign is None and max(self._open_answers, default=0) <= sign:
            self._sign = self._refuses_after = sign
