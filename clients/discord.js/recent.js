/** Discord allows 3 s for an answer, so this is enough for over 1,000 interactions a second. */
const RECENT_ENTRIES = 4096;

/** A map that keeps at least its last `RECENT_ENTRIES` entries, and at most twice as many. */
class Recent {
  #newer = new Map();
  #older = new Map();

  get(key) {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  set(key, value) {
    if (this.#newer.size >= RECENT_ENTRIES) [this.#older, this.#newer] = [this.#newer, new Map()];
    this.#newer.set(key, value);
  }
}

module.exports = { Recent };
