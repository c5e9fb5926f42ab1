// The programs that `exec` runs: their versions, their failures, and which of them has a guild.

import { cell, named, sign, since, table } from "./parts.js";
import { phaseLabel } from "./phases.js";
import * as places from "./places.js";
import { h } from "./tree.js";

const signs = { up: "up", down: "down", unknown: "suspect", retired: "retired" };
const link = (cluster, ...text) => h("a", { href: places.clusterAt(cluster.identity) }, text);
const reason = (failure) => `${failure.standby ? "standby, " : ""}${failure.reason}`;
const heads = (...names) => names.map((name) => ({ key: name, name }));

const versionOf = (it) => it?.version && [named(it.version), " for ", since(Date.parse(it.version_since), { bare: true })];

export function clusterTable(clusters) {
  const columns = heads("Cluster", "State", "Host", "Version", "Last failure");
  return clusters.length > 0 && h("section", { key: "programs", "aria-labelledby": "programs" },
    h("h2", { id: "programs" }, "Clusters"),
    table("Versions and failures", columns, clusters.map((it) => h("tr", { key: it.identity },
      h("th", { scope: "row" }, link(it, it.name)),
      cell(columns[1], phaseLabel(it.phase)),
      cell(columns[2], it.node),
      cell(columns[3], versionOf(it) ?? "\u2013"),
      cell(columns[4], it.failures.length === 0 ? "\u2013" : [link(it, reason(it.failures[0])), ", ", since(Date.parse(it.failures[0].at))])))));
}

// `answer` is that of `v1/failure`, or null while there is none.
export function failureSection({ program, may_read_output: mayRead }, answer) {
  if (!program?.failures.length) return null;
  const columns = heads("When", "Reason", "Host", "Version");
  return h("section", { key: "failures", "aria-labelledby": "failures" },
    h("h2", { id: "failures" }, "Failures"),
    table("Latest failures", columns, program.failures.map((it) => h("tr", {},
      h("th", { scope: "row" }, since(Date.parse(it.at))),
      cell(columns[1], reason(it)), cell(columns[2], it.node), cell(columns[3], named(it.version ?? "\u2013"))))),
    mayRead ? output(answer) : h("p", { class: "quiet" },
      "Its last lines need the operator's token, /etc/rollcall/token after init. Open the view with it, or use ",
      h("code", {}, "member-agent shards --why"), " on a host."));
}

function output(answer) {
  if (answer?.output) return [h("p", {}, "Last lines of the latest failure:"), h("pre", { id: "output", tabindex: "0" }, answer.output)];
  return h("p", { class: "quiet" }, answer === null ? "Loading its last lines\u2026" : answer.output_missing ?? "It left no output.");
}

// The guild that a search names, or null. Ids stay text, because a number would lose digits. No shard has six digits.
export function guildIn({ page, options }) {
  const text = (options.find ?? "").trim();
  return page === "shards" && /^[1-9]\d{5,19}$/.test(text) && BigInt(text) < 2n ** 64n ? text : null;
}

export function guildLine(id, { status, shard_id: shard, cluster, node }) {
  return h("p", { id: "guild", key: "guild", class: "looked", role: "status" }, sign(signs[status]),
    h("b", {}, `Guild ${id} is ${status === "unknown" ? "not known to be up" : status}`), `: shard ${shard}`,
    cluster && [", cluster ", link(cluster, cluster.name)], node === null ? ", no process." : `, node ${node}.`);
}
