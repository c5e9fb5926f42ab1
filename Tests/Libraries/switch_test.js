// The steps of a switch in the adapter for discord.js, without the library or `exec`. test_js_gate.py runs this.

const assert = require("node:assert/strict");
const { EventEmitter, once } = require("node:events");
const { performance } = require("node:perf_hooks");
const { afterEach, beforeEach, test } = require("node:test");
const { setImmediate: nextTurn } = require("node:timers/promises");
const { Gate } = require("../../clients/discord.js/gate.js");
const { Handover } = require("../../clients/discord.js/handover.js");
const { Voice } = require("../../clients/discord.js/voice.js");

// The adapter's timers do not keep a process alive.
let alive;
beforeEach(() => (alive = setInterval(() => {}, 1000)));
afterEach(() => clearInterval(alive));

const reaction = (id) => ({ t: "MESSAGE_REACTION_ADD", d: { message_id: id } });
const message = (time) => ({ t: "MESSAGE_CREATE", d: { id: `${BigInt(time - 1_420_070_400_000) << 22n}` } });

function newBot(isStandby) {
  const [sent, handled] = [new EventEmitter(), []];
  const gate = new Gate([0], isStandby);
  const program = Object.assign(new EventEmitter(), { gate, isStandby, shardIds: [0], shardCount: 1, send: (line) => sent.emit(line.type, line) });
  const ws = Object.assign(new EventEmitter(), { shards: new Map([[0, { status: 0 }]]) });
  const client = Object.assign(new EventEmitter(), { ws, rest: { request: async () => {} }, isReady: () => true });
  const handover = new Handover(client, program, { refresh() {} });
  handover.work.onLogin(client);
  ws._ws = { send: () => handover.heartbeats.onAnswer({ shardId: 0, heartbeatAt: -1 }) };
  gate.arm();
  return {
    client, handled, handover, program, voice: new Voice(client, program),
    receive: (label, packet) => gate.receive(0, packet, (isOwn) => isOwn && handled.push(label)),
    async order(type, answer, fields = { shards: 1, limit: 10, ages: true }) {
      const answered = answer ? once(sent, answer) : nextTurn([]);
      program.emit(type, fields);
      return (await answered)[0];
    },
  };
}

test("each event has one handler in a switch", async () => {
  const [old, standby] = [newBot(false), newBot(true)];
  for (const bot of [old, standby]) bot.receive("before", reaction("1"));
  const closed = await old.order("close", "closed");
  assert(!old.program.gate.isOpen(0));
  for (const bot of [old, standby]) bot.receive("after", reaction("2"));
  standby.handover.hooks.afterSwitch.push(() => standby.handled.push("restored"));
  await standby.order("restore", "restored", { ...closed, shards: 1 });
  await Promise.all([old.order("finish", "finished"), standby.order("begin", null, closed.parts[0])]);
  assert.deepEqual([old.handled, standby.handled], [["before"], ["restored", "after"]]);
});

test("a late message goes to a standby that knows ages, and otherwise to the old process", async () => {
  for (const ages of [true, false]) {
    const [old, standby, now] = [newBot(false), newBot(true), Date.now()];
    for (const bot of [old, standby]) bot.receive("prompt", message(now));
    const closed = await old.order("close", "closed", { shards: 1, limit: 10, ages });
    await standby.order("restore", "restored", { ...closed, shards: 1 });
    await Promise.all([old.order("finish"), standby.order("begin", null, closed.parts[0])]);
    for (const bot of [old, standby]) bot.receive("late", message(now - 3000));
    assert.deepEqual([old.handled, standby.handled], ages ? [["prompt"], ["late"]] : [["prompt", "late"], []]);
  }
});

test("without steps, an event switches with the last message, and waits for the hooks", async () => {
  const [old, standby] = [newBot(false), newBot(true)];
  const { from } = await old.order("switch", "switched");
  let endHook;
  standby.handover.hooks.afterSwitch.push(() => new Promise((resolve) => (endHook = resolve)));
  await standby.order("begin", null, { shard: 0, from });
  for (const [index, packet] of [message(from - 1), reaction("1"), message(from), reaction("2")].entries()) {
    for (const bot of [old, standby]) bot.receive(index, packet);
  }
  assert.deepEqual(standby.handled, []);
  await nextTurn(endHook());
  assert.deepEqual([old.handled, standby.handled], [[0, 1], [2, 3]]);
});

