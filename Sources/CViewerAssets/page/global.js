// The start page: the overall state, the problems, and the fleets.

import { actionSection } from "./actions.js";
import { hostSection } from "./hosts.js";
import { bar, cards, cell, condensed, event, fleetLink, graded, legend, sign, table, total, worst } from "./parts.js";
import { clusterTally } from "./phases.js";
import { clustersOf } from "./placement.js";
import * as places from "./places.js";
import { asStates, countsOf, wordsOf } from "./pools.js";
import { phrase, problemList } from "./problems.js";
import { h } from "./tree.js";
import { count, latency, managedMetrics, metrics, onlyReported, percent, plural, rate, short } from "./words.js";

const columns = [
  { key: "name", name: "Fleet", sort: (it) => it.name },
  { key: "health", name: "Clusters", sort: (it) => it.states.down * 1e6 + it.states.suspect * 1e3 + it.states.pending },
  { key: "shards", name: "Shards", isFigure: true, sort: (it) => it.shards_up },
  { key: "guilds", name: "Guilds", isFigure: true, sort: (it) => it.rollup.guilds },
  { key: "latency", name: "Latency", isFigure: true, sort: (it) => it.rollup.latency_seconds },
  { key: "interactions", name: "Interactions", isFigure: true, isWide: true, sort: (it) => it.rollup.interactions_rate },
  { key: "errors", name: "Errors", isFigure: true, isWide: true, sort: (it) => it.rollup.error_rate },
];

const poolColumns = [
  { key: "name", name: "Name" },
  { key: "health", name: "Shards" },
  { key: "guilds", name: "Guilds", isFigure: true },
  { key: "latency", name: "Latency", isFigure: true },
  { key: "spares", name: "Spares", isFigure: true, isRoomy: true },
];

// The sort order of the fleets. It lasts while the page is open.
let sort = { key: "name", isDown: false };
const healthOf = { down: "down", unknown: "suspect" };

export function globalPage(feed, again) {
  const overview = feed.overview;
  if (overview === null) return null;
  const { placement } = feed;
  const managed = new Set(placement?.pools.map((it) => it.name));
  const clusters = placement?.pools.flatMap(clustersOf) ?? [];
  const phases = [...new Set(clusters.map((it) => it.phase))];
  const ofClusters = clusterTally(overview.global, phases);
  const { states } = ofClusters;
  const { problems } = overview;
  const hasClusters = total(states) > 0;
  const actions = actionSection(overview, feed.action);
  if (overview.bots === "none" && !placement && overview.pools.every(isUnused)) return emptyPage(overview, actions);
  const pools = overview.pools.filter((it) => it.total_shards !== null);
  const unmanaged = pools.filter((it) => !managed.has(it.name));
  // The headline counts the shards of the pools. The clusters report theirs later, which would give a second figure.
  const showsReportedShards = !placement && !pools.some((it) => it.was_used);
  // Under a headline that counts shards, a bare "4 up" would read as shards.
  if (!showsReportedShards) ofClusters.words.up = states.up === 1 ? "cluster up" : "clusters up";
  const tally = headlineTally(overview, ofClusters, unmanaged, showsReportedShards);
  const shownMetrics = placement ? managedMetrics(totals(overview.global)) : showsReportedShards ? metrics : metrics.filter((it) => it.key !== "shards_up");
  const events = condensed(byCluster(overview.events, managed, clusters));
  // The totals of the clusters do not cover a bot that only takes shards.
  const showsPools = pools.length > (placement || hasClusters && !overview.global.unreported?.includes("guilds") ? 1 : 0);
  // With keys, because some sections are not always there.
  return [
    h("section", { key: "health", class: `health ${healthOf[overview.bots] ?? worst(states)}` },
      h("h1", {}, phrase(overview.headline), "."),
      tally ? bar(tally.states, { words: tally.words }) : null,
      h("div", { class: "below" }, tally ? legend(tally.states, { words: tally.words }) : null, !placement && facts(overview)),
      !placement && margin(overview)),
    actions,
    (problems.length > 0 || !actions) && h("section", { key: "wrong", "aria-labelledby": "wrong" },
      h("h2", { id: "wrong" }, problems.length === 0 ? "No problems" : "Problems"),
      problems.length === 0
        ? h("p", { class: "quiet" }, overview.stopped ? "A stop raises no alerts." : "Nothing needs you.")
        : problemList(problems)),
    placement && hostSection(placement, overview),
    placement && h("div", { key: "margin" }, margin(overview)),
    showsPools && h("section", { key: "pools", "aria-labelledby": "pools" },
      h("h2", { id: "pools" }, plural(pools.length, "Application", "Applications")),
      poolTable(pools, overview, managed)),
    hasClusters && shownMetrics.length > 0 && h("section", { key: "together", "aria-labelledby": "together" },
      h("h2", { id: "together" }, "Totals of the clusters that are up"),
      cards(totals(overview.global), overview.global.trend, shownMetrics)),
    hasClusters && h("section", { key: "fleets", "aria-labelledby": "fleets" },
      h("h2", { id: "fleets" }, plural(overview.fleets.length, "Fleet", "Fleets")),
      fleets(overview.fleets, phases, showsReportedShards, again)),
    h("section", { key: "lately", "aria-labelledby": "lately" },
      h("h2", { id: "lately" }, "Recent events"),
      events.length === 0
        ? h("p", { class: "quiet" }, overview.events.length === 0 ? "No events since this node started." : "See the history.")
        : h("ul", { class: "events" }, events.map((it) => event(it))),
      h("p", { class: "pages" }, h("a", { href: places.historyAt() }, "The last 30 days"))),
  ].filter(Boolean);
}

