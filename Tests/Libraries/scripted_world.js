// A scripted `exec` and a scripted Discord for one real discord.js client with four shards. Guild n is on shard n.

const { EventEmitter, once } = require("node:events");
const { mkdtempSync, rmSync } = require("node:fs");
const http = require("node:http");
const net = require("node:net");
const { createInterface } = require("node:readline");
const { text } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");
const { Client } = require("discord.js");
const { WebSocketServer } = require("ws");
const { attach } = require("../../clients/discord.js");

const [BOT, USER] = [{ id: "77", username: "bot" }, { id: "78", username: "user" }];
const guildOf = (shard) => `${(5 + shard) << 22}`;
const channelOf = (shard) => `${100 + shard}`;

const [lines, gateways] = [new EventEmitter().setMaxListeners(0), new Map()];
const [requests, refusals, voiceCommands] = [[], [], []];
let [client, exec, sequence] = [undefined, undefined, 0];
const newId = (age = 0) => `${(BigInt(Date.now() - age - 1_420_070_400_000) << 22n) + BigInt(++sequence)}`;
const tell = (...orders) => exec.write(orders.map((line) => `${JSON.stringify(line)}\n`).join(""));
const dispatch = (shard, t, d) => gateways.get(shard).send(JSON.stringify({ op: 0, s: ++sequence, t, d }));

async function until(condition) {
  while (!condition()) await sleep(5);
}

/** Resolves when both sides have read all earlier lines. */
async function order(...orders) {
  tell(...orders, { type: "clock" });
  await once(lines, "clock");
}

async function receive(shard, content, fields) {
  dispatch(shard, "MESSAGE_CREATE", { id: newId(), guild_id: guildOf(shard), channel_id: channelOf(shard), author: USER, content, ...fields });
  dispatch(shard, "CHANNEL_INFO", {}); // It passes any gate.
  await once(client.ws, "CHANNEL_INFO");
  await order();
}

function dispatchInteraction(shard, age, name = "ping", type = 2) {
  const id = newId(age);
  dispatch(shard, "INTERACTION_CREATE", { id, application_id: BOT.id, type, token: `t${id}`, user: USER, entitlements: [],
    authorizing_integration_owners: {}, data: { id: "1", type: 1, name } });
}

async function connect(shard) {
  await until(() => gateways.has(shard));
  dispatch(shard, "READY", { user: BOT, application: BOT, session_id: "s", resume_gateway_url: client.ws.gateway,
    guilds: [{ id: guildOf(shard), unavailable: true }] });
  dispatch(shard, "GUILD_CREATE", { id: guildOf(shard), channels: [{ id: channelOf(shard), type: 0 }] });
  await once(client, "shardReady");
}

async function startDiscord() {
  const server = http.createServer(async (request, response) => {
    requests.push(await text(request));
    const [status, code] = (await refusals.shift()) ?? [200];
    response.writeHead(status, { "Content-Type": "application/json" });
    response.end(JSON.stringify({ code, id: newId(), url: `ws://${request.headers.host}` }));
  });
  new WebSocketServer({ server }).on("connection", (socket) => {
    socket.send(JSON.stringify({ op: 10, d: { heartbeat_interval: 60_000 } }));
    socket.on("message", (bytes) => {
      const { op, d } = JSON.parse(bytes);
      if (op === 1) socket.send(JSON.stringify({ op: 11 }));
      if (op === 4) voiceCommands.push(d.guild_id);
      if (op === 2) gateways.set(d.shard[0], socket);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

function startExec() {
  const folder = mkdtempSync("/tmp/exec-");
  process.on("exit", () => rmSync(folder, { recursive: true }));
  net.createServer((socket) => createInterface({ input: socket }).on("line", (json) => {
    const line = JSON.parse(json);
    if (line.type === "hello") exec = socket;
    if (line.type === "calls") socket.write('{"type":"welcome"}\n');
    lines.emit(line.type, line);
  })).listen(`${folder}/s`);
  lines.on("hello", () => tell({ type: "welcome" }));
  lines.on("identify", ({ shard }) => tell({ type: "turn", shard, until: Date.now() + 60_000 }));
  Object.assign(process.env, { ROLLCALL_EXEC: "1", ROLLCALL_CHANNEL: `${folder}/s`, SHARDS: "[0,1,2,3]", SHARD_COUNT: "5" });
}

async function attachClient() {
  startExec();
  const api = await startDiscord();
  client = attach(new Client({ intents: ["Guilds", "GuildMessages"], rest: { api } }));
  return client;
}

/** @returns {object[]} fills with the program's lines of this type */
function record(type) {
  const list = [];
  lines.on(type, (line) => list.push(line));
  return list;
}

module.exports = {
  BOT, USER, attachClient, channelOf, connect, dispatch, dispatchInteraction, gateways, guildOf, lines, newId, order,
  receive, record, refusals, requests, tell, until, voiceCommands,
};
