// The gate of one shard (docs/reference/channel.md). It has no clock and no input or output, and must agree with EventGate.swift:
// Tests/Gates/replay.js checks that. `now` is in monotonic milliseconds, and the times of events are Discord's.

const { HandledList, SKEW_MS, listableFrom, writeKeys } = require("./handled.js");
const { LATE_MS } = require("./marks.js");

const HOLD_MS = 60_000;
const MEMORY_MS = 120_000;
/** Older ones only update the cache. */
const HELD_EVENTS_MAX = 25_000;
/** One resume can replay several periods in which the process stood aside. */
const SKIPS_MAX = 16;

/**
 * @typedef {object} GateEvent
 * @property {number} guild modulo a number of shards, it gives the event's shard
 * @property {number} [time] of a message or an interaction
 * @property {number} [key]
 * @property {number} [subject]
 * @property {number} [estimate] stands in for `time` in a switch without steps
 */

/** @typedef {import("./handled.js").Part} Part */

/** @type {(one: number, other: number) => number} */
const commonDivisor = (one, other) => (other === 0 ? one : commonDivisor(other, one % other));

class ShardGate {
  /** Whether a switch may come, so that a standby has to keep its events. */
  isArmed = false;
  /** Whether a new connection has yet to get READY or RESUMED. */
  isReplaying = false;
  hasHadSession = false;
  #shard;
  /** @type {"standby" | "open" | "closed" | "finished"} */
  #phase;
  #held = [];
  #passed = [];
  #closedAt = -Infinity;
  /** The last ones, among which a late one may still belong. */
  #messages = [];
  /** What other sessions have received before then will not come here any more. */
  #earliest = -Infinity;
  /** The times of its own messages so far. */
  #own = { from: 0, until: 1 };
  /** The messages from this time on are left to the standbys. */
  #leftFrom = 1;
  /** @type {Map<number, HandledList>} */
  #parts = new Map();
  #holderCount = 1;
  /** Until then, events may come that the former holder has handled. */
  #matchesUntil = 0;
  /** When it took over from a holder that had died: by its own clock, and by Discord's. */
  #orphanedAt = [-Infinity, 0];
  #usesEstimates = false;
  /** The times of the messages that other processes have had while this one stood aside, the newest first. */
  #skipped = [];
  #skippedAt = -Infinity;
  #mayReplaySkipped = false;
  #hasGivenWay = false;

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

  get isEmpty() {
    return this.#held.length === 0;
  }

  /** While it has, events only update the cache, the held ones too. */
  get hasGivenWay() {
    return this.#hasGivenWay;
  }

