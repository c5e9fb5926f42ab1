// Runs a discord.js bot under `member-agent exec`: call `attach(client)` before `client.login()`.

const { Program } = require("./program.js");

const AUTHENTICATION_FAILED = 4004;
/** discord.js itself closes with these codes when it reconnects. They name no cause. */
const OWN_CLOSE_CODES = [1000, 4200];

let isAttached = false;

/**
 * Makes the client run the shards that `exec` gave this process, identify in its turn, and report its connection.
 * The client's own shard settings and identify throttler are replaced.
 * @template {import("discord.js").Client} Bot
 * @param {Bot} client
 * @returns {Bot}
 */
function attach(client) {
  // Older versions have no `_ws`, and would ignore the throttler.
  if (client?.ws?._ws === undefined) throw new TypeError("attach() takes an instance of Client of discord.js 14.27 or a later 14.");
  if (isAttached) throw new Error("Call attach() once in a process. A second bot would run the same shards.");
  if (client.ws._ws) throw new Error("Call attach() before client.login().");
  if (client.shard) throw new Error("`member-agent exec` replaces ShardingManager. Let it start the bot's own file.");
  const program = new Program();
  isAttached = true;

  const onClosed = async (shard, code) => {
    if (client.ws.destroyed) return;
    await program.notify(`X_DISCONNECTED=${OWN_CLOSE_CODES.includes(code) ? 0 : code}`, `X_SHARD=${shard}`);
  };
  client.options.shards = [...program.shardIds];
  client.options.shardCount = program.shardCount;
  const watched = new WeakSet();
  client.options.ws.buildIdentifyThrottler = () => {
    // The shards exist only now, and only their own event has the code of a close that discord.js recovers from.
    for (const shard of client.ws.shards.values()) {
      if (!watched.has(shard)) watched.add(shard.on("close", ({ code }) => onClosed(shard.id, code)));
    }
    return program;
  };

  for (const event of ["READY", "RESUMED"]) client.ws.on(event, (_, shard) => program.notify("READY=1", `X_SHARD=${shard}`));
  client.on("shardReconnecting", (shard) => {
    if (!watched.has(client.ws.shards.get(shard))) onClosed(shard, 0);
  });
  client.on("shardDisconnect", async ({ code }, shard) => {
    // discord.js has given up the shard. It would run without it, or exit with 0, which ends `exec`.
    console.error(`Discord closed shard ${shard} with ${code}`);
    await onClosed(shard, code);
    process.exit(1);
  });

  const login = client.login.bind(client);
  client.login = async (token) => {
    program.feedWatchdog();
    try {
      return await login(token);
    } catch (error) {
      process.exitCode = 1; // Many bots only log this error.
      await program.notify(`X_DISCONNECTED=${error?.code === "TokenInvalid" ? AUTHENTICATION_FAILED : 0}`);
      throw error;
    }
  };
  return client;
}

module.exports = { attach };
