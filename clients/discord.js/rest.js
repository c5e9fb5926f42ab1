// Keeps a client to its share of Discord's global limit, and notices a ban of this host (docs/bots/rest-limits.md).

const { performance } = require("node:perf_hooks");
const { BanWatch } = require("./ban.js");

/** A little over a second, because requests are not equally long on their way. */
const WINDOW_MS = 1050;
/**
 * Waiting requests leave evenly: a burst would recur in every window, and be refused whole when the one before was late.
 * They make up for a timer that is this late.
 */
const CATCH_UP_MS = 50;
/** The least demand of a process that has used up its share. It cannot know how many requests will follow. */
const BURST_REQUESTS = 10;
const DEMAND_SECONDS = 5;
/** Interactions, and webhooks with a token of their own, do not count for the bot. */
const EXEMPT = /\/(interactions|webhooks)\/\d+\/[^/?]+/;

class RestShare {
  #program;
  /** Requests a second. There is no limit until `exec` has told one. */
  #share = Infinity;
  #sentAt = [];
  #pacedAt = -Infinity;
  #queue = [];
  #timer;
  #second = { sent: 0, hasWaited: false };
  #demands = [0];
  #ban;
  #told;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   */
  constructor({ rest }, program) {
    this.#program = program;
    program.on("rest", ({ share }) => {
      const wanted = this.#sentAt.length + this.#queue.length;
      if (this.#share < wanted && wanted <= share) { // The burst fits now.
        [this.#share, this.#pacedAt, this.#second.hasWaited] = [Infinity, -Infinity, false];
        this.#release();
      }
      this.#share = share;
      this.#release();
    });
    const { makeRequest } = rest.options;
    let asBot;
    this.#ban = new BanWatch(async (url) => {
      await this.#waitForTurn();
      return makeRequest(url, { ...asBot, method: "GET", signal: AbortSignal.timeout(rest.options.timeout) });
    });
    rest.options.makeRequest = async (url, options) => {
      const { Authorization, "User-Agent": agent } = options?.headers ?? {};
      if (Authorization?.startsWith("Bot ")) asBot = { headers: { Authorization, "User-Agent": agent }, dispatcher: options.dispatcher };
      // The library's timeout has begun already, and should not count the wait.
      if (!EXEMPT.test(url) && (await this.#waitForTurn())) options = { ...options, signal: AbortSignal.timeout(rest.options.timeout) };
      const response = await makeRequest(url, options);
      this.#ban.onResponse(url, response);
      return response;
    };
    setInterval(() => this.#endSecond(), 1000).unref();
    this.#endSecond();
  }

  /** @returns {Promise<boolean>} whether the request had to wait */
  async #waitForTurn() {
    if (this.#queue.length === 0) this.#pacedAt = -Infinity;
    const turn = new Promise((resolve) => this.#queue.push(resolve));
    this.#release();
    const hasToWait = this.#queue.length > 0;
    await turn;
    return hasToWait;
  }

  #release() {
    clearTimeout(this.#timer);
    const count = Math.max(1, Math.floor(this.#share));
    const [span, now] = [WINDOW_MS / Math.min(this.#share, 1), performance.now()];
    while (this.#sentAt[0] <= now - span) this.#sentAt.shift();
    while (this.#queue.length > 0) {
      const isFull = this.#sentAt.length >= count;
      const due = isFull ? this.#sentAt[0] + span : this.#pacedAt + 1000 / this.#share;
      if (isFull || due > now) {
        this.#second.hasWaited = true;
        this.#timer = setTimeout(() => this.#release(), due - now);
        if (isFull) this.#askForMore();
        return;
      }
      this.#pacedAt = Math.max(due, now - CATCH_UP_MS);
      this.#sentAt.push(now);
      this.#second.sent++;
      this.#queue.shift()();
    }
  }

  #askForMore() {
    if (Math.max(...this.#demands) > this.#share) return;
    const sent = this.#sentAt.length;
    this.#demands[this.#demands.length - 1] = Math.max(BURST_REQUESTS, 2 * sent, sent + this.#queue.length);
    this.#report();
  }

  #endSecond() {
    // Callers that wait send no more, so their demand is higher than it looks.
    const { sent, hasWaited } = this.#second;
    this.#demands = [...this.#demands, (sent + this.#queue.length) * (hasWaited ? 2 : 1)].slice(-DEMAND_SECONDS);
    this.#second = { sent: 0, hasWaited: false };
    this.#report();
  }

  #report() {
    const message = { type: "rest", demand: Math.max(...this.#demands), banned: this.#ban.isBanned };
    if (message.demand !== this.#told?.demand || message.banned !== this.#told.banned) this.#program.send(message);
    this.#told = message;
  }
}

module.exports = { RestShare };
