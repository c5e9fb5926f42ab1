// The network page: the nodes as this one sees them, and its own state and traffic.

import * as places from "./places.js";
import { cell, named, sign, since, table } from "./parts.js";
import { h } from "./tree.js";
import { bytes, count, latency, plural } from "./words.js";

const columns = [
  { key: "name", name: "Node" },
  { key: "state", name: "State" },
  { key: "since", name: "Since", isFigure: true, isRoomy: true },
  { key: "region", name: "Region", isRoomy: true },
  { key: "version", name: "Version", isRoomy: true },
  { key: "rtt", name: "Round trip", isFigure: true, isRoomy: true },
  { key: "incarnation", name: "Incarnation", isFigure: true, isWide: true },
  { key: "voter", name: "Voter", isWide: true },
  { key: "address", name: "Gossip address", isWide: true },
  { key: "http", name: "View", isRoomy: true },
  { key: "runs", name: "Runs" },
];

const signs = { alive: "up", suspect: "suspect", dead: "down", left: "pending" };
const versionUnknown = "The node has not sent its version yet, or runs an early version that does not send it.";
const order = { dead: 0, suspect: 1, alive: 2, left: 3 };

export function networkPage(feed) {
  if (feed.nodes === null) return null;
  const { status, members } = feed.nodes;
  const { alive, suspect, dead } = status.members;
  const state = dead > 0 ? "down" : suspect > 0 ? "suspect" : "up";
  const held = new Map();
  for (const it of (feed.shards?.applications ?? []).flatMap((pool) => pool.entries)) {
    if (it.state !== "free" && it.state !== "grace") held.set(it.holder, (held.get(it.holder) ?? 0) + 1);
  }
  // The node that a link named comes first.
  const chosen = feed.place.options.node;
  const rank = (it) => (it.name === chosen ? -1 : order[it.state]);
  const sorted = [...members].sort((one, other) => rank(one) - rank(other) || (one.name < other.name ? -1 : 1));
  return [
    h("section", { class: `health ${state}` },
      h("h1", {}, dead > 0 && !status.has_majority ? `This node cannot reach ${count(dead + suspect)} of ${count(alive + suspect + dead)} nodes.` : sentence(alive, suspect, dead)),
      h("div", { class: "below" }, facts(status, members))),
    h("section", { "aria-labelledby": "nodes" },
      h("h2", { id: "nodes" }, `Nodes, as seen by ${status.name}`),
      table("Nodes", columns, sorted.map((it) => row(it, status, chosen, held.get(it.name) ?? 0)))),
    h("div", { class: "columns" },
      h("section", { "aria-labelledby": "here" }, h("h2", { id: "here" }, "This node"), here(status)),
      h("section", { "aria-labelledby": "traffic" }, h("h2", { id: "traffic" }, "Gossip traffic"), traffic(feed.nodes))),
  ];
}

function sentence(alive, suspect, dead) {
  if (dead > 0) return `${count(dead)} of ${plural(alive + suspect + dead, "node", "nodes")} ${dead === 1 ? "is" : "are"} dead.`;
  if (suspect > 0) return `${plural(suspect, "node is", "nodes are")} suspect.`;
  return alive === 1 ? "This is the only node." : `All ${count(alive)} nodes are alive.`;
}

// How many voters are alive, and whether they can decide.
function voters(status, members) {
  if (status.epoch === null) {
    if (status.founder) return `no voters yet: waiting for ${status.founder}`;
    return status.is_founding ? "no voters yet: waiting for more nodes" : "no voters";
  }
  const here = members.filter((it) => it.voter && it.state === "alive").length;
  const alive = `${count(here)} of ${plural(status.voters.length, "voter", "voters")} alive`;
  const margin = status.hosts_that_may_fail ? `failover survives the loss of ${plural(status.hosts_that_may_fail, "host", "hosts")}`
    : "failover stops working if a voter's host fails";
  return `${alive}: ${status.has_majority ? margin : "new clusters get no number"}`;
}

function facts(status, members) {
  const agreement = status.members.alive < 2
    ? ["up", "no other node to synchronise with"]
    : status.synchronised ? ["up", "synchronised with another node"] : ["suspect", "not yet synchronised with another node"];
  return h("ul", { class: "facts" },
    h("li", { key: "majority" }, sign(status.has_majority ? "up" : "down"), voters(status, members)),
    status.quarrel ? h("li", { key: "quarrel" }, sign("down"), `node ${status.quarrel.member} belongs to another mesh${status.quarrel.yielding ? `; ${status.quarrel.yielding === status.lineage ? "this" : "that"} one gives out no shards` : ""}`) : null,
    h("li", { key: "map" }, sign(agreement[0]), agreement[1]),
    h("li", { key: "versions" }, ...versions(members)),
    h("li", { key: "keys" }, ...groupKeys(members)));
}

// Whether all nodes can decrypt what the others send. A node encrypts with its first key.
function groupKeys(members) {
  const rings = members.filter((it) => it.group_keys && (it.state === "alive" || it.state === "suspect")).map((it) => it.group_keys);
  if (rings.length === 0) return [sign("pending"), "group keys unknown"];
  const sealing = [...new Set(rings.map((ring) => ring[0]))].sort();
  const torn = sealing.find((hint) => rings.some((ring) => !ring.includes(hint)));
  if (torn) return [sign("down"), `${plural(rings.filter((ring) => !ring.includes(torn)).length, "node lacks", "nodes lack")} group key ${torn}, which others use`];
  if (new Set(rings.flat()).size === 1) return [sign("up"), "same group key on all nodes"];
  return [sign("pending"), `rotation of the group key: ${sealing.map((hint) => `${hint} in use on ${plural(rings.filter((ring) => ring[0] === hint).length, "node", "nodes")}`).join(", ")}`];
}

