// Leads the gateway events of a client through the gate, and tells `exec` how many guilds it has yet to load.

const { performance } = require("node:perf_hooks");

const REQUEST_MEMBERS = 8;
/** A value of `Status` in discord.js 14. */
const READY = 0;
const LOADING_MS = 250;
/** A bot that loads its guilds one by one pauses between two of them. */
const CALM_MS = 1000;
/** The library pauses for a minute when it has sent its share of commands. */
const MEMBERS_MS = 90_000;
const NEVER_MUTED = ["error", "warn", "debug"];

class Events {
  #client;
  #program;
  #isMuted = false;
  /** discord.js keeps events that come before it is ready. */
  #mutedPackets = new WeakSet();
  /** The guilds that READY has listed: those that have not come, and those without their members. */
  #missing = new Set();
  #withoutMembers = new Set();
  /** The open requests for all members of a guild, by its id. */
  #requests = new Map();
  /** Also the answered ones, until the process is loaded and active. A new session empties the cache of members. */
  #asked = new Map();
  /** The requests to repeat when a shard is ready again, by its id. */
  #lost = new Map();
  #progressAt = 0;
  #loadedAt = Infinity;
  #guildsLeft = 1;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   */
  constructor(client, program) {
    this.#client = client;
    this.#program = program;
    const { ws } = client;
    const [attachEvents, handlePacket] = [ws.attachEvents.bind(ws), ws.handlePacket.bind(ws)];
    ws.attachEvents = () => {
      attachEvents();
      this.#watch(ws._ws);
    };
    ws.handlePacket = (packet, shard) => this.#muting(this.#mutedPackets.has(packet), () => handlePacket(packet, shard));
    for (const emitter of [client, ws]) {
      const emit = emitter.emit.bind(emitter);
      emitter.emit = (name, ...args) => (!this.#isMuted || NEVER_MUTED.includes(name)) && emit(name, ...args);
    }
    setInterval(() => this.#report(), LOADING_MS).unref();
  }

  #muting(isMuted, work) {
    const former = this.#isMuted;
    this.#isMuted = isMuted;
    try {
      return work();
    } finally {
      this.#isMuted = former;
    }
  }

  #watch(manager) {
    const [emit, send] = [manager.emit.bind(manager), manager.send.bind(manager)];
    manager.send = (shard, command) => {
      if (command.op === REQUEST_MEMBERS && this.#guildsLeft > 0 && !command.d.query && !command.d.user_ids) {
        const request = { shard, guild: command.d.guild_id, send: () => send(shard, command) };
        for (const requests of [this.#requests, this.#asked]) requests.set(request.guild, request);
        this.#progressAt = performance.now();
      }
      return send(shard, command);
    };
    manager.emit = (name, ...args) => {
      if (name !== "dispatch") return emit(name, ...args);
      const { data: packet, shardId } = args[0];
      if (packet.t === "READY") this.#program.onBotId(packet.d.user.id);
      if (packet.t === "RATE_LIMITED" && this.#askAgain(packet.d)) return true;
      if (this.#load(packet, shardId)) return emit(name, ...args);
      this.#program.gate.receive(shardId, packet, (isOwn) => {
        if (!isOwn && (packet.t === "INTERACTION_CREATE" || (packet.t === "MESSAGE_CREATE" && !this.#client.isReady()))) return;
        if (!isOwn) this.#mutedPackets.add(packet);
        this.#muting(!isOwn, () => emit(name, ...args));
      });
      return true;
    };
  }

  /** Discord sends the members of a guild once in 30 s, and the former process may have asked. */
  #askAgain({ meta, retry_after: seconds }) {
    const request = this.#requests.get(meta?.guild_id);
    if (!request) return false;
    this.#progressAt = performance.now();
    setTimeout(() => this.#repeat([request]), seconds * 1000 + 100).unref();
    return true;
  }

  /** One by one, because the library may still have some of them in its queue. */
  async #repeat(requests) {
    for (const request of requests) {
      if (this.#requests.get(request.guild) === request) await Promise.resolve().then(request.send).catch(console.error);
    }
  }

  /** @returns {boolean} whether the event belongs to this connection alone, so that no other process handles it */
  #load({ t: name, d: data }, shard) {
    if (name === "READY" || name === "RESUMED") {
      for (const { id } of name === "READY" ? data.guilds : []) {
        for (const guilds of [this.#missing, this.#withoutMembers]) guilds.add(id);
        if (this.#asked.has(id)) this.#requests.set(id, this.#asked.get(id));
      }
      this.#lost.set(shard, [...this.#requests.values()].filter((request) => request.shard === shard));
      this.#progressAt = performance.now();
    } else if (name === "GUILD_MEMBERS_CHUNK") {
      const isComplete = data.chunk_index + 1 >= data.chunk_count && !this.#missing.has(data.guild_id);
      if (isComplete && this.#requests.delete(data.guild_id)) this.#withoutMembers.delete(data.guild_id);
      this.#progressAt = performance.now();
    } else if (name === "GUILD_CREATE" || name === "GUILD_DELETE") {
      return this.#missing.delete(data.id);
    }
    return ["READY", "RESUMED", "RATE_LIMITED", "GUILD_MEMBERS_CHUNK"].includes(name);
  }

  #report() {
    const now = performance.now();
    let left = 0;
    const unready = this.#program.shardIds.filter((id) => this.#client.ws.shards.get(id)?.status !== READY);
    for (const [shard, requests] of this.#lost) if (!unready.includes(shard) && this.#lost.delete(shard)) this.#repeat(requests);
    if (unready.length === 0 && now - this.#progressAt > MEMBERS_MS) this.#requests.clear();
    if (!this.#client.isReady()) left = Math.max(this.#missing.size + unready.length, 1);
    else if (this.#requests.size > 0) left = Math.max(this.#withoutMembers.size, 1);
    this.#loadedAt = left > 0 ? Infinity : Math.min(this.#loadedAt, now);
    this.#program.gate.isArmed ||= left === 0;
    if (now - this.#loadedAt < CALM_MS) left ||= 1;
    if (left === 0 && !this.#program.isStandby) this.#asked.clear();
    if (left === this.#guildsLeft) return;
    this.#guildsLeft = left;
    this.#program.send({ type: "loading", guilds: left });
  }
}

module.exports = { Events };
