/**
 * A reading thread's memtable for one segment of the write log. Indexing an entry costs as much as it did on the store's
 * thread, so entries wait in queues until a read needs them. A thread then pays little for the tables, the indexes and
 * the old versions that it does not read. All entries of a key are in one queue, so they are indexed in their order.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { Memtable } from '../leveldb/memtable.ts';
import { HEADER_BYTES, type WriteLog } from './write-log.ts';

/** The start of a key that chooses its queue: the column family, the table, and whether it is a row or an index entry. */
const PREFIX_BYTES = 12;
const QUEUES = 256;
/** The queue of a range whose keys may have different prefixes. */
export const ALL_QUEUES = -1;

function mixed(hash: number, byte: number): number {
  return (hash * 31 + byte) % QUEUES;
}

export function queueOfKey(key: Key): number {
  let hash = 0;
  for (let at = 0, end = Math.min(key.length, PREFIX_BYTES); at < end; at++) hash = mixed(hash, key.charCodeAt(at));
  return hash;
}

export function queueOfRange({ start, end }: KeyRange): number {
  if (end === undefined || start.length < PREFIX_BYTES || end.length < PREFIX_BYTES) return ALL_QUEUES;
  const last = PREFIX_BYTES - 1;
  for (let at = 0; at < last; at++) if (start.charCodeAt(at) !== end.charCodeAt(at)) return ALL_QUEUES;
  // The end is exclusive, so it may be the next prefix.
  const step = end.charCodeAt(last) - start.charCodeAt(last);
  return step === 0 || (step === 1 && end.length === PREFIX_BYTES) ? queueOfKey(start) : ALL_QUEUES;
}

interface Queue {
  readonly offsets: number[];
  /** How many of them are in the memtable. */
  indexed: number;
}

export class SegmentIndex {
  readonly number: number;
  readonly memtable: Memtable;
  readonly #log: WriteLog;
  readonly #queues = new Array<Queue | undefined>(QUEUES).fill(undefined);

  constructor(log: WriteLog, number: number) {
    this.number = number;
    this.memtable = new Memtable(log);
    this.#log = log;
  }

  enqueue(offset: number): void {
    const { bytes, words } = this.#log;
    const start = offset + HEADER_BYTES;
    const end = start + Math.min(words[(offset >> 2) + 1]!, PREFIX_BYTES);
    let hash = 0;
    for (let at = start; at < end; at++) hash = mixed(hash, bytes[at]!);
    (this.#queues[hash] ??= { offsets: [], indexed: 0 }).offsets.push(offset);
  }

  /** Indexes up to `limit` entries of a queue. Returns what is left of the limit, which is negative if entries still wait. */
  index(number: number, limit: number): number {
    if (number === ALL_QUEUES) {
      let left = limit;
      for (let each = 0; each < QUEUES && left >= 0; each++) left = this.index(each, left);
      return left;
    }
    const queue = this.#queues[number];
    if (queue === undefined) return limit;
    const { words } = this.#log;
    const { offsets } = queue;
    const left = limit - (offsets.length - queue.indexed);
    for (const end = offsets.length + Math.min(0, left); queue.indexed < end; queue.indexed++) {
      const offset = offsets[queue.indexed]!;
      this.memtable.addShared(offset + HEADER_BYTES, words[(offset >> 2) + 1]!, words[(offset >> 2) + 2]!);
    }
    if (left >= 0) this.#queues[number] = undefined;
    return left;
  }
}
