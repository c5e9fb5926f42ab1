// Parts that several pages share.

import { chart, pointsOf } from "./charts.js";
import * as places from "./places.js";
import { draw, h } from "./tree.js";
import { ago, causeOf, count, duration, exactly, limits, metrics, now, plural, timeOfDay } from "./words.js";

// Each state has a sign, a word and a colour, so that one of them is enough to recognise it.
export const stateWords = { up: "up", suspect: "not heard", pending: "pending", down: "down", retired: "retired" };

export const sign = (state) => h("i", { class: `sign ${state}`, "aria-hidden": "true" });
export const badge = (state, words = stateWords[state]) => h("span", { class: `badge ${state}` }, sign(state), words);

// A metric, with a sign if it is high.
export function graded(key, value, tell) {
  const [high, veryHigh] = limits[key] ?? [Infinity];
  if (!(value >= high)) return tell(value);
  const [state, word] = value >= veryHigh ? ["down", "very high"] : ["suspect", "high"];
  return h("span", { class: `told ${state}`, title: word }, sign(state), tell(value), h("span", { class: "unseen" }, ` (${word})`));
}

// A time as "12 s ago", with the exact time as tooltip. `tick` keeps it up to date.
export function since(time, { bare = false, clock = false } = {}) {
  if (!Number.isFinite(time)) return "an unknown time";
  return h("time", { datetime: new Date(time).toISOString(), title: exactly(time), "data-at": time, "data-bare": bare, "data-clock": clock });
}

// The time left until then: "48 s". `tick` counts it down.
export function until(time) {
  if (!Number.isFinite(time)) return "an unknown time";
  return h("time", { datetime: new Date(time).toISOString(), title: exactly(time), "data-until": time });
}

// Updates all relative times. Called after drawing and every second.
export function tick() {
  for (const element of document.querySelectorAll("time[data-at], time[data-until]")) {
    const { at, until } = element.dataset;
    const text = until !== undefined ? duration((Number(until) - now()) / 1000)
      : element.hasAttribute("data-clock") ? `${timeOfDay(Number(at))} (${duration((now() - Number(at)) / 1000)})`
        : element.hasAttribute("data-bare") ? duration((now() - Number(at)) / 1000) : ago(Number(at));
    if (element.textContent !== text) element.textContent = text;
  }
}

const latin = /\p{Script=Latin}/u;
const invisible = /([\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}])/u;
const misleading = /([\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\p{Script=Cyrillic}\p{Script=Greek}\p{Script=Armenian}\p{Script=Cherokee}])/u;

