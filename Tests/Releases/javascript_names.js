// Prints the public names of the discord.js adapter in the folder of its argument. It needs neither discord.js nor `exec`.

const { EventEmitter } = require("node:events");
const { readFileSync } = require("node:fs");
const { join } = require("node:path");

const folder = process.argv[2];
const manifest = require(join(folder, "package.json"));

/** As much of a client as `attach` uses before the login. */
function newClient() {
  class Manager {
    buildIdentifyThrottler() {}
  }
  const ws = Object.assign(new Manager(), { _ws: null, shards: new Map() });
  return Object.assign(new EventEmitter(), { ws, options: { ws: {} }, login() {}, isReady: () => false });
}

function printMembers(path, object, owner = object) {
  for (const name of Object.getOwnPropertyNames(owner)) {
    if (name === "constructor" || name.startsWith("_")) continue;
    const value = object[name];
    console.log(`${path}.${name}: ${value === null ? "null" : Array.isArray(value) ? "array" : typeof value}`);
  }
}

/** Options, the fields of results, and events appear only in the declarations. */
function printDeclarations(file) {
  const text = readFileSync(join(folder, file), "utf8").replace(/^export \* from "(.*)";/gm, (_, name) => printDeclarations(`${name}.d.ts`) ?? "");
  for (const declaration of text.replace(/\/\*.*?\*\//gs, "").split(/^export /m).slice(1)) {
    const [, kind, name] = declaration.match(/^(\w+) (\w+)/);
    console.log(`declares ${kind} ${name}`);
    for (const [, member, type] of declaration.matchAll(/^ {2}(?:readonly )?(\w+)(.*)/gm)) {
      const path = `declares ${name}.${member}`;
      console.log(path);
      for (const [, field] of type.matchAll(/[{;] (\w+)\??:/g)) console.log(`${path} with the field ${field}`);
      for (const [constant] of type.matchAll(/"\w+"/g)) console.log(`${path} with ${constant}`);
    }
  }
}

Object.assign(process.env, { ROLLCALL_EXEC: "unused", ROLLCALL_CHANNEL: "unused", SHARDS: "[0]", SHARD_COUNT: "1" });
const adapter = require(folder);
const client = adapter.attach(newClient());
const peers = adapter.peers(client);

console.log(`package ${manifest.name}`);
printMembers("exports", adapter);
printMembers("CallError", new adapter.CallError("failed", "text"));
printMembers("Peers", peers, Object.getPrototypeOf(peers));
printMembers("client.shard", client.shard);
printMembers("client.cluster", client.cluster);
printMembers("client.cluster.info", client.cluster.info);
printDeclarations(manifest.types);
