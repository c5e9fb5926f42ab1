// A bot with shutdown code that takes a moment, like closing_bot.py.

const { Client } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const client = attach(new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${process.env.FAKE_DISCORD}/api` } }));

process.on("SIGTERM", async () => {
  await client.destroy();
  setTimeout(() => {
    console.log("Step: closed");
    process.exit(0);
  }, 300);
});

client.login();
