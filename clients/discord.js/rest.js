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
/** How much of its unused share a process may save for a burst. Four such bursts at once fit Discord's usual limit. */
const CREDIT_MAX = 12;
/** Bursts in all processes at once tend to recur. So each request on credit that Discord refuses lowers the ceiling for a while. */
const REFUSAL_FACTOR = 0.9;
const RECOVERY_PER_SECOND = 1 / 60;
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
  #credit = CREDIT_MAX;
  #creditMax = CREDIT_MAX;
  #second = { sent: 0, onCredit: 0, hasWaited: false };
  /** For each of the last seconds: the requests that left, and the demand if the share was too small. */
  #counts = Array(DEMAND_SECONDS).fill(0);
  #demands = Array(DEMAND_SECONDS).fill(0);
  #ban;
  #told;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   */
  constructor(client, program) {
    const { rest } = client;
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
      if (!this.#takeTurn()) await this.#waitForTurn();
      return makeRequest(url, { ...asBot, method: "GET", signal: AbortSignal.timeout(rest.options.timeout) });
    });
    rest.options.makeRequest = async (url, options) => {
      const { Authorization, "User-Agent": agent } = options?.headers ?? {};
      // The first request is the login. A request with any other token has a limit of its own.
      const isOwn = Authorization?.startsWith("Bot ") && (!asBot || [asBot.headers.Authorization, `Bot ${client.token}`].includes(Authorization));
      if (Authorization && !isOwn) return await makeRequest(url, options);
      if (isOwn) asBot = { headers: { Authorization, "User-Agent": agent }, dispatcher: options.dispatcher };
      const turn = isOwn && !EXEMPT.test(url) ? this.#takeTurn() : "exempt";
      if (!turn) {
        await this.#waitForTurn();
        // The library's timeout has begun already, and should not count the wait.
        options = { ...options, signal: AbortSignal.timeout(rest.options.timeout) };
      }
      const response = await makeRequest(url, options);
      if (turn === "credit" && response.status === 429 && response.headers.get("x-ratelimit-global")) {
        [this.#credit, this.#creditMax] = [0, this.#creditMax * REFUSAL_FACTOR];
      }
      this.#ban.onResponse(url, response);
      return response;
    };
    setInterval(() => this.#endSecond(), 1000).unref();
    this.#endSecond();
  }

  /** @returns {"share" | "credit" | undefined} what pays for a request that may leave at once */
  #takeTurn() {
    if (this.#queue.length > 0) return undefined;
    const now = performance.now();
    if (!this.#isFull(now)) {
      this.#sentAt.push(now);
      this.#second.sent++;
      return "share";
    }
    if (this.#credit < 1) return undefined;
    this.#credit--;
    this.#second.onCredit++;
    return "credit";
  }

  /** @returns {Promise<void>} */
  #waitForTurn() {
    if (this.#queue.length === 0) this.#pacedAt = -Infinity;
    const turn = new Promise((resolve) => this.#queue.push(resolve));
    this.#release();
    return turn;
  }

  get #spanMs() {
    return WINDOW_MS / Math.min(this.#share, 1);
  }

  #isFull(now) {
    while (this.#sentAt[0] <= now - this.#spanMs) this.#sentAt.shift();
    return this.#sentAt.length + 1 > Math.max(this.#share, 1);
  }

  #release() {
    clearTimeout(this.#timer);
    const now = performance.now();
    while (this.#queue.length > 0) {
      const isFull = this.#isFull(now);
      const due = isFull ? this.#sentAt[0] + this.#spanMs : this.#pacedAt + 1000 / this.#share;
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
    const { sent, onCredit, hasWaited } = this.#second;
    this.#demands = [...this.#demands.slice(1), hasWaited ? 2 * (sent + this.#queue.length) : 0];
    this.#counts = [...this.#counts.slice(1), sent + onCredit];
    this.#creditMax = Math.min(this.#creditMax + RECOVERY_PER_SECOND, CREDIT_MAX);
    // With a share below 1, a request also uses up that of the next seconds.
    if (!hasWaited) this.#credit = Math.min(this.#credit + Math.max(this.#share - sent, -1), this.#creditMax);
    this.#second = { sent: 0, onCredit: 0, hasWaited: false };
    this.#report();
  }

  #report() {
    // The median leaves out bursts that the credit has paid for. They are over, and would only take shares from others.
    const usual = [...this.#counts].sort((one, other) => one - other)[DEMAND_SECONDS >> 1];
    const message = { type: "rest", demand: Math.max(usual, ...this.#demands), banned: this.#ban.isBanned };
    if (message.demand !== this.#told?.demand || message.banned !== this.#told.banned) this.#program.send(message);
    this.#told = message;
  }
}

module.exports = { RestShare };
