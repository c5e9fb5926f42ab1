// Notices a gateway connection whose packets vanish. discord.js needs a minute or more for that.
//
// The probe is a WebSocket ping. An extra heartbeat would count against Discord's 120 payloads a minute, and the library would
// take its acknowledgement for that of its own heartbeat.

/** The probe counts ticks, not time. A blocked event loop or a paused process costs one tick, however long it lasts. */
const TICK_MS = 1000;
const PING_TICKS = 3;
/** Five seconds let TCP repeat a lost ping several times. */
const SILENT_TICKS = PING_TICKS + 5;

class Probe {
  #quietTicks = 0;
  #answersPings = false;

  /** @param {import("ws").WebSocket} socket an open one; the probe ends when it closes */
  constructor(socket) {
    for (const event of ["message", "ping", "pong"]) socket.on(event, () => (this.#quietTicks = 0));
    socket.once("pong", () => (this.#answersPings = true));
    const timer = setInterval(() => {
      if (++this.#quietTicks === PING_TICKS && socket.readyState === socket.OPEN) socket.ping();
    }, TICK_MS).unref();
    socket.once("close", () => clearInterval(timer));
    socket.ping();
  }

  get isSilent() {
    // Discord does not document pings, and a proxy may drop them. A missing pong means something only after a first one.
    return this.#answersPings && this.#quietTicks >= SILENT_TICKS;
  }
}

module.exports = { Probe };
