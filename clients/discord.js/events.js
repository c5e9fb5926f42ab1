// Leads the gateway events of a client through the gate, and tells `exec` how many guilds it has yet to load.

const { performance } = require("node:perf_hooks");
const { isClick } = require("./clicks.js");
const { REPLIES, isUnmarked } = require("./marks.js");
const { isCommand } = require("./outcomes.js");
const { Voice } = require("./voice.js");

const REQUEST_MEMBERS = 8;
/** A value of `Status` in discord.js 14. */
const READY = 0;
const LOADING_MS = 250;
/** A bot that loads its guilds one by one pauses between two of them. */
const CALM_MS = 1000;
/** The library pauses for a minute when it has sent its share of commands. */
const MEMBERS_MS = 90_000;
/** A ready handler may loop for ever. The time in which members load does not count. */
const SET_UP_MS = 30_000;
const NEVER_MUTED = ["error", "warn", "debug"];

class Events {
  #client;
  #program;
  #handover;
  #signs;
  #clicks;
  #reporter;
  #outcomes;
  #voice;
  /** Sends a command to the gateway, unwatched. */
  #send;
  #isMuted = false;
  /** The last event that has gone straight to a ready library. */
  #passing = null;
  /** discord.js keeps events that come before it is ready. */
  #mutedPackets = new WeakSet();
  #queuedPackets = new WeakSet();
  /** The guilds that READY has listed: those that have not come, and those without their members. */
  #missing = new Set();
  #withoutMembers = new Set();
  /** The open requests for all members of a guild, by its id. */
  #requests = new Map();
  /** Also the answered ones, until the process is loaded and active. A new session empties the cache of members. */
  #asked = new Map();
  /** The requests to repeat when a shard is ready again, by its id. */
  #lost = new Map();
  /** The guilds whose `guildCreate` ran in another process. */
  #joined = new Set();
  #hasLoadedMembers = false;
  /** @type {"setting up" | "catching up" | "armed"} */
  #stage = "setting up";
  #setUpMs = 0;
  #reportedAt = performance.now();
  #progressAt = 0;
  #loadedAt = Infinity;
  #guildsLeft = 1;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./handover.js").Handover} handover
   * @param {import("./signs.js").Signs} signs
   * @param {import("./clicks.js").Clicks} clicks
   * @param {import("./reporter.js").Reporter} reporter
   * @param {import("./outcomes.js").Outcomes} outcomes
   */
  constructor(client, program, handover, signs, clicks, reporter, outcomes) {
    this.#client = client;
    this.#program = program;
    this.#handover = handover;
    this.#signs = signs;
    this.#clicks = clicks;
    this.#reporter = reporter;
    this.#outcomes = outcomes;
    this.#voice = new Voice(client, program);
    const { ws } = client;
    const [attachEvents, handlePacket] = [ws.attachEvents.bind(ws), ws.handlePacket.bind(ws)];
    ws.attachEvents = () => {
      attachEvents();
      this.#watch(ws._ws);
    };
    ws.handlePacket = (packet, shard) => (packet === this.#passing ? handlePacket(packet, shard) : this.#handlePacket(handlePacket, packet, shard));
    for (const emitter of [client, ws]) {
      const emit = emitter.emit.bind(emitter);
      emitter.emit = (name, ...args) => {
        if (emitter === client) reporter.onClientEvent(name, args);
        if (!this.#isMuted || NEVER_MUTED.includes(name)) return emit(name, ...args);
        if (emitter === client && handover.collectors.isFinishing) this.#offer(name, args);
        return false;
      };
    }
    setInterval(() => this.#report(), LOADING_MS).unref();
    program.on("standby", () => {
      [this.#stage, this.#loadedAt] = ["setting up", Infinity];
      this.#report();
    });
  }

  /** Gives the collectors an event that belongs to the successor. */
  async #offer(name, args) {
    const isCollected = await this.#muting(false, () => this.#handover.collectors.offer(name, args));
    if (name === "interactionCreate") this.#clicks.onOffered(args[0].id, isCollected);
  }

  /** A library that gets ready while the process stands aside empties its queue, so those events pass the gate again. */
  #handlePacket(handlePacket, packet, shard) {
    const isOwn = !this.#mutedPackets.has(packet) && !this.#signs.isStale(shard?.id, packet);
    if (this.#queuedPackets.delete(packet) && isOwn && !this.#program.gate.hasLease) {
      this.#program.gate.receive(shard.id, packet, (isStillOwn) => this.#muting(!isStillOwn, () => handlePacket(packet, shard)));
      return handlePacket(); // It goes on with its queue.
    }
    if (isOwn && this.#client.isReady() && packet) this.#handover.collectors.background.onEvent(packet);
    const isTaken = this.#muting(!isOwn, () => handlePacket(packet, shard));
    if (isTaken === false) this.#queuedPackets.add(packet);
    return isTaken;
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
    this.#send = send;
    manager.send = (shard, command) => {
      if (this.#voice.interceptCommand(shard, command, () => send(shard, command))) return Promise.resolve();
      if (command.op === REQUEST_MEMBERS && this.#guildsLeft > 0 && !command.d.query && !command.d.user_ids) {
        const request = { shard, guild: command.d.guild_id, send: () => send(shard, command) };
        for (const requests of [this.#requests, this.#asked]) requests.set(request.guild, request);
        this.#progressAt = performance.now();
      }
      return send(shard, command);
    };
    manager.emit = (name, ...args) => {
      if (name === "dispatch") return this.#onDispatch(args[0], emit);
      if (name === "hello") {
        this.#handover.heartbeats.onHello(args[0]);
        this.#program.gate.onHello(args[0].shardId);
      }
      return (name === "heartbeat" && this.#handover.heartbeats.onAnswer(args[0])) || emit(name, ...args);
    };
  }

  #onDispatch(dispatch, emit) {
    const { data: packet, shardId } = dispatch;
    const { gate } = this.#program;
    this.#reporter.counts.events++;
    if (isUnmarked(packet.t) && this.#client.ws.status === READY && gate.pass(shardId, packet)) {
      this.#passing = packet;
      return emit("dispatch", dispatch);
    }
    this.#signs.read(shardId, packet);
    if (packet.t === "READY") this.#program.onBotId(packet.d.user.id);
    if (packet.t === "READY" || packet.t === "RESUMED") gate.onSession(shardId);
    if (packet.t === "RATE_LIMITED" && this.#askAgain(packet.d)) return true;
    if (this.#load(packet, shardId)) return emit("dispatch", dispatch);
    let hasWaited = this.#client.ws.status !== READY;
    const deliver = (isOwn) => {
      const late = isOwn && packet.t === "INTERACTION_CREATE" && this.#signs.delay(packet.d);
      if (late) this.#handover.work.track(late.then((isStillOwn) => isStillOwn && this.#deliver(dispatch, true, emit, true)));
      else this.#deliver(dispatch, isOwn, emit, hasWaited);
    };
    if (this.#voice.interceptEvent(shardId, packet, deliver)) return true;
    const isOwn = gate.pass(shardId, packet);
    if (isOwn === undefined) gate.receive(shardId, packet, deliver);
    else deliver(isOwn);
    hasWaited = true; // If the gate still holds it.
    return true;
  }

  #deliver(dispatch, isOwn, emit, hasWaited) {
    const { data: packet } = dispatch;
    if (isClick(packet) && (isOwn || this.#handover.collectors.isFinishing)) this.#clicks.onClick(packet.d, isOwn);
    else if (!isOwn && (packet.t === "INTERACTION_CREATE" || (packet.t === "MESSAGE_CREATE" && !this.#client.isReady()))) return;
    if (isOwn && packet.t === "INTERACTION_CREATE") {
      this.#reporter.counts.interactions++;
      this.#handover.work.expectAnswer(packet.d.token);
    }
    if (!isOwn) this.#mutedPackets.add(packet);
    if (!isOwn && packet.t === "GUILD_CREATE") this.#joined.add(packet.d.id);
    const handle = () => emit("dispatch", dispatch);
    this.#muting(!isOwn, isOwn && !hasWaited && isCommand(packet) ? () => this.#outcomes.observe(packet.d, handle) : handle);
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
      if (isComplete && this.#requests.delete(data.guild_id) && this.#withoutMembers.delete(data.guild_id)) this.#hasLoadedMembers = true;
      this.#progressAt = performance.now();
    } else if (name === "GUILD_CREATE" || name === "GUILD_DELETE") {
      return this.#missing.delete(data.id);
    }
    return name === "READY" || name === "RESUMED" || REPLIES.includes(name);
  }

  /** discord.js requests no members by itself. A bot that has loaded those of all its other guilds also needs these. */
  #loadJoined() {
    const { cache } = this.#client.guilds;
    if (this.#joined.size === 0 || !this.#hasLoadedMembers) return;
    // A process that has finished needs them only if it is called back.
    if (this.#program.gate.phaseOf(this.#program.shardIds[0]) === "finished") return;
    for (const id of this.#withoutMembers) if (cache.get(id)?.available && !this.#joined.has(id)) return;
    for (const id of this.#joined) {
      const guild = cache.get(id);
      if (!guild?.available || guild.members.cache.size >= guild.memberCount) continue;
      const command = { op: REQUEST_MEMBERS, d: { guild_id: id, query: "", limit: 0 } };
      // It does not count as loading, or the standby of a growing bot would never be ready.
      const request = { shard: guild.shardId, guild: id, isJoin: true, send: () => this.#send(guild.shardId, command) };
      this.#requests.set(id, request);
      this.#progressAt = performance.now();
      this.#repeat([request]);
    }
    this.#joined.clear();
  }

  /** Call it while the library has all that it asked for. */
  async #arm(elapsedMs) {
    if (this.#stage !== "setting up") return;
    if (this.#handover.work.isSettingUp) {
      if ((this.#setUpMs += elapsedMs) < SET_UP_MS) return;
      console.error(`A ready handler has not ended within ${SET_UP_MS / 1000} s. The standby counts as ready.`);
    }
    this.#stage = "catching up";
    if (this.#program.isStandby) await this.#handover.heartbeats.catchUp();
    this.#program.gate.arm();
    this.#stage = "armed";
  }

  #report() {
    const now = performance.now();
    let left = 0;
    const unready = this.#program.shardIds.filter((id) => this.#client.ws.shards.get(id)?.status !== READY);
    for (const [shard, requests] of this.#lost) if (!unready.includes(shard) && this.#lost.delete(shard)) this.#repeat(requests);
    if (unready.length === 0 && now - this.#progressAt > MEMBERS_MS) this.#requests.clear();
    if (!this.#client.isReady()) left = Math.max(this.#missing.size + unready.length, 1);
    else if ([...this.#requests.values()].some(({ isJoin }) => !isJoin)) left = Math.max(this.#withoutMembers.size, 1);
    if (left === 0) {
      this.#loadJoined();
      this.#arm(now - this.#reportedAt);
    }
    this.#reportedAt = now;
    this.#loadedAt = left > 0 || this.#stage !== "armed" ? Infinity : Math.min(this.#loadedAt, now);
    if (now - this.#loadedAt < CALM_MS) left ||= 1;
    if (left === 0 && !this.#program.isStandby) this.#asked.clear();
    if (left === this.#guildsLeft) return;
    this.#guildsLeft = left;
    this.#program.send({ type: "loading", guilds: left });
  }
}

module.exports = { Events };
