// echo_bot.py for discord.js.

const { appendFileSync, existsSync } = require("node:fs");
const { Client, Events, GatewayIntentBits } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const { MOVING } = process.env;
const client = new Client({
  intents: [GatewayIntentBits.Guilds, GatewayIntentBits.GuildMessages, ...(MOVING ? ["GuildMembers", "GuildMessageReactions"] : [])],
  rest: { api: `${process.env.FAKE_DISCORD}/api`, ...(MOVING && { globalRequestsPerSecond: 1000 }) },
});
attach(client);

if (MOVING) {
  const note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);
  const wasStandby = peers(client).isStandby;
  note(`started ${wasStandby ? "standby" : "active"}`);
  peers(client).beforeSwitch(() => note("leaving"));
  peers(client).handle("standby", () => peers(client).isStandby);
  client.on("interactionCreate", (interaction) => interaction.reply("done").catch(console.error));
  client.on("raw", ({ t: name, d: data }) => {
    if (process.env.CRASH) process.exit(3);
    if (name === "MESSAGE_REACTION_ADD") note(`reaction ${data.message_id}`);
  });
  client.once(Events.ClientReady, async () => {
    for (const guild of client.guilds.cache.values()) guild.members.fetch().catch(console.error);
    await peers(client).waitUntilActive();
    if (wasStandby) note(`members ${Math.min(...client.guilds.cache.map((guild) => guild.members.cache.size))}`);
  });
}

if (process.env.TOGETHER) {
  const others = peers(client);
  const note = (text) => appendFileSync(process.env.TOGETHER, `${Date.now() / 1000} ${process.pid} ${text}\n`);
  others.handle("who", () => ({ pid: process.pid, guilds: client.guilds.cache.size, leads: others.isLeader }));
  others.handle("fail", () => Promise.reject(new RangeError("on purpose")));
  others.handle("relay", ({ name, ...options }) => others.call(name, null, options).catch(({ code, missing }) => [code, missing]));
  others.handle("respawn", () => client.shard.respawnAll({ shardDelay: 0 }));
  others.handle("crowd", async (count) => (await Promise.all(Array.from({ length: count }, () => others.call("who")))).length);
  others.handle("totals", () => others.totals().then(({ guilds, shards, complete }) => [guilds, shards, complete]));
  client.once(Events.ClientReady, () => console.log("Leads:", others.isLeader ? "True" : "False"));
  others.on("leaderGained", () => note("gained")).on("leaderLost", () => note("lost"));
  others.every(1000, async () => {
    note("begin");
    await new Promise((resolve) => setTimeout(resolve, 500));
    note("end");
  });
}

client.once(Events.ClientReady, () => console.log(`Process ${process.pid} is ready, with ${client.guilds.cache.size} guilds`));
client.on("messageCreate", (message) => message.author.bot || message.channel.send(message.content).catch(console.error));

if (process.env.STAY) setInterval(() => {}, 1000); // As the web server of a bot would.
process.on("SIGHUP", () => client.destroy());
process.on("SIGWINCH", async () => {
  await Promise.all(Array.from({ length: 120 }, () => client.guilds.cache.first().members.fetch({ query: "a", limit: 1 })));
  console.log("Burst sent");
});
process.on("SIGUSR2", () => {
  console.log("Blocked");
  while (existsSync(process.env.BLOCK)) globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 100);
});

client.login().catch(console.error);
