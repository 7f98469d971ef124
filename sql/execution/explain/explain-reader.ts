/**
 * EXPLAIN output for a table read with coprocessor pushdown. As in TiDB, the reader's line (task `root`) is followed by
 * the operators that run in the stores (task `cop[tikv]`), with the scan last.
 */

import { printExpression } from '../../../engine/index.ts';
import type { DagExecutor, DagRequest } from '../../../tikv-lite/index.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import type { PhysicalReader } from '../../planning/plan/physical-plan.ts';
import { listText, rangeText, sortText } from '../../planning/plan/range-text.ts';

export interface PushedDownOperator {
  readonly name: string;
  readonly task: 'root' | 'cop[tikv]';
  readonly rows: number;
  readonly object: string;
  readonly info: string;
}

/** A reader's root line and its list of pushed-down operators, or two lists for an index lookup. */
export interface ReaderExplainRows {
  readonly root: PushedDownOperator;
  /** In each list, an operator is the child of the one before it. */
  readonly branches: readonly (readonly PushedDownOperator[])[];
}

/** `object` names the table and its index, as on other lines. `table` names only the table. */
export function readerExplainRows(plan: PhysicalReader, object: string, table: string): ReaderExplainRows {
  const { scan, dag, lookup, estimatedRows } = plan;
  const kind = scan.index === undefined ? 'Table' : 'Index';
  const name = lookup === undefined ? `${kind}Reader` : 'IndexLookUp';
  const root: PushedDownOperator = { name, task: 'root', rows: estimatedRows, object: '', info: '' };
  const scanStep: PushedDownOperator = {
    name: `${kind}${isRestricted(scan.ranges) ? 'RangeScan' : 'FullScan'}`,
    task: 'cop[tikv]',
    rows: scan.estimatedRows,
    object,
    info: rangeInfo(plan),
  };
  const steps = ({ executors }: DagRequest): PushedDownOperator[] =>
    executors.toReversed().map((executor) => ({
      name: EXECUTOR_NAMES[executor.kind],
      task: 'cop[tikv]',
      rows: estimatedRows,
      object: '',
      info: operatorInfoOf(executor),
    }));
  if (lookup === undefined) return { root, branches: [[...steps(dag), scanStep]] };
  const rowScan: PushedDownOperator = { ...scanStep, name: 'TableRowIDScan', object: table, info: 'keep order:false' };
  return {
    root,
    branches: [
      [...steps(lookup.dag), scanStep],
      [...steps(dag), rowScan],
    ],
  };
}

const EXECUTOR_NAMES: Readonly<Record<DagExecutor['kind'], string>> = {
  selection: 'Selection',
  projection: 'Projection',
  aggregation: 'HashAgg',
  'top-n': 'TopN',
  limit: 'Limit',
};

function operatorInfoOf(executor: DagExecutor): string {
  switch (executor.kind) {
    case 'selection':
      return listText(executor.conditions);
    case 'projection':
      return listText(executor.expressions);
    case 'aggregation': {
      const calls = executor.aggregates.map(({ name, args }) => `${name}(${args.length === 0 ? '1' : listText(args)})`);
      const groups = executor.groupBy.length === 0 ? [] : [`group by: ${listText(executor.groupBy)}`];
      return [...groups, ...calls].join(', ');
    }
    case 'top-n':
      return sortText(executor.items);
    case 'limit':
      return `offset:${executor.offset === undefined ? 0 : printExpression(executor.offset)}, count:${printExpression(executor.count)}`;
  }
}

function rangeInfo({ scan }: PhysicalReader): string {
  const text = rangeText(scan.ranges);
  return `${text === '' ? '' : `range:${text}, `}keep order:true${scan.reverse ? ', desc' : ''}`;
}
