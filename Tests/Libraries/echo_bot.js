// echo_bot.py for discord.js.

const { appendFileSync, existsSync } = require("node:fs");
const { Client, Events, GatewayIntentBits } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const client = new Client({
  intents: [GatewayIntentBits.Guilds, GatewayIntentBits.GuildMessages],
  rest: { api: `${process.env.FAKE_DISCORD}/api` },
});
attach(client);

if (process.env.TOGETHER) {
  const others = peers(client);
  const note = (text) => appendFileSync(process.env.TOGETHER, `${Date.now() / 1000} ${process.pid} ${text}\n`);
  others.handle("who", () => ({ pid: process.pid, guilds: client.guilds.cache.size, leads: others.isLeader }));
  others.handle("fail", () => Promise.reject(new RangeError("on purpose")));
  others.handle("relay", ({ name, ...options }) => others.call(name, null, options).catch(({ code, missing }) => [code, missing]));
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
client.on("messageCreate", (message) => message.channel.send(message.content));

if (process.env.STAY) setInterval(() => {}, 1000); // As the web server of a bot would.
process.on("SIGHUP", () => client.destroy());
process.on("SIGUSR2", () => {
  console.log("Blocked");
  while (existsSync(process.env.BLOCK)) globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 100);
});

client.login().catch(console.error);
