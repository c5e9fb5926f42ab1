// The picture of the hosts on the first page: a card for each host, with its load and a tile for each process.

import { named, sign, total } from "./parts.js";
import { phaseSigns } from "./phases.js";
import { clustersOf, regionsOf } from "./placement.js";
import * as places from "./places.js";
import { h } from "./tree.js";
import { count, memory, plural, shardRange } from "./words.js";

/**
 * @typedef {import("./placement.js").Host} Host
 * @typedef {import("./placement.js").Process} Process
 * @typedef {import("./placement.js").Region} Region
 * @typedef {{ isDense: boolean, hasOneFleet: boolean, mixed: Set<object> }} Layout `mixed` has the pools with several versions.
 */

// Above either number, ordinary clusters shrink to their numbers.
const roomyHostsMax = 12;
const roomyClustersMax = 36;
const tilesMax = 36;
const fullShare = 0.85;

const hostStates = {
  dead: ["down", "not answering"], suspect: ["suspect", "slow to answer"], unknown: ["suspect", "out of reach"], left: ["retired", "stopped"],
};

/**
 * @param {{ members: object[], pools: object[] }} placement
 * @param {object} overview
 * @returns {object}
 */
export function hostSection({ members, pools }, overview) {
  const regions = regionsOf(members, pools, overview.has_majority);
  const hosts = regions.flatMap((it) => it.hosts).length;
  const clusters = pools.flatMap(clustersOf);
  const others = total(overview.global.states) - clusters.length;
  const layout = {
    isDense: hosts > roomyHostsMax || clusters.length > roomyClustersMax,
    hasOneFleet: new Set(clusters.map((it) => nameParts(it)[0])).size === 1,
    mixed: new Set(pools.filter((pool) => new Set(clustersOf(pool).map((it) => it.version).filter(Boolean)).size > 1)),
  };
  return h("section", { key: "hosts", "aria-labelledby": "hosts" },
    h("div", { class: "hosts-head" },
      h("h2", { id: "hosts" }, plural(hosts, "Host", "Hosts")),
      h("p", { class: "quiet" }, plural(clusters.length, "cluster", "clusters"), others > 0 && `, and ${count(others)} that Rollcall only watches`),
      h("ul", { class: "legend quiet", "aria-hidden": "true" },
        h("li", {}, h("i", { class: "share own" }), "the bot"), h("li", {}, h("i", { class: "share" }), "other programs"))),
    h("div", { class: layout.isDense ? "regions dense" : "regions" },
      // Few hosts keep their places, so that the eye can follow a move.
      (layout.isDense ? troubleFirst(regions) : regions).map((it) => region(it, layout))));
}

/** @type {(region: Region, layout: Layout) => object} */
function region({ name, hosts }, layout) {
  return h("div", { key: name, class: "region", style: { "--hosts": String(hosts.length) } },
    h("h3", {}, h("span", {}, "Region "), named(name)),
    h("ul", { class: "hosts" }, hosts.map((it) => card(it, layout))));
}

/** @type {(regions: Region[]) => Region[]} */
const troubleFirst = (regions) => regions
  .map(({ name, hosts }) => ({ name, hosts: [...hosts].sort((one, other) => urgency(other) - urgency(one)) }))
  .sort((one, other) => urgency(other.hosts[0]) - urgency(one.hosts[0]));

/** @type {(host: Host) => number} */
const urgency = (host) => (host.state !== "alive" ? 3 : host.cannotStart ? 2
  : Number(host.processes.some((it) => ["down", "moving"].includes(it.cluster?.phase))));

/** @type {(host: Host, layout: Layout) => object} */
function card(host, layout) {
  const [state, words] = hostStates[host.state]
    ?? (host.cannotStart ? ["suspect", "cannot start the bot"] : host.isDrained ? ["pending", "drained"] : ["up", null]);
  return h("li", { key: host.name, class: `host ${state}${urgency(host) > 0 ? " urgent" : ""}` },
    h("div", { class: "host-head" },
      h("h4", {}, sign(state), h("a", { href: places.nodeAt(host.name) }, named(host.name))),
      words && h("span", { class: `told ${state}` }, words)),
    host.state === "alive" && host.load && meters(host),
    host.processes.length === 0 ? h("p", { class: "quiet" }, "No clusters") : tiles(host, layout));
}

