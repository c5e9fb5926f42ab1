// compared_bot.py for discord.js, which reads SHARDS and SHARD_COUNT by itself.

const { readFileSync } = require("node:fs");
const { Client } = require("discord.js");
const { attach } = require(`${process.env.CLIENTS}/discord.js`);

const client = new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${process.env.FAKE_DISCORD}/api` } });
if (process.env.ROLLCALL_EXEC) attach(client);

client.on("messageCreate", (message) => message.author.bot || message.channel.send(message.content).catch(console.error));
// It catches nothing, because a lost race must not crash such a bot.
client.on("interactionCreate", (interaction) => interaction.deferReply());

console.log(`Process ${process.pid} has started`);
setTimeout(() => client.login(process.env.LOGIN), 1000 * Number(readFileSync(process.env.START_SECONDS, "utf8")));
