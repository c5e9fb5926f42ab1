// The timeline of a shard, with a tip for the stretch that the pointer, a tap or the arrow keys have chosen.

import { draw, h } from "./tree.js";
import { dayAndTime, outageLength, plural } from "./words.js";

export const stretchWords = { connected: "connected", down: "offline", held: "held, connection not reported", unknown: "not observed" };

// An outage may be thinner than a pixel, so it is chosen from this far away.
const reachPixels = { mouse: 5, touch: 14 };
// { shard, time }. A time stays valid when new data arrives, and an index would not.
let chosen = null;

export function timeline({ shard_id: shard, timeline: told }, since, until) {
  const stretches = withConnected(told, since, until);
  const percent = (time) => `${(time * 100) / (until - since)}%`;
  const outages = stretches.filter((it) => it.state === "down").length;
  const last = stretches.length - 1;
  const indexAt = (time) => Math.max(0, stretches.findLastIndex((it) => it.start <= time));
  const chosenIndex = () => (chosen?.shard === shard ? indexAt(chosen.time) : last);
  const middle = (it) => (it.start + it.end) / 2;

  const choose = (element, time) => {
    chosen = { shard, time };
    const index = indexAt(time);
    element.setAttribute("aria-valuenow", index);
    element.setAttribute("aria-valuetext", describe(stretches[index], until).join(", "));
    showTip(element, Math.max(0, time - since) / (until - since), `Shard ${shard}`, describe(stretches[index], until));
  };
  const point = ({ currentTarget: element, clientX, pointerType }) => {
    const box = element.getBoundingClientRect();
    const perPixel = (until - since) / box.width;
    const time = since + (clientX - box.left) * perPixel;
    const distance = (it) => Math.max(it.start - time, time - it.end, 0) / perPixel;
    const [near] = stretches.filter((it) => it.state === "down" && distance(it) <= (reachPixels[pointerType] ?? reachPixels.touch))
      .sort((one, other) => distance(one) - distance(other));
    choose(element, near ? Math.min(Math.max(time, near.start), near.end - 1) : time);
  };
  const keydown = (event) => {
    const index = { ArrowLeft: chosenIndex() - 1, ArrowRight: chosenIndex() + 1, Home: 0, End: last }[event.key];
    if (index === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    if (stretches[index]) choose(event.currentTarget, middle(stretches[index]));
  };
  const leave = () => { if (chosen?.shard === shard) hideTip(); };
  return h("div", {
    class: "timeline", role: "slider", tabindex: "0", "data-shard": shard,
    "aria-label": `Shard ${shard}: ${outages === 0 ? "no outage" : plural(outages, "outage", "outages")}`,
    "aria-valuemin": 0, "aria-valuemax": last, "aria-valuenow": chosenIndex(),
    on: {
      pointerdown: point, pointermove: point, pointercancel: leave, keydown, blur: leave,
      // A finger leaves as soon as it is lifted.
      pointerleave: (event) => { if (event.pointerType !== "touch") leave(); },
      focus: ({ currentTarget }) => choose(currentTarget, chosen?.shard === shard ? chosen.time : middle(stretches[last])),
    },
  }, stretches.filter((it) => it.state !== "connected")
    .map((it) => h("span", { class: it.state, style: { "--start": percent(it.start - since), width: percent(it.end - it.start) } })));
}

// The node leaves out the time in which a shard was connected.
function withConnected(told, since, until) {
  const stretches = [];
  const connectUntil = (end) => {
    const start = stretches.at(-1)?.end ?? since;
    if (start < end) stretches.push({ state: "connected", start, end });
  };
  for (const it of told.filter(({ end }) => Date.parse(end) > since)) {
    connectUntil(Date.parse(it.start));
    stretches.push({ ...it, start: Math.max(since, Date.parse(it.start)), end: Date.parse(it.end) });
  }
  connectUntil(until);
  return stretches;
}

const describe = ({ state, cause, start, end }, until) => [
  `${cause === "stopped" ? cause : stretchWords[state]} for ${outageLength((end - start) / 1000)}${state === "down" && cause ? ` (${cause})` : ""}`,
  `${dayAndTime(start)} to ${end >= until ? "now" : dayAndTime(end)}`,
];

// The tip is outside the table, which would clip it.
const tip = document.getElementById("tip");

function showTip(element, share, name, [what, when]) {
  draw(tip, [h("p", {}, `${name}: `, h("b", {}, what)), h("p", {}, when)]);
  tip.hidden = false;
  const box = element.getBoundingClientRect();
  const x = box.left + share * box.width;
  const left = Math.max(4, Math.min(x - tip.offsetWidth / 2, document.documentElement.clientWidth - tip.offsetWidth - 4));
  tip.style.left = `${left + window.scrollX}px`;
  tip.style.top = `${box.top + window.scrollY - tip.offsetHeight - 6}px`;
  tip.style.setProperty("--mark", `${x - left}px`);
}

function hideTip() {
  chosen = null;
  tip.hidden = true;
}

// Called after drawing: the chosen stretch may have grown, and its row may have moved or gone.
export function refreshTip() {
  const element = chosen && document.querySelector(`.timeline[data-shard="${chosen.shard}"]`);
  if (element) element.dispatchEvent(new FocusEvent("focus"));
  else hideTip();
}

window.addEventListener("hashchange", hideTip);
window.addEventListener("resize", refreshTip);
window.addEventListener("keydown", (event) => { if (event.key === "Escape") hideTip(); });
window.addEventListener("pointerdown", (event) => { if (!event.target.closest(".timeline")) hideTip(); });
