// Joins `v1/members` and `v1/shards` into regions, their hosts, and the processes on each host.

/**
 * @typedef {object} Process
 * @property {string} key
 * @property {"active" | "leaving" | "standby"} role A moving cluster is leaving one host, and active on its target.
 * @property {object} pool Its application in `v1/shards`.
 * @property {object} [cluster] Missing for a standby whose cluster does not exist yet, as in a resize.
 * @property {object} [standby]
 *
 * @typedef {object} Host
 * @property {string} name
 * @property {string} region
 * @property {"alive" | "suspect" | "dead" | "left" | "unknown"} state
 * @property {boolean} isDrained
 * @property {boolean} cannotStart
 * @property {object} [load] Its memory and processors.
 * @property {Process[]} processes
 *
 * @typedef {{ name: string, hosts: Host[] }} Region
 */

const { compare } = new Intl.Collator("en", { numeric: true });
/** @type {(one: { name: string }, other: { name: string }) => number} */
const byName = (one, other) => compare(one.name, other.name);

/**
 * @param {object[]} members
 * @param {object[]} pools
 * @param {boolean} hasMajority Without it, this node may be the one that is cut off.
 * @returns {Region[]}
 */
export function regionsOf(members, pools, hasMajority) {
  const hosts = new Map();
  const hostNamed = (name) => hosts.get(name)
    ?? hosts.set(name, { name, region: "unknown", state: "unknown", isDrained: false, cannotStart: false, processes: [] }).get(name);
  for (const { name, region, state, drained } of members) {
    // A reinstalled host has two nodes of one name, until the old one is forgotten.
    if (hostNamed(name).state === "alive") continue;
    Object.assign(hostNamed(name), { region, isDrained: drained, state: state === "dead" && !hasMajority ? "unknown" : state });
  }
  for (const pool of pools) {
    for (const load of pool.hosts ?? []) {
      const host = hostNamed(load.node);
      if (load.memory_bytes > 0) host.load = load;
      if (load.cannot_start) host.cannotStart = true;
    }
    for (const [node, process] of processesOf(pool)) hostNamed(node).processes.push(process);
  }
  const shown = [...hosts.values()].filter((it) => it.state !== "left" || it.processes.length > 0).sort(byName);
  return [...new Set(shown.map((it) => it.region))].sort(compare).map((name) => ({ name, hosts: shown.filter((it) => it.region === name) }));
}

/** @type {(pool: object) => object[]} */
export const clustersOf = (pool) => (pool.clusters ?? []).filter((it) => it.phase !== "retired");

/**
 * @param {object} pool
 * @returns {Iterable<[string, Process]>} Each process, after the name of its host.
 */
function* processesOf(pool) {
  const clusters = clustersOf(pool).sort(byName);
  for (const cluster of clusters) {
    const process = (role) => ({ key: `${role} ${cluster.identity}`, role, pool, cluster });
    if (cluster.moving_from) yield [cluster.moving_from, process("leaving")];
    const target = cluster.moving_from ? cluster.moving_to : cluster.node;
    if (target) yield [target, process("active")];
  }
  const byFirstShard = new Map(pool.resize ? [] : clusters.map((it) => [it.shards[0], it]));
  for (const [index, standby] of (pool.standby_processes ?? []).entries()) {
    yield [standby.node, { key: `standby ${index} ${pool.name}`, role: "standby", pool, standby, cluster: byFirstShard.get(standby.first_shard) }];
  }
}
