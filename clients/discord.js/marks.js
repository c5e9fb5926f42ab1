// How two processes recognise the same gateway event: by the time in its id, or by its key (docs/reference/channel.md).

const { performance } = require("node:perf_hooks");

const DISCORD_EPOCH = 1_420_070_400_000;
const TIMED = ["MESSAGE_CREATE", "INTERACTION_CREATE"];
const JOIN_AND_LEAVE = ["GUILD_CREATE", "GUILD_DELETE"];
/** They answer a request of one session, so they pass the gate. */
const REPLIES = ["GUILD_MEMBERS_CHUNK", "RATE_LIMITED", "SOUNDBOARD_SOUNDS", "CHANNEL_INFO"];
/** Their ids and `FLAGS` say all that has happened. The key of any other event covers its whole content. */
const NAMED_BY_SUBJECT = new Set([
  ...["AUTO_MODERATION_RULE", "CHANNEL", "ENTITLEMENT", "GUILD", "GUILD_ROLE", "GUILD_SCHEDULED_EVENT", "INTEGRATION",
    "INVITE", "STAGE_INSTANCE", "SUBSCRIPTION"].flatMap((thing) => [`${thing}_CREATE`, `${thing}_DELETE`]),
  ...["GUILD_BAN", "MESSAGE_POLL_VOTE", "MESSAGE_REACTION"].flatMap((thing) => [`${thing}_ADD`, `${thing}_REMOVE`]),
  "GUILD_AUDIT_LOG_ENTRY_CREATE", "GUILD_INTEGRATIONS_UPDATE", "GUILD_MEMBER_REMOVE", "MESSAGE_DELETE",
  "MESSAGE_DELETE_BULK", "MESSAGE_REACTION_REMOVE_ALL", "MESSAGE_REACTION_REMOVE_EMOJI", "THREAD_DELETE", "WEBHOOKS_UPDATE",
]);
const FLAGS = ["burst", "unavailable"];
/** These fields are no part of what has happened, and may depend on the session's intents. */
const CONTEXT = ["member", "presence", "referenced_message"];
/** In a list of keys, smaller numbers are ages. */
const KEY_MIN = 128;
/** How long Discord may take to deliver an event to a session (docs/internals/assumptions.md). */
const LATE_MS = 5000;

/** Node.js has `zlib.crc32` only from 20.15 on. */
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, value) => {
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0xedb88320 : 0);
  return value;
});

const SEPARATOR = "|".charCodeAt(0);
const NUMBER = new DataView(new ArrayBuffer(8));

/** @type {(sum: number, byte: number) => number} */
const addByte = (sum, byte) => (sum >>> 8) ^ CRC_TABLE[(sum ^ byte) & 0xff];

/** Most texts are ASCII, for which a buffer would cost more than the checksum. */
function crc32(text, start = 0) {
  let sum = ~start;
  let index = 0;
  for (; index < text.length && text.charCodeAt(index) < 0x80; index++) sum = addByte(sum, text.charCodeAt(index));
  if (index < text.length) for (const byte of Buffer.from(text.slice(index))) sum = addByte(sum, byte);
  return ~sum >>> 0;
}

/**
 * CRC-32 is linear, so a plain sum could stay the same when two fields exchange their values.
 * @type {(checksum: number) => number}
 */
function mix(checksum) {
  const product = Math.imul(checksum, 0x9e3779b1);
  return (product ^ (product >>> 15)) >>> 0;
}

/**
 * A checksum of a JSON value. Sums make it independent of the order of fields and elements.
 * @type {(value: any, start: number) => number}
 */
function digest(value, start) {
  if (typeof value === "string") return crc32(value, start);
  let number = 0;
  if (Array.isArray(value)) for (const inner of value) number += mix(digest(inner, 0));
  else if (value && typeof value === "object") {
    for (const field of Object.keys(value)) {
      const inner = value[field];
      if (inner !== null && !CONTEXT.includes(field)) number += mix(digest(inner, crc32(field)));
    }
  } else number = Number(value || 0);
  NUMBER.setFloat64(0, number);
  let sum = ~start;
  for (let index = 0; index < 8; index++) sum = addByte(sum, NUMBER.getUint8(index));
  return ~sum >>> 0;
}

/**
 * The key tells the event from all different ones, and the subject says what it is about.
 * @type {(name: string, data: any) => { key: number, subject: number }}
 */
