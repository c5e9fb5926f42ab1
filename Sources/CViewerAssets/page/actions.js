// The running and failed actions on the first page. Every node knows the announced ones. Only the node that leads an action
// knows what it waits for, or why it failed.

import { named, sign, since } from "./parts.js";
import * as places from "./places.js";
import { phrase } from "./problems.js";
import { h } from "./tree.js";
import { count, plural } from "./words.js";

const stateWords = { running: "is under way", failed: "failed", interrupted: "was interrupted" };

// `own` is the answer of `v1/action`, or null.
export function actionSection(overview, own) {
  const actions = [...withOwn(overview, own), ...resizes(overview)];
  return actions.length > 0 && h("section", { key: "actions", "aria-labelledby": "actions" },
    h("h2", { id: "actions" }, "Actions"),
    h("ul", { class: "actions" }, actions.map((it) => row(it, overview))));
}

function withOwn({ actions = [], node }, own) {
  if (own === null) return actions;
  const isOwn = (it) => it.node === node && it.kind === own.kind && it.state === own.state
    && (it.state === "running" || it.started_at === own.started_at);
  return actions.map((it) => (isOwn(it) ? { ...own, ...it } : it));
}

// The coordinator carries out a resize after the command has ended.
const resizes = ({ pools }) => pools.filter((it) => it.resize).map(({ name, resize, total_shards: total }) => ({
  kind: "resize", state: "running", application: name, done: resize.moved_shards, total,
  message: `The pool changes from ${count(resize.former_shards)} to ${plural(total, "shard", "shards")}`,
}));

function row(action, overview) {
  const state = action.state === "running" ? "pending" : "down";
  return h("li", { class: state }, sign(state), h("div", {},
    h("p", { class: "what" }, h("b", {}, subject(action), ` ${stateWords[action.state]}`),
      action.started_at && h("span", { class: "quiet" }, ", started ", since(Date.parse(action.started_at)))),
    action.state === "running" && progress(action, overview),
    h("p", { class: "why" }, explanation(action, overview)),
    action.failure && h("p", { class: "why" }, phrase(action.failure))));
}

function subject({ kind, shard_id: shard, application = "default", node, deploy }) {
  if (deploy) return ["The deploy", application !== "default" && ` of ${application}`, deploy.version && [" of version ", named(deploy.version)]];
  return [`The ${kind}`, shard !== undefined && ` of shard ${shard}`, application !== "default" && ` of ${application}`,
    node !== undefined && [" at ", h("a", { href: places.nodeAt(node) }, node)]];
}

function progress(action, { pools }) {
  if (action.deploy) {
    const { clusters, replaced_clusters: replaced } = action.deploy;
    return h("label", {}, h("progress", { max: clusters, value: replaced }), `${count(replaced)} of ${plural(clusters, "cluster", "clusters")} with a new process`);
  }
  const [done, total, words] = action.granted_shards === undefined ? [action.done, action.total, "done"]
    : [action.granted_shards, pools.find((it) => it.name === action.application)?.total_shards, "with a new process"];
  return total > 0 && h("label", {}, h("progress", { max: total, value: done }), `${count(done)} of ${plural(total, "shard", "shards")} ${words}`);
}

function explanation({ message, state, node }, overview) {
  if (message) return `${message}.`.split("`").map((part, index) => (index % 2 === 0 ? part : h("code", {}, part)));
  if (state === "interrupted") return `Its node, ${node}, has stopped or does not answer. Repeat the command if the node does not continue.`;
  if (node === overview.node) return state === "failed" && "The log of this node says why.";
  const address = overview.elsewhere.find((it) => it.name === node)?.http;
  const view = `The view of ${node}`;
  return [address ? h("a", { href: places.elsewhere(address), rel: "noreferrer" }, view) : view,
    state === "failed" ? " says why, and so does its log." : " shows what it waits for."];
}
