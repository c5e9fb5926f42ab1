"""The rules of the signs in the Python adapters, without a library."""

import asyncio
import heapq
import itertools
import random
import time
from types import SimpleNamespace

import aiohttp
import pytest
from rollcall_adapters.answer_times import AnswerTimes
from rollcall_adapters.answers import watch_answers
from rollcall_adapters.delivery import Delivery
from rollcall_adapters.gate import Phase
from rollcall_adapters.rivalry import Outcome, Race, Rivalry
from rollcall_adapters.signs import CHANNELS_MAX, INTERACTIONS_MAX, RANK_MAX, Signs, new_mark, rank_in


def alone(rank=1):
    rivalry = Rivalry()
    rivalry.on_lease(rank, is_alone=True, is_current=True, now=0)
    return rivalry


def id_at(seconds):
    return int(seconds * 1e9)


class Contest:
    """Processes that are all alone get the same events. Each activity yields the seconds that it waits."""

    def __init__(self, seed, count):
        self.random, self.now = random.Random(seed), 0
        self.rivals = {rank: alone(rank) for rank in range(1, count + 1)}
        self.queue, self.order, self.answered = [], itertools.count(), set()
        self.read_at = dict.fromkeys(self.rivals.values(), 0)
        self.slowest = self.random.choice([0.05, 1, 5])

    def run(self):
        share, gap, at = self.random.choice([0, 0.1, 0.5]), self.random.choice([0.02, 0.5, 6]), 0
        for _ in range(30):
            at += self.random.expovariate(1 / gap)
            is_message = self.random.random() < share
            for rank, rival in self.rivals.items():
                self.start(at + self.lag(), self.reply(rival, rank) if is_message else self.answer(rival, id_at(at), at))
        while self.queue:
            self.now, _, activity = heapq.heappop(self.queue)
            if (seconds := next(activity, None)) is not None:
                self.start(self.now + seconds, activity)
        return sum(not each.has_given_way for each in self.rivals.values())

    def start(self, at, activity):
        heapq.heappush(self.queue, (at, next(self.order), activity))

    def lag(self):
        return self.slowest * self.random.random() ** 3

    def reply(self, rival, rank):
        if rival.begin_mark():
            yield self.lag()
            id = id_at(self.now)
            for each in self.rivals.values():
                self.start(self.now, self.read(each, rank, id))
            yield self.lag()
            rival.end_mark(self.random.choice([id] * 9 + [None]), self.now)

    def read(self, rival, rank, id):
        """Two processes may read marks however late, and three in their order."""
        delay = self.lag() * self.random.choice([1] * 9 + [10])
        self.read_at[rival] = max(self.now + delay, self.read_at[rival] + 1e-6 if len(self.rivals) > 2 else 0)
        yield self.read_at[rival] - self.now
        rival.on_mark(rank, id)

    def answer(self, rival, id, created_at):
        if rival.has_given_way:
            return
        yield rival.delay(race := Race(id, created_at), created_at + 2 - self.now, self.now)
        yield self.lag()
        if rival.begin_answer(race, self.now):
            yield self.lag()
            if id in self.answered:
                outcome = self.random.choice([Outcome.LOST] * 8 + list(Outcome))  # Or 10062, or a timeout.
            elif self.now > created_at + 3:
                outcome = Outcome.REFUSED
            else:
                outcome = Outcome.MAYBE_ACCEPTED
                self.answered.add(id)
            yield self.lag()
            rival.end_answer(race, outcome, self.now)


@pytest.mark.parametrize("seeds", [500, pytest.param(10_000, marks=pytest.mark.long)])
@pytest.mark.parametrize("count", [2, 3])
def test_one_process_always_stays_and_mostly_only_one(count, seeds):
    staying = [Contest(seed, count).run() for seed in range(seeds)]
    assert 0 not in staying, f"seed {staying.index(0)}"
    assert staying.count(1) > 0.8 * seeds


def answer(rivalry, race, outcome=Outcome.LOST):
    """Takes a race or its time, and returns whether the process has then given way."""
    race = race if isinstance(race, Race) else Race(race, race)
    assert rivalry.begin_answer(race, race.created_at)
    rivalry.end_answer(race, outcome, race.created_at + 1)
    return rivalry.has_given_way


