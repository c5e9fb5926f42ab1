// Decides which gateway events are this process's own (docs/standbys.md). The others only update the cache.
// Times are Discord's milliseconds, which the ids of messages and interactions contain.

const { performance } = require("node:perf_hooks");

const DISCORD_EPOCH = 1_420_070_400_000;
const TIMED = ["MESSAGE_CREATE", "INTERACTION_CREATE"];
/** An event that comes later than this counts from its arrival. */
const LATE_MS = 5000;
const HOLD_MS = 60_000;
/** Of one shard. Older ones only update the cache. */
const HELD_EVENTS_MAX = 25_000;
const BATCH_EVENTS = 100;

class Gate {
  /** Whether a switch may come, so that a standby has to keep its events. */
  isArmed = false;
  /** The process handles a shard's events from `begin` on, which is undefined while it stands by. */
  #windows;
  #end = Infinity;
  #lease = [Infinity, Infinity];
  #guildTimes = new Map();
  /** Discord's time at the zero of the monotonic clock, and when that was measured. */
  #offset;

  /**
   * @param {number[]} shardIds
   * @param {boolean} isStandby
   */
  constructor(shardIds, isStandby) {
    this.#windows = new Map(shardIds.map((id) => [id, { begin: isStandby ? undefined : 0, held: [] }]));
  }

  /** One clock counts a suspend, and the other cannot be set back. */
  get hasLease() {
    return Date.now() < this.#lease[0] && performance.now() < this.#lease[1];
  }

  /** @param {number} shard */
  isOpen(shard) {
    return this.#windows.get(shard).begin !== undefined && this.#end === Infinity && this.hasLease;
  }

  /** @param {{ until: number, milliseconds: number }} lease */
  renew({ until, milliseconds }) {
    this.#lease = [until, performance.now() + milliseconds];
    this.#drain();
  }

  /** @param {{ shard: number, from: number }} order Without a time, nobody knows which of the held events were handled. */
  begin({ shard, from }) {
    const window = this.#windows.get(shard);
    if (window.begin !== undefined) return;
    if (!from) for (const event of window.held.splice(0)) event.deliver(false);
    window.begin = from;
    this.#drain();
  }

  /** @returns {number} the time from which the events are the next process's */
  close() {
    this.#end = [...this.#guildTimes.values()].reduce((one, other) => Math.max(one, other), Math.round(this.#clock())) + 1;
    return this.#end;
  }

  /**
   * @param {number} shard
   * @param {{ t: string, d: any }} packet
   * @param {(isOwn: boolean) => void} deliver hands it to the library
   */
  receive(shard, { t: name, d: data }, deliver) {
    // Both processes get the events of a guild in the same order.
    let at = this.#guildTimes.get(data?.guild_id) ?? 0;
    if (TIMED.includes(name)) {
      const last = at;
      at = this.#measure(data.id);
      this.#guildTimes.set(data.guild_id, Math.max(at, last));
    }
    const [{ begin, held }, now] = [this.#windows.get(shard), this.#clock()];
    // As in discord.js, a handler that throws causes an unhandled rejection, and the next events go on.
    held.push({ at: Math.max(at, now - LATE_MS), arrivedAt: now, deliver: async (isOwn) => deliver(isOwn) });
    const isSpare = (event) => begin === undefined && (!this.isArmed || now - event.arrivedAt > HOLD_MS);
    while (held.length > HELD_EVENTS_MAX || (held.length > 0 && isSpare(held[0]))) held.shift().deliver(false);
    if (held.length === 1) this.#drain();
  }

  #drain() {
    let hasMore = false;
    for (const { begin, held } of this.#windows.values()) {
      for (let count = 0; begin !== undefined && held.length > 0 && this.hasLease; count++) {
        if (count === BATCH_EVENTS) {
          hasMore = true;
          break;
        }
        const { at, deliver } = held.shift();
        deliver(begin <= at && at < this.#end);
      }
    }
    if (hasMore) setImmediate(() => this.#drain());
  }

  /** The event that came fastest in a minute shows Discord's clock best. */
  #measure(snowflake) {
    const [at, now] = [Number(BigInt(snowflake) >> 22n) + DISCORD_EPOCH, performance.now()];
    if (!this.#offset || at - now > this.#offset[0] || now - this.#offset[1] > 60_000) this.#offset = [at - now, now];
    return at;
  }

  /** The host's clock, unless the last events show that it is wrong. */
  #clock() {
    if (!this.#offset) return Date.now();
    const byEvents = performance.now() + this.#offset[0];
    return Math.min(Math.max(Date.now(), byEvents), byEvents + 1000);
  }
}

module.exports = { Gate };
