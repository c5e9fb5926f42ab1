// This process as a program of `member-agent exec`: its shards, and its end of the channel (docs/reference/channel.md).

const { EventEmitter } = require("node:events");
const { connect } = require("node:net");
const { createInterface } = require("node:readline");
const { readAssignment, warnOfOverrides } = require("./assignment.js");
const { Gate } = require("./gate.js");

const EMITTED = ["leader", "rest", "lease", "skip", "close", "restore", "forget", "reopen", "finish", "begin", "switch", "standby"];
const PULSE_MS = 250;

/**
 * Emits the messages in `EMITTED`. The reporter has it emit `state` after each change, the handover `aside` and `finishing`,
 * and the line `open`, repeatedly, while the client is ready and handles the events of all its shards.
 */
class Program extends EventEmitter {
  #env = { ...process.env };
  #socket;
  #botId;
  /** @type {Map<number, (until: number) => void>} */
  #waiting = new Map();

  constructor() {
    super();
    const { ROLLCALL_CHANNEL } = this.#env;
    const { shardIds, shardCount, clusterSize } = readAssignment(this.#env);
    this.shardIds = shardIds;
    this.shardCount = shardCount;
    this.clusterSize = clusterSize;
    if (!ROLLCALL_CHANNEL) throw new Error("ROLLCALL_CHANNEL is not set. This adapter needs member-agent 0.5.0 or later.");
    this.channel = ROLLCALL_CHANNEL;
    this.name = this.#env.ROLLCALL_PROCESS_NAME;
    this.isStandby = Boolean(this.#env.ROLLCALL_STANDBY);
    this.gate = new Gate(this.shardIds, this.isStandby);
    this.on("lease", (lease) => this.gate.renew(lease));
    this.on("standby", () => {
      this.isStandby = true;
      this.gate.standByAgain();
      this.#sendPulse();
    });
  }

  /** An empty connection tells `exec` that a login is to come. `open` reports a broken channel. */
  announce() {
    connect(this.channel).on("error", () => {}).unref().end();
  }

  /** Claims the shards, and sends signs of life for as long as the event loop runs. The process ends if it cannot have them. */
  open() {
    if (this.#socket) return;
    warnOfOverrides(process.env, this);
    const fail = (reason) => {
      console.error(`rollcall-discord.js: ${reason}`);
      process.exit(1);
    };
    this.#socket = connect(this.channel).unref();
    this.#socket.on("error", (error) => fail(`The channel to member-agent exec failed: ${error.message}`));
    this.#socket.on("close", () => fail("member-agent exec has closed the channel."));
    createInterface({ input: this.#socket }).on("line", (line) => {
      const fields = JSON.parse(line);
      const { type, shard, until, message } = fields;
      if (EMITTED.includes(type)) this.emit(type, fields);
      if (type === "clock") this.send({ type, time: this.gate.discordNow });
      if (type === "turn") this.#waiting.get(shard)?.(until);
      if (type === "welcome") this.#socket.uncork();
      if (type === "refused") fail(message);
      if (type === "error") console.error(`member-agent exec: ${message}`);
    });
    this.send({ type: "hello", gate: true, steps: true, ages: true, signs: true, returns: true });
    this.#socket.cork(); // After a refusal, a further write would fail and hide the reason.
    this.send({ type: "alive" });
    setInterval(() => this.send({ type: "alive" }), Number(this.#env.WATCHDOG_USEC ?? 10e6) / 5000).unref();
    this.#sendPulse();
  }

  /** The old process pauses only for a standby whose event loop runs. */
  #sendPulse() {
    if (!this.shardIds.some((shard) => this.gate.phaseOf(shard) === "standby")) return;
    setTimeout(() => this.#sendPulse(), PULSE_MS).unref();
    this.send({ type: "alive" });
  }

  /** @param {unknown} token Its first part is the bot's id in Base64. */
  onToken(token) {
    const part = typeof token === "string" && /^\s*(?:Bot\s*)?([a-z0-9]+)=*\./i.exec(token)?.[1];
    const id = Buffer.from(part || "", "base64").toString();
    if (!this.#botId && /^\d{1,20}$/.test(id)) this.onBotId(id);
  }

  /** @param {string} id */
  onBotId(id) {
    if (id !== this.#botId) this.send({ type: "bot", id });
    this.#botId = id;
  }

  /**
   * @param {object} message
   * @returns {Promise<unknown>} resolves when it is on its way, and never rejects
   */
  send(message) {
    return new Promise((resolve) => this.#socket.write(`${JSON.stringify(message)}\n`, resolve));
  }

  /**
   * Resolves only when the shard may identify, and rejects only after `signal`: after any other error, discord.js would
   * identify. `exec` ends a program that has lost its shard.
   * @param {number} shard
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  async waitForIdentify(shard, signal) {
    for (;;) {
      signal.throwIfAborted();
      let onAbort;
      const until = await new Promise((resolve) => {
        signal.addEventListener("abort", (onAbort = () => resolve(0)));
        this.#waiting.set(shard, resolve);
        this.send({ type: "identify", shard });
      });
      signal.removeEventListener("abort", onAbort);
      signal.throwIfAborted();
      if (Date.now() <= until) return this.gate.onIdentify(shard);
      console.error(`Shard ${shard} missed its turn to identify, because the event loop was blocked`);
    }
  }
}

module.exports = { Program };
