// Writes a rank into the nonce of a message, and reads it ("Signs" in docs/reference/channel.md).

const { randomInt } = require("node:crypto");
const { library } = require("./library.js");

const MARK = /^rc([0-9a-z]{10})[0-9a-z]{13}$/;
const RANK_MAX = 2 ** 48 - 1;

/** @type {(rank: number) => string} */
function newMark(rank) {
  return `rc${rank.toString(36).padStart(10, "0")}${Array.from({ length: 13 }, () => randomInt(36).toString(36)).join("")}`;
}

/**
 * @param {unknown} nonce
 * @returns {number} 0 if it is no mark
 */
function rankOf(nonce) {
  const match = typeof nonce === "string" && MARK.exec(nonce);
  const rank = match ? parseInt(match[1], 36) : 0;
  return rank <= RANK_MAX ? rank : 0;
}

/**
 * A bot may copy a user's nonce, which must not become a sign. Equal nonces stay equal, for `enforce_nonce`.
 * @param {{ nonce?: unknown }} body
 */
function withoutMark(body) {
  return typeof body.nonce === "string" && MARK.test(body.nonce) ? { ...body, nonce: `rx${body.nonce.slice(2)}` } : body;
}

/** Tells the nonces that discord.js generates under `enforceNonce` from the bot's own. In a request, they look the same. */
class Nonces {
  /** @type {WeakMap<object, { nonce: string, mark?: string }>} By the body of the message. */
  #generated = new WeakMap();

  constructor() {
    const prototype = library()?.MessagePayload.prototype;
    if (!prototype) return;
    const [{ resolveBody }, generated] = [prototype, this.#generated];
    prototype.resolveBody = function (...args) {
      const mayGenerate = !this.body && this.options.nonce === undefined;
      const result = resolveBody.apply(this, args);
      if (mayGenerate && this.body?.nonce) generated.set(this.body, { nonce: this.body.nonce });
      return result;
    };
  }

  /** @param {{ nonce?: unknown }} body */
  isChosen(body) {
    return body.nonce !== undefined && body.nonce !== null && body.nonce !== this.#generated.get(body)?.nonce;
  }

  /**
   * @param {object} body
   * @param {number} rank
   * @returns {object} a copy, because the bot may send the same body again
   */
  marked(body, rank) {
    // Under `enforceNonce`, a payload that is sent twice must still make one message.
    const kept = this.#generated.get(body) ?? {};
    if (!kept.mark) kept.mark = newMark(rank);
    return { ...body, nonce: kept.mark };
  }
}

module.exports = { Nonces, rankOf, withoutMark };
