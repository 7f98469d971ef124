/** What a helper is told of a statement, and what it tells at the end. */

import type { Key, Ts } from '../../base/index.ts';
import type { Datum, Expression, SqlWarning, TypedValue } from '../../engine/index.ts';
import type { DagSelect } from '../../tikv-lite/index.ts';
import type { PreparedPlan } from '../binder/prepare-query.ts';
import type { RowFormat } from '../server/session-port.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { PartCall } from './parts.ts';

/** A query as it is packed once for all its executions. */
export interface PortableQuery {
  readonly plan: PreparedPlan;
  readonly columns: readonly ResultColumn[];
  readonly readsTables: boolean;
  /** Its answer is what its steps did. */
  readonly isAnalyzed: boolean;
}

export interface Task {
  readonly parameters: readonly Datum[];
  /** How rows are wanted: as packets of a protocol, or undefined for values. */
  readonly rowFormat: RowFormat | undefined;
  /** NOW(). */
  readonly statementMicros: number;
  /** Errors of the data end it, as they do where a program gives a variable its value. */
  readonly isStrict?: boolean | undefined;
  readonly session: SessionImage;
  /** Tables marked as columnar are read from their copies, as of this timestamp; absent: from the rows. */
  readonly columnsAt?: Ts | undefined;
  readonly spread?: SpreadCopies | undefined;
}

/** The columnar copies are on several nodes, each of which has its share of the rows. */
export interface SpreadCopies {
  readonly nodes: number;
  /** The task is a part of a query, which each node computes over its own share; absent: it is the whole query. */
  readonly part?: QueryPart | undefined;
}

export interface QueryPart {
  /** Only the rows are wanted whose value has the share of `asker`. */
  readonly key?: Expression | undefined;
  readonly asker?: number | undefined;
}

/** Of system variables those that are not at their default: position and value. */
export type VariableValues = readonly (readonly [index: number, value: Datum])[];

/** Everything of a session that its queries can see. */
export interface SessionImage {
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

/** What a query leaves in its session. */
export interface TaskResult {
  readonly warnings: readonly SqlWarning[];
  readonly warningCount: number;
  readonly errorCount: number;
  readonly foundRows: number | undefined;
  /** LAST_INSERT_ID(n) was called. */
  readonly lastInsertId: number | bigint | undefined;
  readonly userVariables: ReadonlyMap<string, TypedValue>;
}

/** A read through the server; the answer carries its number. */
export type ReadCall =
  /** The next pairs of a scan; the first call says of what. */
  | { readonly kind: 'page'; readonly scan: number; readonly maxPairs: number; readonly first?: ScanStart | undefined }
  /** The next batch of what the stores compute, packed; null at the end. */
  | { readonly kind: 'rows'; readonly stream: number; readonly first?: DagStart | undefined }
  /** Of a scan or a stream. */
  | { readonly kind: 'end'; readonly scan: number }
  | { readonly kind: 'get'; readonly keys: readonly Key[] }
  | PartCall;

export type DagStart = Pick<DagSelect, 'dag' | 'ranges' | 'parameters'>;

export interface ScanStart {
  readonly start: Key;
  readonly end: Key | undefined;
  readonly reverse: boolean;
  readonly limit: number | undefined;
}
