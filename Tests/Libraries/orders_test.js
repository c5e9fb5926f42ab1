// What `client.shard` accepts from other processes, with a node that a test can play. It needs no discord.js.
// The tests run one at a time.
/* eslint require-atomic-updates: off */

const assert = require("node:assert");
const { createHmac } = require("node:crypto");
const { EventEmitter } = require("node:events");
const { setImmediate: nextTurn, setTimeout: sleep } = require("node:timers/promises");
const { Peers } = require("../../clients/discord.js/peers.js");
const { sharding } = require("../../clients/discord.js/shard.js");

const ORDER = "rollcall:shard";
let now = 1_000_000;
Date.now = () => now;

class Node {
  serving = new Set();
  /** The calls of all processes. */
  calls = [];
  /** The name of the process, for each script that ran. */
  runs = [];
  /** A call waits for this, as in a switch. */
  hold = () => {};
  /** The shards that a broadcast does not reach. */
  missing = [];
  /** Changes the result of a process. */
  forge = (result) => result;

  get lastOrder() {
    return this.calls.filter(({ name }) => name === ORDER).at(-1).args;
  }

  /** A process that has loaded, but serves no shard yet. */
  load(name, shardIds, shardCount = 2, token = "token") {
    const ask = (fields, args) => this.#ask({ ...fields, args: JSON.parse(JSON.stringify(args ?? null)) });
    const line = { handlers: new Map(), ask, post: ask };
    const program = Object.assign(new EventEmitter(), { shardIds, shardCount });
    const client = { token, _eval: () => (this.runs.push(name), name) };
    const { shard, cluster } = sharding(client, program, new Peers(program, line, { work: { track: (value) => value } }, () => true), line, { isOver: true }, { eval: true });
    Object.assign(client, { shard, cluster });
    const process = {
      shardIds,
      broadcast: (options) => client.cluster.broadcastEval("script", options),
      receive: async (args, handler = ORDER) => line.handlers.get(handler)(args),
      serve: async (isServing = true) => {
        this.serving[isServing ? "add" : "delete"](process);
        line.onServe?.(isServing);
        await nextTurn();
        return process;
      },
    };
    return process;
  }

  /** Holds all calls until the returned function has let the successors serve. */
  async beginSwitch(former) {
    let release;
    const held = new Promise((resolve) => (release = resolve));
    this.hold = () => held;
    await former.serve(false);
    return async (...successors) => {
      for (const each of successors) await each.serve();
      release();
    };
  }

  async #ask(call) {
    if (call.type !== "call") return {};
    this.calls.push(call);
    await this.hold(call);
    const targets = [...this.serving].filter(({ shardIds }) => call.shard === undefined || shardIds.includes(call.shard));
    const results = await Promise.all(targets.sort((a, b) => a.shardIds[0] - b.shardIds[0]).map(async (target) => {
      const result = await target.receive(call.args, call.name).then((value) => ({ value }), ({ message }) => ({ error: "failed", message }));
      return this.forge({ shards: target.shardIds, ...result }, call);
    }));
    const missing = targets.length > 0 ? this.missing : [call.shard];
    return { complete: missing.length === 0 && results.every(({ error }) => !error), results, missing };
  }
}

function signAs050(order) {
  const text = JSON.stringify({ kind: "eval", script: "script", at: now, id: `${Math.random()}`, ...order });
  return { text, signature: createHmac("sha256", "token").update(`rollcall order\n${text}`).digest("hex") };
}

