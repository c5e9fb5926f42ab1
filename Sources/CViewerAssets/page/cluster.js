// The page of a cluster: its state, its metrics over time, its shards and its events.

import { chart, pointsOf } from "./charts.js";
import * as places from "./places.js";
import { badge, event, fleetLink, graded, named, numbered, sign, since, until } from "./parts.js";
import { shardStates } from "./pools.js";
import { problemList } from "./problems.js";
import { processSection } from "./process.js";
import { failureSection } from "./programs.js";
import { h } from "./tree.js";
import { count, latency, managedMetrics, metrics, onlyReported, plural, shardRange } from "./words.js";

// Why a cluster has no number yet, by the node's `pending_reason`.
const reasonsToWait = {
  deciding: "The voters are deciding its number.",
  "no founder": "It has no number yet: there are no voters.",
  "no majority": "It has no number yet: no majority of the voters can be reached.",
  quarrel: "It has no number yet: no majority of the voters can be reached, only another mesh with the same group key.",
  "voters full": "It has no number: the voters cannot store more.",
  "damaged roll": "It has no number yet: the list of numbers is damaged.",
};

export function clusterPage(feed) {
  const known = feed.cluster;
  const { identity } = feed.place;
  if (feed.isMissing) {
    return [h("h1", {}, identity), h("p", {}, "This node knows no cluster with this identity. ", h("a", { href: places.everywhere }, "See all fleets"), ".")];
  }
  if (known === null || known.cluster.identity !== identity) return null;
  if (known.program) return managedPage(feed);
  const { cluster } = known;
  // The last values of a cluster that is down, or whose node is gone, are old.
  const isDown = cluster.down_reason !== null;
  const state = cluster.retired ? "retired"
    : cluster.status === "down" ? "down" : cluster.status === "unknown" || known.home_state === "suspect" ? "suspect"
    : cluster.pending ? "pending" : "up";
  return [
    h("section", { class: `health ${state}` },
      h("h1", {}, h("span", { class: "name" }, numbered(cluster)), " ", badge(state, cluster.status === "unknown" && !isDown ? "not known yet" : undefined)),
      h("p", { class: "sentence" }, summary(known, state))),
    figures(known, metrics, isDown),
    h("section", { "aria-labelledby": "shards" },
      h("h2", { id: "shards" }, shardsTitle(cluster, isDown)), shards(cluster, isDown), leases(known.pool_shards, cluster)),
    eventsAndDetails(known),
  ];
}

/** @type {(feed: import("./feed.js").Feed) => object[]} The page of a cluster that `exec --processes` runs. */
function managedPage({ cluster: known, overview, failure }) {
  const { cluster, program } = known;
  const problems = (overview?.problems ?? []).filter((it) => [it.what, it.why, ...it.consequences].flat().some((part) => part.identity === cluster.identity));
  const shown = managedMetrics(onlyReported(cluster.metrics, cluster.unreported));
  const doShardsDiffer = new Set(cluster.shards.map((it) => it.status)).size > 1;
  const isOld = program.phase === "unknown" || program.phase === "moving";
  return [
    processSection(known),
    problems.length > 0 && h("section", { key: "wrong", "aria-label": "Problems", class: "map-section" }, problemList(problems)),
    doShardsDiffer && h("section", { key: "shards", "aria-labelledby": "shards" }, h("h2", { id: "shards" }, shardsTitle(cluster, isOld)), shards(cluster, isOld)),
    failureSection(known, failure),
    shown.length > 0 && !["starting", "moving"].includes(program.phase) && figures(known, shown, program.phase !== "up"),
    eventsAndDetails({ ...known, events: processEvents(known) }),
  ];
}

/** @type {(known: object) => object[]} The first shard stands for its process. Only the latest one's version is known. */
function processEvents({ events, program }) {
  const own = events.filter((it) => it.kind !== "shard" || it.process && it.shard_id === program.shards[0]);
  const latest = own.find((it) => it.process);
  return own.map((it) => (it.process ? { ...it, kind: "process", version: it === latest && program.version } : it));
}