// A name. Invisible characters are marked, and letters that only look Latin, such as a Cyrillic one in "asia".
export function named(name) {
  return name.split(latin.test(name) ? misleading : invisible).map((part, index) => {
    if (index % 2 === 0) return part;
    const code = `U+${part.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
    return invisible.test(part) ? h("mark", { title: "Invisible character" }, code) : h("mark", { title: `Not a Latin letter: ${code}` }, part);
  });
}

export const total = (states) => states.up + states.suspect + states.pending + states.down;

// A bar that shows how many clusters are in each state. `words` names other states, for shards.
export function bar(states, { slim = false, words: names = stateWords } = {}) {
  const all = total(states);
  const parts = ["up", "suspect", "pending", "down"].filter((state) => states[state] > 0);
  const label = parts.map((state) => `${count(states[state])} ${names[state]}`).join(", ");
  return h("div", { class: slim ? "bar slim" : "bar", role: "img", "aria-label": label || "none", title: label },
    all === 0 ? null : parts.map((state) => {
      // The style sheet gives each part a least width, so that one of five thousand is visible.
      const part = h("span", { class: state, key: state, style: { "flex-grow": String(states[state] / all) } });
      return part;
    }));
}

export function legend(states, { words = stateWords } = {}) {
  return h("ul", { class: "legend" }, ["up", "suspect", "pending", "down"]
    .filter((state) => state === "up" || states[state] > 0)
    .map((state) => h("li", { key: state }, sign(state), h("b", {}, count(states[state])), ` ${words[state]}`)));
}

// The metrics of a rollup, each with a chart.
export function cards(rollup, trend, shown = metrics) {
  const all = shown.map((metric) => ({ ...metric, value: rollup[metric.key] }));
  return h("dl", { class: shown === metrics ? "cards" : "cards few" }, all.map((metric) => h("div", { class: "card", key: metric.key },
    h("dt", { title: metric.note ? `${metric.name}: ${metric.note}` : null }, metric.name),
    h("dd", {},
      // The rate limits of many clusters add up, so only those of a single one can be high.
      h("b", { class: "value" }, metric.key === "ratelimits_rate" ? metric.tell(metric.value) : graded(metric.key, metric.value, metric.tell)),
      metric.steady || metric.value === undefined ? null : chart(metric.name, pointsOf(trend, metric.key), metric.tell)))));
}

// A table. Columns are { key, name, isFigure, isWide, isRoomy, sort }. Wide columns are hidden in a narrow window, roomy
// ones only on a phone. Rows are `tr` elements with cells in the order of the columns.
export function table(label, columns, rows, { sort = null, onSort = null } = {}) {
  return h("div", { class: "table", role: "region", "aria-label": label, tabindex: "0" }, h("table", {},
    h("caption", { class: "unseen" }, label),
    h("thead", {}, h("tr", {}, columns.map((column) => head(column, sort, onSort)))),
    h("tbody", {}, rows)));
}

const classesOf = (column) =>
  [column.isFigure && "figure", column.isWide && "wide-only", column.isRoomy && "roomy-only"].filter(Boolean).join(" ") || null;

function head(column, sort, onSort) {
  const isSorted = sort?.key === column.key;
  const properties = { key: column.key, scope: "col", class: classesOf(column) };
  if (!onSort || !column.sort) return h("th", properties, column.name);
  properties["aria-sort"] = isSorted ? (sort.isDown ? "descending" : "ascending") : "none";
  return h("th", properties, h("button", {
    type: "button", class: "sorter", on: { click: () => onSort(column.key) },
  }, column.name, h("span", { "aria-hidden": "true", class: "arrow" }, isSorted ? (sort.isDown ? " \u2193" : " \u2191") : "")));
}

export const cell = (column, ...content) => h("td", { class: classesOf(column) }, content);

export const numbered = (cluster) => `${cluster.fleet} ${cluster.number === null ? "(no number yet)" : `#${cluster.number}`}`;
export const clusterLink = (cluster) => h("a", { href: places.clusterAt(cluster.identity) }, numbered(cluster));
export const fleetLink = (name, options) => h("a", { href: places.fleetAt(name, options) }, named(name));

// Merges events that belong together: the registration of a cluster with its number, and the same change of several
// shards.
export function condensed(events) {
  const merged = [];
  for (const it of events) {
    if (it.change === "registered" && events.some((other) =>
      other.kind === "number" && other.identity === it.identity && other.fleet === it.fleet)) continue;
    const last = merged[merged.length - 1];
    const isAlike = it.kind === "shard" && ["kind", "change", "application", "home_id", "identity"].every((key) => last?.[key] === it[key]);
    if (isAlike) merged[merged.length - 1] = { ...last, more: [...last.more ?? [], it.shard_id] };
    else merged.push(it);
  }
  return merged;
}

// An event as a line of a list.
export function event(it, { withCluster = true } = {}) {
  return h("li", { key: `${it.at} ${it.kind} ${it.shard_id ?? ""} ${it.identity ?? it.node_id ?? ""} ${it.change ?? it.state ?? ""}` },
    since(Date.parse(it.at)), h("span", {}, happened(it, withCluster)));
}

function happened(it, withCluster) {
  if (it.kind === "shard") return ofShard(it, withCluster);
  if (it.kind === "process") return ofProcess(it);
  const who = withCluster && it.identity !== undefined ? [clusterLink(it), " "] : [];
  const from = it.from ?? "an unknown node";
  if (it.kind === "number") return [sign("up"), who, withCluster ? `is the name of ${it.identity} now` : `Got number ${it.number} in ${it.fleet}`];
  if (it.kind === "voters") {
    return it.has_majority ? [sign("up"), "A majority of the voters can be reached"] : [sign("down"), "No majority of the voters can be reached"];
  }
  if (it.kind === "member") {
    const state = { alive: "up", suspect: "suspect", dead: "down", left: "pending", forgotten: "pending" }[it.state];
    const words = it.state === "alive" && it.previous === "suspect" ? "answers again" : {
      alive: it.previous === "alive" ? "confirmed that it is alive" : "is alive", suspect: "is slow to answer", dead: "stopped answering",
      left: "left", forgotten: "was forgotten",
    }[it.state];
    return [sign(state), h("a", { href: places.network }, it.name), ` ${words}`];
  }
  const what = {
    registered: ["up", `registered at ${it.home ?? "an unknown node"}`],
    up: ["up", "came up"],
    // If only its node is gone, the bot may run.
    down: it.retired ? ["retired", "retired"] : it.stopped ? ["pending", "was stopped"] : it.starting ? ["pending", "was started"]
      : ["missed beats", "not connected"].includes(it.down_reason) ? ["down", `went down: ${causeOf(it.down_reason)}`] : ["suspect", `is not heard: ${causeOf(it.down_reason)}`],
    moved: ["pending", `moved from ${from} to ${it.home ?? "an unknown node"}`],
    joined: ["pending", `moved here from fleet ${from}`],
  }[it.change] ?? ["pending", it.change];
  const words = withCluster ? what[1] : what[1].charAt(0).toUpperCase() + what[1].slice(1);
  return [sign(what[0]), who, words];
}

/** @type {(event: object) => any[]} */
function ofProcess({ process, home, version }) {
  const words = { started: "Got a new process", deployed: "A deploy gave it a new process", returned: "Went back to its old process" };
  return [sign(process === "returned" ? "pending" : "up"), words[process], home && ` at ${home}`, version && [", with version ", named(version)]];
}

function ofShard(it, withCluster) {
  const shards = [...new Set([it.shard_id, ...it.more ?? []])].sort((one, other) => one - other);
  const isOne = shards.length === 1;
  const link = h("a", { href: places.shardsAt(it.application, { find: isOne ? String(it.shard_id) : "" }) },
    isOne ? `Shard ${it.shard_id}` : `Shards ${shards.join(", ")}`);
  const home = it.home ?? "an unknown node";
  const who = it.identity !== undefined && withCluster ? [clusterLink(it), ` at ${home}`] : home;
  const [are, have] = isOne ? ["is", "has"] : ["are", "have"];
  const [state, ...words] = {
    held: it.home === undefined ? ["up", ` ${have} a bot`] : ["up", ` ${are} held by `, who],
    ended: ["suspect", `: ${isOne ? "its session" : "their sessions"} at `, who, " ended"],
    lost: ["down", ` ${are} not heard: node `, home, " does not answer, or has left"],
    free: ["suspect", ` ${have} no bot`],
  }[it.change] ?? ["pending", ` ${it.change}`];
  return [sign(state), link, it.application === "default" ? "" : ` of ${it.application}`, words];
}

export function sentence({ states, words }) {
  const all = total(states);
  const clusters = (number) => plural(number, "cluster", "clusters");
  if (all === 0) return "No cluster has registered yet.";
  if (states.down > 0) {
    return `${count(states.down)} of ${clusters(all)} ${states.down === 1 ? "is" : "are"} down.`;
  }
  if (states.suspect > 0) {
    return `${clusters(states.suspect)} of ${count(all)} ${states.suspect === 1 ? "is" : "are"} ${words.suspect}.`;
  }
  if (words.pending !== stateWords.pending) return `${count(states.pending)} of ${clusters(all)} ${states.pending === 1 ? "is" : "are"} ${words.pending}.`;
  return all === 1 ? "The only cluster is up." : `All ${clusters(all)} are up.`;
}

// The worst state that occurs.
export const worst = (states) => ["down", "suspect", "pending"].find((state) => states[state] > 0) ?? "up";

export { draw };
