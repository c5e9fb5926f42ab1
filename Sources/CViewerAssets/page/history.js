// The history page: the availability and a timeline of each shard, and the events and outages of the same time.

import { cell, sign, table } from "./parts.js";
import * as places from "./places.js";
import { h } from "./tree.js";
import { count, duration, exactly, plural } from "./words.js";

const windows = { "1h": "Hour", "24h": "Day", "7d": "Week", "30d": "Month" };
const rowsAtOnce = 50;
const eventsAtOnce = 200;
const stateWords = { down: "offline", held: "held, connection not reported", unknown: "not observed" };
const dayAndTime = new Intl.DateTimeFormat(undefined, {
  month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23",
});

const columns = [
  { key: "shard", name: "Shard" },
  { key: "timeline", name: "Timeline" },
  { key: "day", name: "Day", isFigure: true },
  { key: "month", name: "Month", isFigure: true },
];

const windowOf = (options) => (Object.hasOwn(windows, options.since) ? options.since : "24h");
const whole = (text) => (/^\d{1,4}$/.test(text ?? "") ? Number(text) : null);

// The queries for `v1/availability` and `v1/history` at a place.
export function historyQueries({ name, options }) {
  const common = { since: windowOf(options) };
  if (name !== undefined) common.application = name;
  if (whole(options.shard) !== null) common.shard = whole(options.shard);
  const offset = "shard" in common ? 0 : whole(options.from) ?? 0;
  return [
    new URLSearchParams({ ...common, offset, limit: rowsAtOnce, order: options.order === "shard" ? "shard" : "worst" }),
    new URLSearchParams({ ...common, limit: eventsAtOnce }),
  ];
}

export function historyPage(feed) {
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
      h("h2", { id: "events" }, "Events and outages"), eventList(events)),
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
  return h("button", { type: "button", key: text, "aria-pressed": String(isChosen), on: { click: () => location.replace(address) } }, text);
}

function tools(place, { applications, application, total_shards: shards }) {
  const { options } = place;
  return h("div", { key: "tools", class: "tools history-tools" },
    h("div", { class: "choices", role: "group", "aria-label": "Time" },
      Object.entries(windows).map(([since, name]) => choice(name, changed(place, { since }), since === windowOf(options)))),
    applications.length > 1 && h("div", { class: "choices", role: "group", "aria-label": "Application" },
      applications.map((name) => choice(name, places.historyAt(name, { since: options.since }), name === application))),
    shards > 1 && choice("Worst first", changed(place, { order: options.order === "shard" ? "" : "shard" }), options.order !== "shard"),
    shards > 1 && h("input", {
      type: "search", inputmode: "numeric", placeholder: "Shard", "aria-label": "Shard", size: 6, value: options.shard ?? "",
      on: { input: (event) => location.replace(changed(place, { shard: event.target.value.trim() })) },
    }));
}

function timelines(place, availability) {
  const { shards, total_shards: total } = availability;
  if (shards.length === 0) return h("p", { class: "quiet" }, `The pool has shards 0 to ${total - 1}.`);
  const [since, until] = [Date.parse(availability.since), Date.parse(availability.until)];
  const from = whole(place.options.from) ?? 0;
  const turn = (text, to) => h("a", { href: changed(place, { from: to > 0 ? String(to) : "" }) }, text);
  return [
    h("ul", { class: "legend" }, h("li", {}, h("i", { class: "swatch" }), "connected"),
      Object.entries(stateWords).map(([state, words]) => h("li", { key: state }, h("i", { class: `swatch ${state}` }), words))),
    table("Timelines of the shards", columns, shards.map((it) => h("tr", { key: it.shard_id },
      h("th", { scope: "row" }, h("a", { href: changed(place, { shard: String(it.shard_id) }) }, String(it.shard_id))),
      cell(columns[1], timeline(it.timeline, since, until)),
      cell(columns[2], share(it.day)),
      cell(columns[3], share(it.month))))),
    h("p", { class: "pages quiet" },
      h("span", {}, `From ${dayAndTime.format(since)} until now.`),
      whole(place.options.shard) === null && total > rowsAtOnce && [
        h("span", {}, `${count(from + 1)} to ${count(from + shards.length)} of ${plural(total, "shard", "shards")}`),
        from > 0 && turn("Previous", from - rowsAtOnce), from + rowsAtOnce < total && turn("Next", from + rowsAtOnce)]),
  ];
}

function timeline(stretches, since, until) {
  const percent = (time) => `${(time * 100) / (until - since)}%`;
  const outages = stretches.filter((it) => it.state === "down").length;
  return h("div", { class: "timeline", role: "img", "aria-label": outages === 0 ? "no outage" : plural(outages, "outage", "outages") },
    stretches.map((it) => {
      const [start, end] = [Date.parse(it.start), Date.parse(it.end)];
      return h("span", {
        class: it.state, style: { "--start": percent(start - since), width: percent(end - start) },
        title: `${exactly(start)}: ${stateWords[it.state]} for ${duration((end - start) / 1000)}${it.cause ? `, ${it.cause}` : ""}`,
      });
    }));
}

const signs = {
  dead: "down", down: "down", "no majority": "down", "restart failed": "down",
  stopped: "pending", drained: "pending", retired: "pending", "restart cancelled": "pending",
};

function signOf({ kind, change, cause, state, seconds }) {
  if (kind !== "outage") return signs[change] ?? "up";
  return ["restart", "evacuation", "resize"].includes(cause) && state === "over" && seconds < 20 ? "pending" : "down";
}

function ending({ state, seconds }) {
  const length = seconds < 1 ? "less than 1 s" : seconds < 600 ? `${Math.round(seconds)} s` : duration(seconds);
  return state === "ongoing" ? `Still offline after ${length}.` : state === "over" ? `Over after ${length}.` : `Not observed after ${length}.`;
}

function eventList({ events, omitted }) {
  if (events.length === 0) return h("p", { class: "quiet" }, "No events in this time.");
  return h("ul", { class: "events dated" },
    [...events].reverse().map((it) => h("li", { key: it.id },
      h("time", { datetime: it.at, title: exactly(Date.parse(it.at)) }, dayAndTime.format(Date.parse(it.at))),
      h("span", {}, sign(signOf(it)), it.text,
        it.kind === "outage" && [". ", h("b", {}, ending(it))]))),
    omitted > 0 && h("li", { key: "omitted", class: "quiet" }, `${plural(omitted, "earlier event is", "earlier events are")} left out. Choose a shard, or use `,
      h("code", {}, "member-agent events"), "."));
}
