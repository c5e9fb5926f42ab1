// "Signs" with the real discord.js, a scripted `exec` and a scripted Discord. test_js_signs.py runs this.
// A process can attach only one client, so the tests share it, and run in order.

const assert = require("node:assert/strict");
const { once } = require("node:events");
const { mock } = require("node:test");
const { MessagePayload } = require("discord.js");
const {
  BOT, USER, attachClient, channelOf, connect, dispatchInteraction, gateways, guildOf, lines, newId, order, receive, refusals, requests, until, voiceCommands,
} = require("./scripted_world.js");

const RANK = 2 ** 48 - 2;
const markOf = (rank) => `rc${rank.toString(36).padStart(10, "0")}0123456789xyz`;
const OWN_MARK = new RegExp(`^${markOf(RANK).slice(0, 12)}[0-9a-z]{13}$`);

const [handled, doubled] = [[], []];
const finished = once(lines, "finished");
let queued;
let client;
const lastNonce = () => /"nonce":"?([^",}]*)/.exec(requests.at(-1))?.[1];

const lease = (fields) => order({ type: "lease", until: Date.now() + 60_000, milliseconds: 60_000, rank: RANK, ...fields });

const receiveMark = (shard, rank, fields) => receive(shard, "", { author: BOT, nonce: markOf(rank), ...fields });
const post = (channel) => client.rest.post(`/channels/${channel}/messages`, { body: { content: "x" } }).then(lastNonce);

async function receiveInteraction(...args) {
  dispatchInteraction(...args);
  return (await once(client, "interactionCreate"))[0];
}

/** Resolves when the adapter logs that it has kept an error from ending the process. */
const ignored = () => once(lines, "ignored");

/** @returns {Promise<() => Promise<number | string>>} answers the interaction, and gives the error code or 0 */
async function interact(shard, age = 2000) {
  const interaction = await receiveInteraction(shard, age);
  const describe = (error) => (process.emit("uncaughtException", error) ? `harmless ${error.code}` : error.code);
  return () => Object.assign(interaction, { replied: false }).reply("pong").then(() => 0, describe).finally(order);
}

