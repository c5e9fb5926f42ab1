// Uses `client.shard` in many ways, under ShardingManager or under `exec`. A message makes it print what each one gave.

const { Client, ShardClientUtil, ShardingManager } = require("discord.js");

if (process.argv[2] === "manager") {
  new ShardingManager(__filename, { totalShards: 3, token: process.env.DISCORD_TOKEN }).spawn();
} else {
  const client = new Client({ intents: 513, rest: { api: `${process.env.FAKE_DISCORD}/api` } });
  if (process.env.ROLLCALL_EXEC) require("../../clients/discord.js").attach(client, process.env.NO_EVAL ? {} : { eval: true });
  const { shard } = client;
  const uses = {
    ids: () => [shard.ids, shard.count, shard instanceof ShardClientUtil],
    guilds: () => shard.fetchClientValues("guilds.cache.size"),
    oneValue: () => shard.fetchClientValues("options.shards", 2),
    noValue: () => shard.fetchClientValues("nothing"),
    wrongPath: () => shard.fetchClientValues("nothing.more"),
    members: () => shard.broadcastEval((bot) => bot.guilds.cache.reduce((sum, guild) => sum + guild.memberCount, 0)),
    context: () => shard.broadcastEval(async (bot, { add }) => bot.shard.ids[0] + add, { context: { add: 10 } }),
    oneShard: () => shard.broadcastEval((bot) => bot.shard.ids, { shard: 1 }),
    nothing: async () => typeof (await shard.broadcastEval(() => {}, { shard: 1 })),
    types: () => shard.broadcastEval(() => [new Map([[1, 2]]), new Date(0), NaN, undefined, "é\u2028\ud800"]),
    require: () => shard.broadcastEval(() => require("node:path").sep),
    thrown: () => shard.broadcastEval((bot) => bot.shard.ids[0] === 2 && Promise.reject(new RangeError("on purpose"))),
    text: () => shard.broadcastEval("1"),
    noShard: () => shard.broadcastEval(() => 1, { shard: 7 }),
    nested: () => shard.broadcastEval((bot) => bot.shard.fetchClientValues("shard.ids"), { shard: 2 }),
  };
  if (client.cluster) {
    uses.cluster = async () => [client.cluster.id, client.cluster.count, await client.cluster.broadcastEval("this.cluster.id"),
      await client.cluster.broadcastEval((bot) => bot.cluster.id, { guildId: `${5n << 22n}` })];
  }
  const outcome = (use) => Promise.resolve().then(use).catch(({ name, message }) => ({ name, message }));
  client.ws.once("GUILD_CREATE", async () => console.log("early", (await outcome(uses.guilds)).name));
  client.on("shardReady", () => console.log(`Process ${process.pid} is ready`));
  client.on("messageCreate", async () => {
    const outcomes = {};
    for (const [name, use] of Object.entries(uses)) outcomes[name] = await outcome(use);
    console.log("outcomes", JSON.stringify(outcomes));
  });
  client.on("interactionCreate", () => shard.respawnAll({ shardDelay: 0 }));
  client.login();
}
