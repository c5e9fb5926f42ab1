// Remembers which orders a process has accepted, so that it accepts each only once (docs/bots/client-shard.md, Signed orders).

const { randomBytes } = require("node:crypto");

/** By how much the clock of a 0.5.0 sender may differ, with the time on the way. */
const WINDOW_MS = 60_000;
const REPEATED = "The order was carried out before, or its call has ended.";

/** 96 bits. A broadcast has one id for each process, so they are shorter than UUIDs. */
const randomId = () => randomBytes(12).toString("base64url");

/** Lasts for as long as the process serves its shards without a break. No other inbox ever has its id. */
class Inbox {
  id = randomId();
  /** @type {Map<string, { oldest: number, highest: number, accepted: Set<number> }>} */
  #senders = new Map();

  /**
   * Throws unless the order is new.
   * @param {{ from: string, number: number, oldest: number }} order `oldest` is the lowest number that its sender still waits for
   */
  accept({ from, number, oldest }) {
    if (!this.#senders.has(from)) this.#senders.set(from, { oldest, highest: 0, accepted: new Set() });
    const sender = this.#senders.get(from);
    if (number < sender.oldest || sender.accepted.has(number)) throw new Error(REPEATED);
    if (oldest > sender.oldest) {
      sender.oldest = oldest;
      for (const each of sender.accepted) if (each < oldest) sender.accepted.delete(each);
    }
    sender.accepted.add(number);
    sender.highest = Math.max(sender.highest, number);
  }

  /** The highest number that it has accepted from each sender. */
  get highest() {
    return Object.fromEntries([...this.#senders].map(([from, { highest }]) => [from, highest]));
  }
}

/** Orders from a 0.5.0 adapter name no inbox, so only their timestamps limit a replay. */
class LegacyInbox {
  #notBefore = Date.now();
  /** The ids of the accepted orders, with their times, the oldest first. */
  #seen = new Map();

  /** @param {{ id: string, at: number }} order */
  accept({ id, at }) {
    // It never falls, so setting the clock back revives no order.
    this.#notBefore = Math.max(this.#notBefore, Date.now() - WINDOW_MS);
    for (const [each, time] of this.#seen) {
      if (time >= this.#notBefore) break;
      this.#seen.delete(each);
    }
    if (this.#seen.has(id)) throw new Error(REPEATED);
    if (!(at >= this.#notBefore && at <= Date.now() + WINDOW_MS)) {
      throw new Error("The order is too old or too new. Check that the clocks of the hosts agree.");
    }
    this.#seen.set(id, at);
  }
}

module.exports = { Inbox, LegacyInbox, randomId };
