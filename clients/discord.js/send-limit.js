// Keeps a connection within Discord's 120 payloads a minute, even if pings count. discord.js counts only its commands.

const { performance } = require("node:perf_hooks");

/** A little over a minute, because frames are not equally long on their way. */
const WINDOW_MS = 61_000;
/** Leaves room for frames that never wait: one ping, two heartbeats of the library, and three of a deploy. */
const FRAMES_MAX = 114;
/** Heartbeat, identify and resume. */
const URGENT_OPCODES = [1, 2, 6];

class SendLimit {
  #socket;
  #send;
  #waiting;
  /** @type {number[]} */
  #sentAt = [];
  #pingedAt = -Infinity;

  /**
   * Takes over the socket's `send`.
   * @param {import("ws").WebSocket} socket
   * @param {string[]} waiting the shard's unsent commands, which outlast a connection as those in the library's queue do
   */
  constructor(socket, waiting) {
    this.#socket = socket;
    this.#send = socket.send.bind(socket);
    this.#waiting = waiting;
    socket.send = (payload) => {
      if (URGENT_OPCODES.includes(JSON.parse(payload).op)) return this.#write(payload);
      waiting.push(payload);
      this.flush();
    };
  }

  /** Sends the waiting commands that fit, in order. Call it regularly once the connection has a session. */
  flush() {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    while (this.#waiting.length > 0 && !this.#isFull()) this.#write(this.#waiting.shift());
  }

  /**
   * Pings get the room that commands leave, but at least one a minute. A connection with events needs no more.
   * @returns {boolean}
   */
  admitPing() {
    if ((this.#isFull() || this.#waiting.length > 0) && performance.now() - this.#pingedAt < WINDOW_MS) return false;
    this.#pingedAt = performance.now();
    this.#countFrame();
    return true;
  }

  /** @param {string} payload */
  #write(payload) {
    this.#countFrame();
    this.#send(payload);
  }

  #countFrame() {
    if (this.#sentAt.push(performance.now()) > FRAMES_MAX) this.#sentAt.shift();
  }

  /** @returns {boolean} */
  #isFull() {
    return this.#sentAt.length === FRAMES_MAX && performance.now() - this.#sentAt[0] < WINDOW_MS;
  }
}

module.exports = { SendLimit };
