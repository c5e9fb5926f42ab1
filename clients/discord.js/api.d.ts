// What both entry points export. It declares nothing on the types of discord.js.

import type { Client } from "discord.js";

export interface AttachOptions {
  /** Turns `client.shard.broadcastEval` on. The processes of the bot can then run code in each other. */
  eval?: boolean;
  /** Signs what `client.shard` sends, in place of the bot's token. All processes need the same. */
  key?: string;
  /** Whether to set `client.shard`. Some packages take it to mean one shard a process. Outside `exec`, the default is `eval`. */
  shard?: boolean;
}

/** Makes the client run the shards that `member-agent exec` gave it, identify in its turn, and report its state and figures. */
export function attach<Bot extends Client>(client: Bot, options?: AttachOptions): Bot;

/** Calls, the leader and the totals of an attached client. */
export function peers(client: Client): Peers;

export interface Peers {
  readonly isLeader: boolean;
  /** Whether this process waits to take over from the one that still has its shards. */
  readonly isStandby: boolean;
  /** Resolves when a standby has taken over, and at once in any other process. */
  waitUntilActive(): Promise<void>;
  /** The hook runs before this process leaves its shards to a standby. It has 5 s. */
  beforeSwitch(hook: () => unknown): void;
  /** The hook runs in a standby before it handles its first event. It has 5 s. */
  afterSwitch(hook: () => unknown): void;
  /**
   * Runs the function when this process is ready and active, and again if it resumes. The signal is aborted before another
   * process takes over, and the function then has 5 s to end. Returns a function that stops it.
   */
  whileActive(task: (signal: AbortSignal) => unknown): () => void;
  on(event: "leaderGained" | "leaderLost", listener: () => void): this;
  off(event: "leaderGained" | "leaderLost", listener: () => void): this;
  /** Its argument and its value are JSON. */
  handle(name: string, handler: (args: any) => unknown): void;
  /** Gives the value of one process. It rejects with a `CallError`. `timeout` is in milliseconds. */
  call<Value = unknown>(name: string, args: unknown, options: ({ shard: number } | { guild: string }) & { timeout?: number }): Promise<Value>;
  /** Gives one value for each process, in the order of their shards. */
  call<Value = unknown>(name: string, args?: unknown, options?: { timeout?: number }): Promise<Value[]>;
  totals(): Promise<{ guilds: number; shards: number; runningShards: number; complete: boolean }>;
  /** Runs the job in the leader, at each multiple of so many milliseconds since 1970. Returns a function that stops it. */
  every(interval: number, job: (signal: AbortSignal) => unknown): () => void;
}

export interface CallResult {
  process: string | null;
  node: string;
  shards: number[];
  value?: unknown;
  error?: string;
  message?: string;
  name?: string;
}

export class CallError extends Error {
  code: string;
  results: CallResult[];
  /** The shards on which no process takes calls. */
  missing: number[];
}
