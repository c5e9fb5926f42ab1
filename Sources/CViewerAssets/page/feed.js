// The data of the page: the documents for the current place. They are loaded again when the node's event stream says that
// something changed, or every few seconds if there is no stream.

import { historyQueries } from "./history.js";
import { isManaged } from "./phases.js";
import { isInUse, mergedPools } from "./pools.js";
import { guildIn } from "./programs.js";
import { learnClock } from "./words.js";

// All in milliseconds.
const answerTimeout = 8000;
const slowPause = 5000; // Between two requests, if only figures changed.
const fastPause = 400; // Between two requests, if there was a new event.
const hostsPause = 2000; // The picture of the hosts takes up to three requests, and a node allows 120 a minute.
const membersPause = 15000; // Between two requests for the members, while no node changes its state.
const silenceMax = 12000; // After this silence the stream is dead: it sends something every five seconds.
const streamPause = 15000; // Before a broken stream is opened again, while requests work.
const lostPause = 2000; // Between two tries while the node does not answer.
const idlePause = 60000; // Between two requests, if nothing changes.
const hiddenPause = 15000; // Between two requests of a hidden tab, which needs only its title.
const pausePerRecord = 6; // A long history is loaded less often: 5,000 records, about 1 MB, every 30 s.

export class Feed {
  overview = null;
  action = null; // The action that this node leads, or its last one.
  placement = null; // { members, pools } for the picture of the hosts, if `exec --processes` runs a bot.
  fleet = null;
  cluster = null;
  failure = null; // The last lines of that cluster's latest failure.
  guild = null; // Where the guild of a search is.
  shards = null; // The pools of all applications.
  nodes = null; // { status, members }, and the former status for rates.
  history = null; // { availability, events }, with the place and time of the request.
  place = { page: "global", options: {} };
  isMissing = false; // The node does not know the fleet or cluster of this place.
  isLive = false; // The stream is open.
  lost = null; // Why there is no data, as a sentence; null while the node answers.
  metrics = { isLive: true, asOf: null }; // Whether the metrics are up to date, or from when they are.
  heardAt = null; // When the last data came, in the browser's time.

  #changed;
  #stream = null;
  #newestEvent = null;
  #cursor = null;
  #overviewAt = 0;
  #members = null;
  #askedAt = 0;
  #timer = null;
  #dueAt = Infinity;
  #isAsking = false;
  #isStale = false; // The place changed while an answer was on its way.

