// large_bot.py for discord.js.

const { openSync, writeSync } = require("node:fs");
const { Client, Options } = require("discord.js");
const { attach } = require("../clients/discord.js");

const notes = openSync(process.env.NOTES, "a");
const client = new Client({
  intents: ["Guilds", "GuildMessages"],
  makeCache: Options.cacheWithLimits({ MessageManager: 0 }),
  rest: { api: `${process.env.FAKE_DISCORD}/api` },
});
attach(client);

client.on("messageCreate", (message) => {
  const at = Number(process.hrtime.bigint()) / 1e9; // The clock of Python's `time.monotonic`.
  writeSync(notes, `${JSON.stringify({ event: "handled", id: Number(message.content), at })}\n`);
});

client.login(process.env.LOGIN);
