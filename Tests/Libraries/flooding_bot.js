// flooding_bot.py for discord.js.

const { Client } = require("discord.js");
const { attach, peers } = require("../../clients/discord.js");

const client = attach(new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${process.env.FAKE_DISCORD}/api` } }));
const others = peers(client);
let [runs, open] = [0];
const opened = new Promise((resolve) => (open = resolve));

others.handle("who", () => ({ leads: others.isLeader, runs }));
others.handle("rollcall:open", () => open());
others.handle("look_up", async () => {
  if (++runs === 512) console.log("Held 512");
  await opened;
  await others.call("who", null, { shard: 0, timeout: 100_000 });
});
client.on("messageCreate", async () => {
  const outcomes = await Promise.allSettled(Array.from({ length: 300 }, () => others.call("look_up", null, { timeout: 100_000 })));
  console.log(`Failed ${outcomes.filter(({ reason }) => reason).length}`);
});
client.login();
