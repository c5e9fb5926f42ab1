// The shards that `exec` has given this process, and the check that the library identifies with no others.

const IDENTIFY = 2;

/**
 * @typedef {object} Assignment
 * @property {number[]} shardIds ascending
 * @property {number} shardCount
 * @property {number} clusterSize the number of shards in a full cluster
 */

/** @type {(text: string | undefined) => any} */
function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * A bot's .env file may overwrite SHARDS and SHARD_COUNT, so they only fill in what an older `exec` leaves out.
 * @param {NodeJS.ProcessEnv} env
 * @returns {Assignment}
 */
function readAssignment({ ROLLCALL_EXEC, SHARDS, SHARD_COUNT }) {
  if (!ROLLCALL_EXEC) return { shardIds: [0], shardCount: 1, clusterSize: 1 };
  const { sessions, shardCount = Number(SHARD_COUNT), clusterSize } = parsed(ROLLCALL_EXEC) ?? {};
  const shardIds = sessions ? Object.keys(sessions).map(Number) : parsed(SHARDS);
  const isShard = (id) => Number.isInteger(id) && id >= 0 && id < shardCount;
  if (!Array.isArray(shardIds) || shardIds.length === 0 || !shardIds.every(isShard)) {
    throw new Error("SHARDS and SHARD_COUNT are not as `member-agent exec` sets them. Does a .env file set them?");
  }
  return { shardIds, shardCount, clusterSize: clusterSize ?? shardIds.length };
}

/** @type {(assignment: Assignment) => string} */
const describe = ({ shardIds, shardCount }) => `member-agent exec gave this process shard ${shardIds.join(", ")} of ${shardCount}`;

/**
 * The bot's own code may still read these variables.
 * @param {NodeJS.ProcessEnv} env
 * @param {Assignment} assignment
 */
function warnOfOverrides(env, assignment) {
  const expected = { SHARDS: assignment.shardIds, SHARD_COUNT: assignment.shardCount, SHARD_ID: assignment.shardIds };
  const wrong = Object.keys(expected).filter((name) => env[name] !== undefined && `${parsed(env[name])}` !== `${expected[name]}`);
  if (wrong.length === 0) return;
  const settings = wrong.map((name) => `${name}=${env[name]}`).join(" and ");
  console.error(`rollcall-discord.js: Ignoring ${settings}, because ${describe(assignment)}. Check the bot's .env file.`);
}

/** @type {WeakSet<object>} */
const guarded = new WeakSet();

/**
 * Ends the process before the library identifies as another shard. Call it once the shards exist.
 * @param {import("discord.js").Client} client
 * @param {Assignment} assignment
 */
function guardIdentifies({ ws }, assignment) {
  const check = ([id, count] = [0, 1]) => {
    if (assignment.shardIds.includes(id) && count === assignment.shardCount) return;
    console.error(`rollcall-discord.js: The client would identify as shard ${id} of ${count}, but ${describe(assignment)}. ` +
      "Remove the code that sets its shards after attach().");
    process.exit(1);
  };
  // The payloads of worker threads are out of reach, but are built from these values.
  for (const id of ws.shards.keys()) check([id, ws._ws.options.shardCount]);
  for (const shard of ws._ws.strategy?.shards?.values() ?? []) {
    if (guarded.has(shard) || !shard.send) continue;
    guarded.add(shard);
    const send = shard.send.bind(shard);
    shard.send = (payload) => {
      if (payload.op === IDENTIFY) check(payload.d.shard);
      return send(payload);
    };
  }
}

module.exports = { guardIdentifies, readAssignment, warnOfOverrides };
