// canary_bot.py for discord.js.

const { appendFileSync } = require("node:fs");
const { Client, Events } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const { FAKE_DISCORD, FAULT, MOVING } = process.env;
const client = attach(new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${FAKE_DISCORD}/api` } }));
const note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);

function lookUp() {
  throw new Error("a renamed column");
}

peers(client).beforeSwitch(() => note("hook saved"));
peers(client).afterSwitch(() => note("hook restored"));
client.on(Events.ClientReady, () => note("hook ready"));
if (FAULT !== "crash") client.on("error", console.error);

client.on("messageCreate", ({ content }) => {
  note(`handled ${content}`);
  if (FAULT === "hang") globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0);
  if (FAULT === "crash") lookUp();
});

client.on("interactionCreate", async (interaction) => {
  note(`handled ${interaction.token.replace("token-", "")}`);
  if (FAULT === "fail") lookUp();
  await interaction.deferReply();
});

client.login();
