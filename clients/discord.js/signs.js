// Connects the rivalry of each shard to the lease, the gateway and the client's requests ("Signs" in docs/reference/channel.md).

const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { AnswerTimes, commandOf } = require("./answer-times.js");
const { ALREADY_ACKNOWLEDGED, ANSWER_MS, interactionOf, mayHaveLost, readCode, refusal } = require("./answers.js");
const { millisecondsOf, timeOf } = require("./marks.js");
const { Nonces, rankOf, withoutMark } = require("./nonces.js");
const { Recent } = require("./recent.js");
const { Rivalry } = require("./rivalry.js");

const MESSAGES = /^\/channels\/(\d+)\/messages$/;
const EPHEMERAL = 64;

/** @type {(status: number, code?: number) => "accepted" | "taken" | "refused" | "unknown"} */
function outcomeOf(status, code) {
  if (status < 400 || status >= 500) return status < 400 ? "accepted" : "unknown";
  return code === ALREADY_ACKNOWLEDGED ? "taken" : "refused";
}

class Signs {
  #client;
  #program;
  #isConnected;
  #rank = 0;
  #botId;
  #answers;
  #times = new AnswerTimes();
  #nonces = new Nonces();
  /** @type {Map<number, { id: number, rivalry: Rivalry, rivalSightings: number }>} */
  #shards;
  #interactions = new Recent();
  /** For channels that the client does not cache. The guild of a direct message is "0". */
  #guildsOfChannels = new Recent();
  /** For each event from before the client was ready, the `rivalSightings` of its shard at its arrival. */
  #earlyPackets = new WeakMap();

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   * @param {import("./answers.js").Answers} answers
   * @param {(shard: number) => boolean} isConnected
   */
  constructor(client, program, answers, isConnected) {
    this.#client = client;
    this.#program = program;
    this.#isConnected = isConnected;
    this.#shards = new Map(program.shardIds.map((id) => [id, { id, rivalry: new Rivalry(), rivalSightings: 0 }]));
    // It goes first, because a lease releases the held events.
    program.prependListener("lease", (lease) => this.#onLease(lease));
    this.#answers = answers;
    const { rest } = client;
    const [request, { makeRequest }] = [rest.request.bind(rest), rest.options];
    // The library encodes and retries between these two. So a retry keeps its nonce, and counts as a further answer.
    rest.request = (options) => {
      const channel = options.method === "POST" && !options.passThroughBody && MESSAGES.exec(options.fullRoute)?.[1];
      return channel ? this.#post(channel, options, request) : request(options);
    };
    rest.options.makeRequest = (url, options) => {
      const interaction = options.method === "POST" && this.#interactions.get(interactionOf(url));
      return interaction ? this.#answer(interaction, () => makeRequest(url, options)) : makeRequest(url, options);
    };
  }

  /**
   * Call it as an event arrives, before the gate.
   * @param {number} shardId
   * @param {{ t: string, d: any }} packet
   */
  read(shardId, packet) {
    const { t: name, d: data } = packet;
    if (name === "READY") this.#botId = data.user.id;
    if (this.#rank > 0 && data) this.#remember(this.#shards.get(shardId), packet);
    const rank = name === "MESSAGE_CREATE" && data.author?.id === this.#botId && !data.webhook_id && rankOf(data.nonce);
    if (!rank) return;
    const shard = this.#shards.get(shardId);
    if (rank !== this.#rank) shard.rivalSightings++;
    shard.rivalry.onMark(rank, BigInt(data.id));
    this.#apply(shard);
  }

  /**
   * discord.js queues events until all its shards are ready, which can take minutes.
   * @param {number} shardId
   * @param {object} packet
   * @returns {boolean} whether it is such an event, and can no longer be answered, or another process has had the shard since
   */
  isStale(shardId, packet) {
    if (!this.#earlyPackets.has(packet)) return false;
    if (packet.t === "INTERACTION_CREATE" && this.#program.gate.ageOf(timeOf(packet.d.id)) > ANSWER_MS) return true;
    return this.#earlyPackets.get(packet) < this.#shards.get(shardId).rivalSightings;
  }

  /**
   * Call it as the library is about to get an interaction.
   * @param {{ id: string }} data
   * @returns {Promise<boolean> | undefined} if it must be late: then, whether it is still this process's
   */
  delay({ id }) {
    const [interaction, now] = [this.#interactions.get(id), performance.now()];
    if (!interaction || interaction.wasQueued) return undefined;
    const { rivalry } = interaction.shard;
    const milliseconds = rivalry.delay(interaction, this.#times.room(interaction.command, now - interaction.createdAt), now);
    interaction.deliveredAt = now + milliseconds;
    return milliseconds > 0 ? sleep(milliseconds).then(() => !rivalry.leavesToRival(interaction, performance.now())) : undefined;
  }

  #remember(shard, packet) {
    const { t: name, d: data } = packet;
    const wasQueued = !this.#client.isReady();
    if (wasQueued) this.#earlyPackets.set(packet, shard.rivalSightings);
    const channel = name === "THREAD_CREATE" || name === "CHANNEL_CREATE" ? data.id : data.channel_id;
    // An ephemeral message names no guild, even if it is in one.
    if (channel && (data.guild_id || !(data.flags & EPHEMERAL))) this.#guildsOfChannels.set(channel, data.guild_id ?? "0");
    if (name === "INTERACTION_CREATE" && !this.#interactions.get(data.id)) {
      const createdAt = performance.now() - this.#program.gate.ageOf(timeOf(data.id));
      this.#interactions.set(data.id, { id: BigInt(data.id), token: data.token, command: commandOf(data), createdAt, attempts: 0, shard, wasQueued });
    }
  }

  #onLease(lease) {
    this.#rank = lease.rank ?? 0;
    for (const shard of this.#shards.values()) {
      shard.rivalry.onLease(lease, lease.milliseconds > 0 && lease.until > Date.now(), performance.now());
      this.#apply(shard);
    }
  }

  /** Acts on a change of the shard's rivalry. */
  #apply(shard) {
    const { hasGivenWay } = shard.rivalry;
    if (hasGivenWay === this.#program.gate.hasGivenWay(shard.id)) return;
    this.#program.gate.setGivenWay(shard.id, hasGivenWay);
    if (!hasGivenWay) return;
    shard.rivalSightings++;
    this.#program.send({ type: "doubled", shard: shard.id });
  }

  /** @returns {Rivalry | undefined} that of the channel's shard, if its events reach this process's gate and that is open */
  #rivalryOf(channelId) {
    const channel = this.#client.channels.cache.get(channelId);
    const guild = channel?.guildId ?? this.#guildsOfChannels.get(channelId) ?? (channel?.isDMBased() && "0");
    if (!guild) return undefined;
    const id = millisecondsOf(guild) % this.#program.shardCount;
    return this.#program.gate.isOpen(id) && this.#isConnected(id) ? this.#shards.get(id).rivalry : undefined;
  }

  #post(channel, options, request) {
    const body = options.body?.toJSON?.() ?? options.body ?? {};
    if (this.#nonces.isChosen(body)) return request({ ...options, body: withoutMark(body) });
    const rivalry = this.#rank > 0 ? this.#rivalryOf(channel) : undefined;
    if (!rivalry?.beginMark()) return request(options);
    let message;
    // An `await` would take the place of a caller in an error's stack.
    return request({ ...options, body: this.#nonces.marked(body, this.#rank) })
      .then((result) => (message = result))
      .finally(() => rivalry.endMark(message?.id ? BigInt(message.id) : undefined, performance.now()));
  }

  #answer(interaction, send) {
    const { rivalry } = interaction.shard;
    if (!rivalry.beginAnswer(interaction, performance.now())) {
      this.#answers.onLost(interaction, true);
      return Promise.resolve(refusal());
    }
    let outcome = "unknown";
    return new Promise((resolve) => resolve(send())).then(readCode).then(([response, code]) => {
      outcome = outcomeOf(response.status, code);
      // A successor cannot know whether a host that is cut off still runs.
      const mayBeOurFault = rivalry.isAlone || interaction.wasQueued;
      const isInTime = mayBeOurFault || performance.now() - interaction.createdAt < ANSWER_MS;
      if (interaction.attempts === 1 && mayHaveLost(code, isInTime)) this.#answers.onLost(interaction, mayBeOurFault);
      return response;
    }).finally(() => {
      if (interaction.attempts === 1 && interaction.deliveredAt) this.#times.add(interaction.command, performance.now() - interaction.deliveredAt);
      rivalry.endAnswer(interaction, outcome, performance.now());
      this.#apply(interaction.shard);
    });
  }
}

module.exports = { Signs };
