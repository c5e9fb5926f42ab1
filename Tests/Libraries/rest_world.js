// Runs the REST limiter of many processes against Discord's 50 requests a second, in virtual time, and prints the figures as JSON.
//
//     node rest_world.js SCENE [PATH_OF_REST_JS | none]
//
// The coordinator is a copy of the arithmetic in RestShares.swift, and beats are timed as in HeldGrant.swift.

const { performance } = require("node:perf_hooks");
const { setImmediate: settle } = require("node:timers/promises");

const LIMIT = 50;
const [, , sceneName, limiter = "../../clients/discord.js/rest.js"] = process.argv;

let [now, seed] = [0, 1];
/** The latest first. */
const timers = [];
performance.now = () => now;
globalThis.setTimeout = (run, milliseconds) => {
  const timer = { at: now + Math.max(Math.ceil(milliseconds), 1), run };
  timers.splice(timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
  return timer;
};
globalThis.clearTimeout = (timer) => timer && (timer.run = undefined);
globalThis.setInterval = (run, milliseconds) => {
  setTimeout(() => (setInterval(run, milliseconds), run()), milliseconds);
  return { unref() {} };
};
const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);

/** @type {Bot[]} */
const bots = [];
const tally = { accepted: 0, refused: 0, commands: [], shortAt: [] };
let window = { endsAt: 0, used: 0 };

async function discord() {
  await sleep(20 + 10 * random());
  if (now >= window.endsAt) window = { endsAt: now + 1000, used: 0 };
  const [isRefused, wait] = [++window.used > LIMIT, window.endsAt - now];
  tally[isRefused ? "refused" : "accepted"]++;
  await sleep(25);
  const headers = new Map([["content-type", "application/json"], ["x-ratelimit-scope", "global"], ["x-ratelimit-global", "true"]]);
  return isRefused ? { status: 429, headers, wait } : { status: 200 };
}

/** @type {(bot: Bot) => number} */
function shareOf(bot) {
  const usable = (share) => (share < 1 ? share : Math.floor(share));
  const floor = Math.min(1, LIMIT / 2 / bots.length);
  const bonus = Math.max(LIMIT - sum(bots.map(({ wish }) => wish + floor)), 0) / 2 / bots.length;
  let [left, target] = [LIMIT, 0];
  for (const [place, each] of [...bots].sort((one, other) => one.wish - other.wish).entries()) {
    left -= target = usable(Math.min(each.wish + floor + bonus, left / (bots.length - place)));
    if (each === bot) break;
  }
  if (bot.wish > Math.max(target, 1)) tally.shortAt.push(now);
  return usable(Math.min(target, Math.max(LIMIT - sum(bots.map(({ share }) => share)) + bot.share, floor)));
}

class Bot {
  /** The demand that the coordinator knows. */
  wish = 0;
  share = 0;
  #demand = 0;
  #beat = { at: 0, wasWaiting: false, timer: undefined };
  #tell = () => {};
  #blockedUntil = 0;
  #options = { timeout: 15_000, makeRequest: discord };

