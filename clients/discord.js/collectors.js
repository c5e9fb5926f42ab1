// Knows the collectors that commands have opened, and gives them their events while the process finishes after a switch.

const { setTimeout: sleep } = require("node:timers/promises");
const { Background } = require("./background.js");
const { watchAssignment } = require("./library.js");

/** A command that nothing awaits has this long from the end of one collector to its next request or collector. */
const NEXT_STEP_MS = 1000;

/** @typedef {import("discord.js").Collector<string, unknown>} Collector */

/** @type {(collector: Collector) => boolean} */
const hasTimeout = ({ options }) => Boolean(options.time || options.idle);

class Collectors {
  /** Whether the collectors get the events that belong to the successor. */
  isFinishing = false;
  /** @type {() => void} Runs when a command has opened a collector while the process finishes. */
  onOpen = () => {};
  #client;
  #work;
  /** @type {Set<Collector>} Those of commands. The successor opens its own background collectors. */
  #open = new Set();
  /** @type {WeakSet<Function>} */
  #methods = new WeakSet();
  /** @type {WeakSet<object>} */
  #collected = new WeakSet();

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./work.js").Work} work
   */
  constructor(client, program, work) {
    this.#client = client;
    this.#work = work;
    this.background = new Background(program);
    // The constructor of the subclass has yet to run.
    watchAssignment("Collector", "collected", (collector) => collector.client === client && queueMicrotask(() => this.#onCreate(collector)));
  }

  /** Whether the process should stay for a collector. */
  get isWaiting() {
    return this.isFinishing && [...this.#open].some(hasTimeout);
  }

  get waitsForInteractions() {
    return this.#listenersOf("interactionCreate").length > 0;
  }

  /**
   * Emits an event of the client to the collectors alone.
   * @param {string} name
   * @param {any[]} args
   * @returns {Promise<boolean>} whether one has collected it
   */
  async offer(name, args) {
    const runs = this.#listenersOf(name).map(async (listener) => listener.apply(this.#client, args));
    // As with the client's `captureRejections`.
    await Promise.all(runs.map((run) => this.#work.track(run).catch((error) => this.#client.emit("error", error))));
    return this.#collected.has(args[0]);
  }

  /** @type {(name: string) => Function[]} */
  #listenersOf(name) {
    if (!this.isFinishing || this.#open.size === 0) return [];
    // A collector's listeners are its bound methods, and one closure.
    return this.#client.listeners(name).filter((listener) => this.#methods.has(listener) || listener.name === "bulkDeleteListener");
  }

  /** @param {Collector} collector */
  #onCreate(collector) {
    // Without any limit, it is an ordinary listener in all but name.
    if (!hasTimeout(collector) && !collector.options.max) return;
    // A constructor that has thrown has not bound its methods.
    if (collector.ended || !Object.hasOwn(collector, "handleCollect") || this.background.claims(collector)) return;
    this.#open.add(collector);
    for (const value of Object.values(collector)) if (typeof value === "function" && value !== collector.filter) this.#methods.add(value);
    const emit = collector.emit.bind(collector);
    const value = (name, ...args) => {
      if (name === "end") this.#open.delete(collector);
      if (name !== "end" && name !== "collect") return emit(name, ...args);
      if (this.isFinishing && name === "end") this.#work.track(sleep(NEXT_STEP_MS));
      if (this.isFinishing && name === "collect") this.#collected.add(Object(args[0]));
      const listeners = collector.rawListeners(name);
      for (const listener of listeners) this.#work.track(listener.apply(collector, args));
      return listeners.length > 0;
    };
    Object.defineProperty(collector, "emit", { configurable: true, writable: true, value });
    if (this.isFinishing) this.onOpen();
  }
}

module.exports = { Collectors };
