// The rules of "Signs" in the adapter for discord.js, without the library or `exec`. test_js_signs.py runs this.

const assert = require("node:assert/strict");
const { test } = require("node:test");
const { AnswerTimes } = require("../../clients/discord.js/answer-times.js");
const { Rivalry } = require("../../clients/discord.js/rivalry.js");

const SEEDS = Number(process.env.SEEDS ?? 10_000);
const interactionAt = (createdAt) => ({ id: BigInt(createdAt), createdAt, attempts: 0 });

function alone(rank = 5) {
  const rivalry = new Rivalry();
  rivalry.onLease({ rank, alone: true }, true, 0);
  return rivalry;
}

function answer(rivalry, createdAt, ...outcomes) {
  const interaction = interactionAt(createdAt);
  outcomes.forEach(() => assert(rivalry.beginAnswer(interaction, createdAt)));
  for (const outcome of outcomes) rivalry.endAnswer(interaction, outcome, createdAt + 1000);
  return rivalry.hasGivenWay;
}

test("a later rank counts until a current lease with a majority", () => {
  for (const isCurrent of [false, true]) {
    const rivalry = alone();
    for (const rank of [4, 5, 6]) {
      rivalry.onMark(rank, 1n);
      assert.equal(rivalry.hasGivenWay, rank === 6);
    }
    rivalry.onLease({ rank: 5 }, isCurrent, 0);
    assert(!rivalry.hasGivenWay);
    rivalry.onLease({ rank: 5, alone: true }, true, 0);
    assert.equal(rivalry.hasGivenWay, !isCurrent);
  }
});

/** It has lost one race. */
function behind(rivalry = alone()) {
  assert(!answer(rivalry, 0, "taken"));
  return rivalry;
}

test("an interaction is a second late, as far as the recent answers to its command leave room", () => {
  const [rivalry, times] = [alone(), new AnswerTimes()];
  const delay = (command, age = 0) => rivalry.delay(interactionAt(0), times.room(command, age), 0);
  for (const entry of [["quick", 100], ["slow", 1800], ["slow", 100], ["slowest", 2600]]) times.add(...entry);
  assert.equal(delay("quick"), 1500);
  rivalry.onLease({ rank: 5 }, true, 0);
  assert.equal(delay("quick"), 0);
  rivalry.onLease({ rank: 5, alone: true }, true, 0);
  assert.deepEqual([delay("quick"), delay("slow"), delay("slow", 500), delay("slowest"), delay("new")], [1000, 700, 200, 0, 0]);
});

test("late interactions become rare, except from a hint of a rival until a late one is won", () => {
  const end = (rivalry, interaction, outcome) => rivalry.beginAnswer(interaction, 0) && rivalry.endAnswer(interaction, outcome, 0);
  for (const hint of [(rivalry, late) => end(rivalry, late, "refused"), (rivalry) => answer(rivalry, 200_000, "taken"), (rivalry) => rivalry.onMark(6, 1n)]) {
    const rivalry = alone();
    const lateOnes = (from, count) => Array.from({ length: count }, (_, index) => interactionAt(from + 100 * index))
      .filter((each) => rivalry.delay(each, 1000, each.createdAt));
    lateOnes(0, 1000);
    const late = lateOnes(100_000, 1000);
    assert.equal(late.length, 20);
    end(rivalry, { ...interactionAt(200_001), isInPause: true }, "accepted");
    hint(rivalry, late[0]);
    const afterHint = lateOnes(201_000, 10);
    assert.equal(afterHint.length, 10);
    end(rivalry, afterHint[0], "accepted");
    assert.equal(lateOnes(202_000, 10).length, 0);
  }
});

test("only 40060 to the only attempt is a lost race, and only two in a row are a sign", () => {
  assert(answer(behind(), 1, "taken"));
  assert(!answer(behind(new Rivalry()), 1, "taken"));
  for (const outcomes of [["refused"], ["unknown", "taken"], ["taken", "accepted"]]) assert(!answer(behind(), 1, ...outcomes));
  const rivalry = behind();
  assert.deepEqual(["accepted", "taken", "refused", "taken"].map((outcome, index) => answer(rivalry, 1 + index, outcome)), [false, false, false, true]);
});

test("a win without a delay refutes no loss, and standing aside ends no refusal", () => {
  const [rivalry, won] = [behind(), { ...interactionAt(1), isInPause: true }];
  rivalry.beginAnswer(won, 1);
  rivalry.endAnswer(won, "accepted", 1);
  assert(answer(rivalry, 2, "taken"));
  for (const isCurrent of [false, true]) {
    rivalry.onLease({ rank: 5 }, isCurrent, 3);
    assert.equal(rivalry.beginAnswer(interactionAt(3), 3), isCurrent);
  }
});

