// strained_bot.py for discord.js.

const { appendFileSync } = require("node:fs");
const { Client } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const client = attach(new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${process.env.FAKE_DISCORD}/api` } }));

client.on("messageCreate", (message) => {
  if (message.author.bot) return;
  globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 1000 * Number(process.env.BLOCK_SECONDS));
  message.channel.send(message.content).catch(console.error);
});

const leak = [];
process.on("SIGUSR2", () => leak.push(Buffer.alloc(200 << 20, "x")));
appendFileSync(process.env.MOVING, `${process.pid} started ${process.pid}\n`);
client.login();
