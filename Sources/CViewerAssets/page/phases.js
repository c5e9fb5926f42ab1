// The phases of the clusters that `exec --processes` runs, and how they count among the states of all clusters.

import { sign, stateWords } from "./parts.js";
import { h } from "./tree.js";

/**
 * @typedef {"up" | "starting" | "moving" | "down" | "unknown" | "retired" | "stopped"} Phase
 * @typedef {{ up: number, suspect: number, pending: number, down: number }} States
 */

/** @type {Record<Phase, string>} */
export const phaseSigns = {
  up: "up", starting: "pending", moving: "pending", down: "down", unknown: "suspect", retired: "retired", stopped: "pending",
};

/** @type {(phase: Phase) => object} */
export const phaseLabel = (phase) => h("span", { class: `told ${phaseSigns[phase]}` }, sign(phaseSigns[phase]), phase);

/**
 * Whether `exec --processes` runs this application of `v1/shards`.
 * @type {(pool: { clusters?: object[], hosts?: object[] }) => boolean}
 */
export const isManaged = (pool) => pool.clusters !== undefined || pool.hosts !== undefined;

/**
 * The clusters of a fleet or of the mesh by sign, with a word for each. The node counts starting, moving and stopped ones as down.
 * @param {{ states: States, clusters_starting?: number, clusters_stopped?: number }} group
 * @param {Phase[]} phases Those that occur, as far as the page knows them.
 * @returns {{ states: States, words: Record<string, string> }}
 */
export function clusterTally({ states, clusters_starting: starting = 0, clusters_stopped: stopped = 0 }, phases = []) {
  const coming = ["starting", "moving"].filter((it) => phases.includes(it)).join(" or ") || "starting";
  const waiting = [states.pending > 0 && "pending", starting > 0 && coming, stopped > 0 && "stopped"].filter(Boolean).join(" or ");
  return {
    states: { ...states, pending: states.pending + starting + stopped, down: states.down - starting - stopped },
    words: {
      ...stateWords,
      ...(waiting && { pending: waiting }),
      ...(phases.includes("unknown") && { suspect: "unknown" }),
    },
  };
}