  set hasGivenWay(value) {
    this.#hasGivenWay = value;
    if (value) for (const entry of this.#held) entry.isHandled = true;
  }

  /** For how long after its close a message may come that it has not left to the standbys. */
  get lateWait() {
    return this.#leftFrom > 1 ? Math.max(LATE_MS - Math.max(this.#own.until - this.#leftFrom, 0), 0) : 0;
  }

  /** @param {number} now */
  onIdentify(now) {
    this.#earliest = now;
  }

  /** READY or RESUMED has come. */
  onSession() {
    [this.hasHadSession, this.isReplaying, this.#mayReplaySkipped] = [true, false, false];
  }

  /** @param {number} askedAt the time of a heartbeat that Discord has answered */
  onCaughtUp(askedAt) {
    this.#earliest = Math.max(this.#earliest, askedAt - LATE_MS);
  }

  /**
   * @param {number} now
   * @returns {boolean} true if, with a lease, an event without a key would be released at once as its own, and change nothing
   */
  passesUnmarked(now) {
    const isInTransition = this.#usesEstimates || this.isReplaying || now < this.#skippedAt + LATE_MS;
    return this.#phase === "open" && this.#held.length === 0 && !this.#hasGivenWay && !isInTransition;
  }

  /**
   * @param {GateEvent} event
   * @param {number} now
   */
  receive(event, now) {
    const [{ guild, time, key, subject }, earliest] = [event, Math.max(this.#earliest, now - HOLD_MS)];
    const sighting = key === undefined || time !== undefined ? undefined : { guild, key, subject, arrival: now, earliest };
    const isHandled = key !== undefined && now < this.#orphanedAt[0] + LATE_MS && (time === undefined || time < this.#orphanedAt[1]);
    const isSkipped = time === undefined && (now < this.#skippedAt + LATE_MS || (this.isReplaying && this.#mayReplaySkipped));
    if (this.#mayReplaySkipped && time >= this.#skipped[0].until + LATE_MS) this.#mayReplaySkipped = false;
    this.#held.push({ event, arrival: now, sighting, isHandled: isHandled || isSkipped || this.#hasGivenWay });
  }

  /**
   * Another process has had the shard.
   * @param {{ from: number, until?: number }} period without `until`, the shard does not come back, and `finish` follows
   * @param {number} now
   */
  skip({ from, until }, now) {
    if (until === undefined) {
      this.#leftFrom = from;
      return;
    }
    this.#skipped = [{ from, until }, ...this.#skipped].slice(0, SKIPS_MAX);
    [this.#skippedAt, this.#mayReplaySkipped] = [now, true];
    for (const entry of this.#held) entry.isHandled ||= entry.event.time === undefined;
  }

  /** @param {number} now */
  close(now) {
    [this.#phase, this.#usesEstimates, this.#closedAt] = ["closed", false, now];
  }

  /**
   * @param {{ shards: number, limit: number, ages?: boolean }} order
   * @param {number} ownShardCount
   * @param {number} now
   * @returns {Part[]} one for each of its standbys
   */
  parts({ shards, limit, ages }, ownShardCount, now) {
    this.#forget(now);
    const [groups, lists] = [commonDivisor(shards, ownShardCount), new Map()];
    for (let shard = this.#shard % groups; shard < shards; shard += groups) lists.set(shard, { sightings: [], messages: [] });
    for (const each of this.#passed) lists.get(each.guild % shards)?.sightings.push(each);
    if (!ages) {
      this.#leftFrom = this.#own.until;
      return [...lists].map(([shard, { sightings }]) => (
        { shard, from: this.#leftFrom, keys: sightings.slice(-limit).map(({ subject }) => subject), is_partial: sightings.length > limit }));
    }
    for (const each of this.#messages) lists.get(each.guild % shards)?.messages.push(each);
    this.#leftFrom = Math.max(this.#own.until - LATE_MS, ...[...lists.values()].map((events) => listableFrom(events, limit, now)));
    return [...lists].map(([shard, { sightings, messages }]) => {
      const named = messages.filter(({ time }) => time >= this.#leftFrom).map(({ key }) => key);
      const others = writeKeys(sightings, limit - named.length, now);
      return { shard, from: this.#leftFrom, ...others, keys: [...named, ...others.keys] };
    });
  }

  reopen() {
    this.#phase = "open";
  }

  /** @param {number} [time] its last moment, in a switch without steps */
  finish(time) {
    if (this.#phase === "standby") this.#leftFrom = 1; // It has never had the shard.
    [this.#phase, this.#leftFrom, this.#usesEstimates] = ["finished", time ?? this.#leftFrom, time !== undefined];
  }

  /** A gate that has finished becomes the standby of its successor. It still knows the events that have passed. */
  standByAgain() {
    [this.#phase, this.isArmed, this.#leftFrom, this.#usesEstimates] = ["standby", false, 1, false];
    this.#orphanedAt = [-Infinity, 0];
    this.#parts.clear();
  }

  /**
   * @param {{ shards: number, parts: Part[] }} order
   * @param {number} now
   * @returns {boolean} whether these are its first parts
   */
  restore({ shards, parts }, now) {
    const isFirst = this.#parts.size === 0;
    for (const part of parts) this.#parts.set(part.shard, new HandledList(part, now));
    this.#holderCount = shards;
    return isFirst;
  }

  forgetParts() {
    this.#parts.clear();
  }

  /**
   * @param {number} from zero if the holder has died, so that nobody knows what it has handled
   * @param {number} now
   * @param {number} discordNow
   */
  begin(from, now, discordNow) {
    [this.#phase, this.#own] = ["open", { from, until: Math.max(from, 1) }];
    if (from === 0) {
      this.#parts.clear();
      this.#orphanedAt = [now, discordNow];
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
    const { event, sighting, isHandled } = this.#held.shift();
    if (sighting) {
      this.#passed.push(sighting);
      // Forgetting copies the list, so it waits until that pays.
      if (now - this.#passed[0].arrival > 1.25 * MEMORY_MS) this.#forget(now);
    }
    return { event, isOwn: isDue && !isHandled && !this.#hasGivenWay && this.#owns(event, sighting) };
  }

  /** An event without a guild can come on any shard. */
  #partFor(guild) {
    return this.#parts.get(guild % this.#holderCount) ?? this.#parts.values().next().value;
  }

  #markHandled(now) {
    const parts = [...this.#parts.values()];
    this.#own.until = Math.max(...parts.map(({ from }) => from));
    this.#matchesUntil = now + SKEW_MS;
    this.#forget(now);
    const streams = new Map(parts.map((part) => [part, { passed: [], held: [] }]));
    // An event from its own time as the holder may be older than its successor, and would use up a repeat's entry.
    for (const each of this.#passed) if (each.arrival >= this.#closedAt) streams.get(this.#partFor(each.guild)).passed.push(each);
    for (const entry of this.#held) {
      if (entry.sighting) streams.get(this.#partFor(entry.event.guild)).held.push(entry);
      else entry.isHandled = entry.event.time === undefined;
    }
    for (const [part, { passed, held }] of streams) {
      part.matchAll(passed, held.map(({ sighting }) => sighting)).forEach((isHandled, index) => (held[index].isHandled = isHandled));
    }
  }

  #isDue(arrival, hasLease, now) {
    if (this.#phase === "standby") return this.#parts.size === 0 && (!this.isArmed || now - arrival > HOLD_MS);
    return this.#phase === "open" ? hasLease : this.#phase === "finished";
  }

  #owns({ guild, time, key, estimate }, sighting) {
    if (this.#skipped.some(({ from, until }) => from <= time && time < until)) return false;
    const at = time ?? (this.#usesEstimates ? estimate : undefined);
    if (this.#phase === "finished") return at !== undefined && at < this.#leftFrom && this.#inherits(guild, key, at);
    if (this.#phase !== "open") return false;
    if (time !== undefined) {
      this.#own.until = Math.max(this.#own.until, time + 1);
      this.#messages.push({ guild, time, key });
      while (this.#messages[0]?.time < this.#own.until - LATE_MS) this.#messages.shift();
    }
    if (at !== undefined) return this.#inherits(guild, key, at);
    return !sighting || sighting.arrival >= this.#matchesUntil || ![...this.#parts.values()].some((part) => part.match(sighting));
  }

  /** Whether the former holder has left this message to its successor. */
  #inherits(guild, key, time) {
    const { from, messages } = this.#partFor(guild) ?? this.#own;
    return time >= from && !(time < from + LATE_MS && messages?.has(key));
  }

  #forget(now) {
    this.#passed = this.#passed.filter(({ arrival }) => now - arrival <= MEMORY_MS);
  }
}

module.exports = { ShardGate };
