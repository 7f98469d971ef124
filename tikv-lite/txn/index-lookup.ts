/**
 * Adds to a scan of index entries the rows that they point to, which saves the client a round trip. It is best effort: a
 * row that is locked, too large, or in a region that another store leads is left out.
 */

import { appendTo, type Key, type KvPair, reportIfDecoderBug } from '../../base/index.ts';
import { type EntryLayout, handleOfEntry, partitionOfEntry, recordKey, tableIdOfKey } from '../../engine/index.ts';
import type { RegionKv } from '../raftstore/region-kv.ts';
import type { OwnStore } from './kv-service.ts';
import { ignoreRegionError } from './region-checks.ts';
import type { ScanRangesReply, ScanRangesRequest } from './scan-ranges.ts';

const MAX_RECORDS = 256;
const MAX_BYTES = 512 << 10;

export async function withLookedUpRows(
  service: Pick<OwnStore, 'call'>,
  store: { regionOf(key: Key): RegionKv | undefined },
  { at, bypass, lookup }: ScanRangesRequest,
  reply: ScanRangesReply,
): Promise<ScanRangesReply> {
  if (lookup === undefined) return reply;
  const groups = new Map<RegionKv, Key[]>();
  for (const entry of reply.pages.flatMap(({ pairs }) => pairs).slice(0, MAX_RECORDS)) {
    const key = recordKeyOf(lookup, entry);
    const region = key === undefined ? undefined : store.regionOf(key);
    if (key === undefined || region?.isLeader !== true) continue;
    appendTo(groups, region, key);
  }
  const records: KvPair[] = [];
  let bytes = 0;
  for (const [{ regionId, epoch, peer }, keys] of groups) {
    const batchGet = async () => await service.call({ regionId, epoch, peer }, 'batchGet', [keys, at, bypass]);
    const read = await batchGet().catch(ignoreRegionError);
    for (const record of read?.pairs ?? []) {
      bytes += record.key.length + record.value.length;
      if (bytes > MAX_BYTES) return { ...reply, records };
      records.push(record);
    }
  }
  return { ...reply, records };
}

/** Returns undefined if the pair is not an entry of such an index. */
function recordKeyOf(layout: EntryLayout, { key, value }: KvPair): Key | undefined {
  try {
    const tableId = partitionOfEntry(value) ?? tableIdOfKey(key);
    return tableId === undefined ? undefined : recordKey(tableId, handleOfEntry(layout, key, value));
  } catch (error) {
    reportIfDecoderBug(error);
    return undefined;
  }
}