/**
 * Leaves out the events that only repeat the start or stop of a cluster under `exec --processes`.
 * @type {(events: object[], applications: Set<string>, clusters: object[]) => object[]}
 */
function byCluster(events, applications, clusters) {
  const identities = new Set(clusters.map((it) => it.identity));
  return events.filter((it) => (it.kind === "shard" ? !applications.has(it.application)
    : !identities.has(it.identity) || it.kind !== "number" && it.change !== "registered"));
}

// What the bar under the headline counts: the clusters, the shards of the pools, or the shards that clusters report,
// whichever is worst off. Clusters can be up while no shard runs, so under "down" there is never a bar that is all green.
function headlineTally(overview, ofClusters, pools, showsReportedShards) {
  const { shards_up: up, shards_total: all } = overview.global;
  const ofPools = poolTally(pools.filter((it) => it.was_used), overview);
  const reported = { states: { up, suspect: 0, pending: 0, down: all - up }, words: { up: "connected", down: "disconnected" } };
  const [first] = [ofClusters, aboutShards(showsReportedShards ? reported : ofPools)]
    .filter((it) => total(it.states) > 0)
    .sort((one, other) => (overview.bots === "up" ? 0 : shareUp(one) - shareUp(other)));
  return first === undefined || overview.bots === "down" && shareUp(first) === 1 ? null : first;
}

const shareUp = ({ states }) => states.up / total(states);

const aboutShards = ({ states, words }) => ({
  states, words: Object.fromEntries(Object.entries(words).map(([state, word]) => [state, `${states[state] === 1 ? "shard" : "shards"} ${word}`])),
});

// The shards of some pools by colour, with a word for each.
function poolTally(pools, overview) {
  if (pools.length > 0 && pools.every((it) => it.stopped && it.counts.held === 0)) {
    const pending = pools.reduce((sum, it) => sum + it.total_shards, 0);
    return { states: { up: 0, suspect: 0, pending, down: 0 }, words: { up: "connected", pending: "stopped" } };
  }
  if (!overview.has_majority) {
    const suspect = pools.reduce((sum, it) => sum + it.total_shards, 0);
    return { states: { up: 0, suspect, pending: 0, down: 0 }, words: { up: "connected", suspect: "not known" } };
  }
  const counts = {};
  for (const [state, number] of pools.flatMap((it) => Object.entries(countsOf(it)))) counts[state] = (counts[state] ?? 0) + number;
  const pool = { counts: { held: 0, grace: 0, free: 0, ...counts } };
  return { states: asStates(pool), words: wordsOf(pool) };
}

// What may still fail. Nodes of older releases do not say.
function margin(overview) {
  const summary = overview.margin?.summary ?? [];
  return summary.length === 0 ? null : h("div", { class: "margin" },
    h("h2", { id: "margin" }, "Margin"),
    h("ul", { "aria-labelledby": "margin" }, summary.map((it, index) => h("li", { key: index }, phrase(it), "."))));
}

function poolTable(pools, overview, managed) {
  const hasSpares = pools.some((it) => !managed.has(it.name));
  return table("Applications", poolColumns.filter((it) => hasSpares || it.key !== "spares"), pools.map((pool) => {
    return h("tr", { key: pool.name },
      h("th", { scope: "row" }, h("a", { href: places.shardsAt(pool.name) }, pool.name)),
      cell(poolColumns[1], healthCell(poolTally([pool], overview))),
      cell(poolColumns[2], short(pool.guilds)),
      cell(poolColumns[3], graded("latency_seconds", pool.latency_seconds, latency)),
      hasSpares && cell(poolColumns[4], count(managed.has(pool.name) ? null : pool.spares)));
  }));
}

function facts(overview) {
  const { members } = overview;
  const missing = members.suspect + members.dead;
  return h("ul", { class: "facts" },
    h("li", { key: "nodes" }, sign(missing > 0 ? "suspect" : "up"), h("a", { href: "#/network" },
      missing === 0 ? `${plural(members.alive, "node", "nodes")} alive` : `${count(members.alive)} of ${plural(members.alive + missing, "node", "nodes")} alive`)),
    shards(overview),
    overview.has_majority ? null : h("li", { key: "numbers" }, sign("down"), "new clusters get no number"));
}

