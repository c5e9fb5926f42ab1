import type { Client } from "discord.js";

declare module "discord.js" {
  interface Client {
    /** Set by `attach`. */
    cluster: Cluster;
  }
}

/** The part of discord-hybrid-sharding's `ClusterClient` that needs no manager. */
export interface Cluster {
  /** The lowest shard of this process. */
  readonly id: number;
  readonly count: number;
  readonly ids: Client["ws"]["shards"];
  readonly shardList: number[];
  readonly info: { SHARD_LIST: number[]; TOTAL_SHARDS: number; CLUSTER: number; CLUSTER_COUNT: number; FIRST_SHARD_ID: number; LAST_SHARD_ID: number };
  fetchClientValues(path: string, cluster?: number): Promise<unknown[]>;
  /** Needs `eval` in the options of `attach`. `timeout` is in milliseconds. */
  broadcastEval<Value = unknown, Context = undefined>(
    script: string | ((client: Client<true>, context: Context) => Value),
    options?: { context?: Context; cluster?: number | number[]; shard?: number | number[]; guildId?: string; timeout?: number },
  ): Promise<Awaited<Value>[]>;
  /** Resolves when the restart has begun. The options count only where the node cannot deploy. */
  respawnAll(options?: { shardDelay?: number; clusterDelay?: number; timeout?: number }): Promise<void>;
  /** Always rejects, since there is no manager. */
  send(message: unknown): Promise<never>;
}

export interface AttachOptions {
  /** Turns `client.shard.broadcastEval` on. The processes of the bot can then run code in each other. */
  eval?: boolean;
  /** Signs what `client.shard` sends, in place of the bot's token. All processes need the same. */
  key?: string;
}

/** Makes the client run the shards that `member-agent exec` gave it, identify in its turn, and report its state and figures. */
export function attach<Bot extends Client>(client: Bot, options?: AttachOptions): Bot;

/** Calls, the leader and the totals of an attached client. */
export function peers(client: Client): Peers;

export interface Peers {
  readonly isLeader: boolean;
  /** Whether `exec` has started this process beside the one that still has its shards. */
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
