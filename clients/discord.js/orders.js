// Signs what one process tells another to do with its client, so that the secrets of the nodes give no such power (docs/internals/threats.md).
// An order names the inboxes that may accept it, so no other process can repeat it (docs/bots/client-shard.md, Signed orders).

const { createHmac, createSecretKey, timingSafeEqual } = require("node:crypto");
const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { Inbox, LegacyInbox, randomId } = require("./inbox.js");
const { CallError } = require("./line.js");
const { requireComplete } = require("./peers.js");

const ORDER_HANDLER = "rollcall:shard";
const INBOX_HANDLER = "rollcall:inbox";
/** The longest that a call may take. ShardingManager has no limit. */
const TIMEOUT_MS = 100_000;
/** A process that misses a greeting costs only a further round trip. */
const GREETING_MS = 2000;
/** A receipt waits for the switch like any call, at a node whose map may be 3 s old. After a crash there is none. */
const RECEIPT_MS = 5000;
const RECEIPT_POLL_MS = 100;
/** Only the last is needed, unless a sender has missed greetings. */
const RECEIPTS_KEPT = 4;

/** @typedef {{ id: string, shards: number[], count: number }} Address An inbox, and the shards of its process. */

const divisor = (a, b) => (b === 0 ? a : divisor(b, a % b));

/** Whether two addresses share guilds. In a resize, their shard counts differ. */
function overlap(one, other) {
  const step = divisor(one.count, other.count);
  return one.shards.some((shard) => other.shards.some((each) => (shard - each) % step === 0));
}

const lostResult = ({ shards }) => ({ shards, error: "lost", message: "The process changed during the call. The order may have run." });

class Orders {
  #key;
  #secret;
  #program;
  #line;
  #carryOut;

  #isServing = false;
  /** @type {Inbox | undefined} */
  #inbox;
  #legacyInbox = new LegacyInbox();
  /** @type {{ id: string, signed: object }[]} Of the inboxes that had this process's shards before. */
  #receipts = [];

  #senderId = randomId();
  #lastNumber = 0;
  /** The numbers of the orders that have no answer yet, the lowest first. */
  #unanswered = new Set();
  /** @type {Address[]} No two of them overlap. */
  #addresses = [];
  #hasGreetedAll = false;