// The shards of all pools. Bots that get none from here report theirs.
function shards({ pools, global, has_majority: isKnown }) {
  const sized = pools.filter((it) => it.total_shards !== null && !it.stopped);
  if (sized.length === 0 && pools.some((it) => it.stopped)) return null;
  if (sized.length === 0) {
    return h("li", { key: "shards" }, sign(global.shards_up < global.shards_total ? "suspect" : "up"),
      `${count(global.shards_up)} of ${plural(global.shards_total, "shard", "shards")} connected`);
  }
  const [held, all] = sized.reduce(([held, all], it) => [held + it.counts.held, all + it.total_shards], [0, 0]);
  // A shard with a bot need not be running, so this counts the others, and leaves the running ones to the headline.
  const lost = sized.reduce((sum, it) => sum + it.counts.lost, 0);
  const vacant = all - held - lost;
  const gaps = [
    vacant > 0 && `${plural(vacant, "shard has", "shards have")} no bot`, lost > 0 && `${plural(lost, "shard is", "shards are")} not heard`,
  ].filter(Boolean);
  return h("li", { key: "shards" }, sign(!isKnown ? "suspect" : held === 0 ? "down" : held < all ? "suspect" : "up"),
    h("a", { href: places.shards }, isKnown
      ? gaps.join(", ") || "every shard has a bot"
      : all === 1 ? "not known whether the shard has a bot" : `not known which of ${plural(all, "shard", "shards")} have a bot`));
}

function fleets(list, phases, showsShards, again) {
  const column = columns.find((it) => it.key === sort.key);
  const rank = (one, other) => {
    const [left, right] = [column.sort(one), column.sort(other)];
    return left < right ? -1 : left > right ? 1 : 0;
  };
  const sorted = [...list].sort((one, other) => (sort.isDown ? rank(other, one) : rank(one, other)));
  const onSort = (key) => {
    sort = { key, isDown: sort.key === key ? !sort.isDown : key !== "name" };
    again();
  };
  return table("Fleets", columns.filter((it) => showsShards || it.key !== "shards"), sorted.map((fleet) => h("tr", { key: fleet.name },
    h("th", { scope: "row" }, fleetLink(fleet.name)),
    cell(columns[1], healthCell(clusterTally(fleet, phases))),
    showsShards && cell(columns[2], fleet.shards_up === fleet.shards_total ? count(fleet.shards_up) : `${count(fleet.shards_up)} of ${count(fleet.shards_total)}`),
    cell(columns[3], short(totals(fleet).guilds)),
    cell(columns[4], ofLiving(fleet, graded("latency_seconds", totals(fleet).latency_seconds, latency))),
    cell(columns[5], ofLiving(fleet, rate(totals(fleet).interactions_rate))),
    cell(columns[6], ofLiving(fleet, graded("error_rate", totals(fleet).error_rate, percent))))), { sort, onSort });
}

const totals = (group) => onlyReported(group.rollup, group.unreported);

// A dash if all clusters are down: then there is no latency, which is not the same as 0 ms.
const ofLiving = ({ states }, text) => (states.down === total(states) ? "\u2013" : text);

/** @type {(tally: { states: object, words: object }) => object} */
const healthCell = ({ states, words }) => h("div", { class: "health-cell" }, bar(states, { slim: true, words }), h("span", {}, inWords(states, words)));

function inWords(states, words) {
  const all = total(states);
  const rest = ["down", "suspect", "pending"].filter((state) => states[state] > 0)
    .map((state) => h("span", { class: `told ${state}`, key: state }, sign(state), `${count(states[state])} ${words[state]}`));
  return rest.length === 0 ? `${count(all)} ${words.up}` : [`${count(states.up)} of ${count(all)} ${words.up}`, rest];
}

const isUnused = ({ counts }) => counts.held + counts.grace + counts.lost === 0;

// The page before the first bot: how to add one.
function emptyPage(overview, actions) {
  return [
    h("section", { class: "health empty" },
      h("h1", {}, phrase(overview.headline), "."),
      margin(overview),
      actions,
      overview.problems.some((it) => it.severity !== "notice") ? problemList(overview.problems) : null,
      h("p", {}, `${plural(overview.members.alive, "node is", "nodes are")} ready. To add a bot that uses `,
        h("code", {}, "argus-dpy"), ", set these variables, on any host that can reach a node:")),
    h("pre", { tabindex: "0" }, [
      `ARGUS_FLEET_URL=${places.base}`,
      overview.ingest_token_needed ? "ARGUS_FLEET_TOKEN=the ingest token of this node" : null,
      "ARGUS_FLEET_GROUP=asia                # the fleet it belongs to",
      "python bot.py",
    ].filter(Boolean).join("\n")),
    h("p", {}, "To try it without a bot:"),
    h("pre", { tabindex: "0" }, `curl -X POST ${places.base}/fleet/register ${overview.ingest_token_needed ? "-H 'Authorization: Bearer TOKEN' " : ""}\\\n  -d '{"identity": "my-first-bot", "fleet": "asia"}'`),
    h("p", { class: "quiet" }, "The cluster appears here within a second."),
  ];
}
