// Counts the bot's application commands, and those that fail (docs/reference/channel.md, Outcomes).

const { performance } = require("node:perf_hooks");
const { ANSWER_MS } = require("./answers.js");
const { timeOf } = require("./marks.js");

const APPLICATION_COMMAND = 2;
const SEND_MS = 1000;
/** They must fit into one line of the channel. */
const DURATIONS_MAX = 1000;

/**
 * @typedef {object} Command
 * @property {string} id
 * @property {string} token
 * @property {number} dueAt
 * @property {number} steps those that it has yet to end: its dispatch, its running handlers, and the wait for its first answer
 * @property {boolean} isAnswered
 * @property {boolean} hasRaised
 * @property {"pending" | "good" | "failed"} verdict
 */

/** @type {(packet: { t: string, d: any }) => boolean} */
const isCommand = ({ t: name, d: data }) => name === "INTERACTION_CREATE" && data.type === APPLICATION_COMMAND;

class Outcomes {
  #program;
  #work;
  #answers;
  /** @type {Map<string, Command>} Those that are not counted yet, by their tokens, the oldest first. */
  #young = new Map();
  #counts = { commands: 0, failed: 0 };
  #hasNews = true;
  /** @type {number[]} */
  #durations = [];

  /**
   * @param {import("./program.js").Program} program
   * @param {import("./work.js").Work} work
   * @param {import("./answers.js").Answers} answers
   */
  constructor(program, work, answers) {
    this.#program = program;
    this.#work = work;
    this.#answers = answers;
    work.onAnswer = (token) => this.#onAnswer(token);
    setInterval(() => this.#send(), SEND_MS).unref();
    this.#send();
  }

  /** @returns {{ commands: number, command_errors: number, durations: number[] }} with the durations since the last call */
  nextFigures() {
    return { commands: this.#counts.commands, command_errors: this.#counts.failed, durations: this.#durations.splice(0) };
  }

  /**
   * @param {{ id: string, token: string }} interaction
   * @param {() => unknown} dispatch hands it to the library
   */
  observe({ id, token }, dispatch) {
    const command = { id, token, dueAt: performance.now() + ANSWER_MS, steps: 2, isAnswered: false, hasRaised: false, verdict: "pending" };
    this.#young.set(token, command);
    this.#work.observer = { onStart: () => command.steps++, onEnd: (hasRaised) => this.#endStep(command, hasRaised) };
    // After a `catch` and a new `throw`, Node.js could quote this line as the place of a fatal error.
    let hasThrown = true;
    try {
      dispatch();
      hasThrown = false;
    } finally {
      this.#work.observer = undefined;
      this.#endStep(command, hasThrown);
    }
  }

  /** @param {string} token */
  #onAnswer(token) {
    const command = this.#young.get(token);
    if (!command || command.isAnswered || performance.now() > command.dueAt) return;
    command.isAnswered = true;
    this.#endStep(command, false);
  }

  /** @type {(command: Command, hasRaised: boolean) => void} */
  #endStep(command, hasRaised) {
    if (hasRaised && !this.#answers.hasLost(command)) {
      command.hasRaised = true;
      if (command.verdict === "good") this.#judge(command);
    }
    if (--command.steps > 0 || this.#durations.length >= DURATIONS_MAX) return;
    this.#durations.push(Math.round(this.#program.gate.ageOf(timeOf(command.id))) / 1000);
  }

  /** @param {Command} command */
  #judge(command) {
    const hasFailed = command.hasRaised || !(command.isAnswered || this.#answers.hasLost(command));
    if (hasFailed) this.#counts.failed++;
    command.verdict = hasFailed ? "failed" : "good";
    this.#hasNews = true;
  }

  #send() {
    const now = performance.now();
    for (const command of this.#young.values()) {
      if (command.dueAt > now) break;
      this.#young.delete(command.token);
      this.#counts.commands++;
      this.#judge(command);
    }
    if (this.#hasNews) this.#program.send({ type: "outcomes", ...this.#counts });
    this.#hasNews = false;
  }
}

module.exports = { Outcomes, isCommand };
