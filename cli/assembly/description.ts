/** The description of a server process. It is plain data: `presets.ts` derives it from a command, and `assemble.ts` builds it. */

import type { Address } from '../../base/index.ts';
import type { GrpcServer } from '../../base/rpc/index.ts';
import type { StoreAdapter } from '../../tikv-lite/index.ts';
import type { Config, ServerCommand } from '../config.ts';
import type { Directories, LocalNodes } from '../data-directory/layout.ts';

/** `ROLES` in `presets.ts` says what each role does and needs. */
export type RoleName =
  | 'standalone-store'
  | 'standalone-binlog'
  | 'standalone-sql'
  | 'pd'
  | 'node-pd'
  | 'store'
  | 'former-stores'
  | 'binlog'
  | 'node-binlog'
  | 'columnar'
  | 'gateway';

/** A command, or `shoal start` as a node. */
export type PresetName = ServerCommand | 'node';

/** The gRPC port, which all roles of a process share. */
export interface RpcListener {
  readonly address: string;
  /** Empty if other processes connect to `address`. */
  readonly advertisedAddress: string;
}

export interface Listeners {
  readonly rpc?: RpcListener;
  readonly status: Address;
  /** The host under which the cluster lists the MySQL and status ports, if it is not the one that they listen on. */
  readonly advertisedHost?: string;
}

/** The place of a former local node among those of its directory, while they are migrated or recovered. */
export interface MachinePeers {
  readonly isFirst: boolean;
  readonly isInCluster: boolean;
  /** The data directory of the first node, whose credentials let the others join. */
  readonly firstDirectory: string;
  /** The addresses of PD that the first node has found. They are empty on that node. */
  readonly endpoints: readonly string[];
}

/** How the process finds the others. */
export type Peers =
  | { readonly kind: 'none' }
  | { readonly kind: 'pd'; readonly endpoints: readonly string[] }
  /** A node also remembers its peers in its directory. */
  | { readonly kind: 'nodes'; readonly join: readonly string[]; readonly machine?: MachinePeers };

/** The stores of a directory of local nodes, apart from the first. */
export interface FormerStores {
  readonly nodes: LocalNodes;
  readonly stores: readonly ProcessDescription[];
}

export interface ProcessDescription {
  /** Names the gRPC port in the output, and sets the least memory that the process needs. */
  readonly preset: PresetName;
  /** The roles open in this order, and close in the reverse one. */
  readonly roles: readonly RoleName[];
  /** The SQL threads besides the store's thread. */
  readonly sqlThreads?: {
    readonly count: number;
    /** They start when there are many connections, and only as many as the memory budget allows. */
    readonly isAutomatic: boolean;
    readonly hasDedicatedStore: boolean;
  };
  readonly formerStores?: FormerStores;
  readonly directories: Directories;
  readonly listeners: Listeners;
  readonly peers: Peers;
  /** The remaining settings. Roles read them from `ProcessContext`, where the memory sizes are those in effect. */
  readonly config: Config;
  /** What the log says at startup about settings that are ignored or deprecated. */
  readonly warnings?: readonly string[];
  readonly notes?: readonly string[];
  /** Tests replace these parts to stand in for TiKV. */
  readonly adapters?: { readonly GrpcServer: typeof GrpcServer; readonly store: StoreAdapter };
}
