// Runs a discord.js bot under `member-agent exec`: call `attach(client)` before `client.login()`.

const { Answers } = require("./answers.js");
const { guardIdentifies } = require("./assignment.js");
const { attachments } = require("./attachments.js");
const { Clicks } = require("./clicks.js");
const { Events } = require("./events.js");
const { answerLibrary } = require("./gateway-info.js");
const { Handover } = require("./handover.js");
const { CallError, Line } = require("./line.js");
const { forgetInheritedShards, watchClients } = require("./other-clients.js");
const { Outcomes } = require("./outcomes.js");
const { Peers } = require("./peers.js");
const { Program } = require("./program.js");
const { Reporter } = require("./reporter.js");
const { RestShare } = require("./rest.js");
const { watchResumes } = require("./resuming.js");
const { sharding } = require("./shard.js");
const { Signs } = require("./signs.js");
const { standaloneParts } = require("./standalone.js");
const { Startup } = require("./startup.js");

const AUTHENTICATION_FAILED = 4004;
/** The bot's own handler of a failed login has this long before the process ends. */
const LAST_WORDS_MS = 1000;
const KEY_LENGTH_MIN = 16;

if (process.env.ROLLCALL_EXEC) watchClients();

/**
 * Makes the client run the shards that `exec` gave this process, identify in its turn, and report its state and figures.
 * The client's own shard settings and identify throttler are replaced. Outside `exec`, the client runs as it is.
 * @template {import("discord.js").Client} Bot
 * @param {Bot} client
 * @param {import("./api").AttachOptions} [options]
 * @returns {Bot}
 */
function attach(client, options = {}) {
  // Other versions would ignore the throttler.
  if (client?.ws?._ws === undefined || !`${Object.getPrototypeOf(client.ws).constructor}`.includes("buildIdentifyThrottler")) {
    throw new TypeError("attach() takes an instance of Client of discord.js 14.12 or a later 14.");
  }
  if (typeof options !== "object" || !options) throw new TypeError("The options of attach() are an object, such as { eval: true }.");
  const unknown = Object.keys(options).find((name) => !["eval", "key", "shard"].includes(name));
  if (unknown) throw new TypeError(`attach() has no option "${unknown}", only "eval", "key" and "shard".`);
  if (![undefined, true, false].includes(options.shard)) throw new TypeError('The option "shard" is true or false. It chooses no shard.');
  if ("key" in options && !(typeof options.key === "string" && options.key.length >= KEY_LENGTH_MIN)) {
    throw new TypeError(`The key must be a text of at least ${KEY_LENGTH_MIN} characters.`);
  }
  const isManaged = Boolean(process.env.ROLLCALL_EXEC);
  if (isManaged ? attachments.size > 0 : attachments.get(client)?.sharding) {
    throw new Error("Call attach() once in a process, and before `new ClusterClient()`. A second bot would run the same shards.");
  }
  if (client.ws._ws) throw new Error("Call attach() before client.login().");
  if (isManaged) attachments.set(client, manage(client));
  else console.error("rollcall-discord.js: This bot was not started by member-agent, so it runs as a single process.");
  const parts = partsOf(client);
  parts.sharding = sharding(client, parts.program, parts.peers, parts.line, parts.startup, options);
  if (isManaged || options.eval === true || options.shard) {
    if (options.shard !== false) client.shard ??= parts.sharding.shard;
    client.cluster ??= parts.sharding.cluster;
  }
  return client;
}

/** @type {(client: import("discord.js").Client) => import("./attachments.js").Parts} */
function manage(client) {
  if (client.shard) throw new Error("`member-agent exec` replaces ShardingManager. Let it start the bot's own file.");
  const program = new Program();
  let [reporter, wasReady] = [undefined, false];
  const isReady = () => (wasReady ||= client.isReady());
  const line = new Line(program, isReady);
  const handover = new Handover(client, program, line);
  const startup = new Startup(program, line, handover.work, isReady);

  client.options.shards = [...program.shardIds];
  client.options.shardCount = program.shardCount;
  client.options.ws.buildIdentifyThrottler = () => {
    guardIdentifies(client, program);
    reporter.watchShards();
    watchResumes(client);
    return program;
  };

  program.announce();
  wrapLogin(client, async (token, login) => {
    program.open();
    program.onToken(token ?? client.token);
    if (!reporter) {
      new RestShare(client, program);
      handover.work.onLogin(client);
      const answers = new Answers(client.rest);
      const outcomes = new Outcomes(program, handover.work, answers);
      reporter = new Reporter(client, program, line, outcomes);
      const signs = new Signs(client, program, answers, (shard) => reporter.stateOf(shard) === "connected");
      new Events(client, program, handover, signs, new Clicks(client, program, line, handover, answers), reporter, outcomes);
      answerLibrary(client, program);
    }
    try {
      return await login();
    } catch (error) {
      // Many bots only log this error. The client is destroyed and has lost its token, even if it connects later.
      process.exitCode = 1;
      setTimeout(() => process.exit(1), LAST_WORDS_MS).unref();
      await program.send({ type: "state", state: "disconnected", close_code: error?.code === "TokenInvalid" ? AUTHENTICATION_FAILED : 0 });
      throw error;
    }
  });
  return { program, line, startup, peers: new Peers(program, line, handover, isReady, startup) };
}

/**
 * Wraps each `login` in the client's chain of prototypes, because a subclass may call `super.login()`.
 * @param {import("discord.js").Client} client
 * @param {(token: string | undefined, login: () => Promise<string>) => Promise<string>} wrapper
 */
function wrapLogin(client, wrapper) {
  for (let owner = client; owner; owner = Object.getPrototypeOf(owner)) {
    if (!Object.hasOwn(owner, "login")) continue;
    const { login } = owner;
    owner.login = function (...args) {
      if (this === client) return wrapper(args[0], () => login.apply(this, args));
      if ((args[0] ?? this.token) !== client.token) forgetInheritedShards(this);
      return login.apply(this, args);
    };
  }
}

/** @type {(client: import("discord.js").Client) => import("./attachments.js").Parts} */
function partsOf(client) {
  if (attachments.has(client)) return attachments.get(client);
  if (process.env.ROLLCALL_EXEC) throw new Error("Call attach(client) before peers(client).");
  if (typeof client?.isReady !== "function") throw new TypeError("peers() takes an instance of Client.");
  return attachments.set(client, standaloneParts(client)).get(client);
}

/**
 * Calls, the leader and the totals of an attached client.
 * @param {import("discord.js").Client} client
 * @returns {Peers}
 */
function peers(client) {
  return partsOf(client).peers;
}

module.exports = { attach, peers, CallError };
