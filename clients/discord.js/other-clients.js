// discord.js gives every client of a process the shards in SHARDS and SHARD_COUNT. Those of `exec` are for the attached bot alone.

const { watchAssignment } = require("./library.js");

/** @type {WeakMap<object, { given: Sharding, inherited: Sharding }>} */
const settings = new WeakMap();

/** @typedef {{ shards?: number | number[] | "auto", shardCount: number }} Sharding */

/** Only before its constructor reads the variables does a client show what the bot has chosen. */
function watchClients() {
  watchAssignment("Client", "options", (client, { shards, shardCount }) => settings.set(client, {
    given: { shards, shardCount },
    inherited: { shards: process.env.SHARDS?.match(/\d+/g)?.map(Number), shardCount: Number(process.env.SHARD_COUNT) },
  }));
}

/** @param {import("discord.js").Client} client gets the shards that it would have without those variables */
function forgetInheritedShards(client) {
  const [{ given, inherited } = {}, { options }] = [settings.get(client), client];
  if (!settings.delete(client)) return;
  const inheritsShards = given.shards === undefined && `${options.shards}` === `${inherited.shards}`;
  if (given.shards === undefined && !inheritsShards) return; // The bot has set them since.
  if (given.shardCount === 1 && options.shardCount === inherited.shardCount) options.shardCount = Array.isArray(given.shards) ? given.shards.length : 1;
  if (inheritsShards) options.shards = Array.from({ length: options.shardCount }, (_, id) => id);
}

module.exports = { forgetInheritedShards, watchClients };
