// `client.shard` as under ShardingManager, and `client.cluster` as under discord-hybrid-sharding (docs/bots/client-shard.md).

const { randomUUID } = require("node:crypto");
const { setTimeout: sleep } = require("node:timers/promises");
const { library } = require("./library.js");
const { CallError } = require("./line.js");
const { Orders } = require("./orders.js");

const EVAL_IS_OFF = "broadcastEval runs code from other hosts, so it is off. Turn it on with attach(client, { eval: true }).";

/** An error of discord.js itself, since bots test for its name and code. */
function libraryError(code, shard, type = "DiscordjsError") {
  const Type = library()?.[type];
  return Type ? new Type(code, shard) : Object.assign(new Error(code), { name: `Error [${code}]`, code });
}

function translated(error, order, shard) {
  if (!(error instanceof CallError)) return error;
  if (error.code === "no_such_shard") return libraryError("ShardingShardNotFound", shard);
  if (error.code === "missing") {
    // Bots repeat a broadcast after ShardingInProcess, so that error must mean that no script has run.
    if (shard === undefined && (order.kind !== "eval" || error.results.length === 0)) return libraryError("ShardingInProcess");
    return libraryError("ShardingNoChildExists", shard ?? error.missing[0] ?? error.results.find((result) => result.error)?.shards[0]);
  }
  const thrown = error.results.find((result) => result.error === "failed");
  return thrown ? Object.assign(new Error(thrown.message), { name: thrown.name ?? "Error" }) : error;
}

/**
 * @param {import("discord.js").Client} client
 * @param {import("./program.js").Program} program
 * @param {import("./peers.js").Peers} peers
 * @param {import("./line.js").Line} line
 * @param {import("./startup.js").Startup} startup
 * @param {import("./api").AttachOptions} options
 * @returns the two objects, and the functions behind them
 */
function sharding(client, program, peers, line, startup, options) {
  const { shardIds, shardCount, clusterSize } = program;
  const { ROLLCALL_EXEC = "{}" } = process.env;
  const life = randomUUID();

  const carryOut = {
    eval({ script }) {
      if (options.eval !== true) throw new Error(`In the process of shard ${shardIds[0]}, ${EVAL_IS_OFF}`);
      return client._eval(script);
    },
    fetch: ({ path }) => path.split(".").reduce((value, name) => value[name], client),
    introduce: () => ({ life, shard: shardIds[0] }),
    respawn() {
      setImmediate(() => program.send({ type: "restart" }));
    },
  };
  const orders = new Orders(() => options.key ?? client.token, program, peers, line, (order) => {
    const value = carryOut[order.kind](order);
    // In an object, `undefined` stays what it is.
    return order.kind === "eval" && typeof value?.then === "function" ? Promise.resolve(value).then((value) => ({ value })) : { value };
  });

  async function tell(order, target, timeout) {
    const shard = typeof target === "number" ? target : undefined;
    try {
      if (shard !== undefined && !(Number.isInteger(shard) && shard >= 0)) throw new CallError("no_such_shard");
      if (shard === undefined && !startup.isOver && !(await startup.wait(timeout))) throw new CallError("missing");
      const answers = await orders.send(order, shard, timeout);
      return shard === undefined ? answers.map(({ value }) => value ?? null) : answers[0].value;
    } catch (error) {
      throw translated(error, order, shard);
    }
  }

  async function evaluate(script, context, shard, timeout) {
    if (options.eval !== true) throw new Error(EVAL_IS_OFF);
    const source = typeof script === "function" ? `(${script})(this, ${JSON.stringify(context)})` : script;
    return tell({ kind: "eval", script: source }, shard, timeout);
  }

  /** @returns {Promise<boolean>} false if the node cannot deploy for this process: it is older, or `exec` has no `--processes` */
  async function deploy() {
    await line.ask({ type: "totals" }); // Waits for the connection.
    if (!line.canRestart) return false;
    const { error, message } = await line.ask({ type: "restart", session: JSON.parse(ROLLCALL_EXEC).sessions?.[shardIds[0]] });
    if (error && error !== "invalid") throw new CallError(error, message);
    return !error;
  }

  /** One after the other, and this process last, since it leads the way. */
  async function respawn(others, delay, timeout) {
    for (const former of others) {
      const [pause, end] = [sleep(Math.max(delay, 0)), Date.now() + timeout];
      await tell({ kind: "respawn" }, former.shard);
      while (timeout >= 0 && timeout < Infinity) {
        await sleep(250);
        if ((await tell({ kind: "introduce" }, former.shard, 1000).catch(() => former)).life !== former.life) break;
        if (Date.now() > end) throw new Error(`shard ${former.shard} took too long to become ready`);
      }
      await pause;
    }
    carryOut.respawn();
  }

  async function respawnAll({ shardDelay, clusterDelay = 5000, timeout = 30_000 } = {}) {
    if (await deploy()) return;
    const others = (await tell({ kind: "introduce" })).filter((each) => each.life !== life);
    respawn(others, shardDelay ?? clusterDelay, timeout).catch((error) => console.error(`respawnAll has stopped: ${error.message}`));
  }

  const send = () => Promise.reject(new Error("There is no manager to send to. Use peers(client).call(), or do the work in the leader."));
  const fetchClientValues = (path, shard) => tell({ kind: "fetch", path }, shard);

  const shardUtil = {
    ids: [...shardIds], count: shardCount, mode: "process", parentPort: null, fetchClientValues, respawnAll, send,
    async broadcastEval(script, { context, shard } = {}) {
      if (typeof script !== "function") throw libraryError("ShardingInvalidEvalBroadcast", shard, "DiscordjsTypeError");
      return evaluate(script, context, shard);
    },
  };
  Object.defineProperty(shardUtil, "client", { value: client });
  // Bots test it with `instanceof`.
  Object.setPrototypeOf(shardUtil, library()?.ShardClientUtil.prototype ?? Object.prototype);

  const [id, count] = [shardIds[0], Math.ceil(shardCount / clusterSize)];
  const clusterUtil = {
    id, count, shardList: [...shardIds], respawnAll, send,
    info: { SHARD_LIST: [...shardIds], TOTAL_SHARDS: shardCount, CLUSTER: id, CLUSTER_COUNT: count, FIRST_SHARD_ID: id, LAST_SHARD_ID: shardIds.at(-1) },
    get ids() {
      return client.ws.shards;
    },
    async fetchClientValues(path, cluster) {
      const values = await fetchClientValues(path, cluster);
      return typeof cluster === "number" ? [values] : values;
    },
    async broadcastEval(script, { context, cluster, shard, guildId, timeout } = {}) {
      const targets = guildId ? Number((BigInt(guildId) >> 22n) % BigInt(shardCount)) : (shard ?? cluster);
      if (targets === undefined) return evaluate(script, context, undefined, timeout);
      return Promise.all([targets].flat().map((target) => evaluate(script, context, target, timeout)));
    },
  };
  return { shard: shardUtil, cluster: clusterUtil, evaluate, fetchClientValues, respawnAll };
}

module.exports = { sharding };
