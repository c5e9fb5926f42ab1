// Tells `member-agent exec` whether a client can answer on each of its shards, and its figures.

const { LoopDelay } = require("./loop-delay.js");
const { PingBackoff } = require("./ping-backoff.js");
const { Probe } = require("./probe.js");
const { SendLimit } = require("./send-limit.js");

/** Values of `Status` in discord.js 14. */
const READY = 0;
const WAITING_FOR_GUILDS = 6;
/** discord.js itself closes with these codes when it reconnects. They name no cause. */
const OWN_CLOSE_CODES = [1000, 4200];
/** Some changes have no event, such as `client.destroy()`. */
const STATE_MS = 250;
const FIGURES_MS = 5000;
const GUILD_MESSAGES = 1 << 9;

class Reporter {
  counts = { events: 0, interactions: 0, ratelimits: 0 };
  #client;
  #program;
  #line;
  #outcomes;
  #onRateLimit = () => this.counts.ratelimits++;
  #loopDelay = new LoopDelay(STATE_MS);
  /** The close code of each shard that has lost its connection. */
  #closed = new Map();
  #sent = new Map();
  #watched = new WeakSet();
  /** The probe of each shard's latest connection. */
  #probes = new Map();
  #backoff = new PingBackoff();

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./line.js").Line} line
   * @param {import("./outcomes.js").Outcomes} outcomes
   */
  constructor(client, program, line, outcomes) {
    this.#client = client;
    this.#program = program;
    this.#line = line;
    this.#outcomes = outcomes;
    setInterval(() => {
      this.#loopDelay.tick();
      this.#sendStates();
    }, STATE_MS).unref();
    setInterval(() => this.#sendFigures(), FIGURES_MS).unref();
    this.#sendFigures();
  }

  /**
   * It has no listeners on the client, since bots remove all of those when they reload their own.
   * @param {string} name
   * @param {any[]} args
   */
  onClientEvent(name, args) {
    if (name === "shardReady" || name === "shardResume") setImmediate(() => this.#sendStates());
    else if (name === "shardReconnecting" && !this.#watched.has(this.#client.ws.shards.get(args[0]))) this.#onClosed(args[0], 0);
    // Older versions also tell of their own close.
    else if (name === "shardDisconnect" && !this.#client.ws.destroyed) this.#onGivenUp(args[1], args[0].code);
  }

  /** discord.js would run without the shard, or exit with 0, which ends `exec`. */
  async #onGivenUp(shard, code) {
    console.error(`Discord closed shard ${shard} with ${code}`);
    await this.#onClosed(shard, code);
    process.exit(1);
  }

  /** Call it once the shards exist. Only their own event has the code of a close that discord.js recovers from. */
  watchShards() {
    for (const shard of this.#client.ws.shards.values()) {
      if (this.#watched.has(shard)) continue;
      this.#watched.add(shard.on("close", ({ code }) => this.#onClosed(shard.id, code)));
      this.#probeConnections(shard.id);
    }
  }

  /**
   * @param {number} shard
   * @param {number} code
   * @returns {Promise<unknown>}
   */
  #onClosed(shard, code) {
    this.#closed.set(shard, OWN_CLOSE_CODES.includes(code) ? 0 : code);
    this.#sent.set(shard, "disconnected");
    return this.#program.send({ type: "state", shard, state: "disconnected", close_code: this.#closed.get(shard) });
  }

  #sendStates() {
    const { ws } = this.#client;
    // If a shard resumes while the last one gets ready, discord.js would queue all events for ever (its issue 10485).
    if (!ws.destroyed && ws.shards.size > 0) ws.checkShardsReady();
    this.#line.refresh();
    const news = this.#program.shardIds.map((shard) => ({ type: "state", shard, state: this.stateOf(shard) }))
      .filter(({ shard, state }) => state !== (this.#sent.get(shard) ?? "starting"));
    if (news.length > 0) this.#sendFigures();
    for (const message of news) {
      this.#sent.set(message.shard, message.state);
      this.#program.send(message);
    }
    if (news.length > 0) this.#program.emit("state");
  }

  /**
   * @param {number} shard
   * @returns {"starting" | "connected" | "disconnected"}
   */
  stateOf(shard) {
    const { ws } = this.#client;
    const status = ws.shards.get(shard)?.status;
    if (ws.destroyed) return "disconnected";
    if (status === READY || status === WAITING_FOR_GUILDS) {
      this.#closed.delete(shard);
      if (this.#probes.get(shard)?.isSilent) return "disconnected";
    }
    // discord.js handles no event until all shards of the process are ready.
    if (status === READY && ws.status === READY) return "connected";
    return this.#closed.has(shard) ? "disconnected" : "starting";
  }

  /**
   * Shards in worker threads get no probe, and a runtime's built-in WebSocket has no pongs.
   * @param {number} id
   */
  #probeConnections(id) {
    const shard = this.#client.ws._ws?.strategy?.shards?.get?.(id);
    if (!shard?.on) return;
    const waiting = [];
    let socket;
    const watch = () => {
      if (!shard.connection?.on || shard.connection === socket) return;
      socket = shard.connection;
      this.#probes.set(id, new Probe(socket, new SendLimit(socket, waiting), this.#backoff));
    };
    watch();
    shard.on("hello", watch);
    const start = () => this.#probes.get(id)?.start();
    shard.on("resumed", start);
    // A ping that may end the connection waits for the guilds. After a resume, the library would be ready without them.
    shard.on("ready", () => this.#backoff.hasSeenPong && start());
    this.#client.ws.shards.get(id).on("allReady", start);
  }

  #sendFigures() {
    const { guilds, options, rest, users, ws } = this.#client;
    if (!rest.listeners("rateLimited").includes(this.#onRateLimit)) rest.on("rateLimited", this.#onRateLimit);
    const shards = new Map(this.#program.shardIds.map((id) => {
      const ping = ws.shards.get(id)?.ping;
      return [id, { id, guilds: 0, latency: ping >= 0 ? ping / 1000 : undefined }];
    }));
    for (const { shardId } of guilds.cache.values()) if (shards.has(shardId)) shards.get(shardId).guilds++;
    this.#program.send({
      type: "figures", shards: [...shards.values()], cached_users: users.cache.size, loop_delay: this.#loopDelay.seconds, ...this.counts,
      message_intent: Boolean(options.intents & GUILD_MESSAGES), ...this.#outcomes.nextFigures(),
    });
  }
}

module.exports = { Reporter };
