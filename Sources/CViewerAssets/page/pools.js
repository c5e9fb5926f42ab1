// The data of the shard pools: for each application an entry for every shard, in order. Unchanged entries stay the same
// object, and entries whose cell does not change keep their cell. So a pool of 10,000 shards is redrawn quickly.

// For each state of a shard the sign of a cluster's state, a letter for its cell, and a word.
export const shardStates = {
  connected: { sign: "up", letter: "C", word: "connected" },
  starting: { sign: "pending", letter: "S", word: "starting" },
  disconnected: { sign: "down", letter: "D", word: "disconnected" },
  silent: { sign: "suspect", letter: "?", word: "silent" },
  held: { sign: "up", letter: "H", word: "held" },
  grace: { sign: "suspect", letter: "G", word: "in grace" },
  lost: { sign: "down", letter: "L", word: "lost" },
  free: { sign: "pending", letter: "F", word: "free" },
};

// The data of an answer. An answer with only the changed rows is merged into the known data.
export function mergedPools(answer, known) {
  const at = Date.parse(answer.generated_at);
  return { ...answer, applications: answer.applications.map((it) => {
    const former = known?.applications.find((other) => other.name === it.name);
    const { rows, columns, shard_states: _, ...rest } = it;
    return { ...rest, counts: countsOf(it), entries: entries(it, at, former, answer.partial === true) };
  }) };
}

// The page tells apart two causes that only the lease shows: it has ended, or its node is gone.
export function countsOf({ counts, states }) {
  const { grace, lost, free } = counts;
  return states ? { ...states, silent: states.silent - lost, grace, lost, free } : counts;
}

function entries({ columns, rows, shard_states: states, total_shards: total }, at, former, isPartial) {
  const formerly = new Map(former?.entries.map((it) => [it.shard, it]));
  const place = Object.fromEntries(columns.map((name, index) => [name, index]));
  const listed = new Map(rows.map((row, index) => [row[place.shard_id], entry(row, place, at, states?.[index])]));
  const made = [];
  for (let shard = 0; shard < (total ?? 0); shard += 1) {
    const known = formerly.get(shard);
    made.push(kept(known, listed.get(shard) ?? (isPartial ? known : undefined) ?? free(shard)));
  }
  // After a pool has shrunk, there may be sessions beyond its end for a while.
  const beyond = isPartial ? new Map([...formerly, ...listed]) : listed;
  const outside = [...beyond.values()].filter((it) => it.shard >= (total ?? 0) && it.state !== "free");
  for (const it of outside.sort((one, other) => one.shard - other.shard)) made.push(kept(formerly.get(it.shard), it));
  return made;
}

const free = (shard) => ({
  shard, state: "free", holder: null, identity: null, fleet: null, number: null, until: null, guilds: null, latency: null, since: NaN,
  extra: null,
});

function entry(row, place, at, connection) {
  const left = row[place.lease_seconds_left];
  return {
    shard: row[place.shard_id], state: row[place.state] === "held" && connection ? connection.state : row[place.state],
    closeCode: connection?.close_code, holder: row[place.holder], identity: row[place.identity],
    fleet: row[place.fleet], number: row[place.number], until: left === null ? null : at + left * 1000,
    guilds: row[place.guilds], latency: row[place.latency_seconds], since: Date.parse(row[place.since]),
    extra: connection?.extra_json ?? null,
  };
}

// A smaller change of a time is ignored, milliseconds.
const sameTime = 250;

function kept(known, fresh) {
  if (known === undefined || known === fresh) return fresh;
  const isSameCell = known.state === fresh.state && known.holder === fresh.holder && known.identity === fresh.identity
    && known.fleet === fresh.fleet && known.number === fresh.number && known.closeCode === fresh.closeCode;
  if (!isSameCell) return fresh;
  if (Object.is(known.since, fresh.since) && known.guilds === fresh.guilds && known.latency === fresh.latency && known.extra === fresh.extra
    && (known.until === fresh.until || Math.abs(known.until - fresh.until) < sameTime)) return known;
  fresh.cell = known.cell;
  return fresh;
}

// Whether the pool has a size or any sessions.
export const isInUse = (pool) => pool.stopped || pool.total_shards !== null || Object.values(pool.counts).some((number) => number > 0);

// For each colour of the bar, the states that it stands for in this pool.
export const wordsOf = ({ counts }) => Object.fromEntries(Object.entries({ up: "held", suspect: "in grace", pending: "free", down: "lost" })
  .map(([colour, usual]) => [colour, Object.entries(shardStates).filter(([state, it]) => it.sign === colour && counts[state] > 0)
    .map(([, it]) => it.word).join(" or ") || usual]));

// The counts under the names of cluster states, for bars and legends.
export const asStates = ({ counts }) => ({
  up: counts.held + (counts.connected ?? 0), suspect: counts.grace + (counts.silent ?? 0),
  pending: counts.free + (counts.starting ?? 0), down: (counts.lost ?? 0) + (counts.disconnected ?? 0),
});
