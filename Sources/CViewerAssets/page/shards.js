// The page of a shard pool: a summary, the problems, a grid with a cell for each shard, and a table that can be filtered.

import { goTo, grid, looked, ranges } from "./grid.js";
import * as places from "./places.js";
import { bar, cell, legend, named, numbered, sign, since, table, until } from "./parts.js";
import { isManaged } from "./phases.js";
import { asStates, isInUse, shardStates, wordsOf } from "./pools.js";
import { phrase, problemList } from "./problems.js";
import { clusterTable, guildIn, guildLine } from "./programs.js";
import { h } from "./tree.js";
import { count, latency, plural, short } from "./words.js";

const rowsAtOnce = 100;
const rowsMore = 1000;

const severity = { lost: 7, disconnected: 6, silent: 5, grace: 4, free: 3, starting: 2, held: 1, connected: 0 };

const wordFor = (it) => shardStates[it.state].word + (it.closeCode ? ` (${it.closeCode})` : "");

const columns = [
  { key: "shard", name: "Shard", isFigure: true, sort: (it) => it.shard },
  { key: "state", name: "State", sort: (it) => severity[it.state], startsDown: true },
  { key: "holder", name: "Held by", sort: (it) => (it.identity === null ? it.holder ?? "" : `${it.fleet} ${String(it.number ?? "").padStart(9)}`) },
  { key: "node", name: "Node", isWide: true, sort: (it) => it.holder ?? "" },
  { key: "since", name: "Since", isFigure: true, isWide: true, sort: (it) => it.since || 0, startsDown: true },
  { key: "left", name: "Time left", isFigure: true, sort: (it) => it.until ?? Infinity },
  { key: "guilds", name: "Guilds", isFigure: true, sort: (it) => it.guilds ?? -1, startsDown: true },
  { key: "latency", name: "Latency", isFigure: true, isWide: true, sort: (it) => it.latency ?? -1, startsDown: true },
];

// Only while a bot of the pool sends it.
const extraColumn = { key: "extra", name: "Extra" };

const shows = {
  "": "All", connected: "Connected", held: "Held", starting: "Starting", disconnected: "Disconnected", silent: "Silent",
  grace: "In grace", lost: "Lost", free: "Free",
};

// How many rows are drawn, for which application; and the drawn rows, by entry.
let limit = { of: null, rows: rowsAtOnce };
let drawn = new WeakMap();

export function shardsPage(feed, again) {
  if (feed.shards === null) return null;
  const { applications } = feed.shards;
  const { name } = feed.place;
  if (name === undefined && applications.filter(isInUse).length > 1) return list(applications);
  const pool = name === undefined ? applications.find(isInUse) ?? applications[0] : applications.find((it) => it.name === name);
  if (pool === undefined && name !== undefined) {
    return [h("h1", {}, name), h("p", {}, "This node has no application with this name. ", h("a", { href: places.shards }, "See all applications"), ".")];
  }
  return pool === undefined || !isInUse(pool) ? [h("h1", {}, "No shard pool yet."), howTo(null)] : onePool(feed, pool, again);
}

function list(applications) {
  const heads = [{ key: "name", name: "Application" }, { key: "health", name: "Shards" }, { key: "identify", name: "Identifies left", isFigure: true }];
  return [
    h("h1", {}, plural(applications.length, "application", "applications")),
    h("section", { class: "map-section" }, table("Applications", heads, applications.map((pool) => h("tr", { key: pool.name },
      h("th", { scope: "row" }, h("a", { href: places.shardsAt(pool.name) }, pool.name)),
      cell(heads[1], h("div", { class: "health-cell" }, bar(asStates(pool), { slim: true, words: wordsOf(pool) }), h("span", {}, sentence(pool)))),
      cell(heads[2], pool.identify ? count(pool.identify.left) : "\u2013"))))),
  ];
}