  /**
   * @param {() => string | null | undefined} key
   * @param {import("./program.js").Program} program
   * @param {import("./peers.js").Peers} peers
   * @param {import("./line.js").Line} line
   * @param {(order: any) => object | Promise<object>} carryOut
   */
  constructor(key, program, peers, line, carryOut) {
    this.#key = key;
    this.#program = program;
    this.#line = line;
    this.#carryOut = carryOut;
    peers.handle(ORDER_HANDLER, (signed) => this.#onOrder(signed));
    peers.handle(INBOX_HANDLER, (message) => this.#onInboxMessage(message));
    // A lost greeting or receipt can fail a later call, which reports that.
    line.onServe = (isServing) => (isServing ? this.#openInbox() : this.#closeInbox()).catch(() => {});
  }

  #signature(kind, text) {
    if (!this.#secret && !this.#key()) throw new Error("The client has no token to sign with. Call client.login() first.");
    this.#secret ??= createSecretKey(Buffer.from(this.#key()));
    return createHmac("sha256", this.#secret).update(`rollcall ${kind}\n${text}`).digest("hex");
  }

  /** @param {"order" | "address" | "receipt"} kind */
  #sign(kind, fields) {
    const text = JSON.stringify(fields);
    return { text, signature: this.#signature(kind, text) };
  }

  #verify(kind, signed) {
    const text = String(signed?.text);
    const [given, expected] = [Buffer.from(String(signed?.signature)), Buffer.from(this.#signature(kind, text))];
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) {
      throw new Error(`The ${kind} is not signed with this bot's key. Give all processes the same token, or the same \`key\`.`);
    }
    return JSON.parse(text);
  }

  // Receiving

  get #ownAddress() {
    return this.#inbox && this.#sign("address", { id: this.#inbox.id, shards: this.#program.shardIds, count: this.#program.shardCount });
  }

  async #openInbox() {
    this.#isServing = true;
    this.#forgetAddresses();
    if (this.#inbox) return;
    this.#inbox = new Inbox();
    await this.#greet(GREETING_MS);
  }

  async #closeInbox() {
    this.#isServing = false;
    // The answer comes after all orders that the node has passed to this process.
    await this.#line.ask({ type: "totals" });
    if (this.#isServing || !this.#inbox) return;
    const { id, highest } = this.#inbox;
    this.#inbox = undefined;
    const receipt = this.#sign("receipt", { id, highest });
    this.#line.post({ type: "call", name: INBOX_HANDLER, shard: this.#program.shardIds[0], timeout: TIMEOUT_MS / 1000 }, { receipt });
  }

  #onOrder(signed) {
    const order = this.#verify("order", signed);
    if (order.shard !== undefined && !this.#program.shardIds.includes(order.shard)) throw new Error("The order is for another shard.");
    if (order.to === undefined) this.#legacyInbox.accept(order);
    else if (!this.#inbox) throw new Error("The process has left its shards.");
    else if (order.to.includes(this.#inbox.id)) this.#inbox.accept(order);
    else return { refusedBy: this.#ownAddress };
    return this.#carryOut(order);
  }

  #onInboxMessage({ address, receipt, receiptOf }) {
    if (address) this.#learn(address);
    if (receipt) this.#receipts = [{ id: this.#verify("receipt", receipt).id, signed: receipt }, ...this.#receipts].slice(0, RECEIPTS_KEPT);
    return { address: this.#ownAddress, receipt: this.#receipts.find(({ id }) => id === receiptOf)?.signed };
  }

  // Sending

  /**
   * @param {object} order
   * @param {number | undefined} shard undefined for all processes
   * @param {number} [timeout] in milliseconds
   * @returns {Promise<any[]>} what `carryOut` gave in each process
   */
  async send(order, shard, timeout = TIMEOUT_MS) {
    if (!(timeout > 0)) throw new CallError("invalid", "The timeout must be a positive number of milliseconds.");
    const call = { order, deadline: performance.now() + Math.min(timeout, TIMEOUT_MS), named: [] };
    // Greetings reach only the processes that serve shards.
    if (!this.#isServing) this.#forgetAddresses();
    if (shard === undefined && !this.#hasGreetedAll) await this.#requireAll(Math.min(timeout / 2, GREETING_MS), call.deadline);
    const answer = await this.#deliver(call, shard, this.#addresses.filter(({ shards }) => shard === undefined || shards.includes(shard)));
    // One at a time, since the node limits the open calls of a process.
    for (const [index, { value }] of answer.results.entries()) {
      if (value?.refusedBy) answer.results[index] = await this.#redeliver(call, shard, value.refusedBy);
    }
    requireComplete({ ...answer, complete: answer.complete && !answer.results.some(({ error }) => error) });
    return answer.results.map(({ value }) => value);
  }

  /** Refuses a broadcast before it runs anywhere, if a shard has no process. */
  async #requireAll(greetingMs, deadline) {
    for (;;) {
      const start = performance.now();
      const missing = await this.#greet(greetingMs);
      if (missing.length === 0) return;
      // The node answers at once, unless it waits for a switch.
      const mayBeSwitching = performance.now() - start > greetingMs / 2;
      if (!mayBeSwitching || performance.now() + greetingMs > deadline) requireComplete({ results: [], missing });
    }
  }

  async #deliver(call, shard, addresses) {
    const number = ++this.#lastNumber;
    const [oldest = number] = this.#unanswered;
    const fields = { shard, to: addresses.map(({ id }) => id), from: this.#senderId, number, oldest };
    // A 0.5.0 adapter ignores those fields, and needs `id` and `at`.
    const signed = this.#sign("order", { ...call.order, ...fields, id: `${this.#senderId} ${number}`, at: Date.now() });
    for (const address of addresses) call.named.push({ address, number });
    this.#unanswered.add(number);
    try {
      return await this.#ask(ORDER_HANDLER, signed, shard, call.deadline);
    } finally {
      this.#unanswered.delete(number);
    }
  }

  /**
   * A refusal does not prove that the order has not run: an attacker may have shown it to the former process first.
   * So the order goes to a new address only with receipts from all overlapping addresses that the call has named.
   * @returns {Promise<object>} the result that replaces the refusal
   */
  async #redeliver(call, shard, refusedBy) {
    const address = this.#learn(refusedBy);
    for (const former of call.named.filter((each) => overlap(each.address, address))) {
      const receipt = await this.#fetchReceipt(former.address, call.deadline);
      if (!receipt || receipt.highest[this.#senderId] >= former.number) return lostResult(address);
    }
    if (performance.now() >= call.deadline) return { shards: address.shards, error: "timeout", message: "No process accepted the order in time." };
    const { results: [result] } = await this.#deliver(call, shard ?? address.shards[0], [address]);
    if (!result) return { shards: address.shards, error: "missing", message: "No process takes calls there." };
    if (!result.value?.refusedBy) return result;
    // After a resize, the successor has only a part of the guilds that a broadcast must reach.
    if (shard === undefined && this.#learn(result.value.refusedBy).count !== address.count) return lostResult(address);
    return this.#redeliver(call, shard, result.value.refusedBy);
  }

  /** @returns {Promise<{ highest: Record<string, number> } | undefined>} */
  async #fetchReceipt({ id, shards }, deadline) {
    for (const end = performance.now() + RECEIPT_MS; ; await sleep(RECEIPT_POLL_MS)) {
      const signed = (await this.#ask(INBOX_HANDLER, { receiptOf: id }, shards[0], deadline)).results[0]?.value?.receipt;
      const receipt = signed && this.#verify("receipt", signed);
      if (receipt?.id === id) return receipt;
      if (performance.now() + RECEIPT_POLL_MS >= Math.min(end, deadline)) return undefined;
    }
  }

  /** Tells all processes this one's address, and learns theirs. After a crash, only this keeps them from naming the dead inbox. */
  async #greet(timeout) {
    const { results, missing } = await this.#ask(INBOX_HANDLER, { address: this.#ownAddress }, undefined, performance.now() + timeout);
    for (const { value } of results) if (value?.address) this.#learn(value.address);
    this.#hasGreetedAll = missing.length === 0;
    return missing;
  }

  /** @returns {Address} */
  #learn(signed) {
    const address = this.#verify("address", signed);
    this.#addresses = [...this.#addresses.filter((each) => !overlap(each, address)), address];
    return address;
  }

  #forgetAddresses() {
    [this.#addresses, this.#hasGreetedAll] = [[], false];
  }

  /** @returns {Promise<{ complete: boolean, results: any[], missing: number[] }>} */
  async #ask(name, args, shard, deadline) {
    const answer = await this.#line.ask({ type: "call", name, shard, timeout: Math.max(deadline - performance.now(), 1) / 1000 }, args);
    if (answer.error) requireComplete(answer);
    // The next order may reach the shard's new process before that one's greeting arrives.
    if (answer.missing.length > 0) this.#addresses = this.#addresses.filter(({ shards }) => !answer.missing.includes(shards[0]));
    this.#hasGreetedAll &&= answer.missing.length === 0;
    return answer;
  }
}

module.exports = { Orders };