// The running versions: the most common first, unknown ones last.
function versions(members) {
  const counts = new Map();
  for (const it of members) {
    if (it.state === "alive" || it.state === "suspect") counts.set(it.version ?? null, (counts.get(it.version ?? null) ?? 0) + 1);
  }
  const sorted = [...counts].sort((one, other) => (one[0] === null) - (other[0] === null) || other[1] - one[1] || (one[0] < other[0] ? -1 : 1));
  if (sorted[0][0] === null) return [sign("up"), "versions unknown"];
  if (sorted.filter(([version]) => version !== null).length === 1) return [sign("up"), `version ${sorted[0][0]} on all nodes`];
  const parts = sorted.map(([version, nodes]) => `${version ?? "unknown"} on ${plural(nodes, "node", "nodes")}`);
  return [sign("pending"), `different versions: ${parts.join(", ")}`];
}

function runs(node, shards) {
  const parts = [
    shards > 0 && h("a", { href: places.shardsAt(undefined, { find: node.name }) }, plural(shards, "shard", "shards")),
    node.clusters > 0 && plural(node.clusters, "cluster", "clusters"),
  ].filter(Boolean);
  return h("span", { class: "runs" }, parts.length === 0 ? "\u2013" : parts.map((part, index) => [index > 0 ? ", " : "", part]));
}

function row(it, status, chosen, shards) {
  const isOwn = it.node_id === status.node_id;
  const isChosen = it.name === chosen;
  return h("tr", { key: it.node_id, class: isChosen ? `${signs[it.state]} chosen` : signs[it.state], "aria-current": isChosen ? "true" : null },
    h("th", { scope: "row" }, named(it.name), isOwn ? [" ", h("span", { class: "quiet" }, "(this node)")] : null),
    cell(columns[1], h("span", { class: `told ${signs[it.state]}` }, sign(signs[it.state]), it.state, it.drained && ", drained")),
    cell(columns[2], since(Date.parse(it.since))),
    cell(columns[3], it.region),
    cell(columns[4], it.version ?? h("span", { class: "quiet", title: versionUnknown }, "unknown")),
    cell(columns[5], it.rtt_seconds === null ? "\u2013" : latency(it.rtt_seconds)),
    cell(columns[6], count(it.incarnation)),
    cell(columns[7], it.voter ? "yes" : "no"),
    cell(columns[8], it.address),
    cell(columns[9], it.http === null ? "\u2013" : isOwn ? it.http : h("a", { href: places.elsewhere(it.http), rel: "noreferrer" }, it.http)),
    cell(columns[10], runs(it, shards)));
}

const entry = (name, ...value) => h("div", { key: name }, h("dt", {}, name), h("dd", {}, value));

function here(status) {
  return h("dl", { class: "facts-list" },
    entry("Name", status.name),
    entry("Id", h("span", { class: "identity" }, status.node_id)),
    entry("Version", status.commit ? `${status.version}, commit ${status.commit}` : status.version),
    entry("Feature level", `${status.feature_level}; the mesh is at ${status.mesh_level}`),
    entry("Region", status.region),
    entry("Started", since(Date.parse(status.started_at))),
    entry("Epoch", status.epoch === null ? "none: there are no voters" : count(status.epoch)),
    status.voters.length > 0 ? entry("Voters", `${status.voters.join(", ")}${status.is_resigned ? " (this node cannot vote: its state directory is an old copy)" : ""}`) : null,
    status.lineage ? entry("Lineage", h("span", { class: "identity" }, status.lineage)) : null,
    status.quarrel ? entry("Other mesh", `${status.quarrel.member} at ${status.quarrel.address}, lineage `, h("span", { class: "identity" }, status.quarrel.lineage)) : null,
    status.group_keys?.length > 0 ? entry(status.group_keys.length === 1 ? "Group key" : "Group keys", status.group_keys.map((hint, index) => [
      index > 0 ? ", " : "", h("code", {}, hint), status.group_keys.length === 1 ? "" : index === 0 ? " (encrypts)" : " (only decrypts)"])) : null,
    entry("Map", `${plural(status.map.entries, "entry", "entries")}, fingerprint `, h("code", {}, status.map.fingerprint)));
}

function traffic({ status, at, former }) {
  const seconds = former ? (at - former.at) / 1000 : 0;
  const rate = (key) => {
    if (seconds < 1) return "";
    const difference = status.traffic[key] - former.status.traffic[key];
    return difference < 0 ? "" : `, ${bytes(difference / seconds)}/s now`;
  };
  const dropped = Object.entries(status.traffic.dropped).filter(([, number]) => number > 0);
  return h("dl", { class: "facts-list" },
    entry("Sent", `${bytes(status.traffic.sent_bytes)} in ${plural(status.traffic.sent_datagrams, "datagram", "datagrams")}${rate("sent_bytes")}`),
    entry("Received", `${bytes(status.traffic.received_bytes)} in ${plural(status.traffic.received_datagrams, "datagram", "datagrams")}${rate("received_bytes")}`),
    entry("Dropped", dropped.length === 0 ? "none" : dropped.map(([reason, number]) => `${count(number)} ${reason === "quota" ? "over quota" : reason.replaceAll("_", " ")}`).join(", ")));
}
