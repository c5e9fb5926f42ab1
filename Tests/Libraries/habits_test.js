// The parts of the adapter that keep a bot's habits, without the library or `exec`. test_js_gate.py runs this.

const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { EventEmitter, once } = require("node:events");
const net = require("node:net");
const { afterEach, beforeEach, test } = require("node:test");
const { setImmediate: nextTurn } = require("node:timers/promises");

const ADAPTER = `${__dirname}/../../clients/discord.js`;
let onread;
// The adapter takes this function when it loads.
net.connect = (options) => {
  ({ onread } = options);
  const socket = { on: () => socket, unref: () => socket, write() {}, end() {} };
  return socket;
};
const { Answers } = require(`${ADAPTER}/answers.js`);
const { readAssignment } = require(`${ADAPTER}/assignment.js`);
const { Clicks } = require(`${ADAPTER}/clicks.js`);
const { Gate } = require(`${ADAPTER}/gate.js`);
const { Handover } = require(`${ADAPTER}/handover.js`);
const { ClusterClient, ClusterManager } = require(`${ADAPTER}/hybrid.js`);
const { Line } = require(`${ADAPTER}/line.js`);

// The adapter's timers do not keep a process alive.
let alive;
beforeEach(() => (alive = setInterval(() => {}, 1000)));
afterEach(() => clearInterval(alive));

const newProgram = () => Object.assign(new EventEmitter(), { gate: new Gate([0], false), shardIds: [0], shardCount: 1 });

function newClient() {
  class Manager {
    buildIdentifyThrottler() {}
  }
  const ws = Object.assign(new Manager(), { _ws: null, shards: new Map() });
  return Object.assign(new EventEmitter(), { ws, options: { ws: {} }, login() {}, isReady: () => true });
}

test("the line reads from the buffer that the runtime passes, as Bun needs", async () => {
  const answer = new Line(newProgram(), () => false).ask({ type: "totals" });
  const bytes = Buffer.from('{"type":"welcome"}\n{"type":"answer","id":1,"text":"é"}\n');
  for (const part of [bytes.subarray(0, -4), bytes.subarray(-4)]) onread.callback(part.length, part);
  assert.equal((await answer).text, "é");
});

test("SHARD_COUNT counts only under an older exec", () => {
  const read = (more) => readAssignment({ ROLLCALL_EXEC: JSON.stringify({ sessions: { 10: "", 9: "" }, ...more }), SHARDS: "[0]", SHARD_COUNT: "20" });
  assert.deepEqual(read({ shardCount: 11, clusterSize: 3 }), { shardIds: [9, 10], shardCount: 11, clusterSize: 3 });
  assert.deepEqual(read(), { shardIds: [9, 10], shardCount: 20, clusterSize: 2 });
});

test("whileActive pauses without a lease and after giving way", async () => {
  const [program, runs] = [newProgram(), new EventEmitter()];
  const stop = new Handover(newClient(), program, { refresh() {} }).activity.add((signal) => runs.emit("start", signal));
  const setExpired = (isExpired) => program.gate.renew({ until: isExpired ? 0 : Infinity, milliseconds: Infinity });
  for (const setPaused of [setExpired, (value) => program.gate.setGivenWay(0, value), stop]) {
    const [signal] = await once(runs, "start");
    await nextTurn();
    assert(!signal.aborted);
    await Promise.all([once(signal, "abort"), setPaused(true)]);
    setPaused(false);
  }
});

test("the loser of a race for a click gets its error, which is fatal only for a second answer of its own", async (context) => {
  context.mock.method(console, "error", () => {});
  context.mock.method(process, "emit", () => false);
  for (const isOwn of [true, false]) {
    const program = Object.assign(newProgram(), { gate: { ageOf: () => 2500 } });
    const rest = {
      options: { makeRequest: async (_, code) => Response.json({ code, status: 400 }, { status: code ? 400 : 200 }) },
      request: ({ fullRoute, code }) => rest.options.makeRequest(fullRoute, code).then(async (got) => got.ok || Promise.reject(await got.json())),
    };
    const clicks = new Clicks({ rest }, program, { handlers: new Map(), post() {} }, { work: { expectAnswer() {} } }, new Answers(rest));
    context.mock.method(performance, "now", () => 0);
    program.emit("begin", { from: 1 });
    for (const id of "123") clicks.onClick({ id, token: id }, isOwn);
    performance.now.mock.restore();
    const answer = (id, code) => rest.request({ fullRoute: `/interactions/${id}/${id}/callback`, code })
      .catch((error) => `${error.code} ${process.emit("unhandledRejection", error) ? "harmless" : "fatal"}`);
    assert.deepEqual([await answer(1, 40060), await answer(2, 10062), await answer(3), await answer(3, 40060)],
      ["40060 harmless", "10062 harmless", true, "40060 fatal"]);
  }
});

test("the last, smaller cluster knows its number, and errors name the replacement of the manager", async () => {
  Object.assign(process.env, { ROLLCALL_EXEC: '{"sessions":{"4":""},"shardCount":5,"clusterSize":2}', ROLLCALL_CHANNEL: "unused" });
  const client = newClient();
  const cluster = new ClusterClient(client);
  assert.deepEqual([cluster.id, cluster.count, client.cluster.id, client.cluster.count], [2, 3, 4, 3]);
  assert.deepEqual(await once(cluster, "ready"), [cluster]);
  for (const name of ["send", "request", "evalOnManager", "triggerMaintenance", "spawnNextCluster"]) {
    await assert.rejects(async () => cluster[name](), /needs a cluster manager.*(peers\(|broadcastEval|member-agent)/);
  }
  assert.throws(() => new ClusterManager("bot.js"), /member-agent start/);
  for (const id of [-1, 3, 0.5, []]) await assert.rejects(cluster.broadcastEval("1", { cluster: id }), RangeError);
});

test("a module can import from the package by name", () => {
  const script = `import { ClusterClient, getInfo } from "rollcall-discord.js/hybrid"; import { attach } from "rollcall-discord.js";
    import "rollcall-discord.js/index.js";`;
  execFileSync(process.execPath, ["--input-type=module", "-e", script], { cwd: ADAPTER });
});