function onePool(feed, pool, again) {
  const { place } = feed;
  const { name } = place;
  const { entries } = pool;
  const states = asStates(pool);
  const words = wordsOf(pool);
  const show = place.options.show in shows ? place.options.show : "";
  const wanted = (place.options.find ?? "").trim().toLowerCase();
  const guild = feed.guild?.guild_id === guildIn(place) ? feed.guild.applications.find((it) => it.name === pool.name) : undefined;
  const found = wanted === "" ? null : entries.filter((it) => (guild ? it.shard === guild.shard_id : isFound(it, wanted)));
  const foundShards = found && new Set(found.map((it) => it.shard));
  const listed = (found ?? entries).filter((it) => show === "" || it.state === show);
  const isUnused = !isManaged(pool) && pool.counts.free === pool.total_shards;
  // With keys, because some sections are not always there.
  return [
    h("section", { key: "health", class: `health ${worst(pool)}` },
      h("h1", {}, sentence(pool), pool.has_majority ? null : h("span", { class: "but" }, " No majority of the voters: bots get no shards.")),
      pool.total_shards === null ? null : bar(states, { words }),
      h("div", { class: "below" }, legend(states, { words }), facts(pool))),
    pool.problems.length > 0 ? h("section", { key: "wrong", "aria-label": "Problems", class: "map-section" }, problemList(pool.problems)) : null,
    !pool.stopped && (isUnused || pool.total_shards === null) ? howTo(pool) : null,
    entries.length === 0 ? null : h("section", { key: "pool", "aria-labelledby": "pool" },
      h("h2", { id: "pool" }, "The pool"),
      tools(place, pool, found, again),
      guild && guildLine(wanted, guild),
      h("p", { class: "looked", id: "looked" }, details(entries[Math.min(looked(), entries.length - 1)], pool)),
      h("p", { class: "unseen", id: "ranges" }, ranges(entries)),
      grid({ name: pool.name, entries, found: foundShards, show }, {
        holderOf: (it) => ({ href: holderAt(place, it), text: holderName(it) }), again,
      })),
    clusterTable((pool.clusters ?? []).filter((it) => found === null || it.shards.some((shard) => foundShards.has(shard))
      || `${it.name} ${it.identity}`.toLowerCase().includes(wanted) && !/^\d+$/.test(wanted))),
    entries.length === 0 ? null : h("section", { key: "rows", "aria-labelledby": "rows" },
      h("h2", { id: "rows" }, found === null && show === "" ? "All shards" : `${plural(listed.length, "shard", "shards")} of ${count(entries.length)}`),
      rows(place, pool, listed, again)),
  ];
}

const worst = (pool) =>
  ["down", "suspect", "pending"].find((colour) => asStates(pool)[colour] > 0) ?? (pool.total_shards === null ? "pending" : "up");

// "2 of 2,000 shards are lost, 15 are free."
function sentence({ counts, total_shards: total, is_stale: isStale, has_majority: hasMajority, stop_headline: stop }) {
  if (stop) return [...phrase(stop), "."];
  if (isStale && hasMajority) return "Not known: this node does not hear which shards run.";
  if (total === null) return "The size of the pool is unknown.";
  const wrong = ["lost", "disconnected", "silent", "free", "grace", "starting"].map((state) => [state, shardStates[state].word])
    .filter(([state]) => counts[state] > 0);
  const all = counts.connected === total ? "connected" : "held";
  if (wrong.length === 0) return total === 1 ? `The only shard is ${all}.` : `All ${count(total)} shards are ${all}.`;
  if (counts.free === total) return total === 1 ? "The only shard is free." : `All ${count(total)} shards are free.`;
  const are = (state, word) => `${counts[state] === 1 ? "is" : "are"} ${word}`;
  return `${wrong.map(([state, word], index) =>
    `${count(counts[state])} ${index === 0 ? `of ${plural(total, "shard", "shards")} ` : ""}${are(state, word)}`).join(", ")}.`;
}

