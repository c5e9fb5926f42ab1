// What `client.shard` accepts from other processes. It needs no discord.js.

const assert = require("node:assert");
const { Orders } = require("../../clients/discord.js/orders.js");

let now = 1_000_000;
Date.now = () => now;
const [sender, receiver] = [new Orders(() => "token"), new Orders(() => "token")];

const standby = new Orders(() => "token");
const signed = sender.sign({ script: "1" });
assert.throws(() => receiver.open({ ...signed, text: signed.text.replace('"1"', '"2"') }), /not signed/);
assert.throws(() => receiver.open(new Orders(() => "shard secret").sign({ script: "1" })), /not signed/);
for (const junk of [null, 1, {}, { text: signed.text }]) assert.throws(() => receiver.open(junk), /not signed/);
assert.equal(receiver.open(signed).script, "1");
assert.throws(() => receiver.open(signed), /carried out before/);

now += 1;
assert.throws(() => new Orders(() => "token").open(signed), /too old/, "a later process");
now += 61_000;
receiver.open(sender.sign({}));
assert.throws(() => receiver.open(signed), /too old/);
assert.throws(() => standby.open(signed), /too old/, "a standby that was loading, and has never seen it");
now -= 61_000;
assert.throws(() => receiver.open(signed), /carried out before/, "after the clock was set back");
for (const step of [3_600_000, -3_600_000, -3_600_000]) {
  now += step;
  const fresh = sender.sign({ step });
  assert.equal(receiver.open(fresh).step, step);
  assert.throws(() => receiver.open(fresh), /carried out before/);
}
console.log("ok");
