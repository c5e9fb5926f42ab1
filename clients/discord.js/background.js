// Tells the collectors that a bot opens as it starts from those of its commands. The successor opens the former itself.
// The asynchronous context cannot tell them apart, because queues and the callbacks of database drivers lose it.

const { REPLIES, isUnmarked, timeOf } = require("./marks.js");

/** A bot has this long to open its background collectors, once it is active. */
const SET_UP_MS = 30_000;

/** @typedef {import("./collectors.js").Collector} Collector */

/** @type {(collector: Collector) => string | undefined} */
const channelOf = ({ channelId, channel, message }) => channelId ?? channel?.id ?? message?.channelId;

/** @type {(collector: Collector) => string} It is the same in each round of a loop. */
const signatureOf = (collector) => [collector.constructor.name, channelOf(collector), collector.options.max, collector.options.time, collector.filter].join();

class Background {
  /** @type {Map<string, Collector>} The latest round of each loop, by its signature. */
  #rounds = new Map();
  /** @type {Set<string> | undefined} Until the set-up is over, the channels in which users have done something. */
  #usedChannels = new Set();
  /** By Discord's clock. */
  #firstEventAt = Infinity;
  #gate;

  /** @param {import("./program.js").Program} program */
  constructor(program) {
    this.#gate = program.gate;
    program.once("open", () => setTimeout(() => (this.#usedChannels = undefined), SET_UP_MS).unref());
  }

  /** @param {{ t: string, d: any }} packet an event that the listeners of a ready client get */
  onEvent({ t: name, d: data }) {
    if (!this.#usedChannels || isUnmarked(name) || REPLIES.includes(name) || data?.author?.bot) return;
    if (this.#usedChannels.size === 0) this.#firstEventAt = this.#gate.discordNow;
    this.#usedChannels.add(data?.channel_id ?? data?.channel?.id);
  }

  /** @param {Collector} collector a new one */
  claims(collector) {
    const isFirstRound = this.#usedChannels !== undefined && !this.#mayFollowEvent(collector);
    const isRound = isFirstRound || (this.#rounds.size > 0 && this.#rounds.get(signatureOf(collector))?.ended === true);
    if (isRound) this.#rounds.set(signatureOf(collector), collector);
    return isRound;
  }

  /** @param {Collector} collector */
  #mayFollowEvent(collector) {
    const id = channelOf(collector);
    const channel = collector.client.channels.cache.get(id);
    if (!channel || channel.isDMBased()) return this.#usedChannels.size > 0;
    // A command can also ask its question elsewhere.
    return this.#usedChannels.has(id) || timeOf(collector.messageId ?? collector.message?.id ?? id) >= this.#firstEventAt;
  }
}

module.exports = { Background };
