// asking_bot.py for discord.js.

const { Client } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const client = attach(new Client({ intents: [], rest: { api: `${process.env.FAKE_DISCORD}/api` } }));
client.login();
client.rest.get("/gateway/bot").then(({ shards }) => console.log(`Recommended: ${shards}`));
