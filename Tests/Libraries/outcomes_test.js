// How the adapter for discord.js counts commands, with the real library. test_js_canaries.py runs this.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { performance } = require("node:perf_hooks");
const { attachClient, connect, dispatchInteraction, lines, order, receive, record, refusals, until } = require("./scripted_world.js");

const AUTOCOMPLETE = 4;
const [outcomes, figures] = ["outcomes", "figures"].map(record);
const [errors, rejections, runs] = [[], [], []];
const lease = (milliseconds) => order({ type: "lease", until: Date.now() + milliseconds, milliseconds, rank: 1 });

// The clock stands still, so that an answer is in time on any machine.
let now = performance.now();
performance.now = () => now;

function fail(message) {
  throw new Error(message); // The bot's own line
}

const handlers = {
  answers: (interaction) => interaction.reply("pong"),
  recovers: (interaction) => interaction.client.rest.get("/missing").catch(() => interaction.reply("Sorry")),
  ignores() {},
  throws: () => fail("thrown"),
  rejects: (interaction) => interaction.deferReply().then(() => fail("rejected")),
  hidesRefusal: (interaction) => interaction.reply("pong").catch(() => {}),
};

async function run(name, type) {
  dispatchInteraction(0, 0, name, type);
  await receive(0, "");
  await Promise.allSettled(runs);
}

async function expectAfter(milliseconds, commands, failed) {
  now += milliseconds;
  assert.deepEqual(await once(lines, "outcomes"), [{ type: "outcomes", commands, failed }]);
}

async function main() {
  const client = await attachClient();
  client.on("interactionCreate", (interaction) => {
    runs.push(handlers[interaction.commandName](interaction));
    return runs.at(-1);
  });
  client.login("token");
  for (const shard of [0, 1, 2, 3]) await connect(shard);
  await lease(600_000);
  if (process.argv[2]) return run(process.argv[2]);
  client.on("error", (error) => errors.push(error.code ?? error.message));
  process.on("unhandledRejection", (error) => rejections.push(error.message));

  console.log("an answer, a caught error and a lost race are no failures");
  const later = once(lines, "later");
  for (const name of ["late", "late again"]) client.once("interactionCreate", () => later.then(() => fail(name)));
  await run("answers");
  refusals.push([404, 10003]);
  await run("recovers");
  refusals.push([400, 40060]);
  await run("answers");

  console.log("autocompletion and held commands do not count");
  await run("ignores", AUTOCOMPLETE);
  await lease(0);
  await run("ignores");
  await lease(600_000);

  console.log("errors, silence and refused answers fail, but count no sooner");
  now += 1000;
  for (const name of ["throws", "rejects", "ignores"]) await run(name);
  refusals.push([400, 50035]);
  await run("hidesRefusal");
  assert.deepEqual(outcomes, [{ type: "outcomes", commands: 0, failed: 0 }]);
  await expectAfter(2500, 3, 0);
  await expectAfter(1000, 7, 4);

  console.log("later errors count once, and all errors go their usual way");
  lines.emit("later");
  await expectAfter(0, 7, 5);
  assert.deepEqual([errors, rejections], [[40060, "rejected", "late", "late again"], ["thrown"]]);

  console.log("the figures have the same counts, and a duration for each answered command");
  await until(() => figures.at(-1).command_errors === 5);
  const durations = figures.flatMap((each) => each.durations);
  assert.deepEqual([figures.at(-1).commands, durations.length, outcomes.length], [7, 3, 4]);
  assert(durations[2] > 4, "it lasts until the last handler ends");
  process.exit(0);
}

main().catch((error) => {
  console.error(error);
  process.exit(2);
});
