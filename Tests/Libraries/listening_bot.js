// listening_bot.py for discord.js.

const { appendFileSync } = require("node:fs");
const { Client, Events, Partials } = require("discord.js");
const { attach } = require("../../clients/discord.js");

const { FAKE_DISCORD, MOVING } = process.env;
const NUMBERS = {
  messageCreate: (message) => message.content,
  interactionCreate: (interaction) => interaction.token.replace("token-", ""),
  messageReactionAdd: (reaction) => reaction.message.id,
  guildMemberUpdate: (_, member) => member.nickname,
  channelUpdate: (_, channel) => channel.name,
  roleUpdate: (_, role) => role.name,
  voiceStateUpdate: (_, state) => state.sessionId,
  messageUpdate: (_, message) => message.content,
  messageDelete: (message) => BigInt(message.id) % (1n << 22n),
  guildUpdate: (_, guild) => guild.name,
};

const client = attach(new Client({
  intents: ["Guilds", "GuildMembers", "GuildMessages", "GuildMessageReactions", "GuildVoiceStates"],
  partials: [Partials.Message, Partials.Reaction, Partials.User],
  rest: { api: `${FAKE_DISCORD}/api` },
}));
const note = (text) => appendFileSync(MOVING, `${process.pid} ${text}\n`);

for (const [name, numberOf] of Object.entries(NUMBERS)) client.on(name, (...args) => note(`event ${numberOf(...args)}`));
client.ws.on("FUTURE_EVENT", ({ number }) => note(`event ${number}`));
client.once(Events.ClientReady, async () => {
  await client.guilds.fetchSoundboardSounds({ guildIds: [client.guilds.cache.firstKey()] });
  note("sounds");
});
client.on("error", console.error);
client.login().catch(console.error);
