// Notices that another process has answered one of this process's interactions (`doubled` in docs/channel.md).

const CALLBACK = /\/interactions\/(\d{1,20})\/[^/?]+\/callback(\?|$)/;
const ALREADY_ACKNOWLEDGED = 40060;
/** Discord allows 3 s for an answer, so this is enough for over 1,000 interactions a second. */
const INTERACTIONS_MAX = 4096;

/** How often this process has tried to answer each of its latest interactions. */
class Attempts {
  /** @type {Map<bigint, number>} */
  #counts = new Map();
  #highestForgotten = -1n;

  /** @param {bigint} interaction */
  add(interaction) {
    this.#counts.set(interaction, (this.#counts.get(interaction) ?? 0) + 1);
    if (this.#counts.size <= INTERACTIONS_MAX) return;
    const [oldest] = this.#counts.keys();
    this.#counts.delete(oldest);
    if (oldest > this.#highestForgotten) this.#highestForgotten = oldest;
  }

  /**
   * Ids grow with time, so a late second answer cannot pass for a first one.
   * @param {bigint} interaction
   * @returns {boolean}
   */
  hasOnlyOne(interaction) {
    return interaction > this.#highestForgotten && this.#counts.get(interaction) === 1;
  }
}

/**
 * Wraps `makeRequest`, because the library's retries go through it, too.
 * @param {import("discord.js").Client} client
 * @param {() => unknown} onDoubled
 */
function watchAnswers({ rest }, onDoubled) {
  const { makeRequest } = rest.options;
  const attempts = new Attempts();
  rest.options.makeRequest = async (url, options) => {
    const match = CALLBACK.exec(url);
    if (!match || options.method !== "POST") return makeRequest(url, options);
    const interaction = BigInt(match[1]);
    attempts.add(interaction);
    const response = await makeRequest(url, options);
    if (response.status >= 400) {
      // The body can be read only once, and the library needs it for its error.
      const json = response.json.bind(response);
      response.json = async () => {
        const body = await json();
        // A second attempt may have overtaken the first, so they are counted only now.
        if (body?.code === ALREADY_ACKNOWLEDGED && attempts.hasOnlyOne(interaction)) onDoubled();
        return body;
      };
    }
    return response;
  };
}

module.exports = { watchAnswers };
