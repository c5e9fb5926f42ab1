// Notices a gateway connection whose packets vanish. discord.js needs a minute or more for that.
//
// The probe is a WebSocket ping. Discord does not document pings, so the probe assumes that they may count as payloads
// (send-limit.js), or end the connection (ping-backoff.js).

/** The probe counts ticks, not time. A blocked event loop or a paused process costs one tick, however long it lasts. */
const TICK_MS = 1000;
const PING_TICKS = 3;
/** Five seconds let TCP repeat a lost ping several times. */
const PONG_TICKS = 5;

class Probe {
  #socket;
  #limit;
  #backoff;
  #timer;
  #quietTicks = 0;
  /** Finite from a ping until anything arrives. */
  #silentAtTick = Infinity;
  #answersPings = false;
  #awaitsPong = false;

  /**
   * @param {import("ws").WebSocket} socket the probe ends when it closes
   * @param {import("./send-limit.js").SendLimit} limit
   * @param {import("./ping-backoff.js").PingBackoff} backoff
   */
  constructor(socket, limit, backoff) {
    this.#socket = socket;
    this.#limit = limit;
    this.#backoff = backoff;
    for (const event of ["message", "ping", "pong"]) socket.on(event, () => ([this.#quietTicks, this.#silentAtTick] = [0, Infinity]));
    socket.on("pong", () => {
      [this.#answersPings, this.#awaitsPong] = [true, false];
      backoff.onPong();
    });
    socket.once("close", () => {
      clearInterval(this.#timer);
      if (this.#awaitsPong && !this.isSilent) backoff.onCloseAfterPing();
    });
  }

  /** Call it when the connection has a session. */
  start() {
    if (this.#timer || this.#socket.readyState !== this.#socket.OPEN) return;
    this.#timer = setInterval(() => {
      this.#quietTicks++;
      this.#limit.flush();
      this.#pingIfDue();
    }, TICK_MS).unref();
    this.#pingIfDue();
  }

  get isSilent() {
    // Discord does not document pings, and a proxy may drop them. A missing pong means something only after a first one.
    return this.#answersPings && this.#quietTicks >= this.#silentAtTick;
  }

  #pingIfDue() {
    const isFirst = !(this.#answersPings || this.#awaitsPong);
    const isDue = isFirst || (this.#quietTicks >= PING_TICKS && this.#silentAtTick === Infinity);
    if (isDue && this.#socket.readyState === this.#socket.OPEN && this.#backoff.allowsPings && this.#limit.admitPing()) {
      [this.#awaitsPong, this.#silentAtTick] = [true, this.#quietTicks + PONG_TICKS];
      this.#socket.ping();
    }
  }
}

module.exports = { Probe };