/** Each test gets a node, a sender on shard 0, and the process "old" on shard 1. */
const tests = {
  async "an order needs the key, and cannot be changed into the form of 0.5.0"(node, sender, old) {
    await sender.broadcast({ shard: 1 });
    const signed = node.lastOrder;
    const { to, ...unaddressed } = JSON.parse(signed.text);
    for (const junk of [null, 1, {}, { text: signed.text }, { ...signed, text: JSON.stringify({ ...unaddressed, id: "new" }) }]) {
      await assert.rejects(old.receive(junk), /not signed/);
    }
    await assert.rejects(node.load("stranger", [0], 2, "shard secret").broadcast({ shard: 1 }), /not signed/);
    await assert.rejects(sender.receive(signed), /another shard/);
    assert.deepEqual(node.runs, ["old"]);
  },

  async "a process carries out an order once, also after later ones"(node, sender, old) {
    await sender.broadcast({ shard: 1 });
    const first = node.lastOrder;
    await assert.rejects(old.receive(first), /carried out before/);
    await sender.broadcast({ shard: 1 });
    await assert.rejects(old.receive(first), /carried out before/);
    assert.deepEqual(node.runs, ["old", "old"]);
  },

  async "orders may overtake each other"(node, sender) {
    const pauses = [20];
    node.hold = () => sleep(pauses.pop() ?? 0);
    assert.deepEqual(await Promise.all([1, 2, 3].map(() => sender.broadcast({ shard: 1 }))), [["old"], ["old"], ["old"]]);
  },

  async "a standby that was loading does not repeat an order"(node, sender, old) {
    const standby = node.load("standby", [1]);
    await sender.broadcast();
    await (await node.beginSwitch(old))(standby);
    await standby.receive(node.lastOrder);
    assert.deepEqual(node.runs, ["sender", "old"]);
  },

  async "a process that starts after a crash does not repeat an order, even if its clock is behind"(node, sender, old) {
    await sender.broadcast({ shard: 1 });
    node.serving.delete(old);
    now -= 10_000;
    await (await node.load("next", [1]).serve()).receive(node.lastOrder);
    assert.deepEqual(node.runs, ["old"]);
  },

  async "a call takes one round trip, also after a crash"(node, sender, old) {
    node.serving.delete(old);
    await node.load("next", [1]).serve();
    node.calls = [];
    assert.deepEqual([await sender.broadcast(), await sender.broadcast({ shard: 1 })], [["sender", "next"], ["next"]]);
    assert.equal(node.calls.length, 2);
  },

  async "a broadcast that is refused has run nowhere"(node, sender, old) {
    node.serving.delete(old);
    node.missing = [1];
    await assert.rejects(sender.broadcast(), { code: "ShardingNoChildExists" });
    assert.deepEqual(node.runs.splice(0), ["sender"]);
    await assert.rejects(sender.broadcast(), { code: "ShardingInProcess" });
    assert.deepEqual(node.runs, []);
    node.missing = [];
    await node.load("next", [1]).serve();
    assert.deepEqual(await sender.broadcast(), ["sender", "next"]);
  },

  async "the clocks need not agree"(node, sender) {
    node.hold = () => void (now += 3_600_000);
    assert.deepEqual(await sender.broadcast(), ["sender", "old"]);
  },

  async "a process that serves no shard can call"(node) {
    const standby = node.load("standby", [0]);
    assert.deepEqual([await standby.broadcast({ shard: 1 }), await standby.broadcast()], [["old"], ["sender", "old"]]);
    assert.deepEqual(node.runs, ["old", "sender", "old"]);
  },

  async "calls that wait for a switch run once"(node, sender, old) {
    await sender.broadcast({ shard: 1 });
    const endSwitch = await node.beginSwitch(old);
    const calls = Promise.all([sender.broadcast(), sender.broadcast({ shard: 1 })]);
    await endSwitch(node.load("standby", [1]));
    assert.deepEqual(await calls, [["sender", "standby"], ["standby"]]);
    assert.deepEqual(node.runs, ["old", "sender", "standby", "standby"]);
  },

  async "a waiting call runs once if the old process goes on"(node, sender, old) {
    const endSwitch = await node.beginSwitch(old);
    const call = sender.broadcast({ shard: 1 });
    await endSwitch(old);
    assert.deepEqual([await call, node.runs], [["old"], ["old"]]);
  },

  async "a waiting broadcast reaches both successors in a resize"(node, sender, old) {
    const endSwitch = await node.beginSwitch(old);
    const call = sender.broadcast();
    await endSwitch(node.load("one", [1], 4), node.load("three", [3], 4));
    assert.deepEqual(await call, ["sender", "one", "three"]);
    assert.deepEqual(node.runs, await call);
  },

  async "a forged refusal causes no second run"(node, sender, old) {
    const { address } = await old.receive({}, "rollcall:inbox");
    for (const refusedBy of [address, { ...address, text: address.text.replace('"id":"', '"id":"x') }]) {
      node.runs = [];
      node.forge = (result, { name }) => (name === ORDER ? { ...result, value: { refusedBy } } : result);
      await assert.rejects(sender.broadcast({ timeout: 50 }));
      assert.deepEqual(node.runs, ["sender", "old"]);
    }
  },

  async "repeated refusals end at the timeout"(node, sender, old) {
    const { address } = await old.receive({}, "rollcall:inbox");
    await (await node.beginSwitch(old))(node.load("standby", [1]));
    await nextTurn();
    await sender.receive({ address }, "rollcall:inbox");
    node.forge = (result, { name }) => (name === ORDER ? { ...result, value: { refusedBy: address } } : result);
    await assert.rejects(sender.broadcast({ shard: 1, timeout: 50 }), { code: "timeout" });
    assert.deepEqual(node.runs, []);
  },

  async "an order of 0.5.0 is accepted once, within a minute"(node, sender, old) {
    const signed = signAs050();
    assert.deepEqual(await old.receive(signed), { value: "old" });
    await assert.rejects(old.receive(signed), /carried out before/);
    await assert.rejects(old.receive(signAs050({ at: now + 61_000 })), /too new/);
    now += 1;
    await assert.rejects(node.load("next", [1]).receive(signed), /too old/);
    now += 61_000;
    await old.receive(signAs050());
    now -= 61_000;
    await assert.rejects(old.receive(signed), /too old/, "after the clock was set back");
  },
};

for (const end of ["switch", "crash", "resize"]) {
  tests[`an order that ran is not sent again when the successor refuses it after a ${end}`] = async (node, sender, old) => {
    node.hold = async ({ args }) => {
      node.hold = () => {};
      await old.receive(args);
      const successors = end === "resize" ? [node.load("one", [1], 4), node.load("three", [3], 4)] : [node.load("next", [1])];
      if (end !== "crash") return (await node.beginSwitch(old))(...successors);
      node.serving.delete(old);
      await successors[0].serve();
    };
    await assert.rejects(sender.broadcast({ timeout: 300 }), { code: "lost" });
    assert.deepEqual(node.runs, ["old", "sender"]);
  };
}

(async () => {
  for (const [name, test] of Object.entries(tests)) {
    const node = new Node();
    const [sender, old] = [await node.load("sender", [0]).serve(), await node.load("old", [1]).serve()];
    await test(node, sender, old).catch((error) => {
      console.error(`${name}:`, error);
      process.exitCode = 1;
    });
  }
  console.log("ok");
})();
