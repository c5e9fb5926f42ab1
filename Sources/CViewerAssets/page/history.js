// The history page: the availability and a timeline of each shard, and the incidents of the same time.

import { axis } from "./axis.js";
import { incidentList } from "./incident-list.js";
import { cell, sign, table } from "./parts.js";
import * as places from "./places.js";
import { stretchWords, timeline } from "./timeline.js";
import { h } from "./tree.js";
import { count, dayAndTime, duration, plural } from "./words.js";

const windows = { "1h": "Hour", "24h": "Day", "7d": "Week", "30d": "Month" };
const rowsAtOnce = 50;
const eventsAtOnce = 5000;
const shortestMilliseconds = 180000;

const columns = [
  { key: "shard", name: "Shard" },
  { key: "timeline" },
  { key: "day", name: "Day", isFigure: true },
  { key: "month", name: "Month", isFigure: true, isRoomy: true },
];

const windowOf = (options) => (Object.hasOwn(windows, options.since) ? options.since : "24h");
const isOutagesOnly = (options) => options.show === "outages";
// The filter needs this order: shards with outages could be on any page otherwise.
const isWorstFirst = (options) => options.order !== "shard" || isOutagesOnly(options);
const whole = (text) => (/^\d{1,4}$/.test(text ?? "") ? Number(text) : null);

// The queries for `v1/availability` and `v1/history` at a place.
export function historyQueries({ name, options }) {
  const common = { since: windowOf(options) };
  if (name !== undefined) common.application = name;
  if (whole(options.shard) !== null) common.shard = whole(options.shard);
  const offset = "shard" in common ? 0 : whole(options.from) ?? 0;
  return [
    new URLSearchParams({ ...common, offset, limit: rowsAtOnce, order: isWorstFirst(options) ? "worst" : "shard" }),
    new URLSearchParams({ ...common, limit: eventsAtOnce }),
  ];
}

export function historyPage(feed, again) {
  const { place } = feed;
  if (feed.isMissing) return [h("h1", {}, place.name), h("p", {}, "There is no such application.")];
  if (feed.history === null) return null;
  const { availability, events } = feed.history;
  const hasShards = availability.total_shards > 0;
  return [
    h("section", { key: "health", class: "health" },
      h("h1", {}, headline(availability)),
      hasShards && h("p", { class: "sentence" }, summary(availability)),
      availability.complete ? null : h("p", { class: "told suspect incomplete" }, sign("suspect"), "This node has not got all records from the others yet.")),
    tools(place, availability),
    hasShards && h("section", { key: "timelines", "aria-labelledby": "timelines" },
      h("h2", { id: "timelines" }, "Shards"), timelines(place, availability)),
    h("section", { key: "events", "aria-labelledby": "events" },
      h("h2", { id: "events" }, "Events and outages"), incidentList(events, isOutagesOnly(place.options), again)),
  ];
}

// Rounded down, so that only a time without any outage shows as 100 %.
const share = ({ availability }) => (availability === null ? "\u2013"
  : availability === 1 ? "100 %" : `${(Math.floor(availability * 1e5) / 1e3).toFixed(3)} %`);

function headline({ day, total_shards: shards }) {
  if (shards === 0) return "No bot has had a shard in the last 30 days.";
  if (day.availability === null) return "The shards were not observed in the last day.";
  return `${share(day)} available in the last day.`;
}

function summary({ day, month, total_shards: shards }) {
  const observed = (time) => duration((time.connected_seconds + time.held_seconds + time.down_seconds) / shards);
  return `${share(month)} in the last 30 days. Only observed time counts: ${observed(day)} of the day, and ${observed(month)} of the month.`
    + (month.held_seconds > 0 ? " Bots that do not report their connection count as available while they hold a shard." : "");
}

const changed = (place, options) => places.historyAt(place.name, { ...place.options, from: "", ...options });

function choice(text, address, isChosen) {
  return h("button", { type: "button", key: text, "aria-pressed": String(isChosen), on: { click: () => places.replace(address) } }, text);
}

function tools(place, { applications, application, total_shards: shards }) {
  const { options } = place;
  return h("div", { key: "tools", class: "tools history-tools" },
    h("div", { class: "choices", role: "group", "aria-label": "Time" },
      Object.entries(windows).map(([since, name]) => choice(name, changed(place, { since }), since === windowOf(options)))),
    applications.length > 1 && h("div", { class: "choices", role: "group", "aria-label": "Application" },
      applications.map((name) => choice(name, places.historyAt(name, { since: options.since, show: options.show }), name === application))),
    choice("Outages only", changed(place, { show: isOutagesOnly(options) ? "" : "outages" }), isOutagesOnly(options)),
    shards > 1 && !isOutagesOnly(options) && choice("Worst first", changed(place, { order: options.order === "shard" ? "" : "shard" }), options.order !== "shard"),
    shards > 1 && h("input", {
      key: "shard", type: "search", inputmode: "numeric", placeholder: "Shard", "aria-label": "Shard", size: 6, value: options.shard ?? "",
      on: { input: (event) => places.replace(changed(place, { shard: event.target.value.trim() })) },
    }));
}

// The timelines begin with observation, so that a young mesh fills their width.
function firstObserved({ shards, since, until }) {
  const starts = shards.map(({ timeline: [first] }) => Date.parse(first?.state === "unknown" && first.start === since ? first.end : since));
  const start = Math.min(...starts);
  return start < Date.parse(until) ? Math.min(start, Date.parse(until) - shortestMilliseconds) : Date.parse(since);
}

function timelines(place, availability) {
  const total = availability.total_shards;
  if (availability.shards.length === 0) return h("p", { class: "quiet" }, `The pool has shards 0 to ${total - 1}.`);
  const shards = availability.shards.filter((it) => !isOutagesOnly(place.options) || it.timeline.some(({ state }) => state === "down"));
  const [since, until] = [firstObserved(availability), Date.parse(availability.until)];
  const from = whole(place.options.from) ?? 0;
  const turn = (text, to) => h("a", { href: changed(place, { from: to > 0 ? String(to) : "" }) }, text);
  if (shards.length === 0) return h("p", { class: "quiet" }, from > 0 ? ["No further shard was offline. ", turn("Previous", from - rowsAtOnce)] : "No shard was offline in this time.");
  const heads = columns.map((it) => ({ ...it, name: it.name ?? axis(since, until) }));
  return [
    h("ul", { class: "legend" },
      Object.entries(stretchWords).map(([state, words]) => h("li", { key: state }, h("i", { class: `swatch ${state}` }), words))),
    table("Timelines of the shards", heads, shards.map((it) => h("tr", { key: it.shard_id },
      h("th", { scope: "row" }, h("a", { href: changed(place, { shard: String(it.shard_id) }) }, String(it.shard_id))),
      cell(columns[1], timeline(it, since, until)),
      cell(columns[2], share(it.day)),
      cell(columns[3], share(it.month))))),
    h("p", { class: "pages quiet" },
      h("span", {}, `From ${dayAndTime(since)} until now.`),
      whole(place.options.shard) === null && total > rowsAtOnce && [
        h("span", {}, `${count(from + 1)} to ${count(from + shards.length)} of ${plural(total, "shard", "shards")}`),
        from > 0 && turn("Previous", from - rowsAtOnce), shards.length === rowsAtOnce && from + rowsAtOnce < total && turn("Next", from + rowsAtOnce)]),
  ];
}
