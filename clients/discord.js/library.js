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

module.exports = { library };
