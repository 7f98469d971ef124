/**
 * EXPLAIN output for a table read with coprocessor pushdown. As in TiDB, the reader's line (task `root`) is followed by
 * the operators that run in the stores (task `cop[tikv]`), with the scan last.
 */

import { printExpression } from '../../../engine/index.ts';
import type { DagExecutor } from '../../../tikv-lite/index.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import type { PhysicalReader } from '../../planning/plan/physical-plan.ts';
import { listText, rangeText, sortText } from '../../planning/plan/range-text.ts';

/** One line of TiDB's EXPLAIN format, with the lines below it. */
export interface BriefNode {
  readonly name: string;
  readonly task: 'root' | 'cop[tikv]' | 'mpp[tiflash]';
  readonly rows: number;
  readonly object: string;
  readonly info: string;
  readonly children?: readonly BriefNode[];
}

/** `object` names the table and its index, as on other lines. `table` names only the table. */
export function readerNode(plan: PhysicalReader, object: string, table: string): BriefNode {
  const { scan, dag, lookup, estimatedRows } = plan;
  const kind = scan.index === undefined ? 'Table' : 'Index';
  const name = lookup === undefined ? `${kind}Reader` : 'IndexLookUp';
  const root: BriefNode = { name, task: 'root', rows: estimatedRows, object: '', info: '' };
  const scanStep: BriefNode = {
    name: `${kind}${isRestricted(scan.ranges) ? 'RangeScan' : 'FullScan'}`,
    task: 'cop[tikv]',
    rows: scan.estimatedRows,
    object,
    info: rangeInfo(plan),
  };
  const above = (child: BriefNode, executor: DagExecutor): BriefNode => ({
    name: EXECUTOR_NAMES[executor.kind],
    task: 'cop[tikv]',
    rows: estimatedRows,
    object: '',
    info: operatorInfoOf(executor),
    children: [child],
  });
  if (lookup === undefined) return { ...root, children: [dag.executors.reduce(above, scanStep)] };
  const rowScan: BriefNode = { ...scanStep, name: 'TableRowIDScan', object: table, info: 'keep order:false' };
  return { ...root, children: [lookup.dag.executors.reduce(above, scanStep), dag.executors.reduce(above, rowScan)] };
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
