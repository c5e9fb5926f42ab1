// The adapter for discord.js outside `exec`, without the library. test_js_guest.py runs this.

const assert = require("node:assert/strict");
const { EventEmitter } = require("node:events");
const { afterEach, beforeEach, mock, test } = require("node:test");
const { setTimeout: sleep } = require("node:timers/promises");
const { inspect } = require("node:util");
const { ClusterClient, attach, getInfo, peers } = require("../../clients/discord.js/hybrid");

// The adapter's timers do not keep a process alive.
let alive;
beforeEach(() => (alive = setInterval(() => {}, 1000)));
afterEach(() => clearInterval(alive));
const log = mock.method(console, "error", () => {});

class Client extends EventEmitter {
  ws = new (class {
    _ws = null;
    buildIdentifyThrottler() {}
  })();
  options = { shards: [0], shardCount: 1, ws: {} };
  guilds = { cache: { size: 7 } };
  token = "token";
  isReady = () => true;

  _eval(script) {
    return eval(script);
  }
}

test("attach logs one line, and changes nothing", () => {
  const describe = (client) => inspect([client, Client.prototype], { depth: 5, showHidden: true });
  assert.equal(describe(new Client()), describe(attach(new Client())));
  assert.equal(log.mock.callCount(), 1);
});

test("calls have the values and errors of a single process", async () => {
  const others = peers(attach(new Client()));
  others.handle("echo", (value) => value);
  others.handle("fail", assert.fail);
  others.handle("hang", () => new Promise(() => {}));
  assert.deepEqual([await others.call("echo", new Map()), await others.call("echo", NaN, { guild: "81384788765712384" })], [[{}], null]);
  for (const [code, ...call] of [["failed", "fail"], ["no_handler", "other"], ["timeout", "hang", 1, { timeout: 1 }],
    ["no_such_shard", "echo", 1, { shard: 1 }], ["invalid", "echo", 1, { guild: "x" }], ["too_large", "echo", "x".repeat(2 << 20)]]) {
    await assert.rejects(others.call(...call), { name: "CallError", code });
  }
  assert.deepEqual(await others.totals(), { guilds: 7, shards: 1, runningShards: 1, complete: true });
});

test("jobs and timers begin when the client is ready, also without attach", async () => {
  const client = Object.assign(new Client(), { isReady: () => false });
  const runs = [new Promise((run) => peers(client).every(10, run)), new Promise((run) => peers(client).whileActive(run))];
  assert.equal(await Promise.race([...runs, sleep(250, "none")]), "none");
  client.isReady = () => true;
  await Promise.all([...runs, peers(client).waitUntilActive()]);
  assert(peers(client).isLeader && !peers(client).isStandby);
});

test("under another manager, only shard 0 leads", () => {
  assert(!peers(Object.assign(new Client(), { options: { shards: [1], shardCount: 2 } })).isLeader);
});

test("a hybrid bot is one cluster", async () => {
  const client = new Client();
  const cluster = new ClusterClient(client);
  assert.deepEqual([getInfo().SHARD_LIST, getInfo().TOTAL_SHARDS, cluster.id, cluster.count], [[0], 1, 0, 1]);
  assert.deepEqual(await cluster.broadcastEval((each, more) => each.guilds.cache.size + more, { cluster: 0, context: 1 }), [8]);
  assert.deepEqual(await client.shard.fetchClientValues("guilds.cache.size"), [7]);
  await assert.rejects(cluster.respawnAll(), /member-agent/);
});
