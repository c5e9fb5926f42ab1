// How two processes recognise the same gateway event: by the time in its id, or by its key (docs/channel.md).

const { performance } = require("node:perf_hooks");

const DISCORD_EPOCH = 1_420_070_400_000;
const TIMED = ["MESSAGE_CREATE", "INTERACTION_CREATE"];
const TOO_MANY = ["PRESENCE_UPDATE", "TYPING_START"];
const JOIN_AND_LEAVE = ["GUILD_CREATE", "GUILD_DELETE"];
/** An estimate is at most this much older than the event's arrival. */
const LATE_MS = 5000;

/** Node.js has `zlib.crc32` only from 20.15 on. */
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, value) => {
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (value & 1 ? 0xedb88320 : 0);
  return value;
});

function crc32(text) {
  let sum = -1;
  for (const byte of Buffer.from(text)) sum = (sum >>> 8) ^ CRC_TABLE[(sum ^ byte) & 0xff];
  return ~sum >>> 0;
}

function keyOf(name, data) {
  const values = JOIN_AND_LEAVE.includes(name) ? [data.id] : [
    data.id, data.guild_id, data.channel_id, data.message_id, data.user_id, data.user?.id, data.role?.id, data.role_id,
    data.emoji?.id, data.emoji?.name, data.answer_id, data.code, data.edited_timestamp, data.ids?.[0], data.nick,
    data.roles?.length, data.self_mute, data.self_deaf,
  ];
  return crc32([name, ...values.map((value) => (typeof value === "boolean" ? Number(value) : value))].join("|"));
}

const millisecondsOf = (snowflake) => Number(BigInt(snowflake ?? 0) >> 22n);

/**
 * @param {{ t: string, d: any }} packet
 * @returns {import("./shard-gate.js").GateEvent}
 */
function markOf({ t: name, d }) {
  const data = d ?? {};
  const guild = millisecondsOf(JOIN_AND_LEAVE.includes(name) || name === "GUILD_UPDATE" ? data.id : data.guild_id);
  if (TIMED.includes(name)) return { guild, time: millisecondsOf(data.id) + DISCORD_EPOCH };
  return TOO_MANY.includes(name) ? { guild } : { guild, key: keyOf(name, data) };
}

/** Gives every event a time, for a switch without steps. Both processes get the events of a guild in the same order. */
class Estimates {
  #guildTimes = new Map();
  /** Discord's time at the zero of the monotonic clock, and when that was measured. */
  #offset;

  /**
   * @param {string | undefined} guild
   * @param {number | undefined} time of a message or an interaction
   * @returns {number}
   */
  next(guild, time) {
    const [last, now] = [this.#guildTimes.get(guild) ?? 0, performance.now()];
    if (time === undefined) return Math.max(last, this.#clock() - LATE_MS);
    this.#guildTimes.set(guild, Math.max(time, last));
    // The event that came fastest in a minute shows Discord's clock best.
    if (!this.#offset || time - now > this.#offset[0] || now - this.#offset[1] > 60_000) this.#offset = [time - now, now];
    return time;
  }

  /** @returns {number} a time after all events so far */
  end() {
    return [...this.#guildTimes.values()].reduce((one, other) => Math.max(one, other), Math.round(this.#clock())) + 1;
  }

  /** The host's clock, unless the last events show that it is wrong. */
  #clock() {
    if (!this.#offset) return Date.now();
    const byEvents = performance.now() + this.#offset[0];
    return Math.min(Math.max(Date.now(), byEvents), byEvents + 1000);
  }
}

module.exports = { Estimates, LATE_MS, markOf };