def test_an_interaction_is_a_second_late_as_far_as_the_recent_answers_to_its_command_leave_room():
    def delay(command, age=0):
        return rivalry.delay(Race(1, 0), times.room(command, age), 0)

    rivalry, times = alone(), AnswerTimes()
    for entry in [("quick", 0.1), ("slow", 1.75), ("slow", 0.1), ("slowest", 2.6)]:
        times.add(*entry)
    assert delay("quick") == 1.5
    rivalry.on_lease(1, is_alone=False, is_current=True, now=0)
    assert delay("quick") == 0
    rivalry.on_lease(1, is_alone=True, is_current=True, now=0)
    assert [delay("quick"), delay("slow"), delay("slow", 0.5), delay("slowest"), delay("new")] == [1, 0.75, 0.25, 0, 0]


@pytest.mark.parametrize("hint", [lambda rivalry, late: answer(rivalry, late, Outcome.REFUSED),
                                  lambda rivalry, _: answer(rivalry, 200), lambda rivalry, _: rivalry.on_mark(2, 1)])
def test_late_interactions_become_rare_except_from_a_hint_of_a_rival_until_a_late_one_is_won(hint):
    def late_ones(*seconds):
        return [race for race in (Race(at, at) for at in range(*seconds)) if rivalry.delay(race, 1, race.id)]

    rivalry = alone()
    late_ones(100)
    assert len(late := late_ones(100, 200)) == 20
    answer(rivalry, Race(201, 201, is_in_pause=True), Outcome.MAYBE_ACCEPTED)
    hint(rivalry, late[0])
    assert len(late := late_ones(202, 212)) == 10
    answer(rivalry, late[0], Outcome.MAYBE_ACCEPTED)
    assert len(late_ones(212, 222)) == 2


def test_two_lost_races_in_a_row_after_its_own_message_decide():
    rivalry = alone()
    assert rivalry.begin_mark()
    rivalry.end_mark(1, 0)
    outcomes = [Outcome.LOST, Outcome.MAYBE_ACCEPTED, Outcome.LOST, Outcome.REFUSED, Outcome.LOST]
    assert [answer(rivalry, *each) for each in enumerate(outcomes, 2)] == [False] * 4 + [True]


def test_a_win_without_a_delay_refutes_no_loss_and_standing_aside_ends_no_refusal():
    rivalry = alone()
    assert not answer(rivalry, 1) and not answer(rivalry, Race(2, 2, is_in_pause=True), Outcome.MAYBE_ACCEPTED)
    assert answer(rivalry, 3)
    for is_current in (False, True):
        rivalry.on_lease(1, is_alone=False, is_current=is_current, now=4)
        assert rivalry.begin_answer(Race(4, 4), 4) == is_current


@pytest.mark.parametrize("outcome", Outcome)
def test_a_mark_counts_unless_the_process_wins_a_later_race(outcome):
    rivalry = alone()
    assert rivalry.begin_answer(later := Race(2, 0), 0)
    rivalry.on_mark(2, 1)
    assert not rivalry.has_given_way
    rivalry.end_answer(later, outcome, 1)
    assert rivalry.begin_answer(Race(3, 0), 1) == (not rivalry.has_given_way) == (outcome is Outcome.MAYBE_ACCEPTED)


@pytest.mark.parametrize("message", [5, None])
def test_a_process_that_keeps_losing_stops_marking_and_then_gives_way(message):
    rivalry = alone()
    assert rivalry.begin_mark()
    rivalry.end_mark(message, 0)
    for at in (3, 4, 6):
        assert answer(rivalry, at) == (at == 6) and not rivalry.begin_mark()


def test_a_request_that_hangs_does_not_stop_later_answers_for_ever():
    rivalry = alone()
    assert rivalry.begin_answer(hanging := Race(4, 0), 0) and not answer(rivalry, 2) and not answer(rivalry, 3)
    assert [rivalry.leaves_to_rival(Race(id, 0), now) for id, now in [(5, 4), (1, 4), (5, 7)]] == [True, False, False]
    rivalry.end_answer(hanging, Outcome.REFUSED, 60)
    assert not rivalry.has_given_way


class Process:
    """It has shard 0 of 2."""

    def __init__(self, **lease):
        self.delivery, self.doubled = Delivery([0], is_standby=False), []
        self.signs = Signs(self.delivery, 2, lambda _: True, self.doubled.append)
        self.lease(**lease)

    def lease(self, milliseconds=60_000, **fields):
        self.signs.on_lease({"until": time.time() * 1000 + milliseconds, "milliseconds": milliseconds} | fields)

    def receive(self, name, **data):
        self.delivery.receive(0, name, {"id": "1"} | data, lambda: None)

    def marks(self, channel):
        return self.signs.shard_to_mark("POST", f"/channels/{channel}/messages") is not None


