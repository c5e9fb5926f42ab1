// A discord.js bot that runs the shards that Rollcall gives it.
//
//     npm install discord.js
//     DISCORD_TOKEN=... SECRET_KEY=... member-agent exec --shards 4 -- node discord_bot.js
//
// SECRET_KEY is the shard secret of the sidecars.

const { execFile } = require("node:child_process");
const { promisify } = require("node:util");
const { Client, Events, GatewayIntentBits, SimpleIdentifyThrottler } = require("discord.js");

let notified = Promise.resolve();

/** Tells `exec` the state of the bot, in order (docs/exec.md). Node.js cannot send Unix datagrams itself. */
function notify(...lines) {
  if (!process.env.NOTIFY_SOCKET) return;
  notified = notified.then(() => promisify(execFile)("member-agent", ["notify", ...lines])).catch(console.error);
}

/** Waits for a shard's turn to identify. `exec` has waited for the first one. */
class Turns extends SimpleIdentifyThrottler {
  identified = new Set();

  async waitForIdentify(shard, signal) {
    if (!this.identified.has(shard)) {
      this.identified.add(shard);
      return super.waitForIdentify(shard, signal);
    }
    try {
      await promisify(execFile)("member-agent", ["identify", `${shard}`], { signal });
    } catch (error) {
      if (signal.aborted) throw error;
      console.error(error.message);
      process.exit(1); // After an error here, discord.js would identify.
    }
  }
}

const client = new Client({
  intents: [GatewayIntentBits.Guilds, GatewayIntentBits.GuildMessages],
  ws: {
    buildIdentifyThrottler: async (gateway) => {
      const discord = await gateway.fetchGatewayInformation();
      return new Turns(discord.session_start_limit.max_concurrency);
    },
  },
});

client.on(Events.Error, console.error); // Without this, an error in a handler would end the bot.

client.ws.on("READY", (_, shard) => notify("READY=1", `X_SHARD=${shard}`));
client.on(Events.ShardResume, (shard) => notify("READY=1", `X_SHARD=${shard}`));
client.on(Events.ShardReconnecting, (shard) => notify("X_DISCONNECTED=0", `X_SHARD=${shard}`));
client.on(Events.ShardDisconnect, ({ code }, shard) => {
  notify(`X_DISCONNECTED=${code}`, `X_SHARD=${shard}`);
  fail(`Discord closed shard ${shard} with ${code}`); // discord.js does not reconnect after this event.
});
setInterval(() => notify("WATCHDOG=1"), 4000).unref();

/** Exits once `exec` knows the cause. It starts the bot again later. */
async function fail(error) {
  console.error(error);
  if (error.code === "TokenInvalid") notify("X_DISCONNECTED=4004");
  await notified;
  process.exit(1);
}

client.on(Events.ClientReady, () => console.log(`Ready, with ${client.guilds.cache.size} guilds`));

client.on(Events.MessageCreate, async (message) => {
  if (message.mentions.has(client.user)) await message.reply("Hello!");
});

client.login(process.env.DISCORD_TOKEN).catch(fail);
