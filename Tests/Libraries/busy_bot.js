// busy_bot.py for discord.js.

const { appendFileSync, readFileSync, writeFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { Client, Events } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const { CRASH, FAKE_DISCORD, MOVING } = process.env;
const client = new Client({
  intents: ["Guilds", "GuildMessages", "GuildMessageReactions"],
  rest: { api: `${FAKE_DISCORD}/api` },
});
attach(client);
const others = peers(client);
const state = { count: 0, isSetUp: false };
const note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);

function count() {
  state.count += 1;
  if (!state.isSetUp) note("early");
}

client.once(Events.ClientReady, async () => {
  if (others.isStandby) await sleep(2000);
  state.isSetUp = true;
  await others.waitUntilActive();
  for (;;) {
    await sleep(3000 + 5000 * Math.random());
    globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 400);
  }
});

client.on("messageCreate", async (message) => {
  if (message.author.bot) return;
  count();
  await message.channel.send(await others.call("echo", message.content, { shard: 0 }));
});

client.on("interactionCreate", async (interaction) => {
  count();
  await interaction.deferReply();
  await sleep(4000);
  await interaction.followUp("done");
});

client.on("raw", ({ t: name, d: data }) => {
  if (name !== "MESSAGE_REACTION_ADD") return;
  count();
  note(`reaction ${data.message_id}`);
});

client.on("error", console.error);
others.handle("echo", (text) => sleep(50, text));
others.handle("count", () => state.count);
others.beforeSwitch(async () => writeFileSync(`${MOVING}.saved`, await sleep(100, String(state.count))));
others.afterSwitch(async () => {
  state.count = await sleep(100, Number(readFileSync(`${MOVING}.saved`, "utf8")));
  note("restoring");
  if (CRASH) throw new Error("The saved state is unreadable.");
});

client.login().catch(console.error);
