// What a bot may do beside its adapter, with the real discord.js but no gateway. test_js_guest.py runs this.

const assert = require("node:assert/strict");
const { EventEmitter } = require("node:events");
const { test } = require("node:test");
const { setImmediate: nextTurn } = require("node:timers/promises");
const { Client, InteractionCollector } = require("discord.js");

Object.assign(process.env, { ROLLCALL_EXEC: "{}", ROLLCALL_CHANNEL: "unused", SHARDS: "[2,3]", SHARD_COUNT: "4" });
const { ClusterClient, attach } = require("../../clients/discord.js/hybrid");
const { Collectors } = require("../../clients/discord.js/collectors.js");
const { Work } = require("../../clients/discord.js/work.js");

const newClient = (options) => new Client({ intents: [], ...options });
const early = newClient();
const attached = attach(Object.assign(newClient(), { token: "own" }), { eval: true, shard: false });

test("a hybrid bot can leave client.shard unset, and has no listener of the adapter", () => {
  assert.deepEqual([new ClusterClient(attached).shardList, attached.shard, attached.eventNames()], [[2, 3], null, early.eventNames()]);
});

test("a client with another token gets only the shards that the bot has chosen for it", async () => {
  for (const [client, token, ...expected] of [
    [early, "other", [0], 1], [newClient(), "other", [0], 1], [newClient({ shardCount: 2 }), "other", [0, 1], 2],
    [newClient({ shards: [0, 1] }), "other", [0, 1], 2], [newClient({ shards: [2, 3], shardCount: 4 }), "other", [2, 3], 4],
    [newClient(), "own", [2, 3], 4],
  ]) {
    client.ws.connect = () => {};
    await client.login(token);
    assert.deepEqual([client.options.shards, client.options.shardCount], expected);
  }
});

test("a collector that follows an event outlasts a switch, whatever has opened it, and one of a loop does not", async () => {
  const [client, got] = [newClient(), []];
  const collectors = new Collectors(client, Object.assign(new EventEmitter(), { gate: { discordNow: Date.now() } }), new Work(client));
  client.guilds._add({ id: "1", channels: [{ id: "2", type: 0 }] });
  const open = (name) => nextTurn(new InteractionCollector(client, { channel: "2", time: 600_000 }).on("collect", () => got.push(name)));
  client.removeAllListeners();
  const loop = await open("loop");
  collectors.background.onEvent({ t: "MESSAGE_CREATE", d: { channel_id: "2" } });
  await open("command");
  loop.stop();
  await open("next round");
  collectors.isFinishing = true;
  assert(await collectors.offer("interactionCreate", [{ id: "3", channelId: "2", user: {} }]));
  assert.deepEqual(got, ["command"]);
});

test("a query that a listener returns does not begin to run", () => {
  const query = { then: assert.fail };
  assert.equal(new Work(newClient()).track(query), query);
});
