// Takes the place of discord-hybrid-sharding in a bot's own process (docs/bots/client-shard.md).

const { EventEmitter } = require("node:events");
const { readAssignment } = require("./assignment.js");
const { attachments } = require("./attachments.js");
const { CallError, attach, peers } = require("./index.js");

/** As in the original, the bot has this long to add its listeners. Some bots log in only then. */
const READY_MS = 100;
const PLAIN_PATH = /^[\w$]+(\.[\w$]+)*$/;
const USE_CALLS = "Use peers(client).handle() and peers(client).call() of rollcall-discord.js.";

/** Bots import these for their `message` listeners. */
const messageType = Object.freeze({ CUSTOM_REQUEST: 1, CUSTOM_MESSAGE: 2, CUSTOM_REPLY: 3 });

/** @type {(name: string, replacement: string) => Error} */
const needsManager = (name, replacement) => new Error(`${name} needs a cluster manager, and Rollcall has none. ${replacement}`);

/** @type {(name: string, replacement: string) => new () => never} */
const managerClass = (name, replacement) => class {
  constructor() {
    throw new Error(`Rollcall replaces ${name}. ${replacement}`);
  }
};

const ClusterManager = managerClass("ClusterManager", "Start the bot's own file with `member-agent start -- node bot.js`.");
const HeartbeatManager = managerClass("HeartbeatManager", "`member-agent start` restarts a process that hangs.");
const ReClusterManager = managerClass("ReClusterManager", "Use `member-agent restart --all` or `member-agent resize --live`.");
const AutoResharderClusterClient = managerClass("AutoResharderClusterClient", "Remove it, and give the nodes `--grow-to`.");

/** @type {(guildId: string, totalShards?: number) => number} */
const shardIdForGuildId = (guildId, totalShards = 1) => Number((BigInt(guildId) >> 22n) % BigInt(totalShards));

/** @returns {import("./hybrid").ClusterClientData} */
function getInfo() {
  const { shardIds, shardCount, clusterSize } = readAssignment(process.env);
  return {
    SHARD_LIST: shardIds,
    TOTAL_SHARDS: shardCount,
    CLUSTER_COUNT: Math.ceil(shardCount / clusterSize),
    CLUSTER: Math.floor(shardIds[0] / clusterSize),
    CLUSTER_MANAGER_MODE: "process",
    MAINTENANCE: undefined,
    CLUSTER_QUEUE_MODE: "auto",
    FIRST_SHARD_ID: shardIds[0],
    LAST_SHARD_ID: shardIds.at(-1),
  };
}

/** @param {import("./assignment.js").Assignment} assignment */
function warnUnlessAligned({ shardIds, shardCount, clusterSize }) {
  const first = shardIds[0] - (shardIds[0] % clusterSize);
  if (shardIds.length === Math.min(clusterSize, shardCount - first) && shardIds.every((id, index) => id === first + index)) return;
  console.error(`rollcall-discord.js: Cluster ids are unreliable, because this process has shard ${shardIds.join(", ")}, ` +
    `and not a block of ${clusterSize}. Use --processes with the same --shards on all hosts.`);
}

/** Emits `ready`. hybrid.d.ts describes the members. */
class ClusterClient extends EventEmitter {
  mode = "process";
  queue = { mode: "auto" };
  maintenance = false;
  #isReady = false;
  #info = getInfo();
  /** @type {import("./attachments.js").Parts} */
  #parts;

