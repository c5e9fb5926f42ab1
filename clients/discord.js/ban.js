// Finds out whether Discord has banned this host from its REST API (docs/bots/rest-limits.md, A banned host).

const { setTimeout: sleep } = require("node:timers/promises");

const FIRST_PROBE_MS = 1000;
const PROBE_MS = 5000;
const LONG_WAIT_SECONDS = 60;
const API = /^[^/]*\/\/[^/]*(.*?\/v\d+(?=\/))?/;

const isJSON = ({ headers }) => Boolean(headers.get("content-type")?.includes("json"));

/** Discord's ordinary refusals are JSON, and its rate limits name their scope. */
function isSuspect(response) {
  if (![403, 429].includes(response.status)) return false;
  return !isJSON(response) || (response.status === 429 && !response.headers.get("x-ratelimit-scope"));
}

function isBan(response, text) {
  if (!(isSuspect(response) && isJSON(response))) return isSuspect(response);
  const body = JSON.parse(text);
  // The wait gets short towards the end of a ban.
  return body.code === 0 && (body.retry_after === undefined || Number(response.headers.get("retry-after")) >= LONG_WAIT_SECONDS);
}

/** The bot's requests only raise a suspicion. Probes decide, since discord.js sends nothing while it sits out a ban. */
class BanWatch {
  isBanned = false;
  #isProbing = false;
  #get;

  /** @param {(url: string) => Promise<Response>} get sends a GET as the bot */
  constructor(get) {
    this.#get = get;
  }

  /**
   * @param {string} url
   * @param {Response} response
   */
  onResponse(url, response) {
    if (this.#isProbing || !isSuspect(response)) return;
    const ownUser = `${API.exec(url)[0]}/users/@me`;
    // A firewall's page may be about this one address. A block in JSON may not cover all routes.
    this.#probe(isJSON(response) ? url : ownUser, ownUser);
  }

  async #probe(url, ownUser) {
    this.#isProbing = true;
    for (let pause = FIRST_PROBE_MS; this.#isProbing; pause = PROBE_MS) {
      await sleep(pause, undefined, { ref: false });
      try {
        let response = await this.#get(url);
        if (response.status === 405) { // That route has no GET.
          await response.text();
          response = await this.#get((url = ownUser));
        }
        const text = await response.text();
        if (response.status < 500) this.#isProbing = this.isBanned = isBan(response, text);
      } catch {
        // Without an answer, nothing is known.
      }
    }
  }
}

module.exports = { BanWatch };
