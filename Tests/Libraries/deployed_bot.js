// A discord.js bot that answers each message with its text, and has the habits that HABITS lists. MOVING is its file of notes.

const { appendFileSync, existsSync, readFileSync, writeFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { Client, Events } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const { FAKE_DISCORD, HABITS, MOVING, SET_UP_SECONDS = 0 } = process.env;
const client = attach(new Client({
  intents: ["Guilds", "GuildMessages", "GuildMembers", "GuildMessageReactions"],
  rest: { api: `${FAKE_DISCORD}/api`, globalRequestsPerSecond: 1000 },
}));
const others = peers(client);
const wasStandby = others.isStandby;
const note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);
const onReady = (handler) => client.once(Events.ClientReady, handler);
const onMessage = (handler) => client.on(Events.MessageCreate, (message) => message.author.bot || handler(message));

/** @returns {() => Promise<void>} restores the count */
function countMessages() {
  let count = 0;
  onMessage(async () => {
    await sleep(20);
    note(`count ${++count}`);
  });
  others.beforeSwitch(async () => writeFileSync(`${MOVING}.saved`, await sleep(500, `${count}`)));
  return async () => {
    if (wasStandby) count = await sleep(300, Number(readFileSync(`${MOVING}.saved`)));
  };
}

const habits = {
  defers() {
    const command = async (interaction) => {
      await interaction.deferReply();
      await sleep(20_000);
      await interaction.followUp("done");
    };
    client.on("interactionCreate", (interaction) => void command(interaction));
  },
  thinks: () => onMessage(async ({ content }) => note(`thought ${await sleep(12_000, content)}`)),
  loadsSettings() {
    let isLoaded = !wasStandby;
    onReady(async () => (isLoaded = await sleep(12_000, true)));
    onReady(() => others.waitUntilActive());
    onMessage(() => isLoaded || note("early"));
  },
  loops() {
    onReady(() => new Promise(() => {}));
    onReady(() => others.waitUntilActive().then(() => new Promise(() => {})));
    client.on("interactionCreate", (interaction) => interaction.reply("done"));
  },
  restoresWhenActive() {
    const restore = countMessages();
    onReady(() => others.waitUntilActive().then(restore));
  },
  restoresInHook: () => others.afterSwitch(countMessages()),
  lags: () => onReady(async () => {
    while (!wasStandby) {
      await sleep(50);
      if (existsSync(`${MOVING}.lag`)) globalThis.Atomics.wait(new Int32Array(new globalThis.SharedArrayBuffer(4)), 0, 0, 6000);
    }
  }),
  savesSlowly: () => others.beforeSwitch(() => sleep(2000, note("saving"))),
  diesRestoring: () => others.afterSwitch(() => process.exit(3)),
  loadsMembers() {
    const load = (guild) => void guild.members.fetch().catch(console.error);
    onReady(() => client.guilds.cache.forEach(load));
    client.on("guildCreate", load).on("guildCreate", ({ id }) => note(`joined ${id}`));
    others.handle("members", () => client.guilds.cache.map(({ members }) => members.cache.size));
  },
  polls() {
    for (const feed of "abc") others.every(1000, () => note(`polled ${feed}`));
  },
};

for (const name of HABITS.split(",").filter(Boolean)) habits[name]();
// A loop that runs for 50 ms in 6 s could not send that many requests.
onMessage(({ channel, content }) => (HABITS === "lags" ? note(`message ${content}`) : channel.send(content)));
client.ws.on("MESSAGE_REACTION_ADD", (data) => note(`reaction ${data.message_id}`));
note(`started ${process.pid}`);
sleep(SET_UP_SECONDS * 1000).then(() => client.login());
