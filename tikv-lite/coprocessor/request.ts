/** The request and response of one coprocessor call, independent of the transport. */

import type { KeyRange } from '../../base/index.ts';
import type { tipb } from '../../base/rpc/index.ts';
import type {
  Batch,
  Datum,
  EvaluationContext,
  FieldType,
  SqlError,
  SqlMode,
  SqlWarning,
  TimeZone,
} from '../../engine/index.ts';
import type { BypassedLocks, ReadTs } from '../mvcc/read.ts';
import type { DagRequest } from './dag.ts';

export interface CoprocessorRequest {
  readonly dag: DagRequest;
  /** Ascending, disjoint ranges of user keys inside the region. A reverse scan starts with the last. */
  readonly ranges: readonly KeyRange[];
  readonly at: ReadTs;
  /** The transactions whose locks are ignored. */
  readonly bypass: BypassedLocks;
  /** Values of the DAG's parameters by index. */
  readonly parameters: readonly Datum[];
  readonly settings: DagSettings;
  /** The response ends after at most this many scanned rows and reports the rest. Infinity disables paging. */
  readonly pageRows: number;
  /** Present if the store is TiKV. It is sent in place of the DAG, and TiKV counts returned rows toward `pageRows`. */
  readonly translated?: TikvDag | undefined;
}

/** A DAG with the values of one execution, translated for TiKV by `tikv/dag.ts`. */
export interface TikvDag {
  readonly message: tipb.DAGRequest;
  /** The types of the response's columns. The DAG's own columns come first. */
  readonly types: readonly FieldType[];
  /** Present for groups. Their last columns are these parts of the key of their first row. */
  readonly groupKey: readonly { readonly type: FieldType; readonly prefixLength: number }[] | undefined;
  /** Whether the ranges of one request must belong to one partition. */
  readonly isPerPartition: boolean;
  /** Whether TiKV refuses the request if a row is too long. */
  readonly limitsRowSize: boolean;
  /** Infinity if the result cannot be paged. */
  readonly maxPageRows: number;
  /** The number of regions that may be queried at once. */
  readonly concurrency: number;
}

/** What expressions need to know of the session. */
export interface DagSettings {
  readonly sqlMode: SqlMode;
  readonly timeZone: TimeZone;
  readonly statementKind: EvaluationContext['statementKind'];
  readonly ignoreErrors: boolean;
  readonly maxAllowedPacket: number;
  /** Set if the client has not announced that it can read the mark on the second occurrence of a local time. */
  readonly omitsRepeatMarks?: true;
}

export type ScanStatistics = { readonly rows: number; readonly bytes: number };

export type CoprocessorReply =
  | {
      readonly kind: 'rows';
      readonly batches: readonly Batch[];
      readonly warnings: readonly SqlWarning[];
      /** The ranges that remain to be scanned. */
      readonly rest: readonly KeyRange[];
      /** The rows and bytes examined. Older stores do not report them. */
      readonly examined?: ScanStatistics | undefined;
    }
  /** The store has evaluated none of the ranges, so the client must. */
  | { readonly kind: 'refused' }
  /** A row could not be computed. */
  | { readonly kind: 'failed'; readonly error: SqlError; readonly warnings: readonly SqlWarning[] };
