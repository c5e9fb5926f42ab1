// An answer that loses to another process fails with the library's own error. This keeps that error, and those of its
// follow-ups, from ending the bot (docs/bots/libraries.md, Lost answers).

const { setImmediate: nextTurn } = require("node:timers/promises");
const { library } = require("./library.js");
const { Recent } = require("./recent.js");

const UNKNOWN_INTERACTION = 10062;
const ALREADY_ACKNOWLEDGED = 40060;
/** Discord refuses a later first answer. */
const ANSWER_MS = 3000;
const CALLBACK = /\/interactions\/(\d+)\/[^/?]+\/callback(\?|$)/;
const WITH_TOKEN = /^\/(interactions|webhooks)\/\d+\/([^/?]+)/;
const CLASSES = ["CommandInteraction", "MessageComponentInteraction", "ModalSubmitInteraction"];
/** These throw, without a request, until the library has seen the first answer succeed. */
const FOLLOW_UPS = ["editReply", "followUp", "deleteReply"];
const UNHANDLED = ["uncaughtException", "unhandledRejection"];

/** @type {(url: string) => string | undefined} The interaction that a request answers. */
const interactionOf = (url) => CALLBACK.exec(url)?.[1];

/** @returns {Response} Discord's response to a second answer, from which the library makes its own error */
const refusal = () => Response.json({ code: ALREADY_ACKNOWLEDGED, message: "Interaction has already been acknowledged." }, { status: 400 });

/** @type {(response: Response) => Promise<[Response, number?]>} An unread response, and its error code. */
async function readCode(response) {
  const { status, statusText, headers } = response;
  if (status !== 400 && status !== 404) return [response];
  const copy = new Response(await response.arrayBuffer(), { status, statusText, headers: [...headers] });
  return [copy, (await copy.clone().json().catch(() => undefined))?.code];
}

/** @type {(code: number | undefined, isInTime: boolean) => boolean} The loser of a race can also get the error for a late answer. */
const mayHaveLost = (code, isInTime) => code === ALREADY_ACKNOWLEDGED || (code === UNKNOWN_INTERACTION && isInTime);

class Answers {
  /** By token, and by error: whether the adapter knows of a second process. */
  #lost = new Recent();
  #excused = new WeakMap();
  /** @type {Map<string, Promise<unknown>>} The ends of the first answers that wait in a switch, by their tokens. */
  #held = new Map();
  #isGuarding = false;

  /** @param {import("discord.js").REST} rest */
  constructor(rest) {
    const request = rest.request.bind(rest);
    rest.request = (options) => {
      const [, route, token] = WITH_TOKEN.exec(options.fullRoute) ?? [];
      if (route === "webhooks") return this.#follow(token, () => request(options));
      return route ? this.#excusing(token, request(options)) : request(options);
    };
  }

  /**
   * @param {{ token: string }} interaction the request with its answer is about to fail, through no fault of the bot
   * @param {boolean} hasRival without a known rival, the error may be one that the bot would get anyway
   */
  onLost({ token }, hasRival) {
    this.#guard();
    this.#lost.set(token, hasRival);
  }

  /** @type {(interaction: { token: string }) => boolean} */
  hasLost({ token }) {
    return this.#lost.get(token) !== undefined;
  }

  /**
   * @param {{ token: string }} interaction
   * @param {Promise<unknown>} answer its follow-ups wait for this
   */
  onHeld({ token }, answer) {
    this.#guard();
    if (!this.#held.has(token)) this.#held.set(token, Promise.allSettled([answer]).then(() => nextTurn()).then(() => this.#held.delete(token)));
  }

  /** @type {(token: string, request: () => Promise<unknown>) => Promise<unknown>} */
  #follow(token, request) {
    return this.#excusing(token, this.#held.get(token)?.then(request) ?? request());
  }

  /** @type {(token: string, result: Promise<unknown>) => Promise<unknown>} */
  #excusing(token, result) {
    return result.catch((error) => {
      const isConsequence = error?.code === "InteractionNotReplied" || error?.status >= 400;
      if (isConsequence && this.#lost.get(token) !== undefined) this.#excused.set(error, this.#lost.get(token));
      throw error;
    });
  }

  /** A bot that never loses an answer gets none of these patches. */
  #guard() {
    if (this.#isGuarding) return;
    this.#isGuarding = true;
    const follow = this.#follow.bind(this);
    for (const prototype of CLASSES.map((name) => library()?.[name].prototype).filter(Boolean)) {
      for (const name of FOLLOW_UPS) {
        const method = prototype[name];
        prototype[name] = function (...args) {
          return follow(this.token, () => method.apply(this, args));
        };
      }
    }
    if (process.versions.bun) return this.#listenUnderBun();
    // A listener would change what happens to all other errors.
    const emit = process.emit.bind(process);
    const isFatal = (event) => event === "uncaughtException" && process.listenerCount(event) === 0;
    process.emit = (event, ...args) => (UNHANDLED.includes(event) && this.#absorbs(args[0], isFatal(event))) || emit(event, ...args);
  }

  /** Bun does not call `process.emit`, so a listener has to end the process after any other error. */
  #listenUnderBun() {
    for (const event of UNHANDLED) {
      process.prependListener(event, (error) => {
        if (process.listenerCount(event) > 1 || this.#absorbs(error, true)) return;
        console.error(error);
        process.exit(1);
      });
    }
  }

  /** @type {(error: any, isFatal: boolean) => boolean} A rival's errors reach no listener of the process, since many of them exit. */
  #absorbs(error, isFatal) {
    const hasRival = this.#excused.get(error) ?? this.#excused.get(error?.cause);
    if (!(hasRival || (hasRival === false && isFatal))) return false;
    console.error(`rollcall-discord.js: Ignoring an unhandled error, since another process may have answered first: ${error.message}`);
    return true;
  }
}

module.exports = { ALREADY_ACKNOWLEDGED, ANSWER_MS, Answers, WITH_TOKEN, interactionOf, mayHaveLost, readCode, refusal };
