// The start of the page: reads the place from the address, and draws the data of the feed.

import { clusterPage } from "./cluster.js";
import { Feed } from "./feed.js";
import { fleetPage } from "./fleet.js";
import { globalPage } from "./global.js";
import { historyPage } from "./history.js";
import { networkPage } from "./network.js";
import { fleetLink, numbered, since, tick } from "./parts.js";
import * as places from "./places.js";
import { isInUse } from "./pools.js";
import { guildIn } from "./programs.js";
import { shardsPage } from "./shards.js";
import { markTab } from "./tab.js";
import { refreshTip } from "./timeline.js";
import { draw, h, visible } from "./tree.js";
import { ago, hourAndZone, now } from "./words.js";

const pages = { global: globalPage, fleet: fleetPage, cluster: clusterPage, shards: shardsPage, network: networkPage, history: historyPage };
const at = (id) => document.getElementById(id);

const feed = new Feed(show);
let announced = "";
let wantedScroll = null;
let shownHash = location.hash;

function show() {
  const begun = performance.now();
  const { place } = feed;
  const content = pages[place.page]?.(feed, show) ?? (place.page === "nowhere" ? nowhere() : waiting());
  draw(at("views"), views(place));
  draw(at("banner"), banner());
  draw(at("trail"), trail(place));
  draw(at("content"), content);
  at("content").className = `${place.page}${feed.lost ? " lost" : ""}`;
  tick();
  freshen();
  refreshTip();
  announce();
  settle();
  // How long the last drawing took, for measurements.
  document.documentElement.dataset.drawn = (performance.now() - begun).toFixed(1);
}

function waiting() {
  return h("p", { class: "quiet" }, feed.lost ? "No data from this node yet." : "Loading\u2026");
}

function nowhere() {
  return [h("h1", {}, "This page does not exist."), h("p", {}, h("a", { href: places.everywhere }, "See all fleets"), ".")];
}

function views(place) {
  const link = (address, text, isHere) => h("li", { key: address }, h("a", { href: address, "aria-current": isHere ? "page" : null }, text));
  const ofShards = place.page === "shards";
  const ofNetwork = place.page === "network";
  const ofHistory = place.page === "history";
  // Only if the node gives out shards.
  const hasShards = ofShards || (feed.overview?.pools ?? []).some(isInUse);
  return [
    h("span", { class: "brand" }, "Rollcall"),
    h("ul", {}, link(places.everywhere, "Fleets", !ofShards && !ofNetwork && !ofHistory),
      hasShards ? link(places.shards, "Shards", ofShards) : null, link(places.network, "Network", ofNetwork),
      link(places.historyAt(), "History", ofHistory)),
  ];
}

function trail(place) {
  if (place.page === "shards" && place.name !== undefined) return [h("a", { href: places.shards }, "All applications"), h("span", {}, place.name)];
  if (place.page === "fleet") return [h("a", { href: places.everywhere }, "All fleets"), h("span", {}, place.name)];
  if (place.page !== "cluster") return [];
  const cluster = feed.cluster?.cluster.identity === place.identity ? feed.cluster.cluster : null;
  return [h("a", { href: places.everywhere }, "All fleets"), cluster && fleetLink(cluster.fleet), h("span", {}, cluster ? numbered(cluster) : place.identity)];
}

// A banner if the node does not answer, with the age of the data and links to other nodes; or if its metrics are old.
function banner() {
  if (!feed.lost) return feed.metrics.isLive || ["network", "shards", "history"].includes(feed.place.page) ? [] : oldMetrics();
  const others = feed.overview?.elsewhere ?? [];
  return h("div", { class: "banner" },
    h("b", {}, `${feed.overview?.node ?? "This node"} cannot be reached.`), ` ${feed.lost} `,
    feed.heardAt === null ? "" : ["This page shows its last data, from ", h("span", { id: "age" }), ". "],
    others.length === 0 ? "" : ["Other nodes show the same mesh: ", others.map((it, index) => [
      index > 0 ? ", " : "", h("a", { href: places.elsewhere(it.http), rel: "noreferrer" }, `${it.name}`)]), ". "],
    "Retrying every few seconds.");
}

function oldMetrics() {
  const { asOf } = feed.metrics;
  return h("div", { class: "banner old" },
    h("b", {}, "Metrics are not live: this node gets none from the voters."),
    asOf === null ? " It shows only those of its own clusters." : [" Those of other nodes' clusters are from ", since(Date.parse(asOf)), "."],
    " States and numbers of clusters are up to date.");
}

function freshen() {
  const age = at("age");
  // Both times are the browser's.
  if (age && feed.heardAt !== null) age.textContent = ago(now() - (Date.now() - feed.heardAt));
  const node = feed.overview?.node ?? "";
  const quiet = feed.heardAt === null ? "" : ago(now() - (Date.now() - feed.heardAt));
  draw(at("freshness"), feed.lost ? [h("i", { class: "pulse lost", "aria-hidden": "true" }), `no connection to ${node}`]
    : feed.isLive ? [h("i", { class: "pulse live", "aria-hidden": "true" }), `live from ${node}, ${hourAndZone(now())}`]
      : feed.heardAt === null ? "connecting" : [h("i", { class: "pulse", "aria-hidden": "true" }), `${node}, updated ${quiet}`]);
}

// Updates the title, the icon and the status for screen readers, when the summary changes.
function announce() {
  if (feed.overview === null) return;
  markTab(feed);
  const text = feed.lost ? "The node does not answer."
    : `${feed.overview.headline.map((it) => it.text ?? it).join("")}.`;
  if (text === announced) return;
  announced = text;
  at("status").textContent = visible(text);
}

function move() {
  if (location.hash === shownHash) return;
  shownHash = location.hash;
  const former = feed.place;
  const place = places.placeAt(location.hash);
  if (former.page === place.page && former.name === place.name && former.identity === place.identity) {
    // Only the sort order or the filter changed. The node applies those of the history, and finds a guild.
    if (place.page === "history" || guildIn(place)) feed.go(place);
    else feed.place = place;
    return show();
  }
  feed.go(place);
  show();
  // Going back restores the scroll position; a new place starts at the top.
  wantedScroll = history.state?.scroll ?? 0;
  at("content").focus({ preventScroll: true });
  settle();
}

// Restores the scroll position as soon as the page is long enough.
function settle() {
  if (wantedScroll === null) return;
  window.scrollTo(0, wantedScroll);
  if (window.scrollY >= wantedScroll - 1) wantedScroll = null;
}

// Left over from the sign-in page (see sign-in.js).
if (location.search === "?again") history.replaceState(null, "", `./${location.hash}`);
window.addEventListener("hashchange", move);
// The part after `#` is the place, so the link to the content must not change it.
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  at("content").focus();
});
setInterval(() => { tick(); freshen(); }, 1000);
history.scrollRestoration = "manual";
wantedScroll = history.state?.scroll ?? null;
let scrolled = null;
window.addEventListener("scroll", () => {
  clearTimeout(scrolled);
  scrolled = setTimeout(() => {
    wantedScroll = null;
    history.replaceState({ scroll: window.scrollY }, "");
  }, 150);
}, { passive: true });
at("arrival").remove();
feed.start(places.placeAt(location.hash));
show();