const tests = {
  async "a client that gets ready replays only what no other process has had"() {
    await lease({ alone: true });
    for (const [shard, rank] of [RANK - 1, RANK + 1, RANK].entries()) {
      await connect(shard);
      await receive(shard, `before ${shard}`);
      await receiveMark(shard, rank);
      await receive(shard, `after ${shard}`);
    }
    assert.deepEqual([doubled, handled, await post(channelOf(0))], [[1], [], undefined]);
    for (const [age, name] of [[3500, "expired"], [0, "fresh"]]) dispatchInteraction(2, age, name);
    const replayed = once(client, "interactionCreate");
    await receive(2, "");
    const first = new Promise((resolve) => client.once("messageCreate", ({ channel }) => resolve(channel.send("x"))));
    await connect(3);
    await until(() => handled.includes("after 2"));
    assert.deepEqual(handled, ["after 0", "before 2", "after 2"]);
    assert(client.channels.cache.get(channelOf(0)).messages.cache.some(({ content }) => content === "before 0"));
    assert.match(await first.then(lastNonce), OWN_MARK);
    [queued] = await replayed;
    assert.equal(queued.commandName, "fresh");
  },

  async "a mark replaces any nonce but the bot's, and stays in a retry"() {
    const channel = client.channels.cache.get(channelOf(1));
    const send = (options) => channel.send(options).then(lastNonce);
    for (const enforceNonce of [false, true]) {
      client.options.enforceNonce = enforceNonce;
      for (const options of [{ content: "x" }, { files: [Buffer.from("x")] }]) {
        refusals.push([502]);
        const mark = await send(options);
        assert.match(mark, OWN_MARK);
        assert(requests.slice(-2).every((body) => body.includes(`"${mark}","enforce_nonce":${enforceNonce}`)));
        for (const nonce of [0, newId()]) assert.equal(await send({ ...options, nonce }), `${nonce}`);
      }
      const payload = MessagePayload.create(channel, "x");
      assert.equal((await send(payload)) === (await send(payload)), enforceNonce);
    }
    await lease({ rank: undefined });
    assert.match(await send("x"), /^\d+$/);
  },

  async "only the channels of its own shards get a mark, cached or not"() {
    await receive(1, "thread", { channel_id: "200" });
    await receive(0, "direct", { channel_id: "201", guild_id: undefined });
    await receive(0, "ephemeral", { channel_id: "202", guild_id: undefined, flags: 64 });
    client.channels._add({ id: "203", type: 1, recipients: [USER] });
    client.guilds._add({ id: guildOf(4), channels: [{ id: channelOf(4), type: 0 }] });
    for (const channel of ["200", "201", "203"]) assert.match(await post(channel), OWN_MARK);
    for (const channel of ["202", "999", channelOf(4)]) assert.equal(await post(channel), undefined);
  },

  async "other authors, webhooks and other nonces are no sign"() {
    await lease({ alone: true });
    for (const fields of [{ author: USER }, { webhook_id: BOT.id }, { nonce: 7 }, { nonce: markOf(2 ** 48) }]) await receiveMark(1, RANK + 1, fields);
    assert.deepEqual(doubled, []);
  },

  async "a mark among held events makes that shard give way until it has a majority"() {
    await lease({ until: 1 });
    assert.equal(await post(channelOf(0)), undefined);
    for (const shard of [0, 1]) await receive(shard, `held ${shard}`);
    await receiveMark(1, RANK + 1);
    assert.deepEqual(doubled, []);
    await lease({ alone: true });
    await receive(1, "given away");
    assert.equal(await post(channelOf(1)), undefined);
    await lease();
    await receive(1, "back");
    assert.deepEqual([doubled, handled], [[1], ["held 0", "back"]]);
  },

  async "a chosen nonce is never a mark, in any channel"() {
    for (const rank of [RANK, undefined]) {
      await lease({ rank });
      for (const channel of [channelOf(0), "999"]) {
        await client.rest.post(`/channels/${channel}/messages`, { body: { nonce: markOf(RANK + 1) } });
        assert.equal(lastNonce(), markOf(RANK + 1).replace("rc", "rx"));
      }
    }
  },

  async "a shard that has given way holds its voice commands"() {
    await lease({ alone: true });
    await receiveMark(1, RANK + 1);
    const join = (shard) => client.ws.shards.get(shard).send({ op: 4, d: { guild_id: guildOf(shard) } });
    join(1);
    await lease({ alone: true });
    join(0);
    await until(() => voiceCommands.length > 0);
    assert.deepEqual(voiceCommands, [guildOf(0)]);
    await lease();
    await until(() => voiceCommands.includes(guildOf(1)));
  },

  async "40060 with a majority, 10062 and a retry are no sign, and only the bot's own failures can end it"() {
    for (const [fields, age, result, ...errors] of [
      [{}, 0, "harmless 40060", [400, 40060]], [{}, 0, "harmless 10062", [404, 10062]], [{}, 3500, 10062, [404, 10062]],
      [{ rank: undefined }, 0, 40060, [400, 40060]], [{ alone: true }, 2000, "harmless 10062", [404, 10062]],
      [{ alone: true }, 2000, 40060, [502], [400, 40060]], [{ alone: true }, 2000, 50035, [400, 50035]],
    ]) {
      await lease(fields);
      refusals.push(...errors);
      assert.deepEqual([await (await interact(2, age))(), doubled], [result, []]);
    }
    const answer = await interact(2);
    refusals.push([200], [400, 40060]);
    assert.deepEqual([await answer(), await answer(), doubled], [0, 40060, []]);
  },

  async "a handler that catches nothing survives a lost race, and so do its timer and its follow-ups"() {
    client.once("interactionCreate", (interaction) => interaction.deferReply().finally(() => handled.push("finally")));
    refusals.push([400, 40060], [400, 40060]);
    const [interaction] = await Promise.all([receiveInteraction(2, 0), ignored()]);
    for (const name of ["editReply", "followUp", "reply"]) {
      setImmediate(() => interaction[name]("late"));
      await ignored();
    }
    assert.deepEqual([requests.length, handled], [2, ["finally"]]);
  },

  async "a listener of the process gets a lost answer's error only on an ordinary day"() {
    process.on("unhandledRejection", ({ code }) => handled.push(code));
    for (const alone of [false, true]) {
      await lease({ alone });
      refusals.push([404, 10062]);
      (await receiveInteraction(2, 0, `first ${alone}`)).deferReply();
      await (alone ? ignored() : until(() => handled.length > 0));
    }
    process.removeAllListeners("unhandledRejection");
    assert.deepEqual(handled, [10062]);
  },

  async "a process that is alone gets a known command late, and sends its answer at once"() {
    const [now, clock] = [performance.now(), Date.now()];
    // With frozen clocks, the command leaves room on any machine.
    mock.method(performance, "now", () => now);
    mock.method(Date, "now", () => clock);
    await (await receiveInteraction(2, 0, "known")).reply("x");
    await lease({ alone: true });
    dispatchInteraction(2, 0, "known");
    assert.equal((await receiveInteraction(2, 0, "new")).commandName, "new");
    const [late] = await once(client, "interactionCreate");
    await late.reply("x");
    mock.restoreAll();
    assert(late.commandName === "known" && Date.now() - clock >= 990);
  },

  async "a process that is alone loses twice, and sends no later answer"() {
    await lease({ alone: true });
    const [earlier, first, second, later] = [await interact(3), await interact(3), await interact(3), await interact(3)];
    refusals.push([400, 40060], [400, 40060]);
    assert.deepEqual([await first(), doubled], ["harmless 40060", []]);
    assert.deepEqual([await second(), doubled], ["harmless 40060", [3]]);
    assert.deepEqual([await later(), await earlier(), requests.length], ["harmless 40060", 0, 3]);
  },

  async "a replayed interaction that expires in its handler does not crash the bot"() {
    refusals.push([404, 10062]);
    queued.deferReply();
    await ignored();
  },

  async "a shard that is disconnected or has switched marks nothing"() {
    gateways.get(1).close(4000);
    await once(client, "shardReconnecting");
    assert.equal(await post(channelOf(1)), undefined);
    assert.match(await post(channelOf(0)), OWN_MARK);
    await order({ type: "finish" });
    assert.equal(await post(channelOf(0)), undefined);
  },

  async "the handler of a lost race does not keep the process from finishing"() {
    await finished;
  },
};

async function main() {
  const { error } = console;
  console.error = (line) => (/Ignoring an unhandled/.test(line) ? lines.emit("ignored") : error(line));
  lines.on("doubled", ({ shard }) => doubled.push(shard));
  client = await attachClient();
  client.on("messageCreate", ({ content }) => content && handled.push(content));
  client.login("token");
  assert.equal((await once(lines, "hello"))[0].signs, true);
  for (const [name, run] of Object.entries(tests)) {
    console.log(name);
    await lease();
    for (const list of [requests, handled, doubled]) list.length = 0;
    await run();
  }
  process.exit(0);
}

main();
