// Answers the library's own `GET /gateway/bot`. Discord is reported to allow the whole bot two of those in 5 s.

const IDENTIFIES_A_DAY = 1000;
const DAY_MS = 86_400_000;

/**
 * @param {string} name
 * @param {number} fallback
 * @returns {number}
 */
function poolLimit(name, fallback) {
  try {
    const value = JSON.parse(process.env.ROLLCALL_SESSION_START_LIMIT)[name];
    return Number.isInteger(value) ? value : fallback;
  } catch {
    return fallback;
  }
}

/**
 * Rollcall decides when a shard identifies. So the pool's limits are raised until the library neither refuses nor waits.
 * @param {import("./program.js").Program} program
 * @param {string} url
 * @returns {import("discord.js").APIGatewayBotInfo}
 */
function gatewayInfo({ shardIds, shardCount }, url) {
  const remaining = Math.max(poolLimit("remaining", IDENTIFIES_A_DAY), shardCount);
  const limit = {
    total: Math.max(remaining, IDENTIFIES_A_DAY),
    remaining,
    reset_after: DAY_MS,
    max_concurrency: Math.max(poolLimit("max_concurrency", 1), shardIds.length),
  };
  return { url, shards: shardCount, session_start_limit: limit };
}

/**
 * Call it before the login. The bot's own requests still reach Discord.
 * @param {import("discord.js").Client} client
 * @param {import("./program.js").Program} program
 */
function answerLibrary({ rest, ws }, program) {
  const answer = async () => {
    await rest.get("/users/@me"); // The library expects a wrong token to fail here, before any identify.
    return gatewayInfo(program, (await rest.get("/gateway", { auth: false })).url);
  };
  const attachEvents = ws.attachEvents.bind(ws);
  // The library calls this between creating its manager and first using it.
  ws.attachEvents = () => {
    attachEvents();
    const ask = ws._ws.fetchGatewayInformation.bind(ws._ws);
    let info;
    ws._ws.fetchGatewayInformation = (force) => {
      if (force) return ask(force); // Only a bot forces a request.
      if (!info) info = answer();
      return info;
    };
  };
}

module.exports = { answerLibrary, gatewayInfo };
