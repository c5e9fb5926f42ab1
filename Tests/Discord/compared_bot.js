// compared_bot.py for discord.js, which reads SHARDS and SHARD_COUNT by itself.

const { Client } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const client = new Client({ intents: ["Guilds", "GuildMessages"], rest: { api: `${process.env.FAKE_DISCORD}/api` } });
if (process.env.ROLLCALL_EXEC) attach(client);

client.on("messageCreate", (message) => message.author.bot || message.channel.send(message.content).catch(console.error));

console.log(`Process ${process.pid} has started`);
client.login(process.env.LOGIN);
