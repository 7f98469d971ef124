/** An LRU cache of collected statistics. */

import { LruCache } from '../../../base/index.ts';
import type { CollectedTable } from './collected-table.ts';

/** The approximate heap for the objects of a table, a column or an index, and for a value apart from its key. */
const OBJECT_BYTES = 400;
const VALUE_BYTES = 48;

/** Returns a cache by table identity. */
export function newStatisticsCache(limitBytes: number): LruCache<number, CollectedTable> {
  return new LruCache(limitBytes, { weigh: sizeBytesOf });
}

function sizeBytesOf({ columns, indexes }: CollectedTable): number {
  let bytes = (1 + columns.size + indexes.size) * OBJECT_BYTES;
  for (const { distribution, histogram = '' } of columns.values()) {
    bytes += histogram.length;
    for (const { key } of distribution.frequent) bytes += VALUE_BYTES + key.length;
    for (const key of distribution.bounds) bytes += VALUE_BYTES + key.length;
  }
  return bytes;
}