function facts(pool) {
  const { identify, max_concurrency: buckets, largest_guild_count: largest } = pool;
  const state = !identify ? "pending" : identify.left === 0 ? "down" : identify.left * 10 < identify.total ? "suspect" : "up";
  const source = { setting: "set by --max-shards", discord: "as Discord recommends" }[pool.source];
  return h("ul", { class: "facts" },
    h("li", { key: "budget" }, sign(state), identify
      ? h("span", {}, `${count(identify.left)} of ${count(identify.total)} identifies left, reset in `, until(Date.parse(identify.reset_at)))
      : h("span", { title: "The coordinator has not told this yet." }, "identifies left: unknown")),
    source ? h("li", { key: "source" }, `${source}, ${plural(buckets, "identify bucket", "identify buckets")}`) : null,
    typeof largest === "number" ? h("li", { key: "largest" }, `${count(largest)} guilds on the fullest shard`) : null);
}

// The details of the selected shard.
function details(it, pool) {
  const [state, word] = [shardStates[it.state].sign, wordFor(it)];
  const isLeased = it.state !== "grace" && it.state !== "lost";
  const time = it.until === null ? null : [isLeased ? ", lease ends in " : ", free in ", until(it.until),
    isLeased ? " without another beat" : it.state === "lost" ? " unless its process beats again" : ""];
  const isOutside = pool.total_shards !== null && it.shard >= pool.total_shards;
  return [sign(state), h("b", {}, `Shard ${it.shard}`), ` ${word}`, isOutside ? ", beyond the end of the pool" : "",
    it.state === "free" ? (isManaged(pool) ? ": no process runs it" : ": the next bot that connects gets the lowest free one") : it.holder === null && it.identity === null ? "" : `${isLeased && it.state !== "held" ? ", held" : ""} by ${holderName(it)}`,
    it.identity === null || it.holder === null ? "" : ` at ${it.holder}`, Number.isFinite(it.since) ? [" for ", since(it.since, { bare: true })] : null, time,
    it.guilds === null ? "" : `, ${plural(it.guilds, "guild", "guilds")}`, it.latency === null ? "" : `, ${latency(it.latency)}`];
}

const holderName = (it) => (it.identity !== null ? numbered(it) : it.holder ?? "");

function holderAt(place, it) {
  if (it.identity !== null) return places.clusterAt(it.identity);
  return it.holder !== null ? places.nodeAt(it.holder) : places.shardsAt(place.name, { find: String(it.shard) });
}

// A number finds a shard, other text the name of its cluster or node.
const isFound = (it, wanted) => (/^\d+$/.test(wanted) ? String(it.shard) === String(Number(wanted))
  : [it.identity, it.holder, it.identity === null ? null : numbered(it)].some((name) => name?.toLowerCase().includes(wanted)));

function replaced(place, options) {
  const all = { ...place.options, ...options };
  if (all.sort === "shard" && all.order !== "down") all.sort = "";
  if (all.order !== "down") all.order = "";
  places.replace(places.shardsAt(place.name, all));
}

function tools(place, pool, found, again) {
  const { entries } = pool;
  const jump = () => {
    if (found?.length > 0) goTo(entries.indexOf(found[0]), again);
  };
  return h("div", { class: "tools" },
    h("label", { class: "find" }, h("span", { class: "unseen" }, "Find by guild id, shard, cluster or node"),
      h("input", {
        type: "search", id: "find", placeholder: "Guild id, shard, cluster, node", value: place.options.find ?? "", autocomplete: "off",
        on: {
          input: (event) => replaced(place, { find: event.target.value }),
          keydown: (event) => { if (event.key === "Enter") jump(); },
        },
      })),
    h("div", { class: "choices", role: "group", "aria-label": "Which shards" }, Object.entries(shows).map(([key, name]) => {
      const number = key === "" ? entries.length : pool.counts[key] ?? 0;
      const isChosen = key === (place.options.show in shows ? place.options.show : "");
      if (key !== "" && !isChosen && number === 0) return null;
      return h("button", {
        key, type: "button", "aria-pressed": isChosen ? "true" : "false", on: { click: () => replaced(place, { show: key }) },
      }, key === "" ? null : h("b", { class: "letter", "aria-hidden": "true" }, shardStates[key].letter), name, " ", h("span", { class: "number" }, count(number)));
    })),
    h("span", { class: "quiet", role: "status" }, found === null ? "" : `${count(found.length)} found`));
}

