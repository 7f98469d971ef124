/** OPTIMIZE TABLE, which compacts the table's keys in the stores and updates its statistics. */

import type { KeyRange } from '../../../base/index.ts';
import { sqlErrors, tableRanges } from '../../../engine/index.ts';
import type { PartitionNames, TableName } from '../../../parser/index.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { sqlErrorOfPd } from '../cluster/pd-errors.ts';
import type { SessionWith } from '../state/session.ts';
import { analyzeTable } from './analyze.ts';
import type { MaintenanceMessage } from './maintenance-rows.ts';

/** Returns the result messages, which are InnoDB's, and a warning for each store that failed. */
export async function optimizeTable(
  session: SessionWith<'cluster'>,
  name: TableName,
  partitions: PartitionNames | undefined,
): Promise<readonly MaintenanceMessage[]> {
  const table = session.planner.schema().table(name.schema?.name ?? session.state.database ?? '', name.name.name);
  const isStored = table !== undefined && table.view === undefined && !isTemporaryTable(table);
  const failures = isStored ? await compact(session, tableRanges(table)) : [];
  await analyzeTable(session, name);
  const note =
    partitions === undefined
      ? 'Table does not support optimize, doing recreate + analyze instead'
      : 'Table does not support optimize on partitions. All partitions will be rebuilt and analyzed.';
  return [['note', note], ...failures, ['status', 'OK']];
}

async function compact(
  session: SessionWith<'cluster'>,
  ranges: readonly KeyRange[],
): Promise<readonly MaintenanceMessage[]> {
  const { cluster } = session.server;
  if (cluster !== undefined && !capabilitiesOf(cluster).compactsOnRequest) {
    const { errno, message } = sqlErrors.notSupportedYet('compaction by OPTIMIZE TABLE on TiKV');
    session.state.warn({ level: 'Warning', errno, message: `${message}; only the statistics were updated` });
    return [];
  }
  if (cluster?.compact === undefined) return [];
  const failures = await cluster
    .compact(ranges, () => session.checkKilled())
    .catch((error: unknown) => Promise.reject(sqlErrorOfPd(error)));
  return failures.map(({ storeId, reason }) => ['Warning', `Store ${storeId} did not compact the table: ${reason}`]);
}
