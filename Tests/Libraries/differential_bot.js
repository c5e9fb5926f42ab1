// differential_bot.py for discord.js. It has one kind of client, so `sharded` turns on `enforceNonce` instead.

const { appendFileSync } = require("node:fs");
const { setImmediate: nextTurn } = require("node:timers/promises");
const { Client, Events } = require("discord.js");

const { ATTACH, FAKE_DISCORD, NOTES, SCRIPT } = process.env;
const LONG_MS = 600_000;
const scripts = new Map(Object.entries(JSON.parse(SCRIPT)).map(([guild, script]) => [Number(guild), script]));
/** @type {Set<number>} The guilds whose commands hold a connection of the pool. */
const borrowed = new Set();
const client = new Client({
  intents: ["Guilds", "GuildMessages"],
  enforceNonce: process.argv[3] === "sharded",
  rest: { api: `${FAKE_DISCORD}/api`, timeout: LONG_MS },
});

/** @type {(guild: number, track: string, text: string) => void} */
const note = (guild, track, text) => appendFileSync(NOTES, `${JSON.stringify([guild, track, text])}\n`);
/** @type {(channel: { id: string }) => number} */
const guildOf = ({ id }) => Number((BigInt(id) >> 22n) % 10_000n);
/** @type {(error: object, guild: number) => object} */
const blamed = (error, guild) => Object.assign(error, { guild });

/** @type {(value: any) => string} */
function described(value) {
  if (!(value instanceof Error)) return Object(value) !== value || Array.isArray(value) ? JSON.stringify(value) : value.constructor.name;
  const stack = value.stack.match(/\bCommand\.[a-z]\w+|\brunCommand/g) ?? [];
  return `${value.constructor.name} status=${value.status} code=${value.code} stack=[${stack}] ${value.message}`;
}

/** Its public methods are the actions of the script. They use `return await` to stay in the stack of an error. */
class Command {
  #guild;
  #channel;
  #interaction;
  #message;

  constructor(guild, channel, interaction) {
    this.#guild = guild;
    this.#channel = channel;
    this.#interaction = interaction;
  }

  async reply() {
    return await this.#interaction.reply("answer");
  }

  async defer() {
    return await this.#interaction.deferReply();
  }

  async edit_reply() {
    return await this.#interaction.editReply("edited");
  }

  async follow_up() {
    return await this.#interaction.followUp("more");
  }

  async defer_twice_at_once() {
    return (await Promise.allSettled([this.defer(), this.defer()])).map(({ value, reason }) => described(reason ?? value)).sort();
  }

  async reply_in_background() {
    await this.#inBackground(() => this.reply());
  }

  async send() {
    this.#message = await this.#channel.send("text");
    return this.#message.content;
  }

