// Measures how late the event loop is, by a timer that runs anyway (docs/reference/channel.md).

const { performance } = require("node:perf_hooks");

const WINDOW_MS = 5000;

class LoopDelay {
  #periodMs;
  #clock;
  /** @type {number[]} The newest first. */
  #ticks;

  /**
   * @param {number} periodMs
   * @param {() => number} clock
   */
  constructor(periodMs, clock = () => performance.now()) {
    this.#periodMs = periodMs;
    this.#clock = clock;
    this.#ticks = [clock()];
  }

  tick() {
    if (this.#ticks.unshift(this.#clock()) > WINDOW_MS / this.#periodMs + 1) this.#ticks.pop();
  }

  /**
   * Each delay is weighted by its length. An overdue tick counts too, because the caller may run first after a block.
   * @returns {number}
   */
  get seconds() {
    const now = this.#clock();
    let [squares, later] = [0, now];
    for (const tick of this.#ticks) {
      squares += Math.max(later - tick - this.#periodMs, 0) ** 2;
      later = tick;
      if (now - tick >= WINDOW_MS) break;
    }
    return Math.round(squares / Math.max(now - later, WINDOW_MS)) / 1000;
  }
}

module.exports = { LoopDelay };