def test_only_a_mark_of_the_bot_itself_counts_and_only_once_it_is_alone():
    assert [rank_in(new_mark(rank)) for rank in (1, RANK_MAX, RANK_MAX + 1)] == [1, RANK_MAX, 0]
    process, sign = Process(rank=1, alone=True), {"id": "1", "author": {"id": "5"}, "nonce": new_mark(2)}
    for change in ({"author": {"id": "6"}}, {"webhook_id": "5"}, {"nonce": 7}, {"nonce": sign["nonce"][:-1]}):
        process.signs.read(0, sign | change, "5")
    process.lease(rank=1)
    process.signs.read(0, sign, "5")
    assert not process.doubled
    process.lease(0, rank=1)
    process.lease(rank=1, alone=True)
    assert process.doubled == [0] and process.delivery.holds_voice(0)
    process.lease(rank=1)
    process.lease(rank=1, alone=True)
    assert process.delivery.is_open(0)


def test_a_late_interaction_is_dropped_if_a_sign_from_before_it_arrives_meanwhile(monkeypatch):
    async def play():
        for id in (1, 3):
            process.delivery.receive(0, "INTERACTION_CREATE", {"id": str(id)}, handled.append, (id,))
        process.signs.read(0, {"id": "2", "author": {"id": "5"}, "nonce": new_mark(2)}, "5")
        assert not handled
        await asyncio.sleep(0.02)

    monkeypatch.setattr(Rivalry, "delay", lambda *_: 0.01)
    process, handled = Process(rank=1, alone=True), []
    asyncio.run(play())
    assert handled == [1]


def test_channels_are_learned_from_events_and_marked_only_behind_an_open_gate():
    process = Process(rank=1)
    process.receive("MESSAGE_CREATE", channel_id="1")
    process.receive("THREAD_CREATE", id="2", guild_id=str(2 << 22))
    process.receive("MESSAGE_CREATE", channel_id="3", flags=64)
    process.receive("INTERACTION_CREATE", channel_id="4", guild_id=str(1 << 22))
    assert list(filter(process.marks, range(6))) == [1, 2]
    for channel in range(2, CHANNELS_MAX + 2):
        process.receive("MESSAGE_DELETE", channel_id=str(channel), guild_id="2")
    assert not process.marks(1)
    for phase in Phase:
        process.delivery.gates[0].phase = phase
        assert process.marks(2) == (phase is Phase.OPEN)


@pytest.mark.parametrize(("lease", "newer", "rounds", "doubled"), [
    pytest.param({}, 0, [[40060]], [0], id="a lost race"),
    pytest.param({"alone": False}, 0, [[40060]], [], id="with a majority"),
    pytest.param({"rank": None}, 0, [[40060]], [], id="without a rank"),
    pytest.param({}, 0, [[10062]], [], id="too late"),
    pytest.param({}, 0, [[0], [40060]], [], id="a second answer"),
    pytest.param({}, 0, [["timeout"], [40060]], [], id="a retry"),
    pytest.param({}, 0, [[40060, 0]], [], id="overtaken by the second answer"),
    pytest.param({}, INTERACTIONS_MAX, [[40060]], [], id="a forgotten interaction")])
def test_only_40060_to_the_only_attempt_is_a_sign(monkeypatch, lease, newer, rounds, doubled):
    """One race is lost already. The attempts of a round run at once. Each is given as the error that it gets."""
    async def send(session, method, url, code):
        if code == "timeout":
            raise TimeoutError
        return SimpleNamespace(status=400 if code else 204, json=lambda: asyncio.sleep(0, {"code": code}))

    async def attempt(id, rounds):
        for codes in rounds:
            await asyncio.gather(*(aiohttp.ClientSession._request(None, "POST", f"/interactions/{id}/t/callback", code=code)
                                   for code in codes), return_exceptions=True)

    process, id = Process(**{"rank": 1, "alone": True} | lease), int((time.time() - 2) * 1000) - 1_420_070_400_000 << 22
    process.delivery.guesses.expect_backlog()
    for each in range(id - 1, id + newer + 1):
        process.receive("INTERACTION_CREATE", id=str(each))
    monkeypatch.setattr(aiohttp.ClientSession, "_request", send)
    watch_answers(process.signs, process.delivery.outcomes)
    asyncio.run(attempt(id - 1, [[40060]]))
    asyncio.run(attempt(id, rounds))
    assert process.doubled == doubled
