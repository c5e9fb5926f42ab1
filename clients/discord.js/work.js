// Knows what the bot is still doing: its handlers, its REST requests, and the interactions that it has yet to answer.

const { AsyncLocalStorage } = require("node:async_hooks");
const { EventEmitter, captureRejectionSymbol } = require("node:events");
const { performance } = require("node:perf_hooks");

const READY_EVENTS = ["ready", "clientReady", "shardReady"];
const ANSWER = /^\/(interactions|webhooks)\/\d+\/([^/?]+)/;
const FIRST_ANSWER_MS = 3000;
/** By the type of the first answer. "Thinking" lasts as long as the token. A deferred update needs no second answer. */
const SECOND_ANSWER_MS = { 5: 15 * 60_000, 6: 10_000 };
const ABANDONED_MS = 10_000;
const SWEEP_MS = 60_000;

/** `emit` discards what the listeners return. This replaces it just above EventEmitter, so that overrides still run. */
function interceptListeners(emitter, run) {
  let base = emitter;
  while (Object.getPrototypeOf(base) !== EventEmitter.prototype) base = Object.getPrototypeOf(base);
  const { emit } = base;
  base.emit = function (name, ...args) {
    if (this !== emitter || name === "error") return emit.call(this, name, ...args);
    const listeners = this.rawListeners(name);
    for (const listener of listeners) run(name, () => listener.apply(this, args), args);
    return listeners.length > 0;
  };
}

class Work {
  /** @type {Map<Promise<unknown>, number>} When each began. */
  #running = new Map();
  /** @type {Map<string, number>} Until when an answer can be expected, by the interaction's token. */
  #unanswered = new Map();
  /** @type {Set<{ end?: Promise<unknown>, hasWaited: boolean }>} Those of a standby that still run. */
  #readyHandlers = new Set();
  /** Tells which ready handler is calling. Only a standby has it, since it slows all promises down. */
  #context;

  /**
   * @param {import("discord.js").Client} client
   * @param {boolean} isStandby
   */
  constructor(client, isStandby) {
    if (isStandby) this.#context = new AsyncLocalStorage();
    // The client has `captureRejections`, and its `ws` does not.
    interceptListeners(client, (name, listener, args) => this.#run(name, listener)?.catch((error) => process.nextTick(() => {
      if (client[captureRejectionSymbol]) client[captureRejectionSymbol](error, name, ...args);
      else client.emit("error", error);
    })));
    setInterval(() => this.#sweep(), SWEEP_MS).unref();
  }

  /** @param {import("discord.js").Client} client */
  onLogin({ rest, ws }) {
    interceptListeners(ws, (name, listener) => this.#run(name, listener)?.catch((error) => Promise.reject(error)));
    // Many bots neither await nor return the promise of a command, so only their requests show that it runs.
    ws.prependListener("INTERACTION_CREATE", ({ token }) => this.expectAnswer(token));
    const request = rest.request.bind(rest);
    rest.request = async (options) => {
      const [, route, token] = (options.method !== "GET" && ANSWER.exec(options.fullRoute)) || [];
      if (route === "webhooks") this.#unanswered.delete(token);
      const result = await this.track(request(options));
      if (route === "interactions" && this.#unanswered.delete(token) && options.body?.type in SECOND_ANSWER_MS) {
        this.#unanswered.set(token, performance.now() + SECOND_ANSWER_MS[options.body.type]);
      }
      return result;
    };
  }

  /** @param {string} token of an interaction that this process handles */
  expectAnswer(token) {
    this.#unanswered.set(token, performance.now() + FIRST_ANSWER_MS);
  }

  get isDone() {
    this.#sweep();
    return this.#running.size === 0 && this.#unanswered.size === 0;
  }

  /** Whether a ready handler of a standby has neither ended nor begun to wait. */
  get isSettingUp() {
    return [...this.#readyHandlers].some(({ hasWaited }) => !hasWaited);
  }

  /**
   * @param {any} result counts as work if it is a promise
   * @returns {any} what to use in its place. The caller must handle a rejection
   */
  track(result) {
    if (typeof result?.then !== "function") return result;
    const promise = Promise.resolve(result);
    const end = () => this.#running.delete(promise);
    this.#running.set(promise, performance.now());
    promise.then(end, end);
    return promise;
  }

  /**
   * @param {number} milliseconds
   * @returns {Promise<unknown>[]} the running work that is younger than this
   */
  recent(milliseconds) {
    return [...this.#running].filter(([, start]) => performance.now() - start < milliseconds).map(([promise]) => promise);
  }

  /**
   * Any running handler may be the one that awaits the result, so they all count as work only for a little longer.
   * @returns {Promise<never>} it never settles
   */
  abandon() {
    const now = performance.now();
    setTimeout(() => {
      for (const [promise, start] of this.#running) if (start <= now) this.#running.delete(promise);
    }, ABANDONED_MS).unref();
    return new Promise(() => {});
  }

  /** The calling code waits until the process is active. */
  onWait() {
    const handler = this.#context?.getStore();
    if (handler) handler.hasWaited = true;
  }

  /** The calling code waits until the switch is over, so no step of the switch may wait for it. */
  releaseReadyHandler() {
    this.#readyHandlers.delete(this.#context?.getStore());
  }

  /** @returns {Promise<unknown>[]} the ends of the ready handlers that have waited for this */
  onActive() {
    const ends = [...this.#readyHandlers].filter(({ hasWaited }) => hasWaited).map(({ end }) => end);
    this.#context?.disable();
    this.#context = undefined;
    this.#readyHandlers.clear();
    return ends;
  }

  /** Ready handlers are no work to finish, since many of them loop for ever. */
  #run(name, listener) {
    const isReadyEvent = READY_EVENTS.includes(name);
    const handler = isReadyEvent && this.#context && { hasWaited: false };
    const result = handler ? this.#context.run(handler, listener) : listener();
    if (typeof result?.then !== "function") return undefined;
    if (!isReadyEvent) return this.track(result);
    if (!handler) return Promise.resolve(result);
    this.#readyHandlers.add(handler);
    handler.end = Promise.resolve(result).finally(() => this.#readyHandlers.delete(handler));
    return handler.end;
  }

  #sweep() {
    for (const [token, until] of this.#unanswered) if (performance.now() > until) this.#unanswered.delete(token);
  }
}

module.exports = { Work };
