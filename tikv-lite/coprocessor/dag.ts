/**
 * A coprocessor request (TiDB's DAG request): a scan and a pipeline of executors that a store evaluates over its part
 * of a table. A single process and the simulator use these objects directly; `wire/` converts them to tipb.
 *
 * A column in an expression is a position in the output of the previous executor. A DAG is immutable and shared by all
 * executions of a plan; values that differ between executions are passed as parameters.
 */

import type {
  AggregateDescriptor,
  Expression,
  FieldType,
  IndexInfo,
  OrderByItem,
  TableInfo,
} from '../../engine/index.ts';

export interface DagRequest {
  readonly scan: DagScan;
  readonly executors: readonly DagExecutor[];
}

/** A table scan or a covering index scan, in ascending or descending key order. */
export interface DagScan {
  readonly table: TableInfo;
  /** Undefined for a table scan. */
  readonly index: IndexInfo | undefined;
  /** Table column offsets of the output; −1 is the hidden row id. */
  readonly offsets: readonly number[];
  readonly types: readonly FieldType[];
  readonly reverse: boolean;
}

export type DagExecutor = DagSelection | DagProjection | DagAggregation | DagTopN | DagLimit;

/** Rows for which all conditions are true. */
export interface DagSelection {
  readonly kind: 'selection';
  readonly conditions: readonly Expression[];
}

export interface DagProjection {
  readonly kind: 'projection';
  readonly expressions: readonly Expression[];
}

/**
 * Partial aggregation over the rows of one response. The output is the group expressions, then the aggregates, with
 * groups in order of first appearance. Several responses may contain the same group. An empty input gives no rows, even
 * without `groupBy`.
 */
export interface DagAggregation {
  readonly kind: 'aggregation';
  readonly groupBy: readonly Expression[];
  /** Partial aggregates only (`splitAggregate`). */
  readonly aggregates: readonly AggregateDescriptor[];
}

/** The first `count` + `offset` rows of each response in this order. The sort is stable. */
export interface DagTopN extends Omit<DagLimit, 'kind'> {
  readonly kind: 'top-n';
  readonly items: readonly OrderByItem[];
}

/** At most `count` + `offset` rows of each reply. */
export interface DagLimit {
  readonly kind: 'limit';
  readonly count: Expression;
  readonly offset: Expression | undefined;
}

/** Returns whether a response may have fewer rows than were read, so that large pages pay off. */
export function reducesRows(dag: DagRequest): boolean {
  return dag.executors.some(({ kind }) => kind !== 'projection');
}
