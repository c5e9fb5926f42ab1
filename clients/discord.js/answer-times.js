// Knows how long the bot needs to answer each command, and so how late it may get the next one.

const { Recent } = require("./recent.js");

/** Discord allows 3 s. The rest is for an answer that is slower than the recent ones. */
const AGE_MS_MAX = 2500;
const ANSWERS_KEPT = 20;

/** @type {(interaction: { type: number, data?: { name?: string } }) => string} All clicks are one command, and so are all forms. */
const commandOf = ({ type, data }) => `${type} ${data?.name ?? ""}`;

class AnswerTimes {
  #times = new Recent();

  /**
   * @param {string} command
   * @param {number} milliseconds from the start of its handlers to Discord's response
   */
  add(command, milliseconds) {
    this.#times.set(command, [...(this.#times.get(command) ?? []), milliseconds].slice(-ANSWERS_KEPT));
  }

  /**
   * @param {string} command
   * @param {number} age of the interaction
   * @returns {number} 0 for a command that it has not seen answered
   */
  room(command, age) {
    return Math.max(AGE_MS_MAX - age - Math.max(...(this.#times.get(command) ?? [Infinity])), 0);
  }
}

module.exports = { AnswerTimes, commandOf };
