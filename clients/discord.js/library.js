// Finds discord.js itself.

const ENTRY = /\/discord\.js\/src\/index\.js$/;

/** @returns {typeof import("discord.js") | undefined} */
function library() {
  try {
    return require("discord.js");
  } catch {
    // The adapter is a link to a folder from where discord.js cannot be found, but the bot has loaded it.
    return Object.entries(require.cache ?? {}).find(([path]) => ENTRY.test(path))?.[1].exports;
  }
}

/**
 * discord.js has no hook for new objects, but their constructors assign properties.
 * @param {"Client" | "Collector"} type
 * @param {string} property
 * @param {(object: any, value: any) => void} onAssign
 */
function watchAssignment(type, property, onAssign) {
  Object.defineProperty(library()?.[type].prototype ?? {}, property, {
    configurable: true,
    set(value) {
      Object.defineProperty(this, property, { value, configurable: true, enumerable: true, writable: true });
      onAssign(this, value);
    },
  });
}

module.exports = { library, watchAssignment };
