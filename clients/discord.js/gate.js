// Runs the gates of this process's shards with the real clocks and the lease, and delivers the events that they release.

const { performance } = require("node:perf_hooks");
const { Estimates, isUnmarked, markOf } = require("./marks.js");
const { ShardGate } = require("./shard-gate.js");

/** After so many events of a shard, the event loop gets a turn. */
const BATCH_EVENTS = 100;
/** Without a timer, a quiet standby would hold an event for longer than the old process remembers it. */
const EXPIRY_MS = 1000;
const TICK_MS = 250;

class Gate {
  #shards;
  #lease = [Infinity, Infinity];
  #estimates = new Estimates();
  /** The gates whose next batch is scheduled. */
  #paused = new Set();
  /** The gates that have begun before the bot has restored its state. */
  #restoring = new Set();

  /**
   * @param {number[]} shardIds
   * @param {boolean} isStandby
   */
  constructor(shardIds, isStandby) {
    this.#shards = new Map(shardIds.map((id) => [id, new ShardGate(id, isStandby)]));
    setInterval(() => this.#drainAll(), EXPIRY_MS).unref();
    setInterval(() => this.#estimates.tick(), TICK_MS).unref();
  }

  /** Discord's clock, later than all events so far. */
  get discordNow() {
    return this.#estimates.end();
  }

  /** One clock counts a suspend, and the other cannot be set back. */
  get hasLease() {
    return this.#hasLeaseAt(performance.now());
  }

  /** Whether released events still wait for their batch. */
  get hasBacklog() {
    return this.#paused.size > 0;
  }

  /** The longest `ShardGate.lateWait`. */
  get lateWait() {
    return Math.max(...[...this.#shards.values()].map((gate) => gate.lateWait));
  }

  /** @param {number} shard */
  phaseOf(shard) {
    return this.#shards.get(shard)?.phase;
  }

  /** @param {number} shard */
  isOpen(shard) {
    return this.phaseOf(shard) === "open" && this.hasLease && !this.#restoring.has(this.#shards.get(shard));
  }

  /** @param {number} time by Discord's clock */
  ageOf(time) {
    return Math.max(this.#estimates.clock() - time, 0);
  }

  /** @param {number} shard */
  hasGivenWay(shard) {
    return this.#shards.get(shard).hasGivenWay;
  }

  /**
   * @param {number} shard
   * @param {boolean} hasGivenWay
   */
  setGivenWay(shard, hasGivenWay) {
    this.#shards.get(shard).hasGivenWay = hasGivenWay;
  }

  /** @param {{ until: number, milliseconds: number }} lease */
  renew({ until, milliseconds }) {
    this.#lease = [until, performance.now() + milliseconds];
    this.#drainAll();
  }

  /** @param {{ shard: number, from: number, until?: number }} order */
  skip(order) {
    this.#shards.get(order.shard).skip(order, performance.now());
  }

  /** @param {number} shard */
  hasHadSession(shard) {
    return this.#shards.get(shard).hasHadSession;
  }

  /** @param {number} shard has a new connection */
  onHello(shard) {
    this.#shards.get(shard).isReplaying = true;
  }

  /** @param {number} shard has got READY or RESUMED */
  onSession(shard) {
    this.#shards.get(shard).onSession();
  }

  /** @param {number} shard */
  onIdentify(shard) {
    this.#shards.get(shard).onIdentify(performance.now());
  }

  /**
   * @param {number} shard
   * @param {number} askedAt the time of a heartbeat that Discord has answered
   */
  onCaughtUp(shard, askedAt) {
    this.#shards.get(shard).onCaughtUp(askedAt);
  }

  /** From now on, a standby keeps its events. */
  arm() {
    for (const gate of this.#shards.values()) gate.isArmed = true;
  }

  /**
   * @param {{ shard: number, shards: number, parts: import("./shard-gate.js").Part[] }} order
   * @returns {boolean} whether these are the shard's first parts
   */
  restore(order) {
    return this.#shards.get(order.shard).restore(order, performance.now());
  }

  /** @param {{ shard: number }} order */
  forgetParts({ shard }) {
    this.#shards.get(shard).forgetParts();
  }

  /**
   * @param {{ shard: number, from: number }} order
   * @param {Promise<void>} [restored] its events wait for this
   */
  async begin({ shard, from }, restored) {
    const gate = this.#shards.get(shard);
    if (gate.phase !== "standby") return;
    gate.begin(from, performance.now(), this.#estimates.end());
    this.#restoring.add(gate);
    await restored;
    this.#restoring.delete(gate);
    this.#drain(gate);
  }

  close() {
    for (const gate of this.#shards.values()) gate.close(performance.now());
  }

  /**
   * @param {{ shards: number, limit: number, ages?: boolean }} order
   * @param {number} ownShardCount
   * @returns {object[]} the fields of each `closed`
   */
  parts(order, ownShardCount) {
    return [...this.#shards].map(([shard, gate]) => ({ shard, parts: gate.parts(order, ownShardCount, performance.now()) }));
  }

  reopen() {
    for (const gate of this.#shards.values()) gate.reopen();
    this.#drainAll();
  }

  finish() {
    for (const gate of this.#shards.values()) gate.finish();
    this.#drainAll();
  }

  standByAgain() {
    for (const gate of this.#shards.values()) gate.standByAgain();
  }

  /** @returns {number} the time from which the events are the next process's */
  finishWithoutSteps() {
    const time = this.#estimates.end();
    for (const gate of this.#shards.values()) gate.finish(time);
    this.#drainAll();
    return time;
  }

  /**
   * @param {number} shard
   * @param {{ t: string, d: any } | undefined} packet without it, the event belongs to whichever gate is open
   * @param {(isOwn: boolean) => void} deliver hands it to the library
   */
  receive(shard, packet, deliver) {
    const [gate, { guild = 0, time, key, subject }] = [this.#shards.get(shard), packet ? markOf(packet) : {}];
    if (gate.isReplaying) this.#estimates.expectBacklog();
    const estimate = packet && this.#estimates.next(packet.d?.guild_id, time);
    // As in discord.js, a handler that throws causes an unhandled rejection, and the next events go on.
    gate.receive({ guild, time, key, subject, estimate, deliver: async (isOwn) => deliver(isOwn) }, performance.now());
    this.#drain(gate);
  }

  /**
   * The short way through a gate that holds nothing back.
   * @param {number} shard
   * @param {{ t: string, d: any }} packet
   * @returns {boolean | undefined} whether it is the process's own, or undefined if it needs `receive`
   */
  pass(shard, packet) {
    const gate = this.#shards.get(shard);
    const now = performance.now();
    if (!gate.passesUnmarked(now) || !this.#hasLeaseAt(now) || this.#restoring.has(gate)) return undefined;
    if (isUnmarked(packet.t)) return true;
    const event = markOf(packet);
    if (event.time !== undefined) this.#estimates.next(packet.d.guild_id, event.time);
    gate.receive(event, now);
    return gate.release(true, now).isOwn;
  }

  #hasLeaseAt(now) {
    return now < this.#lease[1] && Date.now() < this.#lease[0];
  }

  #drainAll() {
    for (const gate of this.#shards.values()) this.#drain(gate);
  }

  #drain(gate) {
    if (this.#paused.has(gate) || this.#restoring.has(gate)) return;
    for (let count = 0; count < BATCH_EVENTS; count++) {
      const next = !gate.isEmpty && gate.release(this.hasLease, performance.now());
      if (!next) return;
      next.event.deliver(next.isOwn);
    }
    this.#paused.add(gate);
    setImmediate(() => this.#paused.delete(gate) && this.#drain(gate));
  }
}

module.exports = { Gate };