/** @type {(host: Host) => object} */
function meters({ load, processes }) {
  const sum = (key, list) => list.reduce((all, it) => all + (it.role === "active" ? it.cluster[key] ?? 0 : 0), 0);
  // The figures come from one application, for which the others are "other programs".
  const busy = load.processors - load.usable_processors + sum("processors", processes.filter((it) => it.pool.hosts?.includes(load)));
  return h("dl", { class: "meters" },
    meter("Memory", sum("memory_bytes", processes), load.memory_bytes - load.free_memory_bytes, load.memory_bytes, memory(load.memory_bytes)),
    load.processors > 0 && meter("CPU", sum("processors", processes), busy, load.processors, `${load.processors} ${load.processors === 1 ? "core" : "cores"}`));
}

/** @type {(name: string, own: number, used: number, all: number, capacity: string) => object} */
function meter(name, own, used, all, capacity) {
  const share = Math.min(1, used / all);
  const ownShare = Math.min(share, own / all);
  return h("div", { key: name, class: share >= fullShare ? "full" : null },
    h("dt", {}, name),
    h("dd", {}, `${Math.round(share * 100)} % of ${capacity}`, h("span", { class: "meter" },
      h("i", { class: "share own", style: { width: `${ownShare * 100}%` } }), h("i", { class: "share", style: { width: `${(share - ownShare) * 100}%` } }))));
}

/** @type {(host: Host, layout: Layout) => object} */
function tiles(host, layout) {
  const all = layout.isDense ? [...host.processes].sort((one, other) => isOrdinary(one, layout) - isOrdinary(other, layout)) : host.processes;
  return h("ul", { class: "tiles" },
    all.slice(0, tilesMax).map((it) => (layout.isDense && isOrdinary(it, layout) ? smallTile(it, host, layout) : tile(it, layout))),
    all.length > tilesMax && h("li", { key: "more" },
      h("a", { href: places.shardsAt(all[tilesMax].pool.name, { find: host.name }) }, `${count(all.length - tilesMax)} more`)));
}

/**
 * Versions are meant to differ during a deploy.
 * @type {(process: Process, layout: Layout) => boolean}
 */
const hasOtherVersion = ({ cluster, pool }, { mixed }) => Boolean(cluster.version) && !pool.restart_led_by && mixed.has(pool)
  && cluster.version !== pool.deployed_version;

/** @type {(process: Process, layout: Layout) => boolean} */
const isOrdinary = (it, layout) => it.role === "active" && it.cluster.phase === "up" && !hasOtherVersion(it, layout);

/** @type {(cluster: { name: string }) => string[]} "asia #2" has the parts "asia" and "2". */
const nameParts = ({ name }) => name.split(/ #(?=\d+$)/);

/**
 * Tab skips these, since there may be thousands. The fleet's page lists them all.
 * @type {(process: Process, host: Host, layout: Layout) => object}
 */
function smallTile({ key, cluster }, host, { hasOneFleet }) {
  const [fleet, number = fleet] = nameParts(cluster);
  const label = [cluster.name, "up", cluster.version, figures(cluster)].filter(Boolean).join(", ");
  return h("li", { key, class: "tile up active small" }, h("a", { href: places.clusterAt(cluster.identity), title: label, "aria-label": label, tabindex: "-1" },
    hasOneFleet || fleet === host.region ? number : cluster.name));
}

/** @type {(process: Process, layout: Layout) => object} */
function tile(process, layout) {
  const { key, role, cluster, standby, pool } = process;
  const state = standby ? "pending" : phaseSigns[cluster.phase];
  const version = role === "active" && cluster.phase === "up" && cluster.version;
  return h("li", { key, class: `tile ${state} ${role}` }, h("a", { href: cluster ? places.clusterAt(cluster.identity) : places.shardsAt(pool.name) },
    h("b", {}, sign(state), cluster ? named(cluster.name) : shardRange(standby.first_shard, standby.last_shard)), " ",
    version && h(hasOtherVersion(process, layout) ? "mark" : "span", { class: "version", title: `Version ${version}` }, version), " ",
    h("span", { class: "note" }, note(process))));
}

/** @type {(process: Process) => string} */
function note({ role, cluster, standby }) {
  if (standby?.reserve) return "old process, in reserve";
  if (standby) return `${standby.trial ? "trial" : "standby"}, ${standby.ready ? "ready" : "loading"}`;
  if (role === "leaving") return `moving to ${cluster.moving_to ?? "another host"}`;
  if (cluster.moving_from) return `arriving from ${cluster.moving_from}`;
  return cluster.phase === "up" && figures(cluster) || cluster.phase;
}

/** @type {(cluster: { guilds?: number, memory_bytes?: number }) => string} */
const figures = ({ guilds, memory_bytes: bytes }) => [guilds !== undefined && plural(guilds, "guild", "guilds"), bytes && memory(bytes)].filter(Boolean).join(", ");
