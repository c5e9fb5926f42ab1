// After a switch, a click or a submitted form reaches both the old process's collectors and the new process's listeners.
// This lets only one of them answer, and prefers the collector (docs/bots/client-shard.md, Collectors in a deploy).

const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { ANSWER_MS, interactionOf, mayHaveLost, readCode, refusal } = require("./answers.js");
const { randomId } = require("./inbox.js");
const { millisecondsOf, timeOf } = require("./marks.js");
const { Recent } = require("./recent.js");

const HANDLER = "rollcall:clicks";
/** The interaction types of components and forms. */
const CLICK_TYPES = [3, 5];
/** The new process keeps a second for its own answer. */
const WAIT_AGE_MAX_MS = 2000;
/** The old process repeats its notice, so that it expires if the process is killed. */
const NOTICE_MS = 1000;
const NOTICE_LIFE_MS = 2500;
/** For so long after a switch, a lost race is no fault of the bot, even if no notice has arrived. */
const OVERLAP_MS = 15 * 60_000;
const POLL_MS = 10;

/** @typedef {{ id: string, token: string, guild: string, isOwn: boolean, isContested: boolean, attempts: number, isTaken?: Promise<boolean> }} Click */

/** @type {(packet: { t: string, d: any }) => boolean} */
const isClick = ({ t: name, d: data }) => name === "INTERACTION_CREATE" && CLICK_TYPES.includes(data.type);

class Clicks {
  #program;
  #line;
  #collectors;
  #work;
  #answers;
  #id = randomId();
  /** The clicks that another process may answer too, by their ids. */
  #shared = new Recent();
  #isResizing = false;

  #switchedAt = -Infinity;
  /** @type {Map<string, { shards: number[], count: number, until: number }>} The old processes that wait for clicks. */
  #predecessors = new Map();
  /** For each click, a map that tells for each old process whether it answers. */
  #verdicts = new Recent();

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./line.js").Line} line
   * @param {import("./handover.js").Handover} handover
   * @param {import("./answers.js").Answers} answers
   */
  constructor({ rest }, program, line, { collectors, work }, answers) {
    this.#program = program;
    this.#line = line;
    this.#collectors = collectors;
    this.#work = work;
    this.#answers = answers;
    line.handlers.set(HANDLER, (message) => this.#onMessage(message));
    program.on("begin", ({ from }) => from > 0 && (this.#switchedAt = performance.now()));
    program.on("close", ({ shards }) => (this.#isResizing = shards !== program.shardCount));
    program.once("finishing", () => {
      collectors.onOpen = () => this.#sendNotice();
      setInterval(collectors.onOpen, NOTICE_MS).unref();
      this.#sendNotice();
    });
    const { makeRequest } = rest.options;
    rest.options.makeRequest = (url, options) => {
      const click = this.#shared.get(interactionOf(url));
      if (!click) return makeRequest(url, options);
      const response = this.#answer(click, () => makeRequest(url, options));
      if (click.isTaken) answers.onHeld(click, response);
      return response;
    };
  }

  /**
   * Call it before the library gets the click.
   * @param {{ id: string, token: string, guild_id?: string }} data
   * @param {boolean} isOwn
   */
  onClick({ id, token, guild_id: guild = "0" }, isOwn) {
    const sinceSwitch = performance.now() - this.#switchedAt;
    const isContested = !isOwn || sinceSwitch < NOTICE_MS || this.#predecessorsIn(guild).length > 0;
    if (isContested || sinceSwitch < OVERLAP_MS) this.#shared.set(id, { id, token, guild, isOwn, isContested, attempts: 0 });
  }

  /**
   * @param {string} id of a click that the collectors have seen
   * @param {boolean} isCollected
   */
  onOffered(id, isCollected) {
    const click = this.#shared.get(id);
    if (!click || click.attempts > 0) return;
    if (isCollected) this.#work.expectAnswer(click.token);
    else this.#post(click.guild, { click: id, answers: false });
  }

  /** @type {(click: Click, send: () => Promise<Response>) => Promise<Response>} */
  async #answer(click, send) {
    click.attempts++;
    if (!click.isOwn) {
      this.#work.expectAnswer(click.token);
      this.#post(click.guild, { click: click.id, answers: true });
    } else if (click.isContested && (await (click.isTaken ??= this.#awaitVerdicts(click)))) {
      this.#answers.onLost(click, true);
      return refusal();
    }
    const [response, code] = await readCode(await send());
    if (click.attempts === 1 && mayHaveLost(code, !click.isOwn || this.#ageOf(click) < ANSWER_MS)) this.#answers.onLost(click, click.isContested);
    return response;
  }

  /** @type {(click: Click) => number} */
  #ageOf({ id }) {
    return this.#program.gate.ageOf(timeOf(id));
  }

  // In the old process

  #sendNotice() {
    if (!this.#collectors.waitsForInteractions) return;
    const { shardIds: shards, shardCount: count } = this.#program;
    this.#post(this.#isResizing ? undefined : `${BigInt(shards[0]) << 22n}`, { shards, count });
  }

  /** @type {(guild: string | undefined, message: object) => void} Without a guild, it goes to all processes. */
  #post(guild, message) {
    this.#line.post({ type: "call", name: HANDLER, guild, timeout: ANSWER_MS / 1000 }, { from: this.#id, ...message });
  }

  // In the new process

  /** @param {{ from: string, shards?: number[], count?: number, click?: string, answers?: boolean }} message */
  #onMessage({ from, shards, count, click, answers }) {
    const now = performance.now();
    for (const [id, { until }] of this.#predecessors) if (until < now) this.#predecessors.delete(id);
    if (Array.isArray(shards) && Number.isInteger(count)) this.#predecessors.set(from, { shards, count, until: now + NOTICE_LIFE_MS });
    if (click) this.#verdicts.set(click, (this.#verdicts.get(click) ?? new Map()).set(from, answers));
  }

  /** @type {(guild: string) => string[]} After two deploys in a row, there can be two. */
  #predecessorsIn(guild) {
    const isThere = ({ shards, count, until }) => performance.now() < until && shards.includes(millisecondsOf(guild) % count);
    return [...this.#predecessors].filter(([, each]) => isThere(each)).map(([id]) => id);
  }

  /**
   * @param {Click} click
   * @returns {Promise<boolean>} whether an old process answers it
   */
  async #awaitVerdicts(click) {
    for (const end = performance.now() + WAIT_AGE_MAX_MS - this.#ageOf(click); ; await sleep(POLL_MS)) {
      const verdicts = this.#verdicts.get(click.id) ?? new Map();
      if ([...verdicts.values()].includes(true)) return true;
      // The events that were held during the switch come before the first notice.
      const isEarly = verdicts.size === 0 && performance.now() < this.#switchedAt + NOTICE_MS;
      if (performance.now() >= end || (!isEarly && this.#predecessorsIn(click.guild).every((id) => verdicts.has(id)))) return false;
    }
  }
}

module.exports = { Clicks, isClick };
