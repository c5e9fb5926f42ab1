// When one shard gives way to another process ("Signs" in docs/reference/channel.md). It has no clock and no input or output, and must
// agree with Rivalry.swift. All times are in monotonic milliseconds.

const { LATE_MS } = require("./marks.js");

const DELAY_MS = 1000;
/** A process that has never had a lease is the likelier one to be out of date. */
const FIRST_DELAY_MS = 1500;
/** A successor mostly comes soon, so the pause between two trials is this share of the time without a majority. */
const PAUSE_SHARE = 1 / 20;
const PAUSE_MS_MAX = 5000;
const NO_MARK = { rank: 0, id: -1n };
/** An answer that is still under way so long after a lost race may have been accepted. */
const SETTLE_MS_MAX = 3000;

/**
 * One object for all attempts to answer an interaction.
 * @typedef {object} Interaction
 * @property {bigint} id
 * @property {number} createdAt
 * @property {number} attempts initially 0
 * @property {boolean} [isInPause] whether it came between two trials. A trial is as late as its command allows
 */

/** @type {(one: bigint, other: bigint) => bigint} */
const later = (one, other) => (one > other ? one : other);

class Rivalry {
  #rank = 0;
  #isAlone = false;
  /** The highest rank that it has read, and the latest message with it. */
  #topMark = NO_MARK;
  #marksUnderWay = 0;
  #latestMarked = -1n;
  #markFailedAt = -Infinity;
  /** @type {bigint[]} The interaction of each attempt. */
  #answersUnderWay = [];
  /** The latest interaction whose answer may have been accepted. */
  #latestWon = -1n;
  /** @type {bigint[]} The latest two races that it has lost after `#latestWonTrial`, ascending. */
  #losses = [];
  /** @type {{ id: bigint, deadline: number } | undefined} A second lost race, while later answers are under way. */
  #defeat;
  /** @type {bigint | undefined} The message or interaction that has made it give way. */
  #sign;
  /** @type {bigint | undefined} That sign, also while it stands aside afterwards. */
  #refusesAfter;

  #delay = FIRST_DELAY_MS;
  #aloneSince = 0;
  #nextTrialAt = 0;
  /** The latest hint of a rival. It stands until the process wins a later trial. */
  #latestHint = -1n;
  #latestWonTrial = -1n;

  get isAlone() {
    return this.#isAlone;
  }

  get hasGivenWay() {
    return this.#sign !== undefined;
  }

  /**
   * @param {{ rank?: number, alone?: boolean }} lease
   * @param {boolean} isCurrent a lease that is over does not prove that the rivals are gone
   * @param {number} now
   */
  onLease({ rank, alone }, isCurrent, now) {
    if (!this.#isAlone) this.#aloneSince = this.#nextTrialAt = now;
    this.#rank = rank ?? 0;
    this.#isAlone = this.#rank > 0 && alone === true;
    if (!this.#isAlone) {
      this.#sign = this.#defeat = undefined;
      [this.#losses, this.#latestHint, this.#delay] = [[], -1n, DELAY_MS];
      if (isCurrent) this.#topMark = NO_MARK;
    }
    if (isCurrent) this.#refusesAfter = this.#sign;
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
    if (this.#rank === 0 || this.hasGivenWay || this.#losses.at(-1) > this.#latestWon) return false;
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
    else this.#latestMarked = later(id, this.#latestMarked);
  }

  /**
   * Call it once for each interaction.
   * @param {Interaction} interaction
   * @param {number} room the longest delay after which the bot would still answer in time
   * @param {number} now
   * @returns {number} how late the library gets it
   */
  delay(interaction, room, now) {
    interaction.isInPause = !this.#isAlone || (now < this.#nextTrialAt && this.#latestHint <= this.#latestWonTrial);
    if (interaction.isInPause || room <= 0) return 0;
    this.#nextTrialAt = now + Math.min((now - this.#aloneSince) * PAUSE_SHARE, PAUSE_MS_MAX);
    return Math.min(this.#delay, room);
  }

  /**
   * @param {Interaction} interaction
   * @param {number} now
   */
  leavesToRival({ id }, now) {
    return id > this.#refusesAfter || (id > this.#defeat?.id && now < this.#defeat.deadline);
  }

  /**
   * @param {Interaction} interaction
   * @param {number} now
   * @returns {boolean} whether to send the answer. If so, call `endAnswer` when its request has ended
   */
  beginAnswer(interaction, now) {
    if (this.leavesToRival(interaction, now)) return false;
    interaction.attempts++;
    this.#answersUnderWay.push(interaction.id);
    return true;
  }

  /**
   * @param {Interaction} interaction
   * @param {"accepted" | "taken" | "refused" | "unknown"} outcome "taken" is error 40060, and "refused" any other refusal
   * @param {number} now
   */
  endAnswer(interaction, outcome, now) {
    const { id, attempts, isInPause } = interaction;
    this.#answersUnderWay.splice(this.#answersUnderWay.indexOf(id), 1);
    if (outcome === "accepted" || outcome === "unknown") this.#onWon(interaction);
    // A second attempt may have overtaken the first, so they are counted only now.
    else if (outcome === "taken" && attempts === 1 && this.#isAlone) this.#onLost(interaction, now);
    else if (!isInPause && attempts === 1) this.#latestHint = later(id, this.#latestHint);
    if (this.#losses.length < 2 || now >= this.#defeat?.deadline || this.#latestWon >= this.#defeat?.id) this.#defeat = undefined;
    if (this.#defeat) this.#giveWayUnlessAnswering(this.#defeat.id);
    this.#judgeMark();
  }

  #onWon({ id, isInPause }) {
    this.#latestWon = later(id, this.#latestWon);
    if (isInPause) return; // It would also have won against a slower rival.
    this.#latestWonTrial = later(id, this.#latestWonTrial);
    this.#losses = this.#losses.filter((lost) => lost > id);
  }

  #onLost({ id, createdAt }, now) {
    this.#latestHint = later(id, this.#latestHint);
    if (id < this.#latestWonTrial) return;
    this.#losses = [...this.#losses, id].sort((one, other) => Number(one - other)).slice(-2);
    const latest = this.#losses.at(-1);
    // The winner may yet give way to a later mark.
    if (this.#latestMarked > latest || this.#marksUnderWay > 0 || this.#markFailedAt >= createdAt - LATE_MS) return;
    this.#defeat = { id: latest, deadline: now + SETTLE_MS_MAX };
  }

  #judgeMark() {
    const { rank, id } = this.#topMark;
    if (!this.#isAlone || rank <= this.#rank) return;
    this.#latestHint = later(id, this.#latestHint);
    if (this.#latestWon < id) this.#giveWayUnlessAnswering(id);
  }

  /** Whoever wins the latest race stays. */
  #giveWayUnlessAnswering(sign) {
    if (this.#answersUnderWay.every((other) => other <= sign)) this.#refusesAfter = this.#sign ??= sign;
  }
}

module.exports = { Rivalry };
