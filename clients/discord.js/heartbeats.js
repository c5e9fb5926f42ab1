// Catches up with the gateway: the answer to a heartbeat follows all that Discord has sent on that connection.

const { performance } = require("node:perf_hooks");
const { setImmediate: nextTurn } = require("node:timers/promises");

const HEARTBEAT = 1;
/** A value of `Status` in discord.js 14. */
const READY = 0;
/** The deadline counts ticks, not time. A blocked event loop costs one tick, however long it lasts. */
const TICK_MS = 100;
const DEADLINE_TICKS = 30;
/** A loop that is nearly always blocked must still save within the 30 s that `exec` allows. */
const DEADLINE_MS_MAX = 10_000;

class Heartbeats {
  #ws;
  #gate;
  /** By shard: a callback for each unanswered extra heartbeat, and when the library sent its last answered one. */
  #shards;

  /**
   * @param {import("discord.js").WebSocketManager} ws
   * @param {number[]} shardIds
   * @param {import("./gate.js").Gate} gate
   */
  constructor(ws, shardIds, gate) {
    this.#gate = gate;
    this.#ws = ws;
    this.#shards = new Map(shardIds.map((id) => [id, { waiting: [], regularAt: -1 }]));
  }

  /**
   * @param {number[]} [shards] all by default
   * @returns {Promise<boolean>} whether Discord has answered on all of them before the deadline
   */
  async catchUp(shards = [...this.#shards.keys()]) {
    const askedAt = performance.now();
    const answered = await Promise.all(shards.map((shard) => this.#exchange(shard)));
    // In the library, an answer overtakes the events that were read together with it.
    await nextTurn();
    for (const [index, shard] of shards.entries()) if (answered[index]) this.#gate.onCaughtUp(shard, askedAt);
    return answered.every(Boolean);
  }

  /**
   * @param {{ shardId: number, heartbeatAt: number }} answer
   * @returns {boolean} whether it is for an extra heartbeat, from which the library would compute a wrong latency
   */
  onAnswer({ shardId, heartbeatAt }) {
    const shard = this.#shards.get(shardId);
    const isExtra = shard.waiting.length > 0 && (heartbeatAt === shard.regularAt || heartbeatAt < 0);
    shard.regularAt = heartbeatAt;
    if (isExtra) shard.waiting.shift()(true);
    return isExtra;
  }

  /** @param {{ shardId: number }} connection a new one, which owes no answers */
  onHello({ shardId }) {
    this.#shards.get(shardId).waiting.length = 0;
  }

  #exchange(id) {
    const { waiting } = this.#shards.get(id);
    const end = performance.now() + DEADLINE_MS_MAX;
    let [ticks, timer] = [0];
    return new Promise((resolve) => {
      const tick = async () => {
        const shard = this.#ws.shards.get(id);
        if (ticks++ === DEADLINE_TICKS || performance.now() > end) return resolve(false);
        if (shard?.status !== READY || waiting.includes(resolve)) return;
        waiting.push(resolve);
        try {
          await this.#ws._ws.send(id, { op: HEARTBEAT, d: shard.sessionInfo?.sequence ?? null });
        } catch {
          // The connection has just ended. The next one gets the heartbeat.
        }
      };
      timer = setInterval(tick, TICK_MS).unref();
      tick();
    }).finally(() => clearInterval(timer));
  }
}

module.exports = { Heartbeats };
