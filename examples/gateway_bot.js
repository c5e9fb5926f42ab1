// A gateway client with @discordjs/ws that asks its sidecar for a shard. A restart costs no identify, and loses no event.
//
//     npm install @discordjs/ws@2
//     DISCORD_TOKEN=... SECRET_KEY=... node gateway_bot.js
//
// It follows the rules of docs/reference/writing-a-client.md. Let systemd (Restart=always, RestartSec=5) or Kubernetes start it again when it ends.

const { uptime } = require("node:os"); // Unlike `performance.now()`, it also counts while the machine is suspended.
const { setTimeout: sleep } = require("node:timers/promises");
const { REST } = require("@discordjs/rest");
const { WebSocketManager, WebSocketShardEvents } = require("@discordjs/ws");

const { DISCORD_TOKEN, SECRET_KEY, ROLLCALL_URL = "http://127.0.0.1:9190" } = process.env;

/** Your bot. It returns when it has handled the event. */
async function handle(event) {
  if (event.t === "MESSAGE_CREATE") console.log("message", event.d.id);
}

let isTerminated = false; // SIGTERM or Ctrl-C came.
let isStopping = false;
let lease; // The right to run a shard until `lease.endsAt`
let session = null; // Discord's session, with the number of the last event
let connection = { gateway_state: "starting" }; // What beats say about the connection to Discord
let wake = () => {}; // Ends the pause between two beats.
const handling = new Set();

/** Sends a request to the sidecar. Without an answer in time, `status` is 0. */
async function ask(method, path, seconds, { headers = {}, body } = {}) {
  try {
    const answer = await fetch(ROLLCALL_URL + path, {
      method,
      headers: { Authorization: SECRET_KEY, ...headers },
      body: body && JSON.stringify(body),
      signal: AbortSignal.timeout(seconds * 1000),
    });
    const runSeconds = Number(answer.headers.get("Rollcall-Run-Seconds"));
    return { status: answer.status, text: await answer.text(), runSeconds };
  } catch (error) {
    return { status: 0, text: error.message };
  }
}

/** Waits for a shard. */
async function connect() {
  const headers = { "Rollcall-Handover": "1", "Rollcall-Identify": "ask" };
  while (!isTerminated) {
    const sentAt = uptime();
    const { status, text, runSeconds } = await ask("GET", "/connect", 10, { headers });
    if (status === 200) return { ...JSON.parse(text), runSeconds, endsAt: sentAt + runSeconds };
    if (status !== 401) console.error(`No shard from ${ROLLCALL_URL}: ${status} ${text}`); // After 401, this is a spare.
    await sleep(2000);
  }
  process.exit(0);
}

/** Waits for the turn to identify. */
async function waitForIdentify(_, signal) {
  for (;;) {
    const { status } = await ask("POST", `/identify?session_id=${lease.session_id}`, 50);
    signal.throwIfAborted();
    if (status === 200) return;
    await sleep(1000);
  }
}

/** Sends the state of the connection with a beat, at once. A planned stop is not reported. */
function report(state, code) {
  if (isStopping) return;
  connection = { gateway_state: state, close_code: code };
  wake();
}

function beat() {
  return ask("POST", "/beat", 4, { body: { session_id: lease.session_id, ...connection } });
}

/** Beats for the shard until it is lost. */
async function keep() {
  while (!isStopping) {
    const changed = new Promise((resolve) => (wake = resolve));
    const sentAt = uptime();
    const { status, runSeconds } = await beat();
    if (status === 401 || status === 404) return;
    if (status === 204) lease.endsAt = sentAt + runSeconds;
    const pause = status === 204 && connection.gateway_state === "connected" ? Math.min(5, runSeconds / 3) : 1;
    await Promise.race([sleep(pause * 1000), changed]);
  }
}

function createGateway() {
  const gateway = new WebSocketManager({
    token: DISCORD_TOKEN,
    intents: 513, // Guilds and their messages
    rest: new REST().setToken(DISCORD_TOKEN),
    shardIds: [lease.shard_id],
    shardCount: lease.max_shards,
    retrieveSessionInfo: () => session,
    updateSessionInfo: (_, next) => {
      if (!isStopping) session = next; // `destroy` sets it to null.
    },
    buildIdentifyThrottler: () => ({ waitForIdentify }),
  });
  gateway.on(WebSocketShardEvents.Ready, () => report("connected"));
  gateway.on(WebSocketShardEvents.Resumed, () => report("connected"));
  gateway.on(WebSocketShardEvents.Closed, (code) => report("disconnected", code));
  gateway.on(WebSocketShardEvents.Dispatch, (event) => {
    if (isStopping || uptime() >= lease.endsAt) return;
    const work = handle(event).catch(console.error);
    handling.add(work);
    work.then(() => handling.delete(work));
  });
  return gateway;
}

/** Closes the connection to Discord, and then gives the shard back. The next bot resumes the session. */
async function stop(gateway, code) {
  if (isStopping) return;
  isStopping = true;
  await Promise.race([gateway.destroy({ code: 4000 }), sleep(3000)]);
  await Promise.race([Promise.allSettled(handling), sleep(5000)]);
  if (connection.close_code) await beat();
  const query = `?session_id=${lease.session_id}`;
  if (session) await ask("POST", `/handover${query}`, 5, { body: session });
  else await ask("GET", `/disconnect${query}`, 5);
  process.exit(code);
}

async function main() {
  for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => (isTerminated = true));
  lease = await connect();
  session = lease.handover ?? null;
  console.log(`Got shard ${lease.shard_id} of ${lease.max_shards}`);

  const gateway = createGateway();
  const fail = (error) => {
    console.error(error);
    if (error.status === 401) report("disconnected", 4004);
    stop(gateway, 1);
  };
  gateway.on(WebSocketShardEvents.Error, fail); // One that the library cannot recover from, such as a wrong token
  process.on("uncaughtException", fail);
  setInterval(() => {
    if (isTerminated) stop(gateway, 0);
    else if (uptime() >= lease.endsAt) stop(gateway, 1);
  }, 100);
  keep().then(() => stop(gateway, 1));
  await sleep(Math.max(lease.sleep_duration - 5, 0) * 1000);
  if (!isStopping) gateway.connect().catch(fail);
}

main();
