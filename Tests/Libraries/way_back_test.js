// A discord.js process that has left its shards is called back, three times in a row. test_js_canaries.py runs this.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { Events } = require("discord.js");
const { peers } = require("../../clients/discord.js");
const { timeOf } = require("../../clients/discord.js/marks.js");
const {
  BOT, attachClient, channelOf, connect, dispatch, guildOf, lines, newId, order, receive, record, until, voiceCommands,
} = require("./scripted_world.js");

const SHARDS = [0, 1, 2, 3];
const LEASE = { type: "lease", until: Date.now() + 600_000, milliseconds: 600_000 };
const [hellos, loading, finished, restored, served, pulses] = ["hello", "loading", "finished", "restored", "serve", "alive"].map(record);
const [notes, voiceServers] = [[], []];
let client;
let isActive = false;

// Only a standby's pulse sends `alive` this soon.
process.env.WATCHDOG_USEC = "600000000";

const begins = (from) => SHARDS.map((shard) => ({ type: "begin", shard, from }));
/** Its time is after `begin`, also if the adapter has rounded that up. */
const receiveNew = (shard, content) => sleep(5).then(() => receive(shard, content));

async function useVoice(label) {
  client.ws.shards.get(0).send({ op: 4, d: { guild_id: label } });
  dispatch(0, "VOICE_SERVER_UPDATE", { guild_id: guildOf(0), endpoint: label, token: "t" });
  await receive(0, "", { author: BOT });
}

async function close() {
  await Promise.all([once(lines, "saved"), order({ type: "leader", is_leader: false }, { type: "close", shards: 5, limit: 100, ages: true })]);
  await until(() => served.at(-1).shards.length === 0);
  assert(!isActive && !peers(client).isLeader);
}

async function expectActive() {
  await order({ type: "leader", is_leader: true });
  await until(() => isActive && served.at(-1)?.shards.length === SHARDS.length);
  assert(!peers(client).isStandby);
  await once(lines, "job");
}

const tests = {
  async "a finished process returns by an ordinary switch, although one of its hooks had failed"() {
    await close();
    await useVoice("closed");
    await Promise.all([once(lines, "finished"), order({ type: "finish" })]);
    await receiveNew(0, "in reserve");
    const calledAt = performance.now();
    loading.length = pulses.length = 0;
    await order({ type: "standby" }, LEASE);
    await useVoice("standing by");
    await until(() => loading.at(-1)?.guilds === 0 && pulses.length > 2);
    assert(performance.now() - calledAt >= 1000 && peers(client).isStandby && !isActive);

    const id = newId();
    await receive(0, "the successor's", { id: `${BigInt(id) - (1n << 22n)}` });
    await receive(0, "held", { id });
    peers(client).afterSwitch(() => voiceServers.length === 0 && useVoice("restoring"));
    await order(...SHARDS.map((shard) => ({ type: "restore", shard, shards: 5, parts: [{ shard, from: timeOf(id), keys: [127] }] })));
    await until(() => restored.length === SHARDS.length);
    await order(...begins(timeOf(id)));
    await expectActive();
    await order(LEASE);
    await useVoice("open");
    await until(() => voiceCommands.includes("open"));
    assert.deepEqual(notes, ["ready", "saved", "restored", "held"]);
    for (const list of [voiceCommands, voiceServers]) assert.deepEqual(list, ["restoring", "open"]);
    assert(client.channels.cache.get(channelOf(0)).messages.cache.some(({ content }) => content === "in reserve"));
  },

  async "it returns at once if its successor dies while it finishes, and its collectors go on"() {
    const collected = client.channels.cache.get(channelOf(0)).awaitMessages({ max: 2, time: 600_000 });
    await close();
    await order({ type: "finish" });
    await receiveNew(0, "while finishing");
    const id = newId();
    await order({ type: "standby" }, LEASE, ...begins(0));
    await expectActive();
    await receive(0, "the dead one's", { id });
    for (const shard of SHARDS) await receiveNew(shard, `new ${shard}`);
    assert.deepEqual(notes, ["saved", "restored", ...SHARDS.map((shard) => `new ${shard}`)]);
    assert.deepEqual((await collected).map(({ content }) => content), ["while finishing", "new 0"]);
  },

  async "even `finish` can be in the same read, and only the last one is answered"() {
    await close();
    await order({ type: "finish" }, { type: "standby" }, LEASE, ...begins(0));
    await expectActive();
    await receiveNew(0, "new");
    await close();
    const toldAt = performance.now();
    await Promise.all([once(lines, "finished"), order({ type: "finish" })]);
    assert(performance.now() - toldAt > 990);
    assert.deepEqual([notes, finished.length], [["saved", "restored", "new", "saved"], 2]);
  },
};

async function main() {
  client = await attachClient();
  client.on(Events.ClientReady, () => notes.push("ready"));
  client.on("messageCreate", ({ content }) => content && notes.push(content));
  client.voice.adapters.set(guildOf(0), { onVoiceServerUpdate: ({ endpoint }) => voiceServers.push(endpoint) });
  const others = peers(client);
  others.beforeSwitch(() => notes.push("saved"));
  others.beforeSwitch(() => Promise.reject("on purpose"));
  others.afterSwitch(() => notes.push("restored"));
  others.every(20, () => lines.emit("job"));
  others.whileActive((signal) => {
    isActive = true;
    signal.onabort = () => (isActive = false);
  });
  client.login("token");
  for (const shard of SHARDS) await connect(shard);
  await expectActive();
  await until(() => loading.at(-1)?.guilds === 0);
  assert.equal(hellos[0].returns, true);
  for (const [name, run] of Object.entries(tests)) {
    console.log(name);
    await run();
    notes.length = 0;
  }
  process.exit(0);
}

main();
