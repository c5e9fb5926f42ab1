// Stops the pings of a process if Discord seems to close connections because of them.

const { performance } = require("node:perf_hooks");

const FIRST_PAUSE_MS = 60_000;
const PAUSE_FACTOR = 10;
const PAUSE_MS_MAX = 86_400_000;
/** A close that comes this long after the last pause counts as a first one. */
const RESET_MS = 3_600_000;

class PingBackoff {
  hasSeenPong = false;
  #pauseMs = 0;
  #pausedUntil = -Infinity;

  /** @returns {boolean} */
  get allowsPings() {
    // After a pong, the close may have been a coincidence. Without any, another try would only cost a connection.
    return this.#pauseMs === 0 || (this.hasSeenPong && performance.now() >= this.#pausedUntil);
  }

  onPong() {
    this.hasSeenPong = true;
  }

  onCloseAfterPing() {
    if (!this.allowsPings) return; // Shards that close together count once.
    const isFirst = performance.now() - this.#pausedUntil > RESET_MS;
    this.#pauseMs = isFirst ? FIRST_PAUSE_MS : Math.min(this.#pauseMs * PAUSE_FACTOR, PAUSE_MS_MAX);
    this.#pausedUntil = performance.now() + this.#pauseMs;
  }
}

module.exports = { PingBackoff };
