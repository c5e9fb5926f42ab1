// echo_bot.py for discord.js.

const { existsSync } = require("node:fs");
const { Client, Events, GatewayIntentBits } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const client = new Client({
  intents: [GatewayIntentBits.Guilds, GatewayIntentBits.GuildMessages],
  rest: { api: `${process.env.FAKE_DISCORD}/api` },
});
attach(client);

client.once(Events.ClientReady, () => console.log(`Process ${process.pid} is ready, with ${client.guilds.cache.size} guilds`));
client.on("messageCreate", (message) => message.channel.send(message.content));

if (process.env.STAY) setInterval(() => {}, 1000); // As the web server of a bot would.
process.on("SIGHUP", () => client.destroy());
process.on("SIGUSR2", () => {
  console.log("Blocked");
  while (existsSync(process.env.BLOCK)) globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 100);
});

client.login().catch(console.error);
