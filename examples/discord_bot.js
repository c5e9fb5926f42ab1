// A discord.js bot that runs the shards that Rollcall gives it.
//
//     npm install --install-links discord.js path/to/rollcall/clients/discord.js
//     DISCORD_TOKEN=... SECRET_KEY=... member-agent exec --shards 4 -- node discord_bot.js
//
// SECRET_KEY is the shard secret of the sidecars.

const { Client, Events, GatewayIntentBits } = require("discord.js");
const { attach } = require("rollcall-discord.js");

const client = new Client({ intents: [GatewayIntentBits.Guilds, GatewayIntentBits.GuildMessages] });
attach(client);

client.on(Events.Error, console.error); // Without this, an error in a handler would end the bot.

client.on(Events.ClientReady, () => console.log(`Ready, with ${client.guilds.cache.size} guilds`));

client.on(Events.MessageCreate, async (message) => {
  if (message.mentions.has(client.user)) await message.reply("Hello!");
});

client.login(process.env.DISCORD_TOKEN);
