// Carries out the steps of a switch or a repair that `exec` orders, in the old process and in the standby (docs/reference/channel.md).

const { performance } = require("node:perf_hooks");
const { setImmediate: nextTurn, setTimeout: sleep } = require("node:timers/promises");
const { Activity } = require("./activity.js");
const { Collectors } = require("./collectors.js");
const { Heartbeats } = require("./heartbeats.js");
const { Work } = require("./work.js");

const HOOKS_MS = 5000;
/** Events are held during these two waits, and an interaction has only 3 s. */
const LAST_HANDLERS_MS = 250;
const READY_HANDLERS_MS = 500;
/** For calls that are on their way. */
const FINISH_MS_MIN = 1000;
const FINISH_POLL_MS = 100;
/** A process that wakes may have to resume before it gets its last messages. */
const RESUME_MS = 20_000;

/** @returns {Promise<boolean>} whether all have ended in time */
function within(milliseconds, promises) {
  return Promise.race([Promise.allSettled(promises).then(() => true), sleep(milliseconds, false, { ref: false })]);
}

/** The state of one stay on the shards. A process that is called back begins another, while steps of the last may still run. */
class Tenure {
  /** @type {Promise<boolean> | undefined} Whether the bot has restored its state without an error. */
  restoring;
  /** @type {Promise<void>[]} */
  openings = [];
  /** Whether it has lost its shards without a switch. */
  isReplaced = false;
}

