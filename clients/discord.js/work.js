// Knows what the bot is still doing: its handlers, its REST requests, and the interactions that it has yet to answer.

const { AsyncLocalStorage } = require("node:async_hooks");
const { EventEmitter, captureRejectionSymbol } = require("node:events");
const { performance } = require("node:perf_hooks");
const { ANSWER_MS, WITH_TOKEN } = require("./answers.js");

const READY_EVENTS = ["ready", "clientReady", "shardReady"];
/** By the type of the first answer. "Thinking" lasts as long as the token. A deferred update needs no second answer. */
const SECOND_ANSWER_MS = { 5: 15 * 60_000, 6: 10_000 };
const SWEEP_MS = 60_000;

/** @type {(emitter: EventEmitter) => object} The prototype just above EventEmitter. A patch there lets overrides run. */
const baseOf = (emitter) => (Object.getPrototypeOf(emitter) === EventEmitter.prototype ? emitter : baseOf(Object.getPrototypeOf(emitter)));

/** @typedef {{ onStart: () => void, onEnd: (hasRejected: boolean) => void }} Observer */

class Work {
  /** @type {Observer | undefined} Follows the asynchronous handlers that start while it is set. */
  observer;
  /** @type {(token: string) => void} Runs when Discord has accepted the first answer to an interaction. */
  onAnswer = () => {};
  /** @type {Set<{ start: number, onEnd?: () => void }>} */
  #running = new Set();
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
    // As with the client's `captureRejections`.
    this.#watchListeners(client, baseOf(client), (result, name, args) => result.then(undefined, (error) => process.nextTick(() => {
      if (client[captureRejectionSymbol]) client[captureRejectionSymbol](error, name, ...args);
      else client.emit("error", error);
    })));
    setInterval(() => this.#sweep(), SWEEP_MS).unref();
  }

  /** @param {import("discord.js").Client} client */
  onLogin({ rest, ws }) {
    this.#watchListeners(ws, ws, () => {});
    // Many bots neither await nor return the promise of a command, so only their requests show that it runs.
    const request = rest.request.bind(rest);
    rest.request = (options) => {
      const [, route, token] = (options.method !== "GET" && WITH_TOKEN.exec(options.fullRoute)) || [];
      if (route === "webhooks") this.#unanswered.delete(token);
      if (route !== "interactions") return this.track(request(options));
      return this.track(request(options).then((result) => {
        this.onAnswer(token);
        if (this.#unanswered.delete(token) && options.body?.type in SECOND_ANSWER_MS) {
          this.#unanswered.set(token, performance.now() + SECOND_ANSWER_MS[options.body.type]);
        }
        return result;
      }));
    };
  }

  /** @param {string} token of an interaction that this process handles */
  expectAnswer(token) {
    this.#unanswered.set(token, performance.now() + ANSWER_MS);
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
   * V8 finds the callers for an error's stack only along promises with a single `then`.
   * @param {any} result counts as work if it is a promise. Other objects, such as queries, may begin to run at their `then`
   * @param {Observer} [observer]
   * @returns {any} what to use in its place
   */
  track(result, observer) {
    if (!(result instanceof Promise)) return result;
    const run = { start: performance.now() };
    this.#running.add(run);
    observer?.onStart();
    return result.then((value) => {
      this.#end(run);
      observer?.onEnd(false);
      return value;
    }, (error) => {
      this.#end(run);
      observer?.onEnd(true);
      throw error;
    });
  }

  /**
   * @param {number} milliseconds
   * @returns {Promise<unknown>[]} the ends of the running work that is younger than this
   */
  recent(milliseconds) {
    return [...this.#running].filter(({ start }) => performance.now() - start < milliseconds).map((run) => new Promise((resolve) => (run.onEnd = resolve)));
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

  #end(run) {
    this.#running.delete(run);
    run.onEnd?.();
  }

  /** `emit` discards what the listeners return, so this replaces that of `owner`. */
  #watchListeners(emitter, owner, onThenable) {
    const [{ emit }, work] = [owner, this];
    owner.emit = function (name, ...args) {
      if (this !== emitter || name === "error") return emit.call(this, name, ...args);
      if (this.listenerCount(name) === 0) return false;
      // Ready handlers are no work to finish, since many of them loop for ever.
      const isReadyEvent = READY_EVENTS.includes(name);
      for (const listener of this.rawListeners(name)) {
        const result = isReadyEvent ? work.#runReadyHandler(listener.bind(this, ...args)) : work.track(listener.apply(this, args), work.observer);
        if (typeof result?.then === "function") onThenable(result, name, args);
      }
      return true;
    };
  }

  #runReadyHandler(listener) {
    if (!this.#context) return listener();
    const handler = { hasWaited: false };
    const result = this.#context.run(handler, listener);
    if (typeof result?.then !== "function") return result;
    this.#readyHandlers.add(handler);
    handler.end = Promise.resolve(result).finally(() => this.#readyHandlers.delete(handler));
    return handler.end;
  }

  #sweep() {
    for (const [token, until] of this.#unanswered) if (performance.now() > until) this.#unanswered.delete(token);
  }
}

module.exports = { Work };
