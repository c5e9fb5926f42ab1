// The places of the page. Each has its own address after the `#`, so that back, reload and bookmarks work. This also works
// behind a proxy that serves the page under a path, and with a token in the address, which the node removes.
//
//   #/                              all fleets
//   #/fleet/NAME?show=down&sort=…   a fleet, with filter and sort order
//   #/cluster/IDENTITY              a cluster; identities are unique in all fleets
//   #/shards                        the shard pool, or a list of the applications if there are several
//   #/shards/NAME?show=lost&find=…  the shard pool of an application
//   #/history/NAME?since=7d&shard=3 timelines and events; the application may be left out
//   #/network?node=NAME             the nodes, with the named one first

export function placeAt(hash) {
  const [path, query] = hash.replace(/^#\/?/, "").split("?", 2);
  const parts = path.split("/").map(decoded);
  const options = Object.fromEntries(new URLSearchParams(query ?? ""));
  if (parts.length === 2 && parts[0] === "fleet") return { page: "fleet", name: parts[1], options };
  if (parts.length === 2 && parts[0] === "cluster") return { page: "cluster", identity: parts[1], options };
  if (parts.length === 2 && parts[0] === "shards") return { page: "shards", name: parts[1], options };
  if (parts.length === 1 && parts[0] === "shards") return { page: "shards", options };
  if (parts.length <= 2 && parts[0] === "history") return { page: "history", name: parts[1], options };
  if (parts.length === 1 && parts[0] === "network") return { page: "network", options };
  if (parts.length === 1 && parts[0] === "") return { page: "global", options };
  return { page: "nowhere", options };
}

function decoded(part) {
  try { return decodeURIComponent(part); } catch { return part; }
}

export const everywhere = "#/";
export const network = "#/network";
export const shards = "#/shards";
export const clusterAt = (identity) => `#/cluster/${encodeURIComponent(identity)}`;

export const fleetAt = (name, options) => `#/fleet/${encodeURIComponent(name)}${query(options)}`;
// Without a name: the pool of the only application.
export const shardsAt = (name, options) => `${shards}${name === undefined ? "" : `/${encodeURIComponent(name)}`}${query(options)}`;
export const historyAt = (name, options) => `#/history${name === undefined ? "" : `/${encodeURIComponent(name)}`}${query(options)}`;
export const nodeAt = (name) => `${network}${query({ node: name })}`;

function query(options = {}) {
  const kept = Object.entries(options).filter(([, value]) => value);
  return kept.length > 0 ? `?${new URLSearchParams(kept)}` : "";
}

// Changes a filter or the sort order, and draws the page at once. The browser's own `hashchange` comes later, and a click or
// a key before it would start from the former options.
export function replace(address) {
  location.replace(address);
  window.dispatchEvent(new Event("hashchange"));
}

// The address of this place at another node.
export const elsewhere = (http) => `${location.protocol}//${http}/${location.hash}`;

// The URL of this node, with the path prefix of a reverse proxy and without a final slash.
export const base = location.origin + location.pathname.replace(/\/+$/, "");