function rows(place, pool, listed, again) {
  if (limit.of !== pool.name) limit = { of: pool.name, rows: rowsAtOnce };
  if (listed.length === 0) return h("p", { class: "quiet" }, "No shard matches.");
  const column = columns.find((it) => it.key === place.options.sort) ?? columns[0];
  const sort = { key: column.key, isDown: place.options.order === "down" };
  const order = sort.isDown ? -1 : 1;
  const ranked = listed.map((it) => [column.sort(it), it]).sort(([one, it], [other, that]) =>
    (one < other ? -order : one > other ? order : it.shard - that.shard));
  const hasExtra = pool.entries.some((it) => it.extra !== null);
  const shown = ranked.slice(0, limit.rows).map(([, it]) => row(it, place, hasExtra));
  const onSort = (key) => {
    const next = columns.find((it) => it.key === key);
    const isDown = sort.key === key ? !sort.isDown : next.startsDown === true;
    replaced(place, { sort: key, order: isDown ? "down" : "" });
  };
  return [
    table(`Shards of ${pool.name}`, hasExtra ? [...columns, extraColumn] : columns, shown, { sort, onSort }),
    shown.length === listed.length ? null : h("p", {}, h("button", {
      type: "button", on: { click: () => { limit.rows += rowsMore; again(); } },
    }, `Show more (${count(shown.length)} of ${count(listed.length)} shown)`)),
  ];
}

function row(it, place, hasExtra) {
  const known = drawn.get(it);
  if (known?.hasExtra === hasExtra) return known.made;
  const [state, word] = [shardStates[it.state].sign, wordFor(it)];
  const made = h("tr", { key: it.shard, class: state === "down" || state === "suspect" ? state : null },
    h("th", { scope: "row", class: "figure" }, String(it.shard)),
    cell(columns[1], h("span", { class: `told ${state}` }, sign(state), word)),
    cell(columns[2], it.holder === null && it.identity === null ? "\u2013" : h("a", { href: holderAt(place, it) }, holderName(it))),
    cell(columns[3], it.holder ?? "\u2013"),
    cell(columns[4], Number.isFinite(it.since) ? since(it.since) : "\u2013"),
    cell(columns[5], it.until === null ? "\u2013" : until(it.until)),
    cell(columns[6], it.guilds === null ? "\u2013" : short(it.guilds)),
    cell(columns[7], it.latency === null ? "\u2013" : latency(it.latency)),
    hasExtra ? cell(extraColumn, it.extra === null ? "\u2013" : h("code", { class: "extra" }, named(it.extra))) : null);
  drawn.set(it, { made, hasExtra });
  return made;
}

// Instructions: how to set the size of a pool, and how a bot connects.
function howTo(pool) {
  const sized = pool !== null && pool.total_shards !== null;
  return h("section", { key: "how", "aria-labelledby": "how" },
    sized ? null : [
      h("h2", { id: "how" }, "Set the size of the pool"),
      h("p", {}, "Set the number of shards on the nodes, or set the bot token: a node then asks Discord."),
      h("pre", { tabindex: "0" }, "member-agent run --max-shards 16\nBOT_TOKEN=... member-agent run"),
    ],
    h("h2", { id: sized ? "how" : "connect" }, "Connect a bot"),
    h("p", {}, "A bot connects to any node, with the shard secret. It gets the lowest free shard and keeps it as long as it sends beats. If a beat is answered with 404, the bot must stop that shard at once."),
    h("pre", { tabindex: "0" }, [
      `curl -H 'Authorization: SECRET' ${places.base}/connect`,
      `curl -H 'Authorization: SECRET' ${places.base}/beat -d session_id=ID -d guild_count=120`,
    ].join("\n")),
    h("p", { class: "quiet" }, "The shard appears here within seconds."));
}
