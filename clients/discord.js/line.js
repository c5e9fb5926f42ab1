// This process's connection for calls. It leads through `exec` to the node (docs/bots/calls.md, The lines).

const { AsyncLocalStorage } = require("node:async_hooks");
const { connect } = require("node:net");

const VALUE_BYTES_MAX = 1 << 20;
/** How long a call waits for the connection, and for its answer beyond its own timeout. */
const PATIENCE_MS = 2000;

/** A call that gave no value from every target. `results` has what there is, and `missing` the shards that nobody answered for. */
class CallError extends Error {
  constructor(code, message, { results = [], missing = [] } = {}) {
    super(message);
    Object.assign(this, { name: "CallError", code, results, missing });
  }
}

/** Throws unless the value can travel. */
function toJSON(value, what) {
  const text = JSON.stringify(value) ?? "null";
  if (text.length > VALUE_BYTES_MAX / 3 && Buffer.byteLength(text) > VALUE_BYTES_MAX) {
    throw new CallError("too_large", `${what} over 1 MiB of JSON.`);
  }
  return text;
}

/** @type {(error: any) => { error: string, name?: string, message: string }} The result of a handler that has thrown. */
function failureOf(error) {
  const code = error instanceof CallError && error.code === "too_large" ? error.code : "failed";
  return { error: code, name: error?.name, message: String(error?.message ?? error).slice(0, 2000) };
}

/** The `onread` of a socket that passes on each whole line. */
function lineReader(take) {
  let parts = [];
  // Bun passes a buffer of its own, and leaves ours empty.
  const callback = (count, buffer) => {
    for (let start = 0; start < count; ) {
      const end = buffer.indexOf(10, start);
      if (end < 0 || end >= count) return void parts.push(Buffer.from(buffer.subarray(start, count)));
      const line = parts.length > 0 ? Buffer.concat([...parts, buffer.subarray(start, end)]).toString() : buffer.toString("utf8", start, end);
      [parts, start] = [[], end + 1];
      take(line);
    }
  };
  return { buffer: Buffer.alloc(65_536), callback };
}

class Line {
  /** @type {Map<string, (args: any) => any>} */
  handlers = new Map();
  /** Whether the node knows the line `restart`. */
  canRestart = false;
  /** @type {(isServing: boolean) => void} Runs after the node is told that the process takes calls, or no longer does. */
  onServe = () => {};
  /** The call whose handler runs. Its own calls pass the queue, which may be full of calls that wait for them. */
  #within = new AsyncLocalStorage();
  #runningHandlers = 0;
  #program;
  #isReady;
  #isStarted = false;
  /** Set while the node listens. */
  #socket;
  #served = "[]";
  #trouble = "The node does not answer.";
  #retrySeconds = 0;
  #lastId = 0;
  /** @type {Map<number, { line?: string, end: (outcome: object) => void }>} A question has its line until that is sent. */
  #questions = new Map();

  /**
   * @param {import("./program.js").Program} program
   * @param {() => boolean} isReady whether the process can take calls
   */
  constructor(program, isReady) {
    this.#program = program;
    this.#isReady = isReady;
  }

  /** Connects, and tells the node of the shards on which the process handles events. */
  refresh() {
    if (!this.#isStarted) this.#connect();
    if (!this.#isReady()) return;
    const { name, shardIds, shardCount, gate } = this.#program;
    // A call runs once in a process, so that must answer for all of its shards.
    const shards = shardIds.every((id) => gate.isOpen(id)) ? shardIds.map((id) => [id, shardCount]) : [];
    if (shards.length > 0) this.#program.emit("open");
    if (!this.#socket || this.#served === JSON.stringify(shards)) return;
    this.#served = JSON.stringify(shards);
    this.#socket.write(`${JSON.stringify({ type: "serve", process: name, shards })}\n`);
    this.onServe(shards.length > 0);
  }

  /** Like `ask`, but ignores the answer, and so does not keep the process alive. Without a connection, it sends nothing. */
  post(fields, args) {
    this.#socket?.write(`${JSON.stringify({ ...fields, id: ++this.#lastId, args })}\n`);
  }

  /**
   * @param {object} fields of a line, without its id and arguments
   * @param {unknown} args
   * @returns {Promise<any>} the node's answer
   */
  async ask(fields, args) {
    const id = ++this.#lastId;
    const line = `${JSON.stringify({ ...fields, id, within: this.#within.getStore() }).slice(0, -1)},"args":${toJSON(args, "The arguments have")}}\n`;
    const outcome = await new Promise((resolve) => {
      const end = (outcome) => {
        timers.forEach(clearTimeout);
        this.#questions.delete(id);
        resolve(outcome);
      };
      const milliseconds = Math.min(Number(fields.timeout) || 10, 100) * 1000 + 2 * PATIENCE_MS;
      const timers = [setTimeout(() => end(new CallError("timeout", "The node gave no answer.")), milliseconds)];
      const question = { line, end };
      if (!this.#socket) timers.push(setTimeout(() => question.line && end(new CallError("unreachable", this.#trouble)), PATIENCE_MS));
      this.#questions.set(id, question);
      this.#send([question]);
    });
    // An error that is made here has the caller in its stack, instead of a timer or the socket.
    if (outcome instanceof CallError) throw new CallError(outcome.code, outcome.message);
    return outcome;
  }

  #send(questions) {
    this.refresh();
    for (const question of this.#socket ? questions : []) {
      this.#socket.write(question.line);
      question.line = undefined;
    }
  }

  #connect() {
    this.#isStarted = true;
    this.#retrySeconds = 0.5;
    // A stream with readline would double the processor time of a call.
    const onread = lineReader((text) => this.#take(JSON.parse(text), socket));
    const socket = connect({ path: this.#program.channel, onread }).unref();
    socket.write('{"type":"calls"}\n');
    socket.on("error", () => {}); // `close` follows.
    socket.on("close", () => {
      this.#socket = undefined;
      this.#served = "[]";
      for (const { line, end } of this.#questions.values()) {
        if (!line) end(new CallError("lost", "The connection to the node ended before the answer."));
      }
      setTimeout(() => this.#connect(), this.#retrySeconds * 1000).unref();
    });
  }

  #take(message, socket) {
    if (message.type === "answer") this.#questions.get(message.id)?.end(message);
    else if (message.type === "call") this.#run(message, socket);
    else if (message.type === "refused") [this.#trouble, this.#retrySeconds] = [message.message, message.retry_after ?? 1];
    else if (message.type === "error") console.error(`member-agent: ${message.message}`);
    else if (message.type === "welcome") {
      this.#socket = socket;
      this.canRestart = message.restart === true;
      this.#send([...this.#questions.values()]); // A copy, since `onServe` may ask, too.
    }
  }

  async #run({ id, name, args }, socket) {
    const answer = (members) => socket.writable && socket.write(`{"type":"result","id":${id},${members}}\n`);
    const succeed = (value) => answer(`"value":${toJSON(value, "The value has")}`);
    const fail = (error) => answer(JSON.stringify(failureOf(error)).slice(1, -1));
    const handler = this.handlers.get(name);
    if (!handler) return answer('"error":"no_handler","message":"The process has no such handler."');
    this.#runningHandlers++;
    try {
      const value = this.#within.run(id, handler, args);
      succeed(typeof value?.then === "function" ? await value : value);
    } catch (error) {
      fail(error);
    } finally {
      // While it is on, it slows all promises down.
      if (--this.#runningHandlers === 0) this.#within.disable();
    }
  }
}

module.exports = { CallError, Line, failureOf, toJSON };
