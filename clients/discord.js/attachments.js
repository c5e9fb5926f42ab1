// The parts of the attached client, which the package's two entry points share without exporting them.

/**
 * @typedef {object} Parts
 * @property {import("./program.js").Program} program
 * @property {import("./line.js").Line} line
 * @property {import("./peers.js").Peers} peers
 * @property {import("./startup.js").Startup} startup
 * @property {ReturnType<typeof import("./shard.js").sharding>} [sharding] once the client is attached
 */

/** @type {Map<import("discord.js").Client, Parts>} Under `exec`, it has at most one entry. */
const attachments = new Map();

module.exports = { attachments };