class Handover {
  /** @type {Record<"beforeSwitch" | "afterSwitch", (() => unknown)[]>} */
  hooks = { beforeSwitch: [], afterSwitch: [] };
  /** @type {Set<Promise<unknown>>} The running jobs of the leader. */
  jobs = new Set();
  #client;
  #program;
  #line;
  #waiting = [];
  #tenure = new Tenure();

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./line.js").Line} line
   */
  constructor(client, program, line) {
    this.#client = client;
    this.#program = program;
    this.#line = line;
    this.work = new Work(client, program.isStandby);
    this.collectors = new Collectors(client, program, this.work);
    const handlesEvents = (shard) => program.gate.isOpen(shard) && !program.gate.hasGivenWay(shard);
    this.activity = new Activity(() => client.isReady() && !client.ws.destroyed && program.shardIds.every(handlesEvents));
    this.heartbeats = new Heartbeats(client.ws, program.shardIds, program.gate);
    // Any other lease that is over may have its renewal queued behind it.
    program.on("lease", ({ milliseconds }) => milliseconds <= 0 && this.#standAside());
    program.on("skip", (order) => this.#skip(order));
    program.on("close", (order) => this.#close(order));
    program.on("reopen", () => this.#reopen());
    program.on("finish", () => this.#finish());
    program.on("switch", () => this.#switchWithoutSteps());
    program.on("standby", () => this.#standByAgain());
    program.on("restore", (order) => this.#restore(order));
    program.on("forget", (order) => program.gate.forgetParts(order));
    program.on("begin", (order) => this.#tenure.openings.push(this.#begin(order)));
  }

  /** @returns {Promise<void>} */
  async waitUntilActive() {
    if (!this.#program.isStandby) return;
    this.work.onWait();
    await new Promise((resolve) => this.#waiting.push(resolve));
  }

  #standAside() {
    this.activity.update();
    this.#line.refresh();
    this.#program.emit("aside");
  }

  #skip(order) {
    this.#program.gate.skip(order);
    this.#tenure.isReplaced ||= order.until === undefined;
    // A process that has slept through its absence must end its term, and claim its calls anew.
    this.#standAside();
  }

  async #close(order) {
    const tenure = this.#tenure;
    // A job must not overlap with the next leader's. Events need not be held for that.
    await Promise.all([...tenure.openings, within(HOOKS_MS, this.jobs), this.activity.pause("switch")]);
    await this.heartbeats.catchUp();
    if (tenure.isReplaced) return;
    this.#program.gate.close();
    this.#line.refresh();
    await within(LAST_HANDLERS_MS, this.work.recent(LAST_HANDLERS_MS));
    await this.#runHooks("beforeSwitch");
    if (tenure.isReplaced) return;
    // Only now, because the standby counts the ages in a part from its arrival.
    for (const part of this.#program.gate.parts(order, this.#program.shardCount)) this.#program.send({ type: "closed", ...part });
    this.#program.send({ type: "saved" });
  }

  #reopen() {
    this.#program.gate.reopen();
    this.activity.resume("switch");
    this.#line.refresh();
  }

  async #finish() {
    if (!this.#tenure.isReplaced) this.#keepCollecting();
    this.#program.gate.finish();
    await this.#finishWork();
  }

  /** Call it before the gate releases the events that it has held. */
  #keepCollecting() {
    this.collectors.isFinishing = true;
    this.#program.emit("finishing");
  }

  /** `exec` has the deadline. */
  async #finishWork() {
    const tenure = this.#tenure;
    await sleep(Math.max(FINISH_MS_MIN, this.#program.gate.lateWait));
    await Promise.all(this.#program.shardIds.map((shard) => this.#readLastEvents(shard)));
    const isBusy = () => this.#program.gate.hasBacklog || !this.work.isDone || this.collectors.isWaiting;
    while (tenure === this.#tenure && isBusy()) await sleep(FINISH_POLL_MS);
    if (tenure !== this.#tenure) return;
    this.collectors.isFinishing = false;
    this.#program.send({ type: "finished" });
  }

  async #readLastEvents(shard) {
    const mayResume = this.#tenure.isReplaced && this.#program.gate.hasHadSession(shard);
    const end = performance.now() + RESUME_MS;
    while (!(await this.heartbeats.catchUp([shard])) && mayResume && performance.now() < end) await sleep(FINISH_POLL_MS);
  }

  async #switchWithoutSteps() {
    await Promise.all([...this.#tenure.openings, this.activity.pause("switch")]);
    await Promise.all([this.#runHooks("beforeSwitch"), within(HOOKS_MS, this.jobs)]);
    this.#keepCollecting();
    this.#program.send({ type: "switched", from: this.#program.gate.finishWithoutSteps() });
    this.#line.refresh();
    await this.#finishWork();
  }

  #standByAgain() {
    this.#tenure = new Tenure();
    this.collectors.isFinishing = false;
    this.activity.resume("switch"); // The functions still wait for the gate.
  }

  async #restore(order) {
    if (this.#program.gate.restore(order)) await this.heartbeats.catchUp([order.shard]);
    const hasRestored = await (this.#tenure.restoring ??= this.#activate());
    // The old process goes on, with the state that this one could not restore.
    if (!hasRestored) process.exit(1);
    this.#program.send({ type: "restored", shard: order.shard });
  }

  async #begin(order) {
    // The process that has died may have handled what is still unread here.
    if (order.from === 0 && this.#client.isReady()) await this.heartbeats.catchUp([order.shard]);
    await this.#program.gate.begin(order, (this.#tenure.restoring ??= this.#activate()));
    this.#line.refresh();
  }

  async #activate() {
    this.#program.isStandby = false;
    for (const resolve of this.#waiting.splice(0)) resolve();
    const [, hasRestored] = await Promise.all([within(READY_HANDLERS_MS, this.work.onActive()), this.#runHooks("afterSwitch"), nextTurn()]);
    return hasRestored;
  }

  /** @returns {Promise<boolean>} false if one has failed */
  async #runHooks(name) {
    let hasFailed = false;
    const runs = this.hooks[name].map((hook) => Promise.resolve().then(hook).catch((error) => {
      hasFailed = true;
      console.error("A hook failed:", error);
    }));
    if (!(await within(HOOKS_MS, runs))) console.error(`A hook of ${name}() has not ended within ${HOOKS_MS / 1000} s. The switch goes on.`);
    return !hasFailed;
  }
}

module.exports = { Handover };
