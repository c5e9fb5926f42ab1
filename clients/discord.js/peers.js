// What a process can do together with the other processes of its bot (docs/bots/calls.md).

const { EventEmitter } = require("node:events");
const { CallError } = require("./line.js");

/** `setTimeout` takes no more than 24 days, and does not see the clock being set. */
const PAUSE_MS_MAX = 60_000;
/** A lease ends without an event. The next holder begins at least 2 s later. */
const WATCH_MS = 100;

/** Throws unless every target gave a value. */
function requireComplete({ complete, error, message, results, missing }) {
  if (complete) return;
  if (error) throw new CallError(error, message);
  const failed = results.find((result) => result.error);
  if (failed) throw new CallError(failed.error, `Shard ${failed.shards.join(", ")}: ${failed.message}`, { results, missing });
  throw new CallError("missing", `No process takes calls on shard ${missing.join(", ") || "0"}.`, { results, missing });
}

/** Emits `leaderGained` and `leaderLost`. */
class Peers extends EventEmitter {
  #program;
  #line;
  #handover;
  #isReady;
  #startup;
  #hasShardZero = false;
  #isLeader = false;
  #hasJobs = false;
  #hasTasks = false;
  #watchesSigterm = false;
  #term = new AbortController();

  /**
   * @param {import("./program.js").Program} program
   * @param {import("./line.js").Line} line
   * @param {import("./handover.js").Handover} handover
   * @param {() => boolean} isReady whether the library is ready, or once was
   * @param {import("./startup.js").Startup} startup
   */
  constructor(program, line, handover, isReady, startup) {
    super();
    this.#program = program;
    this.#line = line;
    this.#handover = handover;
    this.#isReady = isReady;
    this.#startup = startup;
    program.on("leader", (message) => {
      this.#hasShardZero = message.is_leader;
      this.#notice();
    });
    program.on("state", () => this.#notice());
    program.on("aside", () => this.#notice());
    setInterval(() => this.#notice(), WATCH_MS).unref();
  }

  /** Whether this process waits to take over from the one that still has its shards. */
  get isStandby() {
    return this.#program.isStandby;
  }

  /** @returns {Promise<void>} resolves in a standby when the old process has saved or died, and at once in any other process */
  waitUntilActive() {
    return this.#handover.waitUntilActive();
  }

  /** @param {() => unknown} hook runs before this process leaves its shards to a standby. It has 5 s */
  beforeSwitch(hook) {
    if (typeof hook !== "function") throw new TypeError("beforeSwitch() takes a function.");
    this.#handover.hooks.beforeSwitch.push(hook);
  }

  /** @param {() => unknown} hook runs in a standby before it handles its first event. It has 5 s */
  afterSwitch(hook) {
    if (typeof hook !== "function") throw new TypeError("afterSwitch() takes a function.");
    this.#handover.hooks.afterSwitch.push(hook);
  }

  /**
   * Runs the function whenever this process becomes active. It has 5 s to end after its signal is aborted.
   * @param {(signal: AbortSignal) => unknown} task
   * @returns {() => void} stops it
   */
  whileActive(task) {
    if (typeof task !== "function") throw new TypeError("whileActive() takes a function.");
    return this.#handover.activity.add((signal) => {
      this.#hasTasks = true;
      this.#watchSigterm();
      return task(signal);
    });
  }

  get isLeader() {
    return this.#hasShardZero && this.#isReady() && this.#program.gate.hasLease;
  }

  #notice() {
    this.#watchSigterm();
    if (this.isLeader === this.#isLeader) return;
    this.#isLeader = this.isLeader;
    if (this.#isLeader) this.#term = new AbortController();
    else this.#term.abort();
    this.emit(this.#isLeader ? "leaderGained" : "leaderLost");
  }

  /** With a listener, SIGTERM cannot end a blocked event loop. So only a process that needs the notification gets one. */
  #watchSigterm() {
    const isNeeded = this.#hasTasks || (this.isLeader && (this.#hasJobs || this.listenerCount("leaderLost") > 0));
    if (this.#watchesSigterm || !isNeeded) return;
    this.#watchesSigterm = true;
    process.prependOnceListener("SIGTERM", () => this.#onSigterm());
  }

  /** A bot with its own listener decides whether it ends. `exec` ends its term before it sends the signal. */
  #onSigterm() {
    const stopped = this.#handover.activity.pause("stop");
    if (process.listenerCount("SIGTERM") > 0) return;
    stopped.then(() => setImmediate(() => process.kill(process.pid, "SIGTERM")));
    this.#hasShardZero = false;
    this.#notice();
  }

  /**
   * @param {string} name
   * @param {(args: any) => unknown} handler
   */
  handle(name, handler) {
    if (typeof name !== "string" || typeof handler !== "function") throw new TypeError("handle() takes a name and a function.");
    if (this.#line.handlers.has(name)) throw new Error(`There is a handler named ${name} already.`);
    this.#line.handlers.set(name, (args) => this.#handover.work.track(handler(args)));
  }

  /**
   * @param {string} name
   * @param {unknown} [args]
   * @param {{ shard?: number, guild?: string, timeout?: number }} [options] `timeout` is in milliseconds
   * @returns {Promise<any>} the value of that shard or guild, or else one value for each process
   */
  async call(name, args, options = {}) {
    const { shard, guild, timeout = 10_000, ...unknown } = options;
    // A mistyped target would call all processes.
    if (typeof options !== "object" || Object.keys(unknown).length > 0 || ["shard", "guild"].some((key) => key in options && options[key] == null)) {
      throw new CallError("invalid", "The options of a call are shard, guild and timeout. Leave the first two out to call all processes.");
    }
    if ((shard ?? guild) === undefined && !this.#startup.isOver) await this.#startup.wait(options.timeout);
    const answer = await this.#line.ask({ type: "call", name, shard, guild: guild?.toString(), timeout: timeout / 1000 }, args);
    requireComplete(answer);
    const values = answer.results.map(({ value }) => value);
    return (shard ?? guild) === undefined ? values : values[0];
  }

  /** @returns {Promise<{ guilds: number, shards: number, runningShards: number, complete: boolean }>} */
  async totals() {
    const { error, message, guilds, shards, running_shards: runningShards, complete } = await this.#line.ask({ type: "totals" });
    if (error) throw new CallError(error, message);
    return { guilds, shards, runningShards, complete };
  }

  /**
   * Runs a job at each multiple of the interval since 1970, if this process is the leader then and the last run has ended.
   * @param {number} interval in milliseconds
   * @param {(signal: AbortSignal) => unknown} job the signal says that the process is no longer the leader
   * @returns {() => void} stops it
   */
  every(interval, job) {
    if (!(interval > 0) || typeof job !== "function") throw new TypeError("every() takes milliseconds and a function.");
    this.#hasJobs = true;
    this.#watchSigterm();
    const next = () => (Math.floor(Date.now() / interval) + 1) * interval;
    let [due, isRunning, timer] = [next(), false];
    const wait = () => (timer = setTimeout(wake, Math.min(due - Date.now(), PAUSE_MS_MAX)).unref());
    const wake = () => {
      const isDue = Date.now() >= due;
      if (isDue) due = next();
      wait();
      if (!isDue || !this.#isLeader || !this.isLeader || isRunning) return;
      isRunning = true;
      const run = new Promise((resolve) => resolve(job(this.#term.signal)))
        .catch((error) => console.error("A periodic job failed:", error))
        .finally(() => {
          isRunning = false;
          this.#handover.jobs.delete(run);
        });
      this.#handover.jobs.add(this.#handover.work.track(run));
    };
    wait();
    return () => clearTimeout(timer);
  }
}

module.exports = { Peers, requireComplete };
