/** What the store's thread and a SQL thread exchange, apart from the calls of the lower layers. */

import type { Socket } from 'node:net';
import {
  batchesOver,
  DiskError,
  type KeyRange,
  type MemoryPlan,
  type MetricValue,
  ThreadEndedError,
  ThreadLink,
  type ThreadPort,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import type { RpcCertificates } from '../../base/rpc/index.ts';
import { SqlError } from '../../engine/index.ts';
import { PdError } from '../../pd/index.ts';
import { ColumnarUnavailableError, type PeerCounters } from '../../sql/threads/index.ts';
import { type ClusterView, TransactionError } from '../../tikv-lite/index.ts';
import { type LogMemory, RegionError } from '../../tikv-lite/threads/index.ts';
import type { MemberList } from '../access/member-list.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { TlsStatus } from '../certificates/exposure.ts';

export const [SERVER_SERVICE, THREAD_SERVICE] = ['server', 'thread'];
export const [PD_SERVICE, COMPACTION_SERVICE, CREDENTIALS_SERVICE] = ['pd', 'compaction', 'credentials'];

export interface StandaloneSpec {
  readonly kind: 'standalone';
  readonly gatewayId: string;
  readonly clusterId: bigint;
  readonly featureVersion: number;
  readonly safePoint: Ts;
  /** Undefined if the binlog is off. */
  readonly serverUuid: string | undefined;
  readonly writeLog: LogMemory;
  readonly timestamps: BigUint64Array;
}

export interface ThreadCredentials {
  readonly certificates: RpcCertificates;
  /** Undefined with the user's own certificates. */
  readonly members: MemberList | undefined;
}

export interface NodeSpec {
  readonly kind: 'node';
  readonly endpoints: readonly string[];
  readonly clusterId: bigint;
  /** Undefined for `--insecure`. */
  readonly credentials: ThreadCredentials | undefined;
  readonly tlsStatus: TlsStatus;
}

/** What a SQL thread starts with. */
export interface ThreadSpec {
  /** From 1 on. */
  readonly number: number;
  /** The gateway id of the store's thread. */
  readonly firstThread: string;
  readonly storage: StandaloneSpec | NodeSpec;
  readonly description: ProcessDescription;
  readonly plan: MemoryPlan;
  readonly serverPlan: MemoryPlan;
  readonly counters: PeerCounters;
  readonly requestTimes: Float64Array;
}

export interface ThreadFigures {
  readonly metrics: Readonly<Record<string, MetricValue>>;
  readonly heapBytes: number;
  readonly storeRequests: { readonly local: number; readonly remote: number } | undefined;
}

/** Served by the store's thread. */
export interface ServerService {
  ready(): void;
  socketClosed(): void;
  report(figures: ThreadFigures): void;
}

/** Served by the store's thread of a single server. */
export interface CompactionService {
  compact(ranges: readonly KeyRange[]): ReturnType<NonNullable<ClusterView['compact']>>;
}

/** Served by a SQL thread of a node. */
export interface CredentialsService {
  replace(credentials: ThreadCredentials): void;
}

/** Served by a SQL thread. */
export interface ThreadService {
  /** See `MySqlServer.drain`. */
  drain(limitMs: number): Promise<void>;
  /** Closes its connections and its SQL layer. */
  stop(): Promise<void>;
}

/** The only message that does not go through the link. */
export interface SocketMessage {
  readonly socket: Socket;
}

const ERROR_CLASSES = [
  RegionError,
  PdError,
  SqlError,
  TransactionError,
  DiskError,
  ColumnarUnavailableError,
  ThreadEndedError,
];

export function openLink(port: ThreadPort, timers: Timers): ThreadLink {
  return new ThreadLink(batchesOver(port), timers, ERROR_CLASSES);
}
