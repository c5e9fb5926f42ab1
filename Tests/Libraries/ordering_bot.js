// A discord.js bot with the adapter in the folder ADAPTER. It notes each order that it sends or runs in the file MOVING.

const { appendFileSync } = require("node:fs");
const { Client } = require("discord.js");

const { ADAPTER, FAKE_DISCORD, MOVING } = process.env;
const { attach, peers } = require(ADAPTER);
const { Line } = require(`${ADAPTER}/line.js`);

const client = attach(new Client({ intents: ["Guilds"], rest: { api: `${FAKE_DISCORD}/api` } }), { eval: true });
client.note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);

const { ask } = Line.prototype;
Line.prototype.ask = function (fields, args) {
  if (fields.name === "rollcall:shard") client.note(`sent ${Buffer.from(JSON.stringify(args)).toString("hex")}`);
  return ask.call(this, fields, args);
};

peers(client).handle("who", () => ({ pid: process.pid, leads: peers(client).isLeader }));
peers(client).handle("order", async (tag) => {
  const counts = await client.shard.broadcastEval((bot, tag) => {
    bot.note(`ran ${tag}:${bot.guilds.cache.size}`);
    return bot.guilds.cache.size;
  }, { context: tag });
  return counts.reduce((sum, count) => sum + count);
});
client.login();
