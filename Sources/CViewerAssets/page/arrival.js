// Loads the page again if one of its files is missing. Otherwise the page would stay blank, for example if the node is
// upgraded while the page loads. It must run before the modules.

const late = 15000; // When a request that hangs counts as failed, milliseconds.
const pause = 2000; // Between two tries, milliseconds.
let isTrying = false;

function tryAgain() {
  if (isTrying) return;
  isTrying = true;
  const message = document.getElementById("arrival");
  if (message) message.textContent = "Part of this page could not be loaded. It will reload when the node answers.";
  setTimeout(again, pause);
}

async function again() {
  const answer = await fetch("healthz", { cache: "no-store", signal: AbortSignal.timeout(late) }).catch(() => null);
  if (answer?.ok) location.reload();
  else setTimeout(again, pause);
}

const whenReady = (act) => (document.body ? act() : document.addEventListener("DOMContentLoaded", act, { once: true }));

// Errors of files do not bubble, so listen in the capture phase. An exception has the window as its target.
window.addEventListener("error", (event) => { if (event.target !== window) whenReady(tryAgain); }, true);
setTimeout(() => { if (document.documentElement.dataset.drawn === undefined) tryAgain(); }, late);
