// Runs the functions of `whileActive` for as long as this process handles the events of all its shards.

const { setTimeout: sleep } = require("node:timers/promises");

const END_MS = 5000;
/** A lease ends without an event. */
const WATCH_MS = 100;

/** @typedef {(signal: AbortSignal) => unknown} Task */
/** @typedef {{ controller: AbortController, end: Promise<unknown>, stopped?: Promise<void> }} Run */

class Activity {
  #isActive;
  /** @type {Set<Task>} */
  #tasks = new Set();
  /** @type {Map<Task, Run>} A run stays after its function has returned, since a server may still listen to the signal. */
  #runs = new Map();
  /** @type {Set<"switch" | "stop">} */
  #pauses = new Set();
  #timer;

  /** @param {() => boolean} isActive */
  constructor(isActive) {
    this.#isActive = isActive;
  }

  /**
   * @param {Task} task
   * @returns {() => void} stops it for good
   */
  add(task) {
    this.#tasks.add(task);
    this.#timer ??= setInterval(() => this.update(), WATCH_MS).unref();
    return () => {
      this.#tasks.delete(task);
      this.update();
    };
  }

  /**
   * @param {"switch" | "stop"} reason
   * @returns {Promise<unknown>} resolves when all functions have ended, or their time is up
   */
  pause(reason) {
    this.#pauses.add(reason);
    this.update();
    return Promise.all([...this.#runs.values()].map(({ stopped }) => stopped));
  }

  /** @param {"switch" | "stop"} reason */
  resume(reason) {
    this.#pauses.delete(reason);
  }

  /** Starts or aborts the functions, if the state of the process has changed. */
  update() {
    const isActive = this.#pauses.size === 0 && this.#isActive();
    for (const [task, run] of this.#runs) if (!isActive || !this.#tasks.has(task)) run.stopped ??= this.#stop(task, run);
    for (const task of this.#tasks) if (isActive && !this.#runs.has(task)) this.#start(task);
  }

  /** @param {Task} task */
  #start(task) {
    const controller = new AbortController();
    const { signal } = controller;
    const end = Promise.resolve().then(() => signal.aborted || task(signal)).catch((error) => {
      if (!(signal.aborted && error?.name === "AbortError")) console.error("A function of whileActive() failed:", error);
    });
    this.#runs.set(task, { controller, end });
  }

  /** @type {(task: Task, run: Run) => Promise<void>} */
  async #stop(task, run) {
    run.controller.abort();
    const hasEnded = await Promise.race([run.end.then(() => true), sleep(END_MS, false, { ref: false })]);
    if (!hasEnded) console.error(`A function of whileActive() has not ended within ${END_MS / 1000} s after its signal was aborted.`);
    this.#runs.delete(task);
  }
}

module.exports = { Activity };
