/**
 * The rows of information_schema.PARTITIONS: one per partition or subpartition, and an unnamed one for each
 * unpartitioned table.
 */

import {
  type PartitionPart,
  type PartitionRule,
  partitionLeaves,
  recordRange,
  type TableInfo,
} from '../../engine/index.ts';
import { quoteIdentifier } from '../../parser/index.ts';
import { policyOf } from '../schema/placement/placed-table.ts';
import { PAGE_BYTES } from '../schema/statistics/table-summary.ts';
import { eachPage } from '../schema/table/table-scan.ts';
import { tableRowBuilder } from './table-rows.ts';
import type { VirtualContext, VirtualRow } from './virtual-rows.ts';
import { storedTables } from './wanted-tables.ts';

/** Up to this table size, each partition's rows are counted. Larger tables are assumed to be spread evenly. */
const MAX_EXACT_COUNT_ROWS = 20_000;

/** The columns whose values depend on the number of rows in a partition. */
const COLUMNS_NEEDING_ROW_COUNT = ['TABLE_ROWS', 'DATA_LENGTH', 'INDEX_LENGTH'];

export async function partitions(context: VirtualContext): Promise<readonly VirtualRow[]> {
  const isCounted = COLUMNS_NEEDING_ROW_COUNT.some((name) => context.selected.has(name));
  const rowOf = tableRowBuilder(
    isCounted ? { ...context, selected: new Set(context.selected).add('TABLE_ROWS') } : context,
  );
  const rows: VirtualRow[] = [];
  for (const located of storedTables(context)) {
    if (located.table.view === undefined)
      rows.push(...(await partitionRows(context, located.table, rowOf(located, null))));
  }
  return rows;
}

/** `whole` is the row for the table as a whole. The partitions' rows are counted only if it has TABLE_ROWS. */
async function partitionRows(
  context: VirtualContext,
  table: TableInfo,
  whole: VirtualRow,
): Promise<readonly VirtualRow[]> {
  const { partitioning } = table;
  if (partitioning === undefined) return [{ ...whole, PARTITION_COMMENT: '', TABLESPACE_NAME: null }];
  const { partitions, subpartitions: rule } = partitioning;
  const leaves = partitionLeaves(partitioning);
  const total = Number(whole['TABLE_ROWS'] ?? 0);
  const isEstimated = whole['TABLE_ROWS'] === undefined || total > MAX_EXACT_COUNT_ROWS;
  const rows: VirtualRow[] = [];
  for (const { id, partition: at, subpartition } of leaves) {
    const partition = partitions[at] as (typeof partitions)[number];
    const inner = partition.subpartitions[subpartition];
    const part: PartitionPart = inner ?? partition;
    const count = isEstimated ? Math.round(total / leaves.length) : await countRows(context, id);
    const share = total === 0 ? 0 : count / total;
    const pages = (name: string): number => Math.round((Number(whole[name] ?? 0) * share) / PAGE_BYTES);
    rows.push({
      ...whole,
      PARTITION_NAME: partition.name,
      SUBPARTITION_NAME: inner?.name ?? null,
      PARTITION_ORDINAL_POSITION: at + 1,
      SUBPARTITION_ORDINAL_POSITION: inner === undefined ? null : subpartition + 1,
      PARTITION_METHOD: methodOf(partitioning),
      SUBPARTITION_METHOD: rule === undefined ? null : methodOf(rule),
      PARTITION_EXPRESSION: expressionOf(partitioning),
      SUBPARTITION_EXPRESSION: rule === undefined ? null : expressionOf(rule),
      PARTITION_DESCRIPTION: partition.values.length === 0 ? null : partition.values.join(','),
      TABLE_ROWS: count,
      DATA_LENGTH: Math.max(1, pages('DATA_LENGTH')) * PAGE_BYTES,
      SECONDARY_LOAD: '0',
      INDEX_LENGTH:
        (table.indexes.some((index) => !index.primary) ? Math.max(1, pages('INDEX_LENGTH')) : 0) * PAGE_BYTES,
      PARTITION_COMMENT: part.comment,
      NODEGROUP: part.options['nodegroup'] ?? 'default',
      TABLESPACE_NAME: null,
      TIDB_PLACEMENT_POLICY_NAME: policyOf(partition) ?? null,
    });
  }
  return rows;
}

async function countRows({ statement }: VirtualContext, id: TableInfo['id']): Promise<number> {
  const reader = await statement.transaction.consistentReader();
  let rows = 0;
  await eachPage(reader.scan(recordRange(id), {}), statement.evaluation, (page) => {
    rows += page.length;
  });
  return rows;
}

function methodOf({ method, linear, expression }: PartitionRule): string {
  const columns = expression === undefined && method !== 'key' ? ' COLUMNS' : '';
  return `${linear ? 'LINEAR ' : ''}${method.toUpperCase()}${columns}`;
}

function expressionOf({ expression, columns }: PartitionRule): string | null {
  if (expression !== undefined) return expression;
  return columns.length === 0 ? null : columns.map(quoteIdentifier).join(',');
}
