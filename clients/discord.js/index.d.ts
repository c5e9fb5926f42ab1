import type { Client } from "discord.js";

export * from "./api";

export interface WithCluster {
  /** Set by `attach`. */
  cluster: Cluster;
}

declare module "discord.js" {
  // @ts-ignore The property is inherited, so that a bot's own declaration wins, whatever its type.
  interface Client extends WithCluster {}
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