test("a second lost race waits for later answers, for three seconds", () => {
  for (const [outcome, stays] of Object.entries({ accepted: true, unknown: true, refused: false, taken: false })) {
    const [rivalry, later] = [behind(), interactionAt(3)];
    rivalry.beginAnswer(later, 3);
    assert(!answer(rivalry, 2, "taken"));
    assert.deepEqual([[1, 1500], [4, 1500], [4, 4002]].map(([time, now]) => rivalry.leavesToRival(interactionAt(time), now)), [false, true, false]);
    rivalry.endAnswer(later, outcome, 2000);
    assert.deepEqual([rivalry.beginAnswer(interactionAt(4), 2000), rivalry.hasGivenWay], [stays, !stays]);
  }
});

test("a second lost race decides unless the process may have marked a later message, and then the next one does", () => {
  for (const id of [4999n, 5001n, undefined]) {
    const rivalry = alone();
    rivalry.beginMark();
    rivalry.endMark(id, 5100);
    assert.equal(answer(behind(rivalry), 5000, "taken"), id === 4999n);
    assert(!rivalry.beginMark());
    assert(rivalry.hasGivenWay || answer(rivalry, 60_000, "taken"));
  }
});

test("a mark counts unless the process wins a later race", () => {
  for (const [outcome, stays] of Object.entries({ accepted: true, unknown: true, refused: false, taken: false })) {
    const [rivalry, later] = [alone(), interactionAt(2)];
    rivalry.beginAnswer(later, 2);
    rivalry.onMark(6, 1n);
    assert(!rivalry.hasGivenWay);
    rivalry.endAnswer(later, outcome, 1000);
    assert.deepEqual([rivalry.beginAnswer(interactionAt(3), 1000), rivalry.hasGivenWay], [stays, !stays]);
  }
});

/** Processes that are all alone answer the same events, in virtual time. */
function race(seed) {
  let state = Math.imul(seed, 0x9e3779b1);
  const below = (limit) => Math.floor((((state = Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * limit);
  const lag = () => [50, 500, 5000][below(3)];
  const processes = [1, 2, 3].slice(below(2)).map((rank) => ({ rank, rivalry: alone(rank), gateway: lag(), rest: lag() }));
  const [steps, answered] = [[], new Set()];
  let now = 0;
  const after = (delay, run) => steps.push({ time: now + delay, run });
  const dispatch = (receive) => processes.forEach((each) => after(below(each.gateway), () => receive(each)));

  function post({ rank, rivalry, rest }) {
    if (!rivalry.beginMark()) return;
    after(below(rest), () => {
      const id = BigInt(2 * now + 1); // Discord's ids are unique.
      for (const each of processes) {
        // Three processes need the marks in their order.
        each.readAt = Math.max(now + below(each.gateway), processes.length > 2 ? (each.readAt ?? 0) + 1 : 0);
        after(each.readAt - now, () => each.rivalry.onMark(rank, id));
      }
      after(below(rest), () => rivalry.endMark(below(10) === 0 ? undefined : id, now));
    });
  }

  function attempt(sender, interaction) {
    const { rivalry, rest } = sender;
    if (!rivalry.beginAnswer(interaction, now)) return;
    after(below(rest), () => {
      let outcome = answered.has(interaction.id) ? "taken" : "accepted";
      if (below(10) === 0) outcome = "refused";
      else answered.add(interaction.id);
      if (below(10) === 0) outcome = "unknown";
      after(below(rest), () => {
        rivalry.endAnswer(interaction, outcome, now);
        if (outcome === "unknown" || below(10) === 0) attempt(sender, interaction);
      });
    });
  }

  const [gap, messageShare] = [2 * lag(), below(4)];
  for (let count = 0, time = 0; count < 20; count++) {
    const [createdAt, isMessage] = [(time += 1 + below(gap)), below(5) < messageShare];
    after(createdAt, () => dispatch((each) => each.rivalry.hasGivenWay || after(below(lag()), () => {
      const interaction = { ...interactionAt(createdAt), id: BigInt(2 * createdAt) };
      if (isMessage) post(each);
      else after(each.rivalry.delay(interaction, createdAt + 2000 - now, now), () => attempt(each, interaction));
    })));
  }
  while (steps.length > 0) {
    const step = steps.sort((one, other) => other.time - one.time).pop();
    now = step.time;
    step.run();
  }
  return processes;
}

test("processes that are all alone never all give way", (context) => {
  let decided = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const processes = race(seed);
    const left = processes.filter(({ rivalry }) => !rivalry.hasGivenWay).length;
    assert(left > 0, `seed ${seed}: all have given way`);
    if (left === 1) decided++;
  }
  context.diagnostic(`one process is left in ${decided} of ${SEEDS} races`);
  assert(decided > 0.9 * SEEDS);
});
