/**
 * The messages between the server and a child process (helper) that runs a query: the query itself, its result, and its
 * storage reads.
 */

import type { Key, Ts } from '../../base/index.ts';
import type { Datum, Expression, SqlWarning, TypedValue } from '../../engine/index.ts';
import type { CountedDagSelect } from '../execution/executor/dag-rows.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';
import type { RowFormat } from '../protocol/mysql/session-port.ts';
import type { UsageReport } from '../session/monitoring/session-usage.ts';
import type { VariableValues } from '../session/variables/variable-store.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { QueryFragmentCall } from './parts.ts';

/** The part of a query that is serialized once for all its executions. */
export interface SerializableQuery {
  readonly plan: PreparedPlan;
  readonly columns: readonly ResultColumn[];
  readonly readsTables: boolean;
  /** The query is EXPLAIN ANALYZE, so its result is the execution statistics. */
  readonly isAnalyzed: boolean;
}

export interface WorkerQueryTask {
  readonly parameters: readonly Datum[];
  /** The protocol in which to encode rows, or undefined to send values. */
  readonly rowFormat: RowFormat | undefined;
  /** The value of NOW(). */
  readonly statementMicros: number;
  /** Invalid data raises errors instead of warnings, as it does when a stored program assigns a variable. */
  readonly isStrict?: boolean | undefined;
  readonly session: SessionStateSnapshot;
  /** The timestamp at which columnar scans read their replicas. If absent, they read the row store. */
  readonly columnsAt?: Ts | undefined;
  readonly spread?: ShardedReplicas | undefined;
}

/** Present if the columnar replicas are sharded across several nodes. */
export interface ShardedReplicas {
  /** The number of shards. */
  readonly nodes: number;
  /** Set if the task is a fragment that a node runs on one shard. If absent, the task is the whole query. */
  readonly part?: QueryFragmentSpec | undefined;
}

export interface QueryFragmentSpec {
  /** The shard that the fragment reads. */
  readonly shard: { readonly index: number; readonly of: number };
  /** The shuffle key. Only rows whose key hashes to shard `asker` are sent. */
  readonly key?: Expression | undefined;
  readonly asker?: number | undefined;
  /** The fragment is requested by a node, so the same request may come again from it or from another. */
  readonly isRepeated?: boolean | undefined;
}

/** All session state that a query can read. */
export interface SessionStateSnapshot {
  readonly connectionId: number;
  readonly database: string | null;
  readonly user: string;
  readonly currentUser: string;
  readonly currentRole: string;
  readonly version: string;
  readonly lastInsertId: number | bigint;
  readonly rowCount: number;
  readonly foundRows: number;
  readonly resultCollationId: number | undefined;
  readonly globals: VariableValues;
  readonly variables: VariableValues;
  readonly userVariables: ReadonlyMap<string, TypedValue>;
}

/** A query's side effects on its session. */
export interface TaskResult {
  readonly warnings: readonly SqlWarning[];
  readonly warningCount: number;
  readonly errorCount: number;
  readonly foundRows: number | undefined;
  readonly usage: UsageReport;
  /** Set if LAST_INSERT_ID(n) was called. */
  readonly lastInsertId: number | bigint | undefined;
  readonly userVariables: ReadonlyMap<string, TypedValue>;
}

/** A read request to the server. The response carries the request's number. */
export type ProxiedReadRequest =
  /** Requests the next pairs of a scan. The first call also describes the scan. */
  | {
      readonly kind: 'page';
      readonly scan: number;
      readonly maxPairs: number;
      readonly first?: StartScanRequest | undefined;
    }
  /** Requests the next batch of a pushed-down plan. The response is packed, and is null at the end. */
  | { readonly kind: 'rows'; readonly stream: number; readonly first?: StartPushdownRequest | undefined }
  /** Closes a scan or a stream. */
  | { readonly kind: 'end'; readonly scan: number }
  | { readonly kind: 'get'; readonly keys: readonly Key[]; readonly maxBytes?: number | undefined }
  | QueryFragmentCall;

export type StartPushdownRequest = Pick<CountedDagSelect, 'dag' | 'ranges' | 'parameters' | 'source'>;

export interface StartScanRequest {
  readonly start: Key;
  readonly end: Key | undefined;
  readonly reverse: boolean;
  readonly limit: number | undefined;
}
