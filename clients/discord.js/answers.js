// Keeps delayed and lost answers to interactions from crashing the bot ("Signs" in docs/reference/channel.md). It works above the
// library's queues of requests, so that nothing waits in them.

const { setImmediate: nextTurn } = require("node:timers/promises");
const { library } = require("./library.js");
const { Recent } = require("./recent.js");

const CLASSES = ["CommandInteraction", "MessageComponentInteraction", "ModalSubmitInteraction"];
/** These throw, without a request, until the library has seen the first answer succeed. */
const FOLLOW_UPS = ["editReply", "followUp", "deleteReply"];

class Answers {
  #work;
  /** @type {Map<string, Promise<unknown>>} The ends of the delayed first answers, by their tokens. */
  #delayed = new Map();
  #lostTokens = new Recent();

  /** @param {import("./work.js").Work} work */
  constructor(work) {
    this.#work = work;
    const follow = this.follow.bind(this);
    for (const prototype of CLASSES.map((name) => library()?.[name].prototype).filter(Boolean)) {
      for (const name of FOLLOW_UPS) {
        const method = prototype[name];
        prototype[name] = function (...args) {
          return follow(this.token, () => method.apply(this, args));
        };
      }
    }
  }

  /** @param {{ token: string }} interaction the request with its answer is about to fail, through no fault of the bot */
  onLost({ token }) {
    this.#lostTokens.set(token, true);
  }

  /**
   * @param {{ id: bigint, token: string }} interaction
   * @param {boolean} mayBeDelayed
   * @param {() => Promise<unknown>} request
   */
  async answer({ id, token }, mayBeDelayed, request) {
    const result = request();
    if (mayBeDelayed && !this.#delayed.has(token)) {
      this.#delayed.set(token, Promise.allSettled([result]).then(() => nextTurn()).then(() => this.#delayed.delete(token)));
    }
    try {
      return await result;
    } catch (error) {
      if (!this.#lostTokens.get(token)) throw error;
      console.error(`Interaction ${id} is taken or has expired (error ${error.code}). Its handler stops here.`);
      return this.#work.abandon();
    }
  }

  /**
   * @param {string} token
   * @param {() => Promise<unknown>} request needs the first answer to the interaction with this token
   */
  follow(token, request) {
    const unlessLost = () => (this.#lostTokens.get(token) ? this.#work.abandon() : request());
    return this.#delayed.get(token)?.then(unlessLost) ?? unlessLost();
  }
}

module.exports = { Answers };