function keysOf(name, data) {
  const subject = subjectOf(name, data);
  let content = data;
  if (NAMED_BY_SUBJECT.has(name)) {
    content = {};
    for (const flag of FLAGS) if (data[flag]) content[flag] = true;
  }
  const key = Object.keys(content).length > 0 ? digest(content, subject) : subject;
  return { key: Math.max(key, KEY_MIN), subject: Math.max(subject, KEY_MIN) };
}

function subjectOf(name, data) {
  const values = JOIN_AND_LEAVE.includes(name) ? [data.id] : [
    data.id, data.guild_id, data.channel_id, data.message_id, data.user_id, data.user?.id, data.role?.id, data.role_id,
    data.emoji?.id, data.emoji?.name, data.answer_id, data.code, data.edited_timestamp, data.ids?.[0], data.nick,
    data.roles?.length, data.self_mute, data.self_deaf,
  ];
  let sum = crc32(name);
  for (const value of values) {
    sum = ~addByte(~sum, SEPARATOR) >>> 0;
    if (value !== undefined && value !== null) sum = crc32(`${typeof value === "boolean" ? Number(value) : value}`, sum);
  }
  return sum;
}

/** @type {(name: string) => boolean} There are too many of these to list them. */
const isUnmarked = (name) => name === "PRESENCE_UPDATE" || name === "TYPING_START";

const millisecondsOf = (snowflake) => (/^\d+$/.test(snowflake) ? Number(BigInt(snowflake) >> 22n) : 0);
const timeOf = (snowflake) => millisecondsOf(snowflake) + DISCORD_EPOCH;

/**
 * @param {{ t: string, d: any }} packet
 * @returns {import("./shard-gate.js").GateEvent}
 */
function markOf({ t: name, d }) {
  const data = d && typeof d === "object" && !Array.isArray(d) ? d : { d };
  const guild = millisecondsOf(JOIN_AND_LEAVE.includes(name) || name === "GUILD_UPDATE" ? data.id : data.guild_id);
  if (TIMED.includes(name)) return { guild, time: timeOf(data.id), key: Math.max(crc32(`${data.id}`), KEY_MIN) };
  if (isUnmarked(name)) return { guild };
  const { key, subject } = keysOf(name, data);
  return { guild, key, subject };
}

const BLOCKED_MS = 1000;
/** For so long after a blocked event loop or a resume, the messages that are read may be old. */
const BACKLOG_MS = 60_000;

/** Gives every event a time, for a switch without steps. Both processes get the events of a guild in the same order. */
class Estimates {
  #guildTimes = new Map();
  /** Discord's time at the zero of the monotonic clock, and when that was measured. */
  #offset;
  #hasPromptMessage = false;
  #tickedAt = Infinity;
  #backlogUntil = -Infinity;

  /** Call it several times a second, so that a blocked event loop is noticed. */
  tick() {
    if (performance.now() - this.#tickedAt > BLOCKED_MS) this.expectBacklog();
    this.#tickedAt = performance.now();
  }

  expectBacklog() {
    this.#backlogUntil = performance.now() + BACKLOG_MS;
  }

  /**
   * @param {string | undefined} guild
   * @param {number | undefined} time of a message or an interaction
   * @returns {number}
   */
  next(guild, time) {
    const [last, now] = [this.#guildTimes.get(guild) ?? 0, performance.now()];
    if (time === undefined) return Math.max(last, this.clock() - LATE_MS);
    this.#guildTimes.set(guild, Math.max(time, last));
    const isPrompt = this.#backlogUntil < now && now <= this.#tickedAt + BLOCKED_MS;
    this.#hasPromptMessage ||= isPrompt;
    // The event that came fastest in a minute shows Discord's clock best.
    if (!this.#offset || time - now > this.#offset[0] || (isPrompt && now - this.#offset[1] > 60_000)) this.#offset = [time - now, now];
    return time;
  }

  /** @returns {number} a time after all events so far */
  end() {
    return [...this.#guildTimes.values()].reduce((one, other) => Math.max(one, other), Math.round(this.clock())) + 1;
  }

  /** The host's clock, unless the last events show that it is wrong. A backlog cannot show that it is ahead. */
  clock() {
    if (!this.#offset) return Date.now();
    const byEvents = performance.now() + this.#offset[0];
    return Math.min(Math.max(Date.now(), byEvents), this.#hasPromptMessage ? byEvents + 1000 : Infinity);
  }
}

module.exports = { Estimates, KEY_MIN, LATE_MS, REPLIES, isUnmarked, markOf, millisecondsOf, timeOf };