/** @type {(known: object, shown: object[], isDown: boolean) => object} */
const figures = ({ cluster, history: columns }, shown, isDown) => h("section", { key: "figures", "aria-labelledby": "figures", class: isDown ? "stale-figures" : null },
  h("h2", { id: "figures" }, isDown ? ["Last known values, from ", since(Date.parse(cluster.last_seen))] : "Metrics"),
  isDown ? h("p", { class: "quiet" }, "Not included in the totals.") : null,
  tiles(shown, onlyReported(cluster.metrics, cluster.unreported), columns, isDown));

/** @type {(known: object) => object} */
const eventsAndDetails = (known) => h("div", { class: "columns" },
  h("section", { "aria-labelledby": "history" }, h("h2", { id: "history" }, "Events"), history(known)),
  h("section", { "aria-labelledby": "identity" }, h("h2", { id: "identity" }, "Details"), facts(known)));

function summary(known, state) {
  const { cluster } = known;
  const at = Date.parse(cluster.since);
  const home = cluster.home ?? "an unknown node";
  if (cluster.retired) return ["Retired ", since(at), ": it has no shard any more. If it returns, it has the same number."];
  if (cluster.down_reason !== null) {
    const why = {
      "missed beats": "no heartbeat", "node dead": `its node ${home} is dead, and the bot may run on`, left: `its node ${home} has left`,
    }[cluster.down_reason] ?? cluster.down_reason;
    return [state === "down" ? "Down for " : "Not heard for ", since(at, { bare: true }), ": ", why,
      cluster.down_reason === "not connected" ? ". It is up again when all its shards are connected, on any host"
        : ". It is up again with its next heartbeat, at any node", cluster.pending ? "." : ", and keeps its number."];
  }
  if (cluster.status === "unknown") return `Its node was restarted or has just stopped: ${home} has not confirmed a heartbeat since.`;
  if (state === "suspect") return ["Its node ", home, " is suspect. The last heartbeat came ", since(Date.parse(cluster.last_seen)), "."];
  if (state === "pending") {
    return ["Up for ", since(at, { bare: true }), ". ", reasonsToWait[cluster.pending_reason] ?? cluster.pending_reason];
  }
  return ["Up for ", since(at, { bare: true }), ". Last seen ", since(Date.parse(cluster.last_seen)), ` at ${home}.`];
}

function tiles(shown, values, columns, isOver) {
  return h("dl", { class: "cards tall" }, shown.map((metric) => h("div", { class: "card", key: metric.key },
    h("dt", {}, metric.name, metric.note ? h("small", {}, metric.note) : null),
    h("dd", {}, h("b", { class: "value" }, isOver ? metric.tell(values[metric.key]) : graded(metric.key, values[metric.key], metric.tell)),
      values[metric.key] === undefined ? h("p", { class: "chart-empty" }, "Unknown.")
        : chart(metric.name, pointsOf(columns, metric.key), metric.tell, { axes: true, isOver })))));
}

function shardsTitle(cluster, isDown) {
  if (cluster.shards.length === 0) return "Discord shards";
  const up = cluster.shards.filter((it) => it.status === "up").length;
  return `${count(up)} of ${plural(cluster.shards.length, "Discord shard", "Discord shards")} connected${isDown ? " at the last report" : ""}`;
}

function shards({ shards: list, metrics: values }, isDown) {
  // Without metrics, this node does not know the shards either.
  if (list.length === 0) return h("p", { class: "quiet" }, values.shards_up === undefined ? "Unknown to this node." : "The bot reports no shards.");
  return h("ul", { class: isDown ? "shards stale" : "shards" }, list.map((it) => {
    const words = it.status === "up" ? "connected" : "not connected";
    return h("li", { key: it.shard_id, class: it.status, title: `Shard ${it.shard_id}: ${words}` },
      sign(it.status), h("b", {}, it.shard_id), h("span", { class: "unseen" }, words),
      h("span", { class: "latency" }, it.status !== "up" ? "off" : it.latency_seconds === null ? "\u2013" : latency(it.latency_seconds)));
  }));
}

