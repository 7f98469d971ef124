/** The request and response of one coprocessor call, independent of the transport. */

import type { KeyRange, Ts } from '../../base/index.ts';
import type { Batch, Datum, EvaluationContext, SqlError, SqlMode, SqlWarning, TimeZone } from '../../engine/index.ts';
import type { ReadTs } from '../mvcc/read.ts';
import type { DagRequest } from './dag.ts';

export interface CoprocessorRequest {
  readonly dag: DagRequest;
  /** Ascending, disjoint ranges of user keys inside the region. A reverse scan starts with the last. */
  readonly ranges: readonly KeyRange[];
  readonly at: ReadTs;
  /** The transactions whose locks are ignored. */
  readonly bypass: ReadonlySet<Ts> | undefined;
  /** Values of the DAG's parameters by index. */
  readonly parameters: readonly Datum[];
  readonly settings: DagSettings;
  /** The response ends after at most this many scanned rows and reports the rest. Infinity disables paging. */
  readonly pageRows: number;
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

export type CoprocessorReply =
  | {
      readonly kind: 'rows';
      readonly batches: readonly Batch[];
      readonly warnings: readonly SqlWarning[];
      /** The ranges that remain to be scanned. */
      readonly rest: readonly KeyRange[];
      /** The rows and bytes examined. Older stores do not report them. */
      readonly examined?: { readonly rows: number; readonly bytes: number } | undefined;
    }
  /** A row could not be computed. */
  | { readonly kind: 'failed'; readonly error: SqlError; readonly warnings: readonly SqlWarning[] };
