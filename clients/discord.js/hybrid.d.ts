// It does not import index.d.ts, whose `Client.cluster` can conflict with a property of a bot's own subclass.

import type { Client, Serialized } from "discord.js";
import { EventEmitter } from "node:events";

export * from "./api";
export type { Serialized };
export type Awaitable<Value> = Value | PromiseLike<Value>;
export type DjsDiscordClient = Client;

export interface ClusterClientData {
  SHARD_LIST: number[];
  TOTAL_SHARDS: number;
  FIRST_SHARD_ID: number;
  LAST_SHARD_ID: number;
  CLUSTER: number;
  CLUSTER_COUNT: number;
  CLUSTER_MANAGER_MODE: "process" | "worker";
  CLUSTER_QUEUE_MODE?: string;
  MAINTENANCE?: string;
}

export interface evalOptions<Context = object> {
  context?: Context;
  cluster?: number | number[];
  shard?: number | number[];
  guildId?: string;
  /** In milliseconds. */
  timeout?: number;
}

/** The shards and the cluster of this process. It needs no client. */
export function getInfo(): ClusterClientData;

export function shardIdForGuildId(guildId: string, totalShards?: number): number;

export enum messageType {
  CUSTOM_REQUEST = 1,
  CUSTOM_MESSAGE = 2,
  CUSTOM_REPLY = 3,
}

export class ClusterClient<Bot = Client> extends EventEmitter {
  /** Calls `attach(client, { eval: true })`, unless the client is attached. Create it before the login. */
  constructor(client: Bot);
  static getInfo(): ClusterClientData;
  client: Bot;
  mode: "process" | "worker";
  queue: { mode: string };
  /** Always false. */
  maintenance: string | boolean;
  ready: boolean;
  /** From 0 to `count - 1`. */
  readonly id: number;
  readonly count: number;
  readonly ids: Client["ws"]["shards"];
  readonly shardList: number[];
  readonly info: ClusterClientData;
  /** `ready` comes 100 ms after the constructor, and does not wait for the login. */
  on(event: "ready", listener: (cluster: this) => void): this;
  on(event: string | symbol, listener: (...args: any[]) => void): this;
  fetchClientValues(path: string, cluster?: number): Promise<any[]>;
  /** Gives one value for each cluster that it has asked, in the order of their ids. */
  broadcastEval(script: string, options?: evalOptions<unknown>): Promise<any[]>;
  broadcastEval<Value, Context = undefined>(
    script: (client: Bot, context: Serialized<Context>) => Value,
    options?: evalOptions<Context>,
  ): Promise<Serialized<Awaited<Value>>[]>;
  broadcastEval(script: string | ((client: any, context: any) => unknown), options?: evalOptions<unknown>): Promise<any[]>;
  /** Resolves when the deploy has begun. */
  respawnAll(options?: { clusterDelay?: number; respawnDelay?: number; timeout?: number }): Promise<void>;
  /** Only sets `ready`. Rollcall watches the client itself. */
  triggerReady(): boolean;
  /** Emits `ready`. */
  triggerClusterReady(): boolean;
  /** @deprecated Always rejects. Use `peers(client).call()`. */
  send(message: unknown): Promise<never>;
  /** @deprecated Always rejects. Use `peers(client).call()`. */
  request(message: unknown): Promise<never>;
  /** @deprecated Always rejects. Use `broadcastEval(script, { cluster: 0 })`. */
  evalOnManager(script: string | ((manager: any) => unknown), options?: evalOptions): Promise<never>;
  /** @deprecated Always throws. Use `peers(client).whileActive()`. */
  triggerMaintenance(reason?: string, all?: boolean): never;
  /** @deprecated Always throws. `member-agent start` starts all clusters. */
  spawnNextCluster(): never;
}

/** @deprecated Always throws. Use `member-agent start`. */
export const ClusterManager: new (...args: unknown[]) => never;
/** @deprecated Always throws. `member-agent start` restarts a process that hangs. */
export const HeartbeatManager: new (...args: unknown[]) => never;
/** @deprecated Always throws. Use `member-agent restart --all`. */
export const ReClusterManager: new (...args: unknown[]) => never;
/** @deprecated Always throws. Use `--grow-to`. */
export const AutoResharderClusterClient: new (...args: unknown[]) => never;