  /** @param {import("discord.js").Client} client */
  constructor(client) {
    super();
    if (!attachments.get(client)?.sharding) attach(client, { eval: true });
    this.client = client;
    this.#parts = attachments.get(client);
    // The original never refuses a broadcast because clusters are still starting, so its bots do not expect that.
    this.#parts.startup.waitsForPool = true;
    warnUnlessAligned(this.#parts.program);
    setTimeout(() => this.triggerClusterReady(), READY_MS);
  }

  static getInfo() {
    return getInfo();
  }

  get ready() {
    return (this.#isReady ||= this.client.isReady());
  }

  set ready(value) {
    this.#isReady = value;
  }

  get info() {
    return this.#info;
  }

  get id() {
    return this.#info.CLUSTER;
  }

  get count() {
    return this.#info.CLUSTER_COUNT;
  }

  get ids() {
    return this.client.ws.shards;
  }

  get shardList() {
    return this.#info.SHARD_LIST;
  }

  /** @type {(path: string, cluster?: number) => Promise<unknown[]>} */
  async fetchClientValues(path, cluster) {
    if (!PLAIN_PATH.test(path)) return this.broadcastEval(`this.${path}`, { cluster });
    return this.#ask({ cluster }, (shard) => this.#parts.sharding.fetchClientValues(path, shard));
  }

  /** @type {(script: string | Function, options?: import("./hybrid").evalOptions<unknown>) => Promise<unknown[]>} */
  async broadcastEval(script, options) {
    if (!script || !["string", "function"].includes(typeof script)) throw new TypeError("broadcastEval() takes a function or a text.");
    const { context, timeout, ...targets } = options ?? {};
    return this.#ask(targets, (shard) => this.#parts.sharding.evaluate(script, context, shard, timeout || undefined), timeout || undefined);
  }

  /** @type {(options?: { clusterDelay?: number, timeout?: number }) => Promise<void>} */
  respawnAll(options) {
    return this.#parts.sharding.respawnAll(options);
  }

  triggerReady() {
    return (this.ready = true);
  }

  triggerClusterReady() {
    this.emit("ready", this);
    return true;
  }

  async send() {
    throw needsManager("send()", USE_CALLS);
  }

  async request() {
    throw needsManager("request()", USE_CALLS);
  }

  async evalOnManager() {
    throw needsManager("evalOnManager()", "Run the script in the leader, with broadcastEval(script, { cluster: 0 }).");
  }

  triggerMaintenance() {
    throw needsManager("triggerMaintenance()", "Use peers(client).whileActive() of rollcall-discord.js for work that must pause in a deploy.");
  }

  spawnNextCluster() {
    throw needsManager("spawnNextCluster()", "Remove the call: `member-agent start` starts all clusters.");
  }

  /** @type {(targets: import("./hybrid").evalOptions, send: (shard?: number) => Promise<any>, timeout?: number) => Promise<unknown[]>} */
  #ask(targets, send, timeout) {
    const [shards, { startup }] = [this.#shardsOf(targets), this.#parts];
    if (!shards) return send();
    const isStarting = !startup.isOver;
    return Promise.all(shards.map((shard) => send(shard).catch(async (error) => {
      // The original starts clusters in order, so a bot may rely on the lower ones. The script has not run.
      if (error.code === "ShardingNoChildExists" && isStarting && (await startup.wait(timeout))) return send(shard);
      throw error;
    }).then((value) => value ?? null)));
  }

  /** @type {(targets: import("./hybrid").evalOptions) => number[] | undefined} One shard of each cluster, or nothing for all. */
  #shardsOf({ cluster, shard, guildId }) {
    const { shardCount, clusterSize } = this.#parts.program;
    if (guildId) return [shardIdForGuildId(guildId, shardCount)];
    if ((shard ?? cluster) == null) return undefined;
    const [kind, count, step] = shard == null ? ["CLUSTER", this.count, clusterSize] : ["SHARD", shardCount, 1];
    const ids = [shard ?? cluster].flat();
    if (ids.length === 0 || !ids.every((id) => Number.isInteger(id) && id >= 0 && id < count)) throw new RangeError(`${kind}_ID_OUT_OF_RANGE`);
    const shards = ids.map((id) => id * step).sort((one, other) => one - other);
    return [...new Map(shards.map((id) => [Math.floor(id / clusterSize), id])).values()];
  }
}

module.exports = {
  AutoResharderClusterClient, ClusterClient, ClusterManager, HeartbeatManager, ReClusterManager, getInfo, messageType, shardIdForGuildId,
  CallError, attach, peers,
};