test("an error in beforeSwitch is only logged", async (context) => {
  const [old, error, log] = [newBot(false), new Error("no database"), context.mock.method(console, "error", () => {})];
  old.handover.hooks.beforeSwitch.push(() => { throw error; }, () => old.handled.push("saved"));
  await old.order("close", "saved");
  assert.deepEqual(old.handled, ["saved"]);
  assert(log.mock.calls[0].arguments.includes(error));
});

test("an error in afterSwitch ends the standby before it has restored, and the old process handles the events", async (context) => {
  const [error, log] = [new Error("no database"), context.mock.method(console, "error", () => {})];
  const exit = context.mock.method(process, "exit");
  for (const hook of [() => { throw error; }, () => Promise.reject(error)]) {
    const [old, standby] = [newBot(false), newBot(true)];
    const closed = await old.order("close", "closed");
    for (const bot of [old, standby]) bot.receive("held", reaction("1"));
    standby.handover.hooks.afterSwitch.push(hook);
    log.mock.resetCalls();
    const first = await new Promise((resolve) => {
      exit.mock.mockImplementation((code) => resolve({ code }));
      standby.program.send = resolve;
      standby.program.emit("restore", { ...closed, shards: 1 });
    });
    assert.deepEqual(first, { code: 1 });
    assert(log.mock.calls[0].arguments.includes(error));
    await old.order("reopen");
    assert.deepEqual([old.handled, standby.handled], [["held"], []]);
  }
});

test("a voice command behind a closed gate is sent only if the gate reopens", async () => {
  for (const [step, expected] of [["reopen", 1], ["finish", 0]]) {
    const bot = newBot(false);
    let count = 0;
    await bot.order("close", "saved");
    assert(bot.voice.interceptCommand(0, { op: 4 }, () => count++));
    await bot.order(step);
    assert.equal(count, expected);
  }
});

test("a blocked loop gives up catching up after one long tick", async (context) => {
  const { client, handover } = newBot(false);
  client.ws._ws.send = () => {};
  const [caughtUp, later] = [handover.heartbeats.catchUp(), performance.now() + 12_000];
  context.mock.method(performance, "now", () => later);
  const ticks = context.mock.method(client.ws.shards, "get");
  await caughtUp;
  assert.equal(ticks.mock.callCount(), 1);
});

test("the answer to the library's earlier heartbeat does not end catching up", async () => {
  const { client, handover: { heartbeats } } = newBot(false);
  client.ws._ws.send = () => {};
  const caughtUp = heartbeats.catchUp();
  assert.deepEqual([1, 2].map(() => heartbeats.onAnswer({ shardId: 0, heartbeatAt: 7 })), [false, true]);
  await caughtUp;
});

test("a deferred interaction is work until its reply is edited", async () => {
  const { client: { rest }, handover: { work } } = newBot(false);
  work.expectAnswer("abc");
  await rest.request({ method: "POST", fullRoute: "/interactions/1/abc/callback", body: { type: 5 } });
  await rest.request({ method: "GET", fullRoute: "/webhooks/2/abc/messages/%40original" });
  assert(!work.isDone);
  await rest.request({ method: "PATCH", fullRoute: "/webhooks/2/abc/messages/%40original" });
  assert(work.isDone);
});

test("a handler that rejects still causes the client's error event", async () => {
  const { client, handover } = newBot(true);
  for (const name of ["messageCreate", "clientReady"]) {
    client.once(name, () => Promise.reject(new Error(name)));
    assert.deepEqual([client.emit(name), client.emit(name)], [true, false]);
    assert.equal((await once(client, "error"))[0].message, name);
  }
  assert(handover.work.isDone && !handover.work.isSettingUp);
});

test("a voice command waits while the process stands aside", async () => {
  const { order, program, voice } = newBot(false);
  let count = 0;
  program.prependListener("lease", (lease) => program.gate.renew(lease));
  await order("lease", null, { until: 0, milliseconds: 0 });
  assert(voice.interceptCommand(0, { op: 4 }, () => count++));
  await order("lease", null, { until: Infinity, milliseconds: Infinity });
  assert.equal(count, 1);
});

test("only the first replay after a comeback loses its events without a time", async (context) => {
  const [bot, later] = [newBot(false), performance.now() + 60_000];
  await bot.order("skip", null, { shard: 0, from: 1, until: 2 });
  context.mock.method(performance, "now", () => later);
  for (const label of ["first", "second"]) {
    bot.program.gate.onHello(0);
    bot.receive(label, reaction(label));
    bot.program.gate.onSession(0);
  }
  assert.deepEqual(bot.handled, ["second"]);
});
