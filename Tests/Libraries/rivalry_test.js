// The rules of "Signs" in the adapter for discord.js, without the library or `exec`. test_js_signs.py runs this.

const assert = require("node:assert/strict");
const { test } = require("node:test");
const { Rivalry } = require("../../clients/discord.js/rivalry.js");

const SEEDS = Number(process.env.SEEDS ?? 10_000);
const interactionAt = (createdAt) => ({ id: BigInt(createdAt), createdAt, attempts: 0 });

function alone(rank = 5) {
  const rivalry = new Rivalry();
  rivalry.onLease({ rank, alone: true }, true);
  return rivalry;
}

function answer(rivalry, createdAt, ...outcomes) {
  const interaction = interactionAt(createdAt);
  outcomes.forEach(() => assert.equal(rivalry.beginAnswer(interaction, createdAt), "send"));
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
    rivalry.onLease({ rank: 5 }, isCurrent);
    assert(!rivalry.hasGivenWay);
    rivalry.onLease({ rank: 5, alone: true }, true);
    assert.equal(rivalry.hasGivenWay, !isCurrent);
  }
});

test("an answer waits for a second, but not beyond an age of two", () => {
  const rivalry = alone();
  assert.equal(rivalry.delayOf(interactionAt(0), 0), 1500);
  for (const isAlone of [false, true]) rivalry.onLease({ rank: 5, alone: isAlone }, true);
  assert.deepEqual([0, 1500, 2500].map((now) => rivalry.delayOf(interactionAt(0), now)), [1000, 500, 0]);
  assert.equal(new Rivalry().delayOf(interactionAt(0), 0), 0);
});

test("only 40060 to the only attempt is a lost race", () => {
  assert(answer(alone(), 0, "taken"));
  assert(!answer(new Rivalry(), 0, "taken"));
  for (const outcomes of [["refused"], ["unknown", "taken"], ["taken", "accepted"]]) assert(!answer(alone(), 0, ...outcomes));
});

test("a lost race waits for later answers", () => {
  for (const [outcome, verdict] of Object.entries({ accepted: "send", unknown: "send", refused: "fail", taken: "fail" })) {
    const [rivalry, later] = [alone(), interactionAt(3)];
    rivalry.beginAnswer(later, 3);
    assert(!answer(rivalry, 2, "taken"));
    assert.deepEqual([1, 4].map((time) => rivalry.beginAnswer(interactionAt(time), 1500)), ["send", "hold"]);
    rivalry.endAnswer(later, outcome, 2000);
    assert.deepEqual([rivalry.beginAnswer(interactionAt(4), 2000), rivalry.hasGivenWay], [verdict, verdict === "fail"]);
  }
});

test("a lost race decides unless the process may have marked a later message, and then the next one does", () => {
  for (const id of [4999n, 5001n, undefined]) {
    const rivalry = alone();
    rivalry.beginMark();
    rivalry.endMark(id, 5100);
    assert.equal(answer(rivalry, 5000, "taken"), id === 4999n);
    assert(!rivalry.beginMark());
    assert(rivalry.hasGivenWay || answer(rivalry, 60_000, "taken"));
  }
});

test("a mark counts unless the process wins a later race", () => {
  for (const [outcome, verdict] of Object.entries({ accepted: "send", unknown: "send", refused: "fail", taken: "fail" })) {
    const [rivalry, later] = [alone(), interactionAt(2)];
    rivalry.beginAnswer(later, 2);
    rivalry.onMark(6, 1n);
    assert(!rivalry.hasGivenWay);
    rivalry.endAnswer(later, outcome, 1000);
    assert.deepEqual([rivalry.beginAnswer(interactionAt(3), 1000), rivalry.hasGivenWay], [verdict, verdict === "fail"]);
  }
});

/** Processes that are all alone answer the same events, in virtual time. */
function race(seed) {
  let state = Math.imul(seed, 0x9e3779b1);
  const below = (limit) => Math.floor((((state = Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * limit);
  const lag = () => [50, 500, 5000][below(3)];
  const processes = [1, 2, 3].slice(below(2)).map((rank) => ({ rank, rivalry: alone(rank), gateway: lag(), rest: lag(), held: [] }));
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
    const { rivalry, rest, held } = sender;
    const verdict = rivalry.beginAnswer(interaction, now);
    if (verdict === "hold") held.push(interaction);
    if (verdict !== "send") return;
    after(below(rest), () => {
      let outcome = answered.has(interaction.id) ? "taken" : "accepted";
      if (below(10) === 0) outcome = "refused";
      else answered.add(interaction.id);
      if (below(10) === 0) outcome = "unknown";
      after(below(rest), () => {
        rivalry.endAnswer(interaction, outcome, now);
        for (const each of held.splice(0)) attempt(sender, each);
        if (outcome === "unknown" || below(10) === 0) attempt(sender, interaction);
      });
    });
  }

  const [gap, messageShare] = [2 * lag(), below(4)];
  for (let count = 0, time = 0; count < 10; count++) {
    const [createdAt, isMessage] = [(time += 1 + below(gap)), below(5) < messageShare];
    after(createdAt, () => dispatch((each) => each.rivalry.hasGivenWay || after(below(lag()), () => {
      const interaction = { ...interactionAt(createdAt), id: BigInt(2 * createdAt) };
      if (isMessage) post(each);
      else after(each.rivalry.delayOf(interaction, now), () => attempt(each, interaction));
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
    assert(processes.every(({ held }) => held.length === 0), `seed ${seed}: an answer is still held`);
    if (left === 1) decided++;
  }
  context.diagnostic(`one process is left in ${decided} of ${SEEDS} races`);
  assert(decided > 0.9 * SEEDS);
});
