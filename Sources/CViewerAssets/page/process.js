// The top of the page of a cluster that `exec --processes` runs: its phase, its host, and what its process takes.

import { badge, graded, named, numbered, since } from "./parts.js";
import { phaseSigns } from "./phases.js";
import * as places from "./places.js";
import { h } from "./tree.js";
import { latency, memory, rate } from "./words.js";

/** @type {(name: string) => object} */
const hostLink = (name) => h("a", { href: places.nodeAt(name) }, named(name));

/**
 * @param {{ cluster: object, program: object, node: string }} known The answer of `v1/cluster`.
 * @returns {object}
 */
export function processSection(known) {
  const { cluster, program } = known;
  const state = phaseSigns[program.phase];
  const card = (name, value, note) => h("div", { class: "card", key: name },
    h("dt", {}, name), h("dd", {}, h("b", { class: "value" }, value ?? "\u2013"), h("small", { class: "quiet" }, value === undefined ? "unknown" : note)));
  const figure = (key, tell) => (program[key] === undefined ? undefined : graded(key, program[key], tell));
  const isThere = ["up", "starting"].includes(program.phase) || program.moving_to;
  return h("section", { key: "process", class: `health ${state}` },
    h("h1", {}, h("span", { class: "name" }, numbered(cluster)), " ", badge(state, program.phase)),
    h("p", { class: "sentence" }, summary(known)),
    h("dl", { class: "cards few process" },
      card(isThere ? "Host" : "Last host", hostLink(program.moving_to ?? program.node)),
      card("Version", program.version && named(program.version), ["for ", since(Date.parse(program.version_since), { bare: true })]),
      card("Memory", figure("memory_bytes", memory), "resident"),
      card("Processor time", figure("processors", (it) => `${Math.round(it * 100)} %`), "of one core"),
      card("Loop delay", figure("loop_delay_seconds", latency), "an event's wait"),
      card("Events", figure("events_per_second", rate), "from Discord")));
}

/** @type {(known: { cluster: object, program: object, node: string }) => Array<string | object>} */
function summary({ cluster, program, node }) {
  const length = since(Date.parse(cluster.since), { bare: true });
  return {
    up: ["Up for ", length, "."],
    starting: ["Its process is starting. The cluster is up as soon as it has connected to Discord."],
    moving: [`Rollcall is moving it from ${program.moving_from ?? program.node} to ${program.moving_to ?? "another host"}.`],
    down: ["Down for ", length, "."],
    unknown: [`${node} has no news of it from ${program.node}. It may still be running.`],
    stopped: ["The bot is stopped until ", h("code", {}, "member-agent resume"), "."],
    retired: ["Retired for ", length, ": it has no shard any more. If it returns, it has the same number."],
  }[program.phase];
}
