// When one shard gives way to another process ("Signs" in docs/reference/channel.md). It has no clock and no input or output, and must
// agree with Rivalry.swift. All times are in monotonic milliseconds.

const { LATE_MS } = require("./marks.js");

const WAIT_MS = 1000;
/** A process that has never had a lease is the likelier one to be out of date. */
const FIRST_WAIT_MS = 1500;
const WAIT_AGE_MAX_MS = 2000;
const NO_MARK = { rank: 0, id: -1n };
/** An answer that is still under way so long after a lost race may have been accepted. */
const HOLD_MS_MAX = 3000;

/**
 * One object for all attempts to answer an interaction.
 * @typedef {object} Interaction
 * @property {bigint} id
 * @property {number} createdAt
 * @property {number} attempts initially 0
 */

class Rivalry {
  #rank = 0;
  #isAlone = false;
  /** The highest rank that it has read, and the latest message with it. */
  #topMark = NO_MARK;
  #wait = FIRST_WAIT_MS;
  #marksUnderWay = 0;
  #latestMarked = -1n;
  #markFailedAt = -Infinity;
  /** @type {bigint[]} The interaction of each attempt. */
  #answersUnderWay = [];
  /** The latest interaction whose answer may have been accepted. */
  #latestWon = -1n;
  #latestLost = -1n;
  /** @type {(Interaction & { deadline: number })[]} The lost races that wait for the ends of later answers. */
  #losses = [];
  /** @type {bigint | undefined} The message or interaction that has made it give way. */
  #sign;

  get isAlone() {
    return this.#isAlone;
  }

  get hasGivenWay() {
    return this.#sign !== undefined;
  }

  /**
   * @param {{ rank?: number, alone?: boolean }} lease
   * @param {boolean} isCurrent a lease that is over does not prove that the rivals are gone
   */
  onLease({ rank, alone }, isCurrent) {
    this.#rank = rank ?? 0;
    this.#isAlone = this.#rank > 0 && alone === true;
    if (!this.#isAlone) {
      [this.#losses, this.#sign, this.#latestLost] = [[], undefined, -1n];
      this.#wait = WAIT_MS;
      if (isCurrent) this.#topMark = NO_MARK;
    }
    this.#judgeMark();
  }

  /**
   * @param {number} rank in the nonce of one of the bot's messages
   * @param {bigint} id of that message
   */
  onMark(rank, id) {
    if (rank > this.#topMark.rank || (rank === this.#topMark.rank && id > this.#topMark.id)) this.#topMark = { rank, id };
    this.#judgeMark();
  }

  /** @returns {boolean} whether to mark a message. If so, call `endMark` when its request has ended */
  beginMark() {
    if (this.#rank === 0 || this.hasGivenWay || this.#latestLost > this.#latestWon) return false;
    this.#marksUnderWay++;
    return true;
  }

  /**
   * @param {bigint | undefined} id undefined if the request has failed, so that the message may exist with any id
   * @param {number} now
   */
  endMark(id, now) {
    this.#marksUnderWay--;
    if (id === undefined) this.#markFailedAt = now;
    else if (id > this.#latestMarked) this.#latestMarked = id;
  }

  /**
   * @param {Interaction} interaction
   * @param {number} now
   * @returns {number} how long its first answer waits before `beginAnswer`
   */
  delayOf({ createdAt }, now) {
    return this.#isAlone ? Math.max(Math.min(this.#wait, createdAt + WAIT_AGE_MAX_MS - now), 0) : 0;
  }

  /**
   * @param {Interaction} interaction
   * @param {number} now
   * @returns {"send" | "hold" | "fail"} after "send", call `endAnswer`. After "hold", ask again soon
   */
  beginAnswer(interaction, now) {
    if (this.hasGivenWay && interaction.id > this.#sign) return "fail";
    if (this.#losses.some(({ id, deadline }) => interaction.id > id && now < deadline)) return "hold";
    interaction.attempts++;
    this.#answersUnderWay.push(interaction.id);
    return "send";
  }

  /**
   * @param {Interaction} interaction
   * @param {"accepted" | "taken" | "refused" | "unknown"} outcome "taken" is error 40060, and "refused" any other refusal
   * @param {number} now
   */
  endAnswer(interaction, outcome, now) {
    const { id, attempts } = interaction;
    this.#answersUnderWay.splice(this.#answersUnderWay.indexOf(id), 1);
    if ((outcome === "accepted" || outcome === "unknown") && id > this.#latestWon) this.#latestWon = id;
    // A second attempt may have overtaken the first, so they are counted only now.
    if (outcome === "taken" && attempts === 1 && this.#isAlone && !this.hasGivenWay) {
      this.#losses.push({ ...interaction, deadline: now + HOLD_MS_MAX });
      if (id > this.#latestLost) this.#latestLost = id;
    }
    this.#judgeLosses(now);
    this.#judgeMark();
  }

  #judgeMark() {
    const { rank, id } = this.#topMark;
    if (!this.#isAlone || rank <= this.#rank || this.hasGivenWay) return;
    if (this.#latestWon < id && this.#answersUnderWay.every((other) => other < id)) [this.#sign, this.#losses] = [id, []];
  }

  #judgeLosses(now) {
    this.#losses = this.#losses.filter((loss) => now < loss.deadline && !this.#mayHaveOustedWinner(loss));
    const loss = this.#losses.find(({ id }) => this.#answersUnderWay.every((other) => other <= id));
    if (loss) [this.#sign, this.#losses] = [loss.id, []];
  }

  /** Whether the winner of this race may give way itself, because of a sign from this process. */
  #mayHaveOustedWinner({ id, createdAt }) {
    return this.#latestWon > id || this.#latestMarked > id || this.#marksUnderWay > 0 || this.#markFailedAt >= createdAt - LATE_MS;
  }
}

module.exports = { Rivalry };
