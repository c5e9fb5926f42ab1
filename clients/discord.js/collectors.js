// Knows the collectors that commands have opened, and gives them their events while the process finishes after a switch.

const { AsyncLocalStorage } = require("node:async_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { library } = require("./library.js");

/** A bot has this long to open its background collectors, once it is active. */
const SET_UP_MS = 30_000;
/** A command that nothing awaits has this long from the end of one collector to its next request or collector. */
const NEXT_STEP_MS = 1000;

/** @typedef {import("discord.js").Collector<string, unknown>} Collector */

/** @type {(collector: Collector) => boolean} */
const hasTimeout = ({ options }) => Boolean(options.time || options.idle);

/**
 * discord.js keeps no list of collectors, but their constructor assigns this property before it adds any listener.
 * @param {(collector: Collector) => void} onCreate
 */
function watchConstructor(onCreate) {
  Object.defineProperty(library()?.Collector.prototype ?? {}, "collected", {
    configurable: true,
    set(value) {
      Object.defineProperty(this, "collected", { value, configurable: true, enumerable: true, writable: true });
      onCreate(this);
    },
  });
}

class Collectors {
  /** Whether the collectors get the events that belong to the successor. */
  isFinishing = false;
  /** @type {() => void} Runs when a command has opened a collector while the process finishes. */
  onOpen = () => {};
  #client;
  #work;
  /** @type {Set<Collector>} Those of commands. The successor opens its own background collectors. */
  #open = new Set();
  /** @type {Collector | undefined} */
  #newest;
  /** @type {WeakSet<Function>} Their listeners on the client. */
  #listeners = new WeakSet();
  /** @type {WeakSet<object>} */
  #collected = new WeakSet();
  /** Tells whether an event has caused the running code. It slows all promises down, so only a bot that needs it keeps it. */
  #isCommand = new AsyncLocalStorage();
  #hasBackgroundCollectors = false;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./work.js").Work} work
   */
  constructor(client, program, work) {
    this.#client = client;
    this.#work = work;
    watchConstructor((collector) => collector.client === client && this.#onCreate(collector));
    client.on("newListener", (_, listener) => {
      if (!this.#newest) return;
      if (listener.name === "bulkDeleteListener" || Object.values(this.#newest).includes(listener)) this.#listeners.add(listener);
    });
    program.once("open", () => setTimeout(() => this.#endSetUp(), SET_UP_MS).unref());
  }

  /** Whether the process should stay for a collector. */
  get isWaiting() {
    return this.isFinishing && [...this.#open].some(hasTimeout);
  }

  get waitsForInteractions() {
    return this.#listenersOf("interactionCreate").length > 0;
  }

  /**
   * @template Result
   * @param {() => Result} handleEvent
   * @returns {Result}
   */
  asCommand(handleEvent) {
    return this.#isCommand ? this.#isCommand.run(true, handleEvent) : handleEvent();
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
    return this.isFinishing ? this.#client.listeners(name).filter((listener) => this.#listeners.has(listener)) : [];
  }

  /** @param {Collector} collector */
  #onCreate(collector) {
    this.#newest = undefined;
    // Without any limit, it is an ordinary listener in all but name.
    if (!hasTimeout(collector) && !collector.options.max) return;
    if (this.#isCommand && !this.#isCommand.getStore()) this.#watchBackground(collector);
    else this.#watchCommand(collector);
  }

  /** @param {Collector} collector */
  #watchBackground(collector) {
    this.#hasBackgroundCollectors = true;
    const stop = collector.stop.bind(collector);
    // Its `end` listener may open the next round of a loop.
    Object.defineProperty(collector, "stop", { configurable: true, writable: true, value: (reason) => this.#isCommand.run(false, stop, reason) });
  }

  /** @param {Collector} collector */
  #watchCommand(collector) {
    this.#open.add((this.#newest = collector));
    const emit = collector.emit.bind(collector);
    const value = (name, ...args) => {
      if (name === "end") this.#open.delete(collector);
      if (name !== "end" && name !== "collect") return emit(name, ...args);
      if (this.isFinishing && name === "end") this.#work.track(sleep(NEXT_STEP_MS));
      if (this.isFinishing && name === "collect") this.#collected.add(Object(args[0]));
      const listeners = collector.rawListeners(name);
      // A rejection stays unhandled, as without the adapter.
      for (const listener of listeners) this.#work.track(listener.apply(collector, args))?.then?.();
      return listeners.length > 0;
    };
    Object.defineProperty(collector, "emit", { configurable: true, writable: true, value });
    if (this.isFinishing) queueMicrotask(this.onOpen);
  }

  #endSetUp() {
    if (this.#hasBackgroundCollectors) return;
    this.#isCommand.disable();
    this.#isCommand = undefined;
  }
}

module.exports = { Collectors };
