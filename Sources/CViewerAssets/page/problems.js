// The list of problems, worst first. The node decides what is wrong; this only shows it.

import * as places from "./places.js";
import { sign, since } from "./parts.js";
import { h } from "./tree.js";

// For each severity the sign of a cluster's state.
const signs = { down: "down", warning: "suspect", notice: "pending" };

const actionWords = { now: "Act now", soon: "Act soon", wait: "Wait: Rollcall is repairing this", none: "Not urgent" };

const links = {
  node: (it) => places.nodeAt(it.text),
  fleet: (it) => places.fleetAt(it.text),
  cluster: (it) => places.clusterAt(it.identity),
  shards: (it) => places.shardsAt(it.application),
};

// A text of the node, with links for names and with commands as code.
export const phrase = (parts) => parts.map((it) => {
  if (typeof it === "string") return it;
  return it.is === "command" ? h("code", {}, it.text) : h("a", { href: links[it.is](it) }, it.text);
});

export function problemList(problems) {
  return h("ul", { class: "problems" }, problems.map((it) => h("li", { key: `${it.kind} ${it.subject}`, class: signs[it.severity] },
    sign(signs[it.severity]),
    h("div", {},
      h("p", { class: "what" }, h("b", {}, phrase(it.what)), it.since ? h("span", { class: "quiet" }, " since ", since(Date.parse(it.since), { clock: true })) : null),
      h("p", { class: "why" }, phrase(it.why)),
      it.consequences.length === 0 ? null : h("ul", { class: "consequences" }, it.consequences.map((line, index) => h("li", { key: index }, phrase(line)))),
      h("p", { class: "next" }, h("b", { class: `verdict ${it.action}` }, actionWords[it.action]), " ", phrase(it.remedy))))));
}
