/** The views that one query reads. The view of a partitioned table has the blocks of the partitions left by pruning. */

import { memoized, type TableId, type Ts } from '../../../base/index.ts';
import { type EvaluationContext, physicalIds } from '../../../engine/index.ts';
import { compilePartitionPruner, type PartitionPruner } from '../../execution/executor/partition-pruning.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import type { TableView } from '../storage/table-view.ts';
import { combinePartitionViews } from './joined-view.ts';

/**
 * Returns the rows of a scan. Without `evaluation`, which has the values of parameters and outer rows, partitions are
 * selected only by name. Throws ColumnarUnavailableError.
 */
export type ScanViewLookup = (scan: PhysicalScan, evaluation?: EvaluationContext) => TableView;

/** `viewAt` returns undefined if the physical table has no replica that can serve `ts`. */
export function scanViewLookupAt(viewAt: (id: TableId) => TableView | undefined, ts: Ts): ScanViewLookup {
  const views = new Map<TableId, TableView>();
  const choices = new Map<PhysicalScan, PartitionPruner>();
  return (scan, evaluation) => {
    const { table, partitions } = scan;
    const physical = (id: TableId): TableView => {
      const view = views.get(id) ?? viewAt(id);
      if (view === undefined)
        throw new ColumnarUnavailableError(`no columnar replica of table ${table.name} as of ${ts}`);
      views.set(id, view);
      const dropped = scan.offsets
        .map((offset) => table.columns[offset])
        .find((one) => one && view.hasDropped?.(one.id));
      if (dropped !== undefined) {
        throw new ColumnarUnavailableError(
          `the columnar replica of table ${table.name} no longer has column ${dropped.name}`,
        );
      }
      return view;
    };
    if (table.partitioning === undefined) return physical(table.id);
    const ids = physicalIds(table);
    let chosen = partitions?.named;
    if (partitions !== undefined && evaluation !== undefined) {
      chosen = memoized(choices, scan, () => compilePartitionPruner(table, partitions))(evaluation);
    }
    return combinePartitionViews((chosen?.map((at) => ids[at] as TableId) ?? ids).map(physical));
  };
}
