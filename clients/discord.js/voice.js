// Lets a standby take over the bot's voice connections, and keeps the old process from ending them (docs/bots/voice.md).

const UPDATE_VOICE_STATE = 4;

class Voice {
  #client;
  #program;
  /** The last command in each guild. */
  #heldCommands = new Map();
  #wasCalledBack = false;

  /**
   * @param {import("discord.js").Client} client
   * @param {import("./program.js").Program} program
   */
  constructor(client, program) {
    this.#client = client;
    this.#program = program;
    // They go first, because the held events may cause newer ones.
    program.prependListener("reopen", () => this.#sendHeld(() => program.gate.hasLease));
    program.on("lease", () => this.#sendHeld((shard) => program.gate.isOpen(shard)));
    program.on("standby", () => {
      this.#wasCalledBack = true;
      this.#heldCommands.clear();
    });
  }

  /** Unlike a new standby, it still has players. They must leave the successor's connections alone until it restores. */
  get #isReturning() {
    return this.#wasCalledBack && this.#program.isStandby;
  }

  #sendHeld(isDue) {
    for (const [guild, { shard, send }] of this.#heldCommands) {
      if (isDue(shard) && !this.#program.gate.hasGivenWay(shard) && this.#heldCommands.delete(guild)) send().catch(console.error);
    }
  }

  /**
   * @param {number} shard
   * @param {{ op: number, d?: any }} command
   * @param {() => unknown} send
   * @returns {boolean} whether the command is held back or dropped
   */
  interceptCommand(shard, { op, d: data }, send) {
    if (op !== UPDATE_VOICE_STATE) return false;
    const { gate } = this.#program;
    const phase = gate.phaseOf(shard);
    const isHeld = phase === "closed" || (phase === "open" && (!gate.hasLease || gate.hasGivenWay(shard)));
    if (isHeld) this.#heldCommands.set(data?.guild_id, { shard, send: async () => send() });
    else this.#heldCommands.delete(data?.guild_id);
    return isHeld || phase === "finished" || this.#isReturning;
  }

  /**
   * The answers to a standby's join have the same keys as those to the old process's, and it needs them before its gate opens.
   * @param {number} shard
   * @param {{ t: string, d: any }} packet
   * @param {(isOwn: boolean) => void} deliver
   * @returns {boolean} whether the event is about the bot's own voice connection, and has been taken care of
   */
  interceptEvent(shard, { t: name, d: data }, deliver) {
    if (name !== "VOICE_SERVER_UPDATE" && !(name === "VOICE_STATE_UPDATE" && data.user_id === this.#client.user?.id)) return false;
    const { gate, isStandby } = this.#program;
    if (gate.hasGivenWay(shard) || this.#isReturning) return true;
    const phase = gate.phaseOf(shard);
    if (phase === "standby" || (phase === "open" && gate.hasLease)) deliver(!isStandby);
    // discord.js tells its voice adapters even of muted events, and they would fight the standby for the channel.
    else gate.receive(shard, undefined, (isOwn) => gate.isOpen(shard) && !gate.hasGivenWay(shard) && deliver(isOwn));
    return true;
  }
}

module.exports = { Voice };
