// The list on the history page: one row for each incident, which opens to show its records.

import { incidentsOf, plannedCauses } from "./incidents.js";
import { sign } from "./parts.js";
import { h } from "./tree.js";
import { count, dayAndTime, exactly, outageLength, plural } from "./words.js";

const rowsMax = 200;
const shardsNamedMax = 4;
// Only open rows draw their records: a deploy has thousands.
const opened = new Set();

export function incidentList({ events, omitted }, isOutagesOnly, again) {
  const incidents = incidentsOf(events).filter((it) => !isOutagesOnly || it.outages.length > 0);
  const leftOut = incidents.slice(rowsMax).reduce((sum, it) => sum + it.records.length, omitted);
  if (incidents.length + leftOut === 0) return h("p", { class: "quiet" }, `No ${isOutagesOnly ? "outages" : "events"} in this time.`);
  return h("ul", { class: "incidents" }, incidents.slice(0, rowsMax).map((it) => row(it, again)),
    leftOut > 0 && h("li", { key: "omitted", class: "quiet" },
      `${plural(leftOut, "earlier event is", "earlier events are")} left out. Choose a shard, or use `, h("code", {}, "member-agent events"), "."));
}

function row(incident, again) {
  const { records, outages } = incident;
  const key = records[0].id;
  if (records.length === 1) return recordRow(records[0]);
  const toggle = (event) => {
    if (event.target.open) opened.add(key);
    else opened.delete(key);
    again();
  };
  const state = ["down", "pending", "up"].find((it) => records.some((record) => signOf(record) === it));
  return h("li", { key }, h("details", { open: opened.has(key), on: { toggle } },
    h("summary", { class: "line" }, time(incident.start),
      h("span", {}, sign(state), title(incident), outages.length > 0 && [". ", h("b", {}, ending(outages))]),
      h("span", { class: "more" }, `${count(records.length)} events`)),
    opened.has(key) && h("ul", {}, records.map(recordRow))));
}

const time = (at) => h("time", { datetime: new Date(at).toISOString(), title: exactly(at) }, dayAndTime(at));

const recordRow = (record) => h("li", { key: record.id, class: "line" }, time(record.from),
  h("span", {}, sign(signOf(record)), record.text, record.kind === "outage" && [". ", h("b", {}, ending([record]))]));

const signs = {
  dead: "down", down: "down", "no majority": "down", "restart failed": "down", failed: "down", "standby failed": "down",
  stopped: "pending", drained: "pending", retired: "pending", "restart cancelled": "pending", rejected: "down", returned: "pending",
  "bot stopped": "pending",
};

function signOf({ kind, change, cause, state, seconds, story }) {
  if (kind !== "outage") return signs[change] ?? "up";
  if (story && cause === "starting") return "pending";
  return plannedCauses.includes(cause) && state === "over" && seconds < 20 ? "pending" : "down";
}

const distinct = (records, value) => [...new Set(records.map(value))];

const severalWords = {
  started: "nodes started", up: "clusters came up", down: "clusters went down", retired: "clusters retired", granted: "shards got a process",
  failed: "clusters failed", "standby failed": "standbys failed", "version changed": "clusters changed their version",
};
const endWords = {
  back: "answered again", started: "started again", undrained: "gave out shards again", majority: "got it back",
  "restart ended": "ended", "restart failed": "failed", "restart cancelled": "was cancelled", "resize ended": "finished",
};
const causeWords = {
  "no bot": "no process had connected yet", starting: "no process had connected yet", "bot ended": "the process stopped or crashed",
  silent: "no beats", disconnected: "disconnected from Discord", hung: "the process hung", restart: "restarted by an operator",
};

function title({ records, outages, last }) {
  const events = records.filter((it) => ["node", "pool"].includes(it.kind) || it.change?.endsWith("majority"));
  const wayBack = records.find((it) => it.change === "returned");
  if (wayBack && events.length > 0) return [course(events), wayBack.text, ...outages.length > 0 ? [offline(outages)] : []].join(". ");
  if (outages.length === 0) return course(events.length > 0 ? events : records);
  if (events.length > 0) return `${course(events)}. ${offline(outages)}`;
  if (outages.every((it) => it.story)) return offline(outages);
  // The node's own words name the process and the close code.
  const reasons = distinct(outages, (it) => it.text.split(" was offline: ").slice(1).join(" was offline: "));
  const isShared = reasons.length === 1 && (!/\bit\b/.test(reasons[0]) || distinct(outages, (it) => it.shard_id).length === 1);
  if (isShared) return `${offline(outages)}: ${reasons[0].replace(/^its bot/, "the process")}`;
  const codes = distinct(outages, (it) => / \(close code \d+\)$/.exec(it.text)?.[0] ?? "");
  return `${offline(outages)}: ${causeWords[last.cause] ?? last.cause}${codes.length === 1 ? codes[0] : ""}`;
}

// The events of one topic in a sentence.
function course(events) {
  const [first, last] = [events[0], events.at(-1)];
  const alike = events.filter((it) => it.change === first.change);
  const subjects = distinct(alike, (it) => it.shard_id ?? it.identity ?? it.node).length;
  if (subjects > 1 && first.story) return `${count(subjects)} clusters got a new process`;
  if (subjects > 1 && severalWords[first.change]) return `${count(subjects)} ${severalWords[first.change]}`;
  if (["changed", "granted", "version changed"].includes(first.change)) return last.text;
  const beginning = `${first.text}${alike.length > 1 ? ` (${count(alike.length)} times)` : ""}`;
  if (last.change === first.change) return beginning;
  if (last.change === "bot resumed") return `${last.text} after a stop of ${outageLength((last.from - first.from) / 1000)}`;
  // The end of a deploy names its version.
  if (first.change === "restart began" && last.application) return `${last.text} after ${outageLength((last.from - first.from) / 1000)}`;
  return endWords[last.change] ? `${beginning}, and ${endWords[last.change]} after ${outageLength((last.from - first.from) / 1000)}`
    : `${beginning}. ${last.text}`;
}

function offline(outages) {
  if (outages.every((it) => it.story)) {
    const [first, ...others] = distinct(outages, (it) => it.story);
    return outages.length === 1 ? first : `${first} (${others.length === 0 ? `${count(outages.length)} times` : `and ${count(outages.length - 1)} more like it`})`;
  }
  const number = distinct(outages, (it) => `${it.shard_id} ${it.application}`).length;
  const pools = distinct(outages, (it) => it.application);
  const shards = number > shardsNamedMax || pools.length > 1 ? `${count(number)} shards`
    : `${number === 1 ? "Shard" : "Shards"} ${distinct(outages, (it) => it.shard_id).sort((one, other) => one - other).join(", ")}`;
  return `${shards}${pools.join() === "default" ? "" : ` of ${pools.join(", ")}`} ${number === 1 ? "was" : "were"} offline`
    + (outages.length > number ? ` (${count(outages.length)} outages)` : "");
}

function ending(outages) {
  const state = ["ongoing", "end unknown", "over"].find((it) => outages.some((outage) => outage.state === it));
  const worst = outages.filter((it) => it.state === state);
  const length = outageLength(Math.max(...worst.map((it) => it.seconds)));
  if (state === "over") return outages.length === 1 ? `Over after ${length}.` : `Over; the longest took ${length}.`;
  const words = state === "ongoing" ? "Still offline" : "Not observed";
  return `${worst.length === outages.length ? words : `${count(worst.length)} ${words.toLowerCase()}`} after ${length}.`;
}
