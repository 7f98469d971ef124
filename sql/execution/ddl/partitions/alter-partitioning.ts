/** ALTER TABLE … PARTITION BY and REMOVE PARTITIONING, and the validation of other changes to a partitioned table. */

import { type ColumnInfo, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { partitionFunction } from '../../../schema/partition/partition-function.ts';
import { type DdlContext, runDdlSteps } from '../ddl-context.ts';
import { withIndexScopes } from './index-scope.ts';
import { buildPartitioning, checkPartitioning } from './partition-definition.ts';
import { checkMayHavePartitions } from './partition-rules.ts';

/** A placeholder. New partitions get their ids when the table is copied. */
const NO_ID = 0;

/** `after`: the table with all other changes of the statement. */
export async function withPartitioning(
  context: DdlContext,
  after: TableInfo,
  actions: readonly ddl.AlterTableAction[],
): Promise<TableInfo> {
  const action = actions.find(({ kind }) => kind === 'partition-by' || kind === 'remove-partitioning');
  if (action?.kind === 'remove-partitioning') {
    if (after.partitioning === undefined) throw sqlErrors.partitionMgmtOnNonpartitioned();
    return withIndexScopes(context, { ...after, partitioning: undefined }, undefined);
  }
  const node = action?.kind === 'partition-by' ? action.partitioning : undefined;
  if (node === undefined) return withIndexScopes(context, after, after.partitioning && {});
  const scoped = withIndexScopes(context, after, node);
  return {
    ...scoped,
    partitioning: await runDdlSteps(
      context,
      buildPartitioning(context, node, scoped, () => NO_ID),
    ),
  };
}

/** Throws 1178, 1214, 1488, 1503, 1506 and 3855. */
export function checkPartitionedChange(before: TableInfo, after: TableInfo): void {
  const { partitioning } = after;
  if (partitioning === undefined) return;
  if (before.partitioning === partitioning) {
    const { offsets, partitions, subpartitions } = partitionFunction(before);
    for (const offset of offsets) {
      const column = before.columns[offset] as ColumnInfo;
      const isKept = after.columns.some(({ id, name }) => id === column.id && name === column.name);
      if (isKept) continue;
      const isInFunction = [partitions, subpartitions].some(
        (chooser) => chooser?.expression !== undefined && chooser.offsets.includes(offset),
      );
      throw isInFunction ? sqlErrors.dependentByPartitionFunction(column.name) : sqlErrors.fieldNotFoundPart();
    }
  }
  checkMayHavePartitions(after);
  checkPartitioning(after, { ...partitioning });
}
