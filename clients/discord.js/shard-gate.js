// The gate of one shard (docs/channel.md). It has no clock and no input or output, and must agree with EventGate.swift:
// Tests/Gates/replay.js checks that. `now` is in monotonic milliseconds, and the times of events are Discord's.

const HOLD_MS = 60_000;
const MEMORY_MS = 120_000;
/** How much later than its holder a standby may read an event: longer than the watchdog lets a loop block. */
const SKEW_MS = 15_000;
/** Older ones only update the cache. */
const HELD_EVENTS_MAX = 25_000;

/**
 * @typedef {object} GateEvent
 * @property {number} guild modulo a number of shards, it gives the event's shard
 * @property {number} [time] of a message or an interaction
 * @property {number} [key]
 * @property {number} [estimate] stands in for `time` in a switch without steps
 */

/**
 * What a holder has handled in the guilds that it shares with a standby. `shard` is that of the other side.
 * @typedef {{ shard: number, from: number, keys: number[], is_partial: boolean }} Part
 */

/** @type {(one: number, other: number) => number} */
const commonDivisor = (one, other) => (other === 0 ? one : commonDivisor(other, one % other));

class ShardGate {
  /** Whether a switch may come, so that a standby has to keep its events. */
  isArmed = false;
  #shard;
  /** @type {"standby" | "open" | "closed" | "finished"} */
  #phase;
  #held = [];
  #passed = [];
  /** The times of its own messages so far. */
  #own = { from: 0, until: 1 };
  /** @type {Map<number, Part>} */
  #parts = new Map();
  #holderCount = 1;
  /** The keys that the former holder has handled, and that have not come here yet. */
  #owed = { keys: [], until: 0 };
  #usesEstimates = false;

  /**
   * @param {number} shard
   * @param {boolean} isStandby
   */
  constructor(shard, isStandby) {
    this.#shard = shard;
    this.#phase = isStandby ? "standby" : "open";
  }

  get phase() {
    return this.#phase;
  }

  /**
   * @param {GateEvent} event
   * @param {number} now
   */
  receive(event, now) {
    this.#held.push({ event, arrival: now, isHandled: false });
  }

  /**
   * @param {{ shards: number, limit: number }} order
   * @param {number} ownShardCount
   * @param {number} now
   * @returns {Part[]} one for each of its standbys
   */
  close({ shards, limit }, ownShardCount, now) {
    [this.#phase, this.#usesEstimates] = ["closed", false];
    this.#forget(now);
    const [groups, lists] = [commonDivisor(shards, ownShardCount), new Map()];
    for (let shard = this.#shard % groups; shard < shards; shard += groups) lists.set(shard, []);
    for (const { guild, key } of this.#passed) lists.get(guild % shards)?.push(key);
    return [...lists].map(([shard, keys]) => (
      { shard, from: this.#own.until, keys: keys.slice(Math.max(keys.length - limit, 0)), is_partial: keys.length > limit }));
  }

  reopen() {
    this.#phase = "open";
  }

  /** @param {number} [time] its last moment, in a switch without steps */
  finish(time) {
    [this.#phase, this.#own.until, this.#usesEstimates] = ["finished", time ?? this.#own.until, time !== undefined];
  }

  /**
   * @param {{ shards: number, parts: Part[] }} order
   * @returns {boolean} whether these are its first parts
   */
  restore({ shards, parts }) {
    const isFirst = this.#parts.size === 0;
    for (const part of parts) this.#parts.set(part.shard, part);
    this.#holderCount = shards;
    return isFirst;
  }

  forgetParts() {
    this.#parts.clear();
  }

  /**
   * @param {number} from zero if the holder has died, so that nobody knows what it has handled
   * @param {number} now
   */
  begin(from, now) {
    [this.#phase, this.#own] = ["open", { from, until: Math.max(from, 1) }];
    if (from === 0) {
      this.#parts.clear();
      for (const entry of this.#held) entry.isHandled = true;
    } else if (this.#parts.size > 0) this.#markHandled(now);
    else this.#usesEstimates = true;
  }

  /**
   * Call it after each other method, until it returns nothing.
   * @param {boolean} hasLease
   * @param {number} now
   * @returns {{ event: GateEvent, isOwn: boolean } | undefined} the next event for the library
   */
  release(hasLease, now) {
    if (this.#held.length === 0) return undefined;
    const isDue = this.#isDue(this.#held[0].arrival, hasLease, now);
    if (!isDue && this.#held.length <= HELD_EVENTS_MAX) return undefined;
    const { event, arrival, isHandled } = this.#held.shift();
    if (event.key !== undefined) {
      this.#passed.push({ guild: event.guild, key: event.key, at: now });
      // Forgetting copies the list, so it waits until that pays.
      if (now - this.#passed[0].at > 1.25 * MEMORY_MS) this.#forget(now);
    }
    return { event, isOwn: isDue && !isHandled && this.#owns(event, arrival) };
  }

  /** An event without a guild can come on any shard. */
  #partFor(guild) {
    return this.#parts.get(guild % this.#holderCount) ?? this.#parts.values().next().value;
  }

  #markHandled(now) {
    const parts = [...this.#parts.values()];
    this.#own.until = Math.max(...parts.map(({ from }) => from));
    this.#owed = { keys: parts.flatMap(({ keys }) => keys), until: now + SKEW_MS };
    this.#forget(now);
    for (const { guild, key } of this.#passed) if (!this.#partFor(guild).is_partial) this.#settle(key);
    // Only the newer half of a partial list shows where it lies in the stream. The rest allows for another order.
    const needed = new Map(parts.map((part) => [part, part.is_partial ? part.keys.length / 2 : Infinity]));
    for (const entry of [...this.#held].reverse()) {
      const { guild, time, key } = entry.event;
      if (time !== undefined) continue;
      const [isNamed, part] = [this.#settle(key), this.#partFor(guild)];
      entry.isHandled = key === undefined || isNamed || needed.get(part) <= 0;
      if (isNamed) needed.set(part, needed.get(part) - 1);
    }
  }

  #isDue(arrival, hasLease, now) {
    if (this.#phase === "standby") return this.#parts.size === 0 && (!this.isArmed || now - arrival > HOLD_MS);
    return this.#phase === "open" ? hasLease : this.#phase === "finished";
  }

  #owns({ guild, time, key, estimate }, arrival) {
    const { from } = this.#partFor(guild) ?? this.#own;
    const at = time ?? (this.#usesEstimates ? estimate : undefined);
    if (this.#phase === "finished") return at !== undefined && from <= at && at < this.#own.until;
    if (this.#phase !== "open") return false;
    if (time !== undefined) this.#own.until = Math.max(this.#own.until, time + 1);
    return at === undefined ? arrival >= this.#owed.until || !this.#settle(key) : at >= from;
  }

  #settle(key) {
    const index = key === undefined ? -1 : this.#owed.keys.indexOf(key);
    if (index >= 0) this.#owed.keys.splice(index, 1);
    return index >= 0;
  }

  #forget(now) {
    this.#passed = this.#passed.filter(({ at }) => now - at <= MEMORY_MS);
  }
}

module.exports = { ShardGate };
