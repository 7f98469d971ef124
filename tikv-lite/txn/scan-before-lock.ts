/** Reads the part of a scan that precedes a blocking lock. */

import { chain, type Key, type KeyRange, type ValueOrPromise } from '../../base/index.ts';
import type { KvReader } from '../kv/kv-engine.ts';
import { type ReadTs, readPage, type ScanPage } from '../mvcc/read.ts';

/**
 * Reads a page of `range` before the `blocking` key. Its `rest` covers the remainder of the whole range. Returns
 * undefined if no pair precedes the key.
 */
export function readBeforeLock(
  blocking: Key,
  reader: KvReader,
  range: KeyRange,
  at: ReadTs,
  limit: number,
  reverse: boolean,
): ValueOrPromise<ScanPage | undefined> {
  const { start, end } = range;
  const clear: KeyRange = reverse ? { start: `${blocking}\0` as Key, end } : { start, end: blocking };
  return chain(readPage(reader, clear, at, limit, reverse), ({ pairs, rest }) => {
    if (rest === undefined && pairs.length === 0) return undefined;
    if (reverse) return { pairs, rest: { start, end: rest?.end ?? clear.start } };
    return { pairs, rest: { start: rest?.start ?? blocking, end } };
  });
}
