// The parts of the attached client, which the package's two entry points share without exporting them.

/**
 * @typedef {object} Attachment
 * @property {import("./program.js").Program} program
 * @property {import("./peers.js").Peers} peers
 * @property {import("./startup.js").Startup} startup
 * @property {ReturnType<typeof import("./shard.js").install>} sharding
 */

/** @type {Map<import("discord.js").Client, Attachment>} It has at most one entry. */
const attachments = new Map();

module.exports = { attachments };
