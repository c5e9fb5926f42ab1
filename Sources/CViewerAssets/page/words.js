// Formats values for people: numbers, durations, times.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const fine = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

// Shows an unknown value as a dash, never as a zero.
const known = (format) => (value) => (value === null || value === undefined ? "\u2013" : format(value));

// The values without those that nobody reported, which the node sends as 0.
export const onlyReported = (values, unreported = []) => Object.fromEntries(Object.entries(values).filter(([key]) => !unreported.includes(key)));

export const count = known((value) => whole.format(value));
// Short form of large numbers: 383k.
export const short = known((value) => (Math.abs(value) < 10000 ? whole.format(value) : compact.format(value)));
// At most two decimals, and fewer for larger values.
const fixed = [0, 1, 2].map((digits) => new Intl.NumberFormat("en", { minimumFractionDigits: digits, maximumFractionDigits: digits }));
const plain = (value) => fixed[value === 0 || value >= 100 ? 0 : value >= 10 ? 1 : 2].format(value);

export const rate = known((value) => `${value >= 10000 ? compact.format(value) : plain(value)}/s`);
export const percent = known((value) => `${plain(value * 100)} %`);

export const latency = known((seconds) => {
  if (seconds >= 10) return `${whole.format(seconds)} s`;
  if (seconds >= 1) return `${fine.format(seconds)} s`;
  return `${seconds >= 0.01 || seconds === 0 ? whole.format(seconds * 1000) : fine.format(seconds * 1000)} ms`;
});

export const plural = (number, one, many) => `${count(number)} ${number === 1 ? one : many}`;

export function bytes(value) {
  for (const [unit, size] of [["GB", 1e9], ["MB", 1e6], ["kB", 1e3]]) {
    if (value >= size) return `${fine.format(value / size)} ${unit}`;
  }
  return `${whole.format(value)} B`;
}

/** @type {(bytes: number) => string} In powers of 1,024, like `--max-memory`. */
export const memory = (value) => (value >= 2 ** 30 ? `${Number((value / 2 ** 30).toFixed(1))} GiB` : `${whole.format(value / 2 ** 20)} MiB`);

/** @type {(first: number, last: number) => string} */
export const shardRange = (first, last) => (first === last ? `Shard ${first}` : `Shards ${first}\u2013${last}`);

// At most two units: "3 h 12 min".
export function duration(seconds) {
  const left = Math.max(0, Math.floor(seconds));
  const units = [["d", 86400], ["h", 3600], ["min", 60], ["s", 1]];
  const first = units.findIndex(([, size]) => left >= size);
  if (first === -1) return "0 s";
  const [unit, size] = units[first];
  const text = `${Math.floor(left / size)} ${unit}`;
  const second = units[first + 1];
  const rest = second ? Math.floor((left % size) / second[1]) : 0;
  return rest > 0 && unit !== "min" ? `${text} ${rest} ${second[0]}` : text;
}

// In seconds for up to ten minutes.
export const outageLength = (seconds) => (seconds < 1 ? "less than 1 s" : seconds < 600 ? `${Math.round(seconds)} s` : duration(seconds));

// The nine metrics in the order of display, each with its name and format.
export const metrics = [
  { key: "guilds", name: "Guilds", tell: short },
  { key: "shards_up", name: "Shards up", tell: short },
  { key: "latency_seconds", name: "Latency", tell: latency, note: "to the gateway, slowest shard" },
  { key: "interactions_rate", name: "Interactions", tell: rate },
  { key: "error_rate", name: "Errors", tell: percent, note: "share of commands" },
  { key: "duration_p95_seconds", name: "Command time", tell: latency, note: "95th percentile" },
  { key: "cached_users", name: "Cached users", tell: short },
  { key: "ratelimits_rate", name: "Rate limits", tell: rate },
  { key: "uptime_seconds", name: "Uptime", tell: known(duration), note: "longest", steady: true },
];

/**
 * The metrics worth a chart under `exec --processes`, where a cluster's phase already tells its shards and its uptime.
 * @type {(values: Record<string, number>) => object[]}
 */
export const managedMetrics = (values) => metrics.filter(({ key }) => key in values && key !== "shards_up" && key !== "uptime_seconds");

// From the first value on, a metric is high; from the second on, very high.
export const limits = {
  latency_seconds: [0.3, 1], error_rate: [0.01, 0.05], duration_p95_seconds: [1, 3], ratelimits_rate: [0.1, 1],
  loop_delay_seconds: [0.5, 3],
};

// The time at the node, since the browser's clock may be wrong. Each answer has the node's time, but is a little late:
// the fastest of the last answers counts.
let lags = [];

export function learnClock(generatedAt) {
  const lag = Date.now() - Date.parse(generatedAt);
  if (Number.isFinite(lag)) lags = [...lags.slice(-11), lag];
}

export const now = () => Date.now() - (lags.length > 0 ? Math.min(...lags) : 0);

const clock = new Intl.DateTimeFormat(undefined, {
  year: "numeric", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit",
  timeZoneName: "short",
});
const hour = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const zoned = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", timeZoneName: "short" });
const dated = new Intl.DateTimeFormat(undefined, {
  month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23",
});

// The exact time, for the tooltip of a rough one.
export const exactly = (time) => clock.format(time);
export const timeOfDay = (time) => hour.format(time);
export const dayAndTime = (time) => dated.format(time);
export const hourAndZone = (time) => zoned.format(time);

// Why a cluster is down, in words, by the node's `down_reason`.
const causes = { "missed beats": "no heartbeat", "node dead": "node not answering", left: "node left" };
export const causeOf = (reason) => causes[reason] ?? reason;

export function ago(time) {
  const seconds = (now() - time) / 1000;
  return seconds < 1 ? "just now" : `${duration(seconds)} ago`;
}