  constructor() {
    if (limiter === "none") return;
    const send = ({ demand }) => ((this.#demand = demand), this.#planBeat());
    new (require(limiter).RestShare)({ rest: { options: this.#options } }, { on: (_, listener) => (this.#tell = listener), send });
  }

  #planBeat() {
    const isWaiting = this.#demand > this.share;
    const pause = isWaiting !== this.#beat.wasWaiting ? 250 : isWaiting ? 1000 : 5000;
    clearTimeout(this.#beat.timer);
    this.#beat.timer = setTimeout(() => {
      [this.#beat, this.wish] = [{ at: now, wasWaiting: isWaiting }, Math.min(this.#demand, LIMIT)];
      const share = shareOf(this);
      if (share !== this.share) this.#tell({ share: (this.share = share) });
      this.#planBeat();
    }, Math.max(this.#beat.at + pause - now, 0) + 10);
  }

  /** Repeats a refused request, as the libraries do. */
  async request() {
    for (;;) {
      if (now < this.#blockedUntil) await sleep(this.#blockedUntil - now);
      const { status, wait } = await this.#options.makeRequest("/channels/1", { headers: { Authorization: "Bot a" } });
      if (status === 200) return;
      this.#blockedUntil = now + wait;
    }
  }

  /** Makes `width` requests at once, `rounds` times in a row. */
  async command(rounds, width = 1) {
    const start = now;
    for (let round = 0; round < rounds; round++) await Promise.all(Array.from({ length: width }, () => this.request()));
    tally.commands.push(now - start);
  }
}

async function commands(perSecond, rounds, among = bots) {
  for (;;) {
    among[Math.floor(random() * among.length)].command(rounds);
    await sleep((-Math.log(random()) * 1000) / perSecond);
  }
}

/** Each bot always has ten requests to make. */
function saturate(some) {
  const work = async (bot) => {
    for (;;) await bot.request();
  };
  for (const bot of some) for (let worker = 0; worker < 10; worker++) work(bot);
}

const burstInAll = () => bots.forEach((bot) => bot.command(1, 10));

/** @type {Record<string, [processes: number, seconds: number, play: () => unknown]>} */
const SCENES = {
  lookups: [24, 300, () => commands(4, 4)],
  lookups_in_100: [100, 120, () => commands(4, 4)],
  more_lookups: [24, 120, () => commands(7, 4)],
  lookups_after_a_burst: [24, 120, () => (bots.forEach((bot) => Array.from({ length: 10 }, () => bot.request())), setTimeout(() => commands(4, 4), 15_000))],
  long_commands: [24, 120, () => commands(0.2, 20)],
  steady: [4, 120, () => commands(32, 1)],
  steady_in_one: [24, 120, () => commands(15, 1, bots.slice(0, 1))],
  one_busy: [4, 120, () => saturate(bots.slice(0, 1))],
  four_busy: [4, 120, () => saturate(bots)],
  all_busy: [24, 120, () => saturate(bots)],
  too_many_lookups: [24, 120, () => commands(14, 4)],
  lookups_beside_one_busy: [4, 120, () => (saturate(bots.slice(0, 1)), commands(1, 4, bots.slice(1)))],
  lookups_beside_four_busy: [24, 120, () => (saturate(bots.slice(0, 4)), commands(3, 4, bots.slice(4)))],
  burst_in_all: [24, 30, burstInAll],
  burst_each_minute: [24, 599, () => (burstInAll(), setInterval(burstInAll, 60_000))],
};

function runNextTimer() {
  const { at, run } = timers.pop();
  now = at;
  run?.();
}

async function pass(milliseconds) {
  const end = setTimeout(() => {}, milliseconds);
  await settle();
  while (timers.at(-1)?.at <= end.at) {
    runNextTimer();
    await settle();
  }
}

async function main() {
  const [processes, seconds, play] = SCENES[sceneName];
  while (bots.length < processes) {
    bots.push(new Bot());
    await pass(random() * 500);
  }
  await pass(20_000);
  play();
  await pass(3000);
  const refusedAtFirst = tally.refused;
  await pass(seconds * 1000 - 3000);
  const times = tally.commands.sort((one, other) => one - other);
  let since = 0;
  const shortages = tally.shortAt.map((at, index, all) => at - (since = at - all[index - 1] <= 6000 ? since : at));
  console.log(JSON.stringify({
    rate: Number((tally.accepted / seconds).toFixed(1)),
    refused_at_first: refusedAtFirst,
    refused_later: tally.refused - refusedAtFirst,
    median_ms: Math.round(times[times.length >> 1]),
    p99_ms: Math.round(times[Math.floor(times.length * 0.99)]),
    warns: shortages.some((milliseconds) => milliseconds >= 30_000),
  }));
}

main();
