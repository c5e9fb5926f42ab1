// Resumes at the gateway if a session's resume address is dead. discord.js would try it for ever, or give up the session.

const HANDSHAKE_MS = 5000;
/** Values of `WebSocketShardStatus` and `WebSocketShardDestroyRecovery` in @discordjs/ws. */
const CONNECTING = 1;
const RESUME = 1;

const watched = new WeakSet();

/**
 * Call it once the shards exist. Those in worker threads are out of reach.
 * @param {import("discord.js").Client} client
 */
function watchResumes({ ws }) {
  for (const [id, shard] of ws._ws?.strategy?.shards ?? []) {
    if (watched.has(shard) || !shard.internalConnect) continue;
    watched.add(shard);
    const [connect, destroy] = [shard.internalConnect.bind(shard), shard.destroy.bind(shard)];
    const gateway = shard.strategy.options.gatewayInformation.url;
    const session = () => ws.shards.get(id).sessionInfo;
    const isTryingAddress = () => shard.status === CONNECTING && session() && session().resumeURL !== gateway;
    let timer;
    shard.internalConnect = () => {
      timer = setTimeout(() => isTryingAddress() && shard.connection?.terminate?.(), HANDSHAKE_MS).unref();
      return connect();
    };
    shard.destroy = (options) => {
      clearTimeout(timer);
      if (options?.recover === undefined || !isTryingAddress()) return destroy(options);
      console.error(`Shard ${id} cannot connect to ${session().resumeURL}. Trying ${gateway}`);
      session().resumeURL = gateway;
      return destroy({ reason: options.reason, recover: RESUME });
    };
  }
}

module.exports = { watchResumes };
