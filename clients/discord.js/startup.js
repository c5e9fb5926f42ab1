// Holds back a new process's calls to all, until they can reach the right processes (docs/bots/client-shard.md, Broadcasts at the start).

const { performance } = require("node:perf_hooks");
const { setImmediate: nextTurn, setTimeout: sleep } = require("node:timers/promises");

/** No process has this handler. Any answer shows that it takes calls. */
const PROBE = "rollcall:probe";
const PROBE_SECONDS = 2;
const POLL_MS = 250;
/** The pool no longer counts as starting if no further process has appeared for this long. */
const STALL_MS = 100_000;

class Startup {
  /** Whether it also waits for the other processes. Under ShardingManager, the last shard can rely on them. */
  waitsForPool;
  #line;
  #work;
  #isReady;
  /** @type {"loading" | "serving" | "over"} */
  #stage = "loading";
  #served;
  #over;

  /**
   * @param {import("./program.js").Program} program
   * @param {import("./line.js").Line} line
   * @param {import("./work.js").Work} work
   * @param {() => boolean} isReady
   */
  constructor(program, line, work, isReady) {
    this.waitsForPool = program.shardIds.includes(program.shardCount - 1);
    this.#line = line;
    this.#work = work;
    this.#isReady = isReady;
    this.#served = new Promise((resolve) => program.once("open", resolve));
    this.#over = this.#served.then(async () => {
      this.#stage = "serving";
      if (this.waitsForPool) await this.#watchPool();
      this.#stage = "over";
    });
  }

  get isOver() {
    return this.#stage === "over";
  }

  /**
   * @param {number} [timeout] limits the wait for other processes, in milliseconds
   * @returns {Promise<boolean>} false, without waiting, if the client is not ready: its login may depend on the caller
   */
  async wait(timeout) {
    if (this.#stage === "loading") {
      await nextTurn(); // The last `shardReady` comes just before the client is ready.
      if (!this.#isReady()) return false;
      this.#work.releaseReadyHandler();
      this.#line.refresh();
      await this.#served;
    }
    await (Number.isFinite(timeout) ? Promise.race([this.#over, sleep(Math.max(timeout, 0), undefined, { ref: false })]) : this.#over);
    return true;
  }

  /** @returns {Promise<void>} */
  async #watchPool() {
    let [fewest, progressAt] = [Infinity, performance.now()];
    while (performance.now() - progressAt < STALL_MS) {
      const { results = [], missing = [] } = await this.#line.ask({ type: "call", name: PROBE, timeout: PROBE_SECONDS }).catch(() => ({}));
      if (results.length > 0 && missing.length === 0) return;
      if (results.length > 0 && missing.length < fewest) [fewest, progressAt] = [missing.length, performance.now()];
      // All processes may be asking each other, so a larger pool is asked less often.
      await sleep(POLL_MS * Math.max(results.length / 4, 1), undefined, { ref: false });
    }
  }
}

module.exports = { Startup };
