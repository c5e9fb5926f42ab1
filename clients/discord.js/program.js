// This process as a program of `member-agent exec`: its shards, its turns and its notifications (docs/exec.md).

const { execFile } = require("node:child_process");
const { existsSync } = require("node:fs");
const { delimiter, resolve } = require("node:path");
const { setTimeout: sleep } = require("node:timers/promises");
const { promisify } = require("node:util");

const run = promisify(execFile);

/** An identify must follow the exit of `member-agent identify` within this time. */
const PERMIT_MS = 500;
const RETRY_MS = 5000;

class Program {
  #env = { ...process.env };
  #agent;
  #hasAsked = false;
  #notified = Promise.resolve();
  #watchdog;

  constructor() {
    const { ROLLCALL_EXEC, SHARDS, SHARD_COUNT, PATH = "" } = this.#env;
    if (!ROLLCALL_EXEC) throw new Error("Start this bot with `member-agent exec -- node bot.js`, which gives it its shards.");
    /** @type {number[]} */
    this.shardIds = /^\[\d+(,\d+)*\]$/.test(SHARDS) ? JSON.parse(SHARDS) : [];
    this.shardCount = Number(SHARD_COUNT);
    if (this.shardIds.length === 0 || !this.shardIds.every((shard) => shard < this.shardCount)) {
      throw new Error("SHARDS and SHARD_COUNT are not as `member-agent exec` sets them. Does a .env file set them?");
    }
    this.#agent = PATH.split(delimiter).map((folder) => resolve(folder, "member-agent")).find(existsSync);
    if (!this.#agent) throw new Error("member-agent is not in PATH. The bot runs it before every identify.");
  }

  /**
   * Sends a notification after all earlier ones. Node.js cannot send Unix datagrams itself.
   * @param {...string} lines
   * @returns {Promise<unknown>} never rejects
   */
  notify(...lines) {
    if (!this.#env.NOTIFY_SOCKET) return this.#notified;
    this.#notified = this.#notified
      .then(() => run(this.#agent, ["notify", ...lines], { env: this.#env }))
      .catch((error) => console.error(`Cannot report to member-agent exec: ${error.message}`));
    return this.#notified;
  }

  /** Sends a sign of life now, and again for as long as the event loop runs. */
  feedWatchdog() {
    clearTimeout(this.#watchdog);
    this.notify("WATCHDOG=1");
    const limitMs = Number(this.#env.WATCHDOG_USEC ?? 10e6) / 1000;
    this.#watchdog = setTimeout(() => this.feedWatchdog(), 0.4 * limitMs).unref();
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
      try {
        if ((await this.#ask(shard, signal)) <= PERMIT_MS) return signal.throwIfAborted();
        console.error(`Shard ${shard} missed its turn to identify, because the event loop was blocked`);
      } catch (error) {
        signal.throwIfAborted();
        console.error(`Shard ${shard} got no turn to identify, and asks again in ${RETRY_MS / 1000} s: ${error.message}`);
        await sleep(RETRY_MS, undefined, { signal });
      }
    }
  }

  /**
   * @param {number} shard
   * @param {AbortSignal} signal
   * @returns {Promise<number>} an upper bound for the age of the permit, in milliseconds
   */
  async #ask(shard, signal) {
    const env = this.#hasAsked ? this.#env : { ...this.#env, ROLLCALL_FIRST_IDENTIFY: "1" };
    this.#hasAsked = true;
    // The loop needs up to two rounds to see an exit and the end of the pipes. So the command ran three ticks ago.
    let ticks = [performance.now()];
    const timer = setInterval(() => (ticks = [...ticks.slice(-2), performance.now()]), 25);
    try {
      await run(this.#agent, ["identify", `${shard}`], { env, signal });
      return performance.now() - ticks[0];
    } finally {
      clearInterval(timer);
    }
  }
}

module.exports = { Program };
