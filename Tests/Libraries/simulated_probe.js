// simulated_probe.py for the discord.js adapter.

const { EventEmitter } = require("node:events");
const { performance } = require("node:perf_hooks");
const { PingBackoff } = require("../../clients/discord.js/ping-backoff.js");
const { Probe } = require("../../clients/discord.js/probe.js");
const { SendLimit } = require("../../clients/discord.js/send-limit.js");

const story = JSON.parse(process.argv[2]);
const log = { ping: [], heartbeat: [], command: [], close: [], silent: [] };
const [backoff, waiting] = [new PingBackoff(), []];
let [now, tick, socket, probe] = [0];
performance.now = () => now * 1000;
globalThis.setInterval = (callback) => ({ unref: () => (tick = callback) });

class Socket extends EventEmitter {
  OPEN = 1;
  readyState = 1;

  arrive(event) {
    if (now < story.silent_from) this.emit(event);
  }

  ping() {
    log.ping.push(now);
    if (!story.closing.some(([begin, end]) => begin <= now && now < end)) return this.arrive("pong");
    log.close.push(now);
    this.readyState = 3;
    this.emit("close");
  }

  send(payload) {
    log[JSON.parse(payload).op === 1 ? "heartbeat" : "command"].push(now);
    this.arrive("message");
  }
}

for (; now < story.seconds; now++) {
  if (socket?.readyState === 1) {
    tick();
  } else {
    socket = new Socket();
    probe = new Probe(socket, new SendLimit(socket, waiting), backoff);
    probe.start();
  }
  for (let left = story.bursts[now]; left > 0; left--) socket.send('{"op":8}');
  if (story.heartbeats.includes(now)) socket.send('{"op":1}');
  if (story.has_events) socket.arrive("message");
  if (probe.isSilent) log.silent.push(now);
}
console.log(JSON.stringify(log));