// The shards that the cluster holds in the shard pools. The list above shows which connections the bot reports.
function leases(list, cluster) {
  if (list.length === 0) return null;
  const applications = [...new Set(list.map((it) => it.application))];
  // A process in a crash loop has valid leases too, so a lease alone earns no sign of health.
  const connected = new Set(cluster.shards.filter((it) => it.status === "up").map((it) => Number(it.shard_id)));
  const shown = (it) => it.state === "held" && cluster.down_reason === "not connected" && !connected.has(it.shard_id)
    ? { sign: "down", word: "not connected" } : shardStates[it.state];
  const one = (it) => h("li", { key: `${it.application} ${it.shard_id}` }, sign(shown(it).sign),
    h("b", {}, `${it.shard_id}`), ` ${shown(it).word}, `, it.state === "held" ? [until(Date.parse(it.ends_at)), " left"] : ["free in ", until(Date.parse(it.ends_at))]);
  return applications.map((name) => {
    const own = list.filter((it) => it.application === name);
    const several = applications.length > 1;
    return h("div", { class: "leases", key: `pool ${name}` },
      h("p", {}, "Shards that it holds in the ", h("a", { href: places.shardsAt(several ? name : undefined, { find: cluster.identity }) }, several ? `pool of ${name}` : "pool"), ":"),
      h("ul", { class: "legend" }, own.map(one)));
  });
}

function history(known) {
  const before = h("li", { class: "quiet", key: "before" }, h("span", {}, `${known.node} started to record events `), since(Date.parse(known.events_since)), ".");
  return h("ul", { class: "events" }, known.events.map((it) => event(it, { withCluster: false })), before);
}

// Where the values come from.
function source({ cluster, from_prometheus: scraped = [] }) {
  const values = onlyReported(cluster.metrics, cluster.unreported);
  const pushed = metrics.filter(({ key }) => key in values && !scraped.includes(key));
  if (scraped.length === 0) return pushed.length === 0 ? "none" : "the bot's heartbeats";
  return pushed.length === 0 ? "Prometheus" : `Prometheus; from the bot's heartbeats: ${pushed.map((it) => it.name).join(", ")}`;
}

function facts(known) {
  const { cluster, program } = known;
  const entry = (name, ...value) => h("div", { key: name }, h("dt", {}, name), h("dd", {}, value));
  const home = cluster.home ?? cluster.home_id;
  return h("dl", { class: "facts-list" },
    entry("Identity", h("span", { class: "identity" }, named(cluster.identity))),
    entry("Fleet", fleetLink(cluster.fleet)),
    entry("Number", cluster.number === null ? "none yet" : `#${cluster.number}`),
    !program && entry("Node", h("a", { href: places.network }, home), known.home_state && known.home_state !== "alive" ? ` (${known.home_state})` : ""),
    known.home_http ? entry(program ? "View of its host" : "View of that node", h("a", { href: places.elsewhere(known.home_http), rel: "noreferrer" }, known.home_http)) : null,
    program?.shards.length > 0 && entry("Runs", h("a", { href: places.shardsAt(known.pool_shards[0]?.application, { find: cluster.identity }) },
      shardRange(program.shards[0], program.shards.at(-1)))),
    !program && entry("Version", cluster.version || "unknown"),
    (!program || known.from_prometheus?.length > 0) && entry("Source of the values", source(known)),
    (!program || Boolean(cluster.scrape_target)) && entry("Scrape target", cluster.scrape_target || "unknown"),
    !program && entry(cluster.status === "up" ? "Up since" : "Down since", since(Date.parse(cluster.since))),
    entry("Last seen", since(Date.parse(cluster.last_seen))));
}
