/** Finds rows that do not belong in their partition, which EXCHANGE PARTITION … WITHOUT VALIDATION can leave behind. */

import {
  isClusteredKey,
  isGlobalIndex,
  nullRow,
  physicalIds,
  sqlErrors,
  type TableInfo,
} from '../../../../engine/index.ts';
import { partitionFunction } from '../../../schema/partition/partition-function.ts';
import { isMatchingColumn } from '../../../schema/table/column-matching.ts';
import type { DdlContext, TableChange } from '../ddl-context.ts';
import { scanRows } from '../scan-rows.ts';
import { needsTableCopy } from '../stored-form.ts';

/** Throws 1526 or 1737 unless all rows of the unpartitioned table `source` belong in the leaf partition `at` of `table`. */
export async function checkRowsFitPartition(
  context: DdlContext,
  table: TableInfo,
  at: number,
  source: TableInfo,
): Promise<void> {
  const { timeZone } = context.statement.evaluation;
  const place = partitionFunction(table);
  const offsets = [...new Set(place.offsets)];
  const columns = offsets.map(
    (offset) => source.columns.find((each) => isMatchingColumn(each, table.columns[offset]!))!,
  );
  const row = nullRow(table.columns.length);
  await scanRows(context, source, columns, (page) => {
    for (const values of page) {
      for (const [i, offset] of offsets.entries()) row[offset] = values[i] ?? null;
      const leaf = place.leafOf(row, timeZone);
      if (leaf < 0) throw place.noPartitionError(row, timeZone);
      if (leaf !== at) throw sqlErrors.rowDoesNotMatchPartition();
    }
  });
}

/**
 * A global index tells rows apart by their clustered key, which a misplaced row may share with a row of another
 * partition. Such a row therefore prevents the table's first global index. Later exchanges always validate their rows.
 */
export async function checkRowsForGlobalIndex(context: DdlContext, { before, after }: TableChange): Promise<void> {
  // A restore must be able to replay what an earlier version has accepted.
  if (context.statement.replicatedStep !== undefined) return;
  if (before.indexes.some(isGlobalIndex) || !after.indexes.some(isGlobalIndex)) return;
  if (!before.indexes.some(isClusteredKey) || needsTableCopy(before, after)) return;
  for (const [at, id] of physicalIds(before).entries())
    await checkRowsFitPartition(context, before, at, { ...before, id, partitioning: undefined });
}