  async send_with_nonce() {
    return (await this.#channel.send({ content: "with nonce", nonce: `chosen-${this.#guild}` })).nonce;
  }

  async send_file() {
    return await this.#channel.send({ content: "with file", files: [{ name: "scores.txt", attachment: Buffer.from("1 2 3") }] });
  }

  async edit() {
    return (await this.#message.edit("edited")).content;
  }

  async remove() {
    return await this.#message.delete();
  }

  async await_message() {
    note(this.#guild, "awaits", "message");
    return (await this.#channel.awaitMessages({ filter: ({ author }) => !author.bot, max: 1, time: LONG_MS })).size;
  }

  async await_in_vain() {
    return await this.#channel.awaitMessageComponent({ time: 10 });
  }

  async await_in_background() {
    await this.#inBackground(() => this.await_message());
  }

  async await_rename() {
    note(this.#guild, "awaits", "channel_update");
    const channels = await new Promise((resolve) => client.once("channelUpdate", (...both) => resolve(both)));
    return channels.map(({ name }) => name === "general");
  }

  async await_click() {
    this.#interaction = await (await this.#ask()).awaitMessageComponent({ time: LONG_MS });
  }

  async listen_once(crashes = false) {
    note(this.#guild, "awaits", "message");
    await new Promise((resolve) => {
      const listener = ({ channel }) => {
        if (channel !== this.#channel) return;
        note(this.#guild, "added listener", "message");
        client.off("messageCreate", listener);
        resolve();
        if (crashes) this.crash();
      };
      client.on("messageCreate", listener);
    });
  }

  crash() {
    throw blamed(new RangeError("on purpose"), this.#guild);
  }

  async crash_in_background() {
    await this.#inBackground(() => this.crash());
  }

  async crash_in_listener() {
    await this.listen_once(true);
  }

  async crash_in_check() {
    note(this.#guild, "awaits", "message");
    const filter = () => {
      collector.stop("broken");
      this.crash();
    };
    const collector = this.#channel.createMessageCollector({ filter, time: LONG_MS });
    return await new Promise((resolve) => collector.on("end", (_, reason) => resolve(reason)));
  }

  /** One listener rejects, and the next one throws. */
  async crash_in_collector() {
    const collector = (await this.#ask()).createMessageComponentCollector({ time: LONG_MS });
    await new Promise((resolve) => collector.on("collect", resolve).on("collect", async () => this.crash()).on("collect", () => this.crash()));
    collector.stop();
  }

  reload_listeners() {
    client.removeAllListeners();
    addListeners();
  }

  count_connections() {
    return `${borrowed.size - 1} not returned`;
  }

  async #ask() {
    const button = { type: 2, style: 1, label: "Yes", custom_id: `button-${this.#guild}` };
    const message = await this.#channel.send({ components: [{ type: 1, components: [button] }] });
    note(this.#guild, "awaits", "button");
    return message;
  }

  /** Nothing handles the work's error. */
  #inBackground(work) {
    return new Promise((resolve) => nextTurn().then(work).catch((error) => Promise.reject(blamed(error, this.#guild))).finally(resolve));
  }
}

/**
 * @param {import("discord.js").TextChannel} channel
 * @param {import("discord.js").Interaction} [interaction]
 */
async function runCommand(channel, interaction) {
  const guild = guildOf(channel);
  const [script, command] = [scripts.get(guild), new Command(guild, channel, interaction)];
  if (!scripts.delete(guild)) return;
  borrowed.add(guild);
  try {
    for (const action of script.actions.split(" ")) {
      try {
        note(guild, "command", `${action} returns ${described(await command[action]())}`);
      } catch (error) {
        note(guild, "command", `${action} throws ${described(blamed(error, guild))}`);
        if (!script.catches) throw error;
      }
      if (interaction) note(guild, "command", `replied: ${interaction.replied}, deferred: ${interaction.deferred}`);
    }
  } finally {
    borrowed.delete(guild);
    note(guild, "command", "finally");
  }
}

/** @type {(emitter: import("node:events"), name: string) => void} */
function noteErrors(emitter, name) {
  emitter.on(name, (error) => note(error.guild ?? 0, name, described(error)));
}

function addListeners() {
  client.on("messageCreate", async ({ author, channel }) => {
    if (guildOf(channel) === 0) {
      if (!author.bot) await channel.send("hello");
    } else if (!author.bot) {
      note(guildOf(channel), "listener", "message");
      await runCommand(channel);
    } else if (scripts.size > 0) { // The test does not wait for the last command's echo.
      note(guildOf(channel), "echo", "message");
    }
  });
  client.on("interactionCreate", async (interaction) => {
    note(guildOf(interaction.channel), "listener", described(interaction));
    await runCommand(interaction.channel, interaction);
  });
  for (const name of ["error", "shardError"]) noteErrors(client, name);
}

if (ATTACH) require("../../clients/discord.js").attach(client);
for (const name of ["unhandledRejection", "uncaughtException"]) noteErrors(process, name);
addListeners();
client.once(Events.ClientReady, () => note(0, "command", "ready"));
client.login();
