/** Works out which blocks of which SSTables LevelDB reads for a point lookup or for a scan. */

import { type Key, type KeyRange, keyToBytes, partitionPoint } from '../../../base/index.ts';
import { compareWithKey } from '../sstable/table-index.ts';
import type { HeldTable } from './held-table.ts';

/** Tables in key order that do not overlap. Each table of LevelDB's level 0 is a level of its own here. */
export type Level = readonly HeldTable[];

/** Receives the blocks from `first` up to `end`. */
export type VisitBlocks = (table: HeldTable, first: number, end: number) => void;

/** The keys that an iterator has passed, both inclusive. Without `high` it has run to the end of all keys. */
export interface ScannedKeys {
  readonly low: Uint8Array;
  readonly high: Uint8Array | undefined;
  readonly isReverse: boolean;
}

/** `stoppedAt` is the last key of a scan that has reached its limit. */
export function scannedKeys({ start, end }: KeyRange, stoppedAt: Key | undefined, isReverse: boolean): ScannedKeys {
  const [low, high] = isReverse ? [stoppedAt ?? start, end] : [start, stoppedAt ?? end];
  return { low: keyToBytes(low), high: high === undefined ? undefined : keyToBytes(high), isReverse };
}

function compareFirstKey({ map: { firstKey } }: HeldTable, key: Uint8Array): number {
  return compareWithKey(firstKey, 0, firstKey.length, key);
}

/** Returns the last table that begins before `key`, or else the first table. */
function tableBefore(level: Level, key: Uint8Array): number {
  return partitionPoint(1, level.length, (at) => compareFirstKey(level[at]!, key) < 0) - 1;
}

export function visitKeyBlocks(level: Level, key: Uint8Array, hash: number, visit: VisitBlocks): void {
  for (let at = tableBefore(level, key); at < level.length && compareFirstKey(level[at]!, key) <= 0; at++) {
    const table = level[at]!;
    const { map } = table;
    let first = map.firstBlockOf(key);
    const end = map.endBlockOf(key, first);
    while (first < end && !map.mayHold(first, hash)) first++;
    if (first < end) visit(table, first, end);
  }
}

/** An iterator also reads the block after its last key, where a damaged key may seem to belong to the range. */
export function visitScannedBlocks(level: Level, { low, high, isReverse }: ScannedKeys, visit: VisitBlocks): void {
  const from = tableBefore(level, low);
  for (let at = from; at < level.length; at++) {
    const table = level[at]!;
    const { map } = table;
    if (at > from && high !== undefined && compareFirstKey(table, high) > 0) {
      visit(table, 0, 1);
      return;
    }
    const first = map.firstBlockOf(low) - (isReverse ? 1 : 0);
    const previous = first < 0 && at === from ? level[at - 1] : undefined;
    if (previous !== undefined) visit(previous, previous.map.blocks - 1, previous.map.blocks);
    const end = high === undefined ? map.blocks : map.endBlockOf(high) + 1;
    visit(table, Math.max(0, first), Math.min(end, map.blocks));
    if (end <= map.blocks && high !== undefined) return;
  }
}
