// Signs what one process tells another to do with its client, so that the secrets of the nodes give no such power (docs/threats.md).

const { createHmac, createSecretKey, randomUUID, timingSafeEqual } = require("node:crypto");
const { performance } = require("node:perf_hooks");

/** By how much the clocks of two hosts may differ, with the time on the way. */
const WINDOW_MS = 60_000;
/** So many orders are remembered beyond the window, in case the clock is set back. */
const REMEMBERED_ORDERS = 10_000;
/** A smaller difference between the two clocks is no step. */
const STEP_MS = 1000;

class Orders {
  #key;
  #secret;
  #start = { wall: Date.now(), monotonic: performance.now() };
  /** The ids of the orders that were taken, with their times, the oldest first. */
  #seen = new Map();

  /** @param {() => string | null | undefined} key */
  constructor(key) {
    this.#key = key;
  }

  /** An earlier process has forgotten the orders that it took. The start of this one moves back with the clock. */
  get #notBefore() {
    const start = Date.now() - (performance.now() - this.#start.monotonic);
    return Math.max(start + STEP_MS < this.#start.wall ? start : this.#start.wall, Date.now() - WINDOW_MS);
  }

  #signature(text) {
    if (!this.#secret && !this.#key()) throw new Error("The client has no token to sign with. Call client.login() first.");
    this.#secret ??= createSecretKey(Buffer.from(this.#key()));
    return createHmac("sha256", this.#secret).update(`rollcall order\n${text}`).digest("hex");
  }

  /** @param {object} order */
  sign(order) {
    const text = JSON.stringify({ ...order, at: Date.now(), id: randomUUID() });
    return { text, signature: this.#signature(text) };
  }

  /** @returns {any} the order, if it is signed and new */
  open(signed) {
    const text = String(signed?.text);
    const [given, expected] = [Buffer.from(String(signed?.signature)), Buffer.from(this.#signature(text))];
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) {
      throw new Error("The order is not signed with this bot's key. Give all processes the same token, or the same `key`.");
    }
    const order = JSON.parse(text);
    for (const [id, at] of this.#seen) {
      if (this.#seen.size < REMEMBERED_ORDERS || Math.abs(Date.now() - at) <= WINDOW_MS) break;
      this.#seen.delete(id);
    }
    if (order.at < this.#notBefore || order.at > Date.now() + WINDOW_MS) {
      throw new Error("The order is too old or too new. Check that the clocks of the hosts agree.");
    }
    if (this.#seen.has(order.id)) throw new Error("The order was carried out before.");
    this.#seen.set(order.id, order.at);
    return order;
  }
}

module.exports = { Orders };