  // `changed` is called when there is something new to draw.
  constructor(changed) { this.#changed = changed; }

  start(place) {
    this.place = place;
    this.#open();
    this.#refresh();
    document.addEventListener("visibilitychange", () => { if (!document.hidden) this.#soon(0); });
    window.addEventListener("online", () => this.#soon(0));
    window.addEventListener("pagehide", () => this.#close());
    window.addEventListener("pageshow", (event) => {
      if (event.persisted) { this.#open(); this.#soon(0); }
    });
    setInterval(() => this.#watch(), 1000);
  }

  go(place) {
    this.place = place;
    this.isMissing = false;
    // Each digit of a guild's id is a new place, and the read limit counts every request.
    this.#isStale = true;
    this.#soon(guildIn(place) ? fastPause : 0);
  }

  // The stream.

  #open() {
    this.#close();
    const stream = new EventSource("v1/events?kinds=picture");
    this.#stream = stream;
    stream.onopen = () => {
      this.isLive = true;
      this.#hear();
    };
    stream.addEventListener("picture", (event) => {
      const hint = JSON.parse(event.data);
      learnClock(hint.generated_at);
      const isNews = hint.newest_event !== this.#newestEvent;
      const isChanged = hint.cursor !== this.#cursor;
      this.#newestEvent = hint.newest_event;
      this.#cursor = hint.cursor;
      this.#hear();
      if (this.lost) this.#soon(fastPause);
      else if (this.#showsHosts() && (isNews || isChanged && this.#isInMotion())) this.#soon(hostsPause);
      else if (isNews) this.#soon(fastPause);
      // The traffic of a node changes without a hint.
      else if (isChanged || ["network", "history"].includes(this.place.page)) this.#soon(slowPause);
    });
    stream.onerror = () => {
      this.#close();
      // A request shows whether the node or only its stream is gone.
      this.#soon(0);
      setTimeout(() => { if (!this.#stream && !this.lost) this.#open(); }, streamPause);
    };
  }

  #close() {
    this.#stream?.close();
    this.#stream = null;
    this.isLive = false;
  }

  #hear() {
    this.heardAt = Date.now();
  }

  // A connection can die without an error.
  #watch() {
    if (this.isLive && Date.now() - this.heardAt > silenceMax) {
      this.#close();
      this.#soon(0);
    }
  }

  // The requests.

  // Plans a refresh at `delay` after the last one, unless an earlier one is planned.
  #soon(delay) {
    const due = Math.max(Date.now(), this.#askedAt + delay);
    if (due >= this.#dueAt) return;
    this.#dueAt = due;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#refresh(), due - Date.now());
  }

  async #refresh() {
    this.#dueAt = Infinity;
    if (this.#isAsking) {
      this.#isStale = true;
      return;
    }
    if (this.#isHidden() && !this.lost && Date.now() - this.#askedAt < hiddenPause) return this.#soon(hiddenPause);
    this.#isAsking = true;
    this.#isStale = false;
    this.#askedAt = Date.now();
    let pause = slowPause;
    try {
      await this.#ask();
      this.lost = null;
      this.#hear();
      if (this.#stream === null) this.#open();
    } catch (error) {
      if (error instanceof Refusal) {
        if (error.status === 401) return location.replace(`./?again${location.hash}`);
        if (error.status === 429) pause = Math.max(slowPause, error.retryAfter * 1000);
      }
      if (!(error instanceof Refusal && error.status === 429)) {
        this.#close();
        this.lost = error instanceof Refusal ? `It answered with status ${error.status}.` : "It does not answer.";
        pause = lostPause;
      }
    } finally {
      this.#isAsking = false;
    }
    try {
      this.#changed();
    } finally {
      // Go on even if the drawing failed: the next data may be different.
      if (this.#isStale) this.#soon(0);
      else if (this.lost || !this.isLive || this.#overviewAt < this.#askedAt || this.#showsOwnProgress()) this.#soon(pause);
      else this.#soon(idlePause);
    }
  }

  #isHidden() { return document.hidden && this.overview !== null; }

  #showsHosts() { return this.place.page === "global" && this.placement !== null; }

  // Standbys and moves advance without an event.
  #isInMotion() {
    return this.overview.global.clusters_starting > 0 || this.placement.pools.some((it) => it.restart_led_by || it.standby_processes);
  }

  // An action advances without a hint.
  #showsOwnProgress() { return this.place.page === "global" && this.action?.state === "running"; }

  async #ask() {
    if (this.#isHidden()) return this.#askOverview();
    const place = this.place;
    const wanted = [];
    if (place.page === "global") wanted.push(this.#askOverview().then(() => Promise.all([this.#askAction(), this.#askPlacement()])));
    // Other pages need the overview for the tab's title.
    else if (Date.now() - this.#overviewAt >= slowPause) wanted.push(this.#askOverview());
    if (place.page === "fleet") wanted.push(this.#askFleet(place));
    if (place.page === "cluster") wanted.push(this.#askCluster(place));
    if (place.page === "shards" || place.page === "network") wanted.push(this.#askShards());
    if (guildIn(place)) wanted.push(this.#askGuild(guildIn(place)));
    if (place.page === "history") wanted.push(this.#askHistory(place));
    if (place.page === "network") wanted.push(this.#askNodes());
    await Promise.all(wanted);
  }

  async #askOverview() {
    this.overview = await get("v1/overview");
    // These two pages show the age of their own metrics.
    if (!["fleet", "cluster"].includes(this.place.page)) this.#learn(this.overview);
    this.#overviewAt = this.#askedAt;
  }

  // Most nodes lead no action, and the read limit counts every request.
  async #askAction() {
    const { actions = [], node } = this.overview;
    this.action = actions.some((it) => it.node === node) ? await get("v1/action", true) : null;
  }

  async #askPlacement() {
    const { pools: summaries, cursor } = this.overview;
    // With the newest cursor, the answer leaves out the rows of the shards.
    const pools = summaries.some(isInUse) ? (await get(`v1/shards?${new URLSearchParams({ since: cursor })}`)).applications.filter(isManaged) : [];
    this.placement = pools.length === 0 ? null : { pools, members: await this.#askMembers() };
  }

  async #askMembers() {
    const states = JSON.stringify(this.overview.members);
    if (this.#members?.states !== states || Date.now() - this.#members.at >= membersPause) {
      this.#members = { states, at: Date.now(), list: await get("v1/members") };
    }
    return this.#members.list;
  }

  async #askFleet(place) {
    const known = this.fleet?.name === place.name ? this.fleet : null;
    const query = new URLSearchParams({ name: place.name });
    if (known) query.set("since", known.cursor);
    const answer = await get(`v1/fleet?${query}`, true);
    if (this.place.page !== "fleet" || this.place.name !== place.name) return;
    this.isMissing = answer === null;
    this.fleet = answer && merged(answer, known);
    if (answer) this.#learn(answer);
  }

  async #askCluster(place) {
    const answer = await get(`v1/cluster?${new URLSearchParams({ identity: place.identity })}`, true);
    if (this.place.page !== "cluster" || this.place.identity !== place.identity) return;
    this.isMissing = answer === null;
    this.cluster = answer;
    if (answer) this.#learn(answer);
    await this.#askFailure(answer?.may_read_output ? answer.program : null);
  }

  async #askFailure(program) {
    const [latest, known] = [program?.failures[0], this.failure?.cluster];
    if (known?.identity !== program?.identity || known?.failures[0]?.at !== latest?.at) this.failure = null;
    if (!latest || this.failure?.output !== undefined) return;
    // The rest of the page does not wait for a node that is down.
    this.#changed();
    this.failure = await get(`v1/failure?${new URLSearchParams({ cluster: program.identity })}`, true);
  }

  async #askGuild(id) { this.guild = await get(`v1/guild?id=${id}`); }

  // Reads the fields that all documents with metrics have.
  #learn(answer) {
    learnClock(answer.generated_at);
    this.metrics = { isLive: answer.metrics_live, asOf: answer.metrics_as_of };
  }

  async #askShards() {
    const query = this.shards?.cursor ? `?${new URLSearchParams({ since: this.shards.cursor })}` : "";
    const answer = await get(`v1/shards${query}`);
    this.shards = mergedPools(answer, this.shards);
    learnClock(answer.generated_at);
  }

  async #askHistory(place) {
    const known = this.history;
    if (known?.place === place && Date.now() - known.at < known.events.events.length * pausePerRecord) return;
    const [ofShards, ofEvents] = historyQueries(place);
    const [availability, events] = await Promise.all([get(`v1/availability?${ofShards}`, true), get(`v1/history?${ofEvents}`, true)]);
    if (this.place !== place) return;
    this.isMissing = availability === null || events === null;
    this.history = this.isMissing ? null : { availability, events, place, at: Date.now() };
  }

  async #askNodes() {
    const [status, members] = await Promise.all([get("v1/status"), get("v1/members")]);
    const former = this.nodes;
    this.nodes = { status, members, at: Date.now(), former: former && { status: former.status, at: former.at } };
  }
}

class Refusal extends Error {
  constructor(answer) {
    super(`status ${answer.status}`);
    this.status = answer.status;
    this.retryAfter = Number(answer.headers.get("Retry-After")) || 1;
  }
}

async function get(address, mayBeMissing = false) {
  const answer = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(answerTimeout) });
  if (mayBeMissing && answer.status === 404) return null;
  if (!answer.ok) throw new Refusal(answer);
  return answer.json();
}

// The rows of a fleet as objects. An answer with only the changed rows is merged into the known ones. Unchanged rows stay
// the same object, so that they need not be drawn again.
function merged(answer, known) {
  const fresh = answer.rows.map((row) => Object.fromEntries(answer.columns.map((name, index) => [name, row[index]])));
  for (const row of fresh) {
    row.since = Date.parse(row.since);
    row.last_seen = Date.parse(row.last_seen);
  }
  let clusters = fresh;
  if (answer.partial && known) {
    const changed = new Map(fresh.map((row) => [row.identity, row]));
    clusters = known.clusters.map((row) => changed.get(row.identity) ?? row);
  }
  const { rows, columns, ...rest } = answer;
  return { ...rest, clusters };
}
