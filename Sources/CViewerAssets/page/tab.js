// The title and the icon of the browser's tab.

import { worst } from "./parts.js";
import { clusterTally } from "./phases.js";
import { countsOf } from "./pools.js";
import { count, plural } from "./words.js";

const colours = { up: "%2318794e", pending: "%238a5a00", suspect: "%238a5a00", down: "%23b3261e", lost: "%23666" };

export function markTab(feed) {
  const [state, words] = feed.lost ? ["lost", "no connection"] : condition(feed.overview);
  const shape = state === "down" || state === "lost" ? "%3Cpath d='M1 3h14l-7 11z'/%3E" : "%3Ccircle cx='8' cy='8' r='7'/%3E";
  const image = `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16' fill='${colours[state]}'%3E${shape}%3C/svg%3E`;
  const title = words ? `(${words}) Rollcall` : "Rollcall";
  const icon = document.getElementById("icon");
  if (document.title !== title) document.title = title;
  if (icon.getAttribute("href") !== image) icon.href = image;
}

// The node decides whether the bot is down, so the short gaps of a deploy do not show.
function condition({ bots, pools, has_majority: hasMajority, global, stopped }) {
  const { states } = clusterTally(global);
  if (stopped && bots !== "down") return ["pending", "stopped"];
  if (!hasMajority) return [bots === "down" ? "down" : "suspect", "no majority"];
  const counts = pools.filter((it) => it.was_used && !it.is_stale && !it.stopped).map(countsOf);
  const shards = (...names) => counts.flatMap((it) => names.map((name) => it[name] ?? 0)).reduce((sum, it) => sum + it, 0);
  const unheard = shards("silent", "lost");
  const offline = unheard + shards("free", "grace", "starting", "disconnected");
  if (bots === "down" && offline > 0) return ["down", `${plural(offline, "shard", "shards")} down`];
  if (states.down > 0) return ["down", `${count(states.down)} down`];
  if (bots === "down") return ["down", "outage"];
  if (unheard > 0) return ["suspect", `${plural(unheard, "shard", "shards")} not heard`];
  return [worst(states), states.suspect > 0 ? "suspect" : null];
}
