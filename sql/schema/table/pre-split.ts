/** PRE_SPLIT_REGIONS: splits the new key ranges of a table at shard boundaries, and scatters the regions. */

import type { Key } from '../../../base/index.ts';
import {
  encodeIntHandle,
  type Handle,
  isClusteredKey,
  physicalIds,
  recordKey,
  recordPrefix,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  tableRange,
} from '../../../engine/index.ts';
import { PdError } from '../../../pd/index.ts';
import { columnLayout, rowIdLayout } from '../../coordination/ids/sharded-ids.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { tableCodec } from './table-codec.ts';

/** One statement creates at most 2^10 regions for rows, or one for each partition if there are more partitions. */
const MAX_REGION_BITS = 10;

/**
 * Splits the key ranges that `table` has and `before` did not. It does nothing on a single server. A failure is only a
 * warning, because the table works without the splits.
 */
export async function preSplit(
  { cluster }: Catalog,
  statement: StatementContext,
  table: TableInfo,
  before?: TableInfo,
): Promise<void> {
  if (cluster === undefined || table.preSplitRegions === undefined) return;
  const old = new Set(before === undefined ? [] : physicalIds(before));
  const ids = physicalIds(table).filter((id) => !old.has(id));
  if (ids.length === 0) return;
  const bits = Math.min(table.preSplitRegions, Math.max(0, MAX_REGION_BITS - Math.ceil(Math.log2(ids.length))));
  const handles = splitBoundaries(table, bits, statement.evaluation.timeZone);
  const hasIndexEntries = table.indexes.some(({ primary }) => !primary);
  const keys = ids.flatMap((id): Key[] => [
    tableRange(id).start,
    ...(hasIndexEntries ? [recordPrefix(id)] : []),
    ...handles.map((handle) => recordKey(id, handle)),
  ]);
  try {
    const { regionIds } = await cluster.split(keys.sort());
    await cluster.scatter(regionIds);
    if (regionIds.length < keys.length)
      warn(statement, `only ${regionIds.length} of ${keys.length} splits ended in time`);
  } catch (error) {
    if (!(error instanceof PdError)) throw error;
    warn(statement, error.message);
  }
}

function warn(statement: StatementContext, cause: string): void {
  const { errno, message } = sqlErrors.invalidSplitRegionRanges(cause);
  statement.warn({ level: 'Warning', errno, message });
}

/** Returns the handles that divide the shards into 2^bits equal parts. */
function splitBoundaries(table: TableInfo, bits: number, zone: TimeZone): readonly Handle[] {
  const column = table.columns.find(({ autoRandom }) => autoRandom !== undefined);
  const layout = column === undefined ? rowIdLayout(table) : columnLayout(column);
  if (layout === undefined) return [];
  const step = 1n << BigInt(layout.shardBits + layout.counterBits - bits);
  const starts = Array.from({ length: 2 ** bits }, (_, at) => BigInt(at) * step);
  const primary = table.indexes.find(isClusteredKey);
  // The part with the smallest handles begins with the table. Unsigned handles from 2^63 on sort before the others.
  if (primary === undefined || table.pkIsHandle) return starts.map(encodeIntHandle).sort().slice(1);
  const codec = tableCodec({ ...table, partitioning: undefined }).indexCodec(primary);
  return starts.slice(1).map((start) => {
    const value = start <= Number.MAX_SAFE_INTEGER ? Number(start) : start;
    return codec.encodePrefix([value], zone).slice(codec.prefix.length) as Handle;
  });
}
