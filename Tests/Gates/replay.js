// Replays traces of `simulate --shards --story gates --seed N --trace FILE` against the gate of the adapter for discord.js.
// It exits with 0 if they agree in every step.

const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { ShardGate } = require("../../clients/discord.js/shard-gate.js");

const STEPS = {
  start: ({ gate }, { at }) => gate.onIdentify(at),
  "caught up": ({ gate }, { at }) => gate.onCaughtUp(at),
  lease: (holder, line) => (holder.hasLease = line.has_lease),
  arm: ({ gate }) => (gate.isArmed = true),
  event({ gate, hasLease }, { number, guild, time, key, subject, at }, released) {
    if (key === undefined && hasLease && gate.passesUnmarked(at)) released.push([number, true]);
    else gate.receive({ number, guild, time, key, subject }, at);
  },
  close: ({ gate }, { at }) => gate.close(at),
  parts: ({ gate, shardCount }, line) => assert.deepEqual(gate.parts(line, shardCount, line.at), line.parts),
  skip: ({ gate }, line) => gate.skip(line, line.at),
  reopen: ({ gate }) => gate.reopen(),
  finish({ gate }, { wait }) {
    gate.finish();
    assert.equal(gate.lateWait, wait);
  },
  standby: ({ gate }) => gate.standByAgain(),
  restore: ({ gate }, line) => gate.restore(line, line.at),
  forget: ({ gate }) => gate.forgetParts(),
  begin: ({ gate }, { from, at }) => gate.begin(from, at, at),
};

function check(holders, line) {
  assert(Object.hasOwn(STEPS, line.step), `The step "${line.step}" is unknown.`);
  if (line.step === "start") holders[line.gate] = { gate: new ShardGate(line.shard, line.is_standby), shardCount: line.shards, hasLease: true };
  const [holder, released] = [holders[line.gate], []];
  STEPS[line.step](holder, line, released);
  for (let next; (next = holder.gate.release(holder.hasLease, line.at)); ) released.push([next.event.number, next.isOwn]);
  assert.deepEqual(released, line.released);
}

const files = process.argv.slice(2);
if (files.length === 0) {
  console.error("Usage: node Tests/Gates/replay.js FILE...");
  process.exitCode = 2;
}
for (const file of files) {
  const holders = [];
  let count = 0;
  try {
    for (const text of readFileSync(file, "utf8").trimEnd().split("\n")) {
      count++;
      check(holders, JSON.parse(text));
    }
    console.log(`${file}: ${count} steps agree`);
  } catch (error) {
    console.error(`${file}:${count}: ${error.message}`);
    process.exitCode = 1;
  }
}
