// Outside `exec`, this process is the whole bot. These parts take the places of `exec` and the node, and patch nothing.

const { EventEmitter } = require("node:events");
const { setImmediate: nextTurn } = require("node:timers/promises");
const { Activity } = require("./activity.js");
const { failureOf, toJSON } = require("./line.js");
const { millisecondsOf } = require("./marks.js");
const { Peers } = require("./peers.js");

const TIMEOUT_SECONDS_MAX = 100;

/** It has the client's own shards, which with "auto" are known only after the login. */
class StandaloneProgram extends EventEmitter {
  isStandby = false;
  gate = { hasLease: true };
  #options;

  /** @param {import("discord.js").Client} client */
  constructor({ options }) {
    super();
    this.#options = options;
  }

  /** @returns {number[]} */
  get shardIds() {
    return Array.isArray(this.#options.shards) ? this.#options.shards : [0];
  }

  get shardCount() {
    return this.#options.shardCount ?? 1;
  }

  get clusterSize() {
    return this.shardIds.length;
  }
}

/** Answers as a node would that has only this process. */
class StandaloneLine {
  /** @type {Map<string, (args: any) => any>} */
  handlers = new Map();
  canRestart = true;
  /** @type {(isServing: boolean) => void} */
  onServe = () => {};
  #isServing = false;
  #client;
  #program;

  /**
   * @param {import("discord.js").Client} client
   * @param {StandaloneProgram} program
   */
  constructor(client, program) {
    this.#client = client;
    this.#program = program;
  }

  /** @type {(fields: Record<string, any>, args?: unknown) => Promise<object>} */
  async ask(fields, args) {
    const copy = JSON.parse(toJSON(args, "The arguments have"));
    await nextTurn();
    if (!this.#isServing && this.#client.isReady()) this.onServe((this.#isServing = true));
    const [shards, count] = [this.#isServing ? this.#program.shardIds : [], this.#program.shardCount];
    if (fields.type === "call") return this.#call(fields, copy, shards, count);
    if (fields.type === "restart") return { error: "unreachable", message: "Only a bot under `member-agent start` or `exec` can be restarted." };
    return { guilds: this.#client.guilds.cache.size, shards: count, running_shards: shards.length, complete: shards.length === count };
  }

  /** @type {(fields: Record<string, any>, args: unknown, shards: number[], count: number) => Promise<object>} */
  async #call({ name, shard, guild, timeout }, args, shards, count) {
    const invalid = (message) => ({ error: "invalid", message });
    if (typeof name !== "string" || !name) return invalid("A call needs the name of a handler.");
    if (shard !== undefined && guild !== undefined) return invalid("A call goes to a shard or to a guild, not to both.");
    if (!/^\d+$/.test(shard ?? guild ?? 0)) return invalid(`${shard ?? guild} is not the id of a shard or guild.`);
    if (!(timeout > 0 && timeout <= TIMEOUT_SECONDS_MAX)) return invalid(`The timeout must be positive, and at most ${TIMEOUT_SECONDS_MAX} s.`);
    if (shard >= count) return { error: "no_such_shard", message: `The bot has no shard ${shard}.` };
    const target = guild === undefined ? shard : millisecondsOf(guild) % count;
    const wanted = target === undefined ? Array.from({ length: count }, (_, id) => id) : [Number(target)];
    const missing = wanted.filter((id) => !shards.includes(id));
    const results = missing.length < wanted.length ? [{ process: null, node: "local", shards, ...(await this.#run(name, args, timeout)) }] : [];
    return { complete: missing.length === 0 && !results[0].error, results, missing };
  }

  /** @type {(name: string, args: unknown, seconds: number) => Promise<object>} */
  async #run(name, args, seconds) {
    const handler = this.handlers.get(name);
    if (!handler) return { error: "no_handler", message: "The process has no such handler." };
    const run = async () => ({ value: JSON.parse(toJSON(await handler(args), "The value has")) });
    let timer;
    const late = new Promise((resolve) => (timer = setTimeout(resolve, seconds * 1000, { error: "timeout", message: "The process gave no answer in time." })));
    try {
      return await Promise.race([late, run().catch(failureOf)]);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** @type {(client: import("discord.js").Client) => import("./attachments.js").Parts} */
function standaloneParts(client) {
  const program = new StandaloneProgram(client);
  const [line, startup, isReady] = [new StandaloneLine(client, program), { isOver: true }, () => client.isReady()];
  const handover = {
    hooks: { beforeSwitch: [], afterSwitch: [] },
    jobs: new Set(),
    activity: new Activity(isReady),
    work: { track: (result) => result },
    async waitUntilActive() {},
  };
  const peers = new Peers(program, line, handover, isReady, startup);
  // Under ShardingManager, only one of the processes may run the jobs.
  program.emit("leader", { is_leader: program.shardIds.includes(0) });
  return { program, line, startup, peers };
}

module.exports = { standaloneParts };
