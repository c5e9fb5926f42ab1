// The recipe of docs/bots/voice.md with Shoukaku. A message starts a player, and STORE is the folder for the saved ones.
// The file STORE/fault makes a new process `fail` its commands, or `crash` at the first.

const { existsSync, readFileSync, rmSync, writeFileSync } = require("node:fs");
const { Client } = require("discord.js");
const { Connectors, Shoukaku } = require("shoukaku");
const { attach, peers } = require("../../clients/discord.js");

const { FAKE_DISCORD, STORE } = process.env;
const fault = readFileSync(`${STORE}/fault`, "utf8");
const client = attach(new Client({ intents: ["Guilds", "GuildMessages", "GuildVoiceStates"], rest: { api: `${FAKE_DISCORD}/api` } }));
const shoukaku = new Shoukaku(new Connectors.DiscordJS(client), [{ name: "fake", url: new URL(FAKE_DISCORD).host, auth: "fake" }]);
shoukaku.on("error", console.error);

async function play({ id: guildId, shardId }, { channelId, track, position }) {
  const player = await shoukaku.joinVoiceChannel({ guildId, shardId, channelId });
  // Many bots take this for a kick. Others keep the player.
  if (shardId === 0) player.on("closed", () => shoukaku.leaveVoiceChannel(guildId));
  await player.playTrack({ track: { encoded: track }, position });
}

client.on("messageCreate", ({ guild }) => {
  const channelId = guild.channels.cache.find((channel) => channel.isVoiceBased()).id;
  return play(guild, { channelId, track: `song-${guild.id}`, position: 60_000 });
});

client.on("interactionCreate", async (interaction) => {
  if (fault === "crash") process.exit(1);
  if (!fault) await interaction.deferReply().catch(console.error);
});

peers(client).beforeSwitch(() => {
  for (const { guildId, track, position } of shoukaku.players.values()) {
    writeFileSync(`${STORE}/${guildId}`, JSON.stringify({ channelId: shoukaku.connections.get(guildId).channelId, track, position }));
  }
});

peers(client).afterSwitch(() => Promise.all(client.guilds.cache.map(async (guild) => {
  shoukaku.connections.delete(guild.id);
  await shoukaku.leaveVoiceChannel(guild.id);
  const file = `${STORE}/${guild.id}`;
  if (!existsSync(file)) return;
  const saved = JSON.parse(readFileSync(file));
  rmSync(file);
  await play(guild, saved);
})));

process.on("SIGTERM", async () => {
  for (const { id, shard } of client.guilds.cache.values()) shard.send({ op: 4, d: { guild_id: id, channel_id: null } });
  await new Promise((resolve) => setTimeout(resolve, 100));
  await client.destroy();
  process.exit(0);
});

client.login();
