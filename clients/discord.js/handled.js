// The list of events that a holder has handled: how it is written, and how a standby reads it (docs/reference/channel.md, A part).
// It must agree with HandledList.swift, which Tests/Gates checks. Times are monotonic milliseconds.

const { KEY_MIN, LATE_MS } = require("./marks.js");

/** How much later than its holder a standby may read an event: longer than the watchdog lets a loop block. */
const SKEW_MS = 15_000;
/** A standby can tell by its clock alone that an older event was handled. */
const RECENT_MS = SKEW_MS + 2 * LATE_MS;

/**
 * What a holder has handled in the guilds that it shares with a standby. `shard` is that of the other side.
 * @typedef {{ shard: number, from: number, keys: number[], is_partial: boolean }} Part
 */

/**
 * The arrival of an event without a time. No other session has received it before `earliest`.
 * @typedef {{ guild: number, key: number, subject: number, arrival: number, earliest: number }} Sighting
 */

/**
 * Writes the newest keys behind their ages. If some are left out, the first age is the newest of those.
 * @param {Sighting[]} sightings
 * @param {number} limit
 * @param {number} now
 * @returns {{ keys: number[], is_partial: boolean }}
 */
function writeKeys(sightings, limit, now) {
  let keys = [];
  for (const { key, arrival } of [...sightings].reverse()) {
    const age = Math.floor((now - arrival) / 1000);
    const longer = [age, key, ...keys.slice(keys[0] === age ? 1 : 0)];
    if (longer.length >= limit) return { keys: [age, ...keys], is_partial: true };
    keys = longer;
  }
  return { keys: [KEY_MIN - 1, ...keys], is_partial: false };
}

/**
 * Other recent events come first, because only their keys protect them.
 * @param {{ messages: { time: number }[], sightings: Sighting[] }} events
 * @param {number} limit
 * @param {number} now
 * @returns {number} Discord's time from which all messages fit a list
 */
function listableFrom({ messages, sightings }, limit, now) {
  const room = limit - writeKeys(sightings.filter(({ arrival }) => now - arrival < RECENT_MS), limit, now).keys.length;
  return (messages.map(({ time }) => time).sort((one, other) => other - one)[room] ?? 0) + 1;
}

/** A part at the standby. Its times are a little late, by the time that it took to get here. */
class HandledList {
  /** @type {"key" | "subject"} */
  #field;
  /** @type {Map<number, number[]>} When the holder received the events that no event here has matched yet. */
  #arrivals = new Map();
  #completeAfter;

  /**
   * @param {Part} part
   * @param {number} now
   */
  constructor({ from, keys, is_partial: isPartial }, now) {
    this.from = from;
    const firstAge = keys.findIndex((word) => word < KEY_MIN);
    /** The keys of the messages from `from` on that the holder has handled. */
    this.messages = new Set(keys.slice(0, Math.max(firstAge, 0)));
    this.#field = firstAge < 0 ? "subject" : "key";
    let [arrival, oldest] = [Infinity, Infinity];
    for (const word of keys.slice(Math.max(firstAge, 0))) {
      if (word < KEY_MIN) oldest = Math.min(oldest, (arrival = now - 1000 * word));
      else this.#arrivals.set(word, [...(this.#arrivals.get(word) ?? []), arrival]);
    }
    this.#completeAfter = isPartial ? oldest : -Infinity;
  }

  /**
   * Each entry matches once, the oldest first.
   * @param {Sighting} sighting
   * @returns {boolean} whether the holder has handled this event
   */
  match(sighting) {
    const arrivals = this.#arrivals.get(sighting[this.#field]) ?? [];
    const index = arrivals.findIndex((arrival) => arrival >= sighting.earliest);
    if (index >= 0) arrivals.splice(index, 1);
    return index >= 0;
  }

  /**
   * Takes all events so far in the holder's guilds.
   * @param {Sighting[]} passed
   * @param {Sighting[]} held
   * @returns {boolean[]} whether the holder has handled each of `held`
   */
  matchAll(passed, held) {
    const middle = passed.length + this.#middle(held);
    return [...passed, ...held].map((each, index) => {
      const mayBeLeftOut = index < middle && Math.max(each.earliest, each.arrival - SKEW_MS) <= this.#completeAfter;
      const isLeftOut = mayBeLeftOut && each.arrival < this.#completeAfter;
      return isLeftOut || this.match(each) || mayBeLeftOut;
    }).slice(passed.length);
  }

  /**
   * @param {Sighting[]} held
   * @returns {number} the index from which it has half of the list's events. The other half allows for another order
   */
  #middle(held) {
    const unseen = [...this.#arrivals].flatMap(([name, arrivals]) => arrivals.map(() => name));
    const half = unseen.length / 2;
    let index = held.length;
    while (index > 0 && unseen.length > half) {
      const place = unseen.indexOf(held[--index][this.#field]);
      if (place >= 0) unseen.splice(place, 1);
    }
    return index;
  }
}

module.exports = { HandledList, SKEW_MS, listableFrom, writeKeys };
