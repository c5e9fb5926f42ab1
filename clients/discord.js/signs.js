// Connects the rivalry of each shard to the lease, the gateway and the client's requests ("Signs" in docs/reference/channel.md).

const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { millisecondsOf, timeOf } = require("./marks.js");
const { Nonces, rankOf, withoutMark } = require("./nonces.js");
const { Recent } = require("./recent.js");
const { Rivalry } = require("./rivalry.js");

const MESSAGES = /^\/channels\/(\d+)\/messages$/;
const CALLBACK = /\/interactions\/(\d+)\/[^/?]+\/callback(\?|$)/;
const WEBHOOK = /^\/webhooks\/\d+\/([^/?]+)/;
const UNKNOWN_INTERACTION = 10062;
const ALREADY_ACKNOWLEDGED = { code: 40060, message: "Interaction has already been acknowledged." };
const EPHEMERAL = 64;
/** Discord refuses a later first answer. */
const ANSWER_MS = 3000;
const POLL_MS = 10;

/** @returns {Promise<[string, Response, number?]>} the outcome for `Rivalry.endAnswer`, an unread response, and its error code */
async function readOutcome(response) {
  const { status, statusText, headers } = response;
  if (status < 400 || status >= 500) return [status < 400 ? "accepted" : "unknown", response];
  const copy = new Response(await response.arrayBuffer(), { status, statusText, headers: [...headers] });
  const error = await copy.clone().json().catch(() => undefined);
  return [error?.code === ALREADY_ACKNOWLEDGED.code ? "taken" : "refused", copy, error?.code];
}

class Signs {
  #client;
  #program;
  #isConnected;
  #rank = 0;
  #botId;
  #answers;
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
      const token = WEBHOOK.exec(options.fullRoute)?.[1];
      if (token) return this.#answers.follow(token, () => request(options));
      if (options.method !== "POST") return request(options);
      const interaction = this.#interactions.get(CALLBACK.exec(options.fullRoute)?.[1]);
      if (interaction) return this.#answers.answer(interaction, interaction.shard.rivalry.isAlone, () => request(options));
      const channel = !options.passThroughBody && MESSAGES.exec(options.fullRoute)?.[1];
      return channel ? this.#post(channel, options, request) : request(options);
    };
    rest.options.makeRequest = (url, options) => {
      const interaction = options.method === "POST" && this.#interactions.get(CALLBACK.exec(url)?.[1]);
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

  #remember(shard, packet) {
    const { t: name, d: data } = packet;
    const wasQueued = !this.#client.isReady();
    if (wasQueued) this.#earlyPackets.set(packet, shard.rivalSightings);
    const channel = name === "THREAD_CREATE" || name === "CHANNEL_CREATE" ? data.id : data.channel_id;
    // An ephemeral message names no guild, even if it is in one.
    if (channel && (data.guild_id || !(data.flags & EPHEMERAL))) this.#guildsOfChannels.set(channel, data.guild_id ?? "0");
    if (name === "INTERACTION_CREATE" && !this.#interactions.get(data.id)) {
      const createdAt = performance.now() - this.#program.gate.ageOf(timeOf(data.id));
      this.#interactions.set(data.id, { id: BigInt(data.id), token: data.token, createdAt, attempts: 0, shard, wasQueued });
    }
  }

  #onLease(lease) {
    this.#rank = lease.rank ?? 0;
    for (const shard of this.#shards.values()) {
      shard.rivalry.onLease(lease, lease.milliseconds > 0 && lease.until > Date.now());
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

  async #post(channel, options, request) {
    const body = options.body?.toJSON?.() ?? options.body ?? {};
    if (this.#nonces.isChosen(body)) return request({ ...options, body: withoutMark(body) });
    const rivalry = this.#rank > 0 ? this.#rivalryOf(channel) : undefined;
    if (!rivalry?.beginMark()) return request(options);
    let message;
    try {
      message = await request({ ...options, body: this.#nonces.marked(body, this.#rank) });
      return message;
    } finally {
      rivalry.endMark(message?.id ? BigInt(message.id) : undefined, performance.now());
    }
  }

  async #answer(interaction, send) {
    const { rivalry } = interaction.shard;
    if (!interaction.delay) {
      const milliseconds = rivalry.delayOf(interaction, performance.now());
      interaction.delay = milliseconds > 0 ? sleep(milliseconds) : Promise.resolve();
    }
    await interaction.delay; // A second answer must not overtake the first.
    let verdict;
    while ((verdict = rivalry.beginAnswer(interaction, performance.now())) === "hold") await sleep(POLL_MS);
    if (verdict === "fail") {
      this.#answers.onLost(interaction);
      return Response.json(ALREADY_ACKNOWLEDGED, { status: 400 });
    }
    let [outcome, response, code] = ["unknown"];
    try {
      [outcome, response, code] = await readOutcome(await send());
      // The loser of a race can also get the error for a late answer. That is no sign, but would crash the bot too.
      const isBlameless = rivalry.isAlone || interaction.wasQueued || performance.now() - interaction.createdAt < ANSWER_MS;
      if (interaction.attempts === 1 && (outcome === "taken" || (code === UNKNOWN_INTERACTION && isBlameless))) {
        this.#answers.onLost(interaction);
      }
      return response;
    } finally {
      rivalry.endAnswer(interaction, outcome, performance.now());
      this.#apply(interaction.shard);
    }
  }
}

module.exports = { Signs };
