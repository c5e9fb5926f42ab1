// A discord.js bot that was sharded before it moved in. HABIT names what it does, and MOVING is its file of notes.

const { appendFileSync } = require("node:fs");
const { createServer } = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");
const { Client, Events } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");
const { ClusterClient, getInfo } = require("../../clients/discord.js/hybrid");

const { FAKE_DISCORD, HABIT, MOVING, FAILS } = process.env;
if (HABIT === "hasOldVariables") Object.assign(process.env, { SHARDS: "[3]", SHARD_COUNT: "4" });
const client = new Client({
  intents: ["Guilds", "GuildMessages", "GuildMessageReactions"],
  rest: { api: `${FAKE_DISCORD}/api` },
  ...(HABIT === "isHybrid" && { shards: getInfo().SHARD_LIST, shardCount: getInfo().TOTAL_SHARDS }),
});
if (HABIT === "isHybrid") client.cluster = new ClusterClient(client);
else attach(client, { eval: true });
const others = peers(client);
const note = (client.note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`));
const onReady = (handler) => client.once(Events.ClientReady, handler);
const rowOf = (component) => [{ type: 1, components: [{ style: 1, label: "Label", ...component }] }];
const sendButton = (channel, id) => channel.send({ content: "0", components: rowOf({ type: 2, custom_id: id }) });
const isHuman = ({ author }) => !author.bot;
const time = 600_000;

/** Each step after the first opens its collector after the switch. */
async function converse(channel) {
  const question = await sendButton(channel, "yes");
  const step = (name, promise) => (note(`awaits ${name}`), promise);
  const click = await step("button", question.awaitMessageComponent({ filter: ({ customId }) => customId === "yes" }));
  await sleep(300); // The successor's listener is faster.
  await click.showModal({ custom_id: "form", title: "Title", components: rowOf({ type: 4, custom_id: "field" }) });
  await (await step("form", click.awaitModalSubmit({ time }))).deferUpdate();
  await step("reaction_to_bot", question.awaitReactions({ time, max: 1 }));
  await step("message", channel.awaitMessages({ time, max: 1, filter: isHuman }));
  note("awaits nothing");
}

async function paginate(channel) {
  const pages = await sendButton(channel, `next-${process.pid}`);
  pages.createMessageComponentCollector({ idle: time, max: 1 })
    .on("collect", (click) => click.deferUpdate())
    .on("end", async () => note(await sleep(2000, "paged")));
}

const habits = {
  collects() {
    const own = new Set();
    client.on("interactionCreate", async (interaction) => {
      note(`listener ${interaction.id}`);
      if (interaction.isCommand()) {
        own.add("yes").add("form");
        await interaction.reply("0");
        interaction.channel.createMessageCollector({ filter: isHuman }).on("collect", () => note("endless"));
        await paginate(interaction.channel);
        await converse(interaction.channel);
      } else if (!own.has(interaction.customId)) {
        await interaction.reply("This menu has expired.");
        note(`expired ${interaction.customId}`);
      }
    });
    client.on("messageCreate", (message) => isHuman(message) && note(`listener ${message.id}`));
    onReady(() => client.channels.cache.forEach(async (channel) => {
      while (channel.isTextBased()) await channel.awaitMessages({ time, max: 1, filter: isHuman }).then(() => note("loop"));
    }));
    others.beforeSwitch(() => sleep(700, note("saving")));
  },
  hasTimer() {
    others.whileActive(async (signal) => {
      // Like a port, it takes only one server.
      createServer().listen({ path: `\0${MOVING.slice(-90)}`, signal }, () => note("timer start"));
      await sleep(time, undefined, { signal }).finally(async () => note(await sleep(300, "timer end")));
    });
    others.beforeSwitch(() => note("timer saved"));
    others.afterSwitch(() => FAILS && Promise.reject(new Error("on purpose")));
  },
  tellsAll() {
    others.handle("tell", () => note("called"));
    onReady(async () => {
      if (client.shard.ids[0] !== client.shard.count - 1) return;
      await Promise.all([client.shard.broadcastEval((each) => each.note("told")), others.call("tell")]);
    });
    return sleep(client.shard.ids[0] === 0 ? 4000 : 0);
  },
  isHybrid() {
    const { cluster } = client;
    onReady(async () => {
      cluster.triggerReady();
      const idOf = (options) => cluster.broadcastEval((each) => each.cluster.id, options);
      const values = await Promise.all([idOf(), idOf({ cluster: 2 }), idOf({ cluster: [1, 0] }), idOf({ shard: 3 }), idOf({ guildId: `${9n << 22n}` }),
        cluster.fetchClientValues("guilds.cache.size"), cluster.fetchClientValues("cluster.shardList[0]", 1)]);
      note(`cluster ${JSON.stringify([cluster.id, cluster.count, ...values])}`);
    });
    return new Promise((resolve) => cluster.on("ready", resolve)).then(() => sleep(cluster.id === 2 ? 4000 : 0));
  },
  hasOldVariables: () => onReady(() => note(`guilds ${client.guilds.cache.size}`)),
  changesOptions: () => void (client.options.shardCount = 4),
  changesPayload: () => client.on("debug", (text) => {
    if (text.includes("Identifying")) for (const shard of client.ws._ws.strategy.shards.values()) shard.strategy.options.shardCount = 4;
  }),
};

note("started");
// As `super.login()` in a subclass does.
Promise.resolve(habits[HABIT]()).then(() => Object.getPrototypeOf(client).login.call(client));
