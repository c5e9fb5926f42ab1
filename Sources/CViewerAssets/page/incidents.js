// Groups the records of `v1/history` into incidents: a cause, with the outages and events that it led to.

// Records of one topic belong together if they are this close. A cluster is down 45 s after its last heartbeat.
const gapMilliseconds = 60000;
// A grant and its outage are recorded at slightly different times.
const slackMilliseconds = 2000;

// Between an opening and a closing event, an incident takes the records of its topic however late they come.
const opening = ["dead", "stopped", "drained", "restart began", "resize began", "no majority", "bot stopped"];
const closing = ["back", "started", "undrained", "restart ended", "restart failed", "restart cancelled", "resize ended", "majority", "bot resumed"];
const ofDeploy = ["rejected", "returned", "version changed"];
export const plannedCauses = ["restart", "evacuation", "resize"];

const shardOf = (record) => `${record.shard_id} ${record.application}`;
const isConsequence = ({ kind, change }) => kind === "shard" || kind === "cluster" || change === "changed";

// Takes records oldest first. Returns { records, outages, start }, newest first; each record is in exactly one,
// unless the story of another covers it.
export function incidentsOf(events) {
  // The record that tells a story may be beyond the limit of the answer.
  const ids = new Set(events.map((it) => it.id));
  const records = events.filter((it) => !ids.has(it.told_by))
    .map((it) => ({ ...it, text: it.story ?? it.text, from: Date.parse(it.at), to: Date.parse(it.at) + (it.seconds ?? 0) * 1000 }));
  blameNodes(records);
  const causes = byTopic(records.filter((it) => !isConsequence(it)));
  const incidents = [...causes, ...byTopic(attach(records.filter(isConsequence), causes))];
  for (const it of incidents) it.records.sort((one, other) => one.from - other.from);
  return incidents.sort((one, other) => other.start - one.start);
}

// If a host reboots quickly, the coordinator sees only that its processes are silent.
function blameNodes(records) {
  const deaths = records.filter((it) => it.change === "dead" || it.change === "stopped");
  for (const outage of records.filter((it) => it.cause === "silent")) {
    const until = Math.min(outage.to, outage.from + gapMilliseconds);
    if (deaths.some((it) => it.node === outage.node && outage.from <= it.from && it.from <= until)) outage.cause = "node down";
  }
}

function topicOf({ kind, change, cause, node, application }, latest) {
  const what = cause ?? change;
  if (["dead", "stopped", "back", "node down"].includes(what)) return `node ${node}`;
  if (what === "started" && latest.get(`node ${node}`)?.isOpen) return `node ${node}`;
  if (["drained", "undrained", "evacuation"].includes(what)) return `drain ${node}`;
  // An outage does not name the node that leads its restart.
  if (what === "restart") return [...latest].find(([topic, it]) => it.isOpen && topic.startsWith("restart "))?.[0] ?? what;
  if (what.startsWith("restart ")) return `restart ${node}`;
  if (what.startsWith("resize")) return `resize ${application}`;
  if (what === "bot stopped" || what === "bot resumed") return `stop ${application}`;
  if (what.endsWith("majority")) return `majority ${node}`;
  return `${kind}: ${what === "no bot" ? "starting" : what} ${application}`;
}

function byTopic(records) {
  const incidents = [];
  const latest = new Map();
  for (const record of records) {
    const topic = topicOf(record, latest);
    if (!latest.has(topic) || !continues(latest.get(topic), record)) {
      latest.set(topic, { topic, records: [], outages: [], start: record.from, isOpen: false });
      incidents.push(latest.get(topic));
    }
    const incident = latest.get(topic);
    incident.records.push(record);
    incident.last = record;
    if (record.kind === "outage") incident.outages.push(record);
    if (opening.includes(record.change)) incident.isOpen = true;
    if (closing.includes(record.change)) incident.isOpen = false;
    // These end with their node's process, without an event of their own.
    if (["stopped", "started", "dead"].includes(record.change)) {
      for (const name of ["restart", "drain", "majority"]) {
        const ended = latest.get(`${name} ${record.node}`);
        if (ended) ended.isOpen = false;
      }
    }
  }
  return incidents;
}

function continues({ isOpen, last, outages }, record) {
  if (["restart began", "bot stopped"].includes(record.change) || last.change === "resize ended" && record.change === "resize began") return false;
  // Only the ends of an outage count: a shard that is offline for days would collect every other outage of its cause.
  return isOpen || [last.from, last.state === "over" ? last.to : last.from].some((it) => Math.abs(record.from - it) <= gapMilliseconds)
    || record.change === "dead" && last === outages.at(-1) && record.from <= last.to;
}

// Adds grants, and events of clusters and voters, to the incident that explains them. Returns the others.
function attach(records, incidents) {
  const outages = new Map();
  const index = (key, entry) => (outages.get(key) ?? outages.set(key, []).get(key)).unshift(entry);
  for (const incident of incidents) {
    for (const outage of incident.outages) {
      index(shardOf(outage), { outage, incident });
      if (outage.identity) index(`cluster ${outage.identity}`, { outage, incident });
    }
  }
  const about = (pattern) => incidents.filter((it) => pattern.test(it.topic)).reverse();
  const [actions, ofNodes] = [about(/^(restart|resize) /), about(/^(node|drain)/)];
  return records.filter((record) => {
    const isWithin = (from, to) => from - slackMilliseconds <= record.from && record.from <= to;
    const follows = (it) => isWithin(it.start, it.start + gapMilliseconds) || isWithin(it.last.from, it.last.from + gapMilliseconds);
    const ofOutage = (key, delay) => outages.get(key)?.filter(({ outage }) => isWithin(outage.from, outage.to + delay))
      .sort((one, other) => Math.abs(one.outage.to - record.from) - Math.abs(other.outage.to - record.from))[0]?.incident;
    const ofAction = (delay) => actions.find((it) => isWithin(it.start, it.isOpen ? Infinity : it.last.to + delay));
    const incident = {
      shard: () => ofOutage(shardOf(record), slackMilliseconds) ?? ofAction(0)
        // With standbys, an evacuation has grants and no outages.
        ?? ofNodes.find((it) => it.topic.startsWith("drain ") && isWithin(it.start, it.start + gapMilliseconds)),
      cluster: () => ofOutage(`cluster ${record.identity}`, gapMilliseconds)
        ?? (record.change === "down" ? null : ofAction(record.change === "retired" ? gapMilliseconds : ofDeploy.includes(record.change) ? slackMilliseconds : 0)
          ?? ofNodes.find((it) => it.topic === `node ${record.node}` && follows(it))),
      voters: () => ofNodes.find(follows),
    }[record.kind]();
    incident?.records.push(record);
    return !incident;
  });
}
