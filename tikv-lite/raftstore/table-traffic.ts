/**
 * Counts the keys that a store reads and writes in each table and index. The counters belong to the store, so they
 * survive the splits, merges and leader changes of its regions.
 */

import { appendTo, type Key } from '../../base/index.ts';
import { HANDLE_START, INDEX_VALUES_START } from '../../engine/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { DATA_FAMILY, STATUS_FAMILY } from '../mvcc/keys.ts';

/** Stands for the keys that belong to no table. */
export const METADATA_TABLE_ID = 0;
/** Stands for the tables and indexes beyond a limit. */
export const OTHER_TABLE_ID = -1;
const MAX_COUNTERS = 65_536;

export interface TableCounter {
  /** The id of a table or partition. */
  readonly tableId: number;
  /** 0 for the rows. */
  readonly indexId: number;
  reads: number;
  writes: number;
}

const TABLE_KEY_FIRST_BYTE = 0x74;
const INDEX_INFIX_LAST_BYTE = 0x69;
const ID_BYTES = 8;

/** Reads an id without allocating. Ids are positive, so the first byte has only the sign. */
function idAt(key: Key, start: number): number {
  let id = 0;
  for (let at = start + 1; at < start + ID_BYTES; at++) id = id * 256 + key.charCodeAt(at);
  return id;
}

/** The user key starts at `from`. */
export function isIndexKeyAt(key: Key, from: number): boolean {
  return key.length - from >= INDEX_VALUES_START && key.charCodeAt(from + HANDLE_START - 1) === INDEX_INFIX_LAST_BYTE;
}

export class TableTraffic {
  /** By table id. A table has few indexes, so they are searched. */
  #counters = new Map<number, TableCounter[]>();
  #size = 0;

  noteRead(key: Key, keys: number): void {
    this.#counterOf(key, 0).reads += keys;
  }

  /** Counts the committed versions among the operations of an applied write. */
  noteWritten(operations: readonly WriteOperation[]): void {
    let previousFamily = '';
    for (const operation of operations) {
      const family = operation.key.charAt(0);
      if (family === DATA_FAMILY) {
        if (operation.kind === 'run') this.#noteBatch(operation);
        // A rollback or a lock-only commit writes a status record, and then notes it in the key's unchanged version.
        else if (operation.kind === 'put' && previousFamily !== STATUS_FAMILY)
          this.#counterOf(operation.key, 1).writes++;
      }
      previousFamily = family;
    }
  }

  /** Returns the counts since the last call. */
  take(): readonly TableCounter[] {
    const counters = [...this.#counters.values()].flat();
    this.#counters = new Map();
    this.#size = 0;
    return counters;
  }

  /** The keys ascend, so a range whose ends are in one table or index has no other keys. */
  #noteBatch(batch: SortedBatch, first = 0, last = batch.count - 1): void {
    const counter = this.#counterOf(batch.keyAt(first), 1);
    if (counter === this.#counterOf(batch.keyAt(last), 1)) {
      counter.writes += last - first + 1;
      return;
    }
    const middle = (first + last) >> 1;
    this.#noteBatch(batch, first, middle);
    this.#noteBatch(batch, middle + 1, last);
  }

  /** The user key starts at `from`. */
  #counterOf(key: Key, from: number): TableCounter {
    const length = key.length - from;
    if (key.charCodeAt(from) !== TABLE_KEY_FIRST_BYTE || length <= ID_BYTES) return this.#counter(METADATA_TABLE_ID, 0);
    return this.#counter(idAt(key, from + 1), isIndexKeyAt(key, from) ? idAt(key, from + HANDLE_START) : 0);
  }

  #counter(tableId: number, indexId: number): TableCounter {
    for (const known of this.#counters.get(tableId) ?? []) if (known.indexId === indexId) return known;
    if (this.#size >= MAX_COUNTERS && tableId !== OTHER_TABLE_ID) return this.#counter(OTHER_TABLE_ID, 0);
    const counter = { tableId, indexId, reads: 0, writes: 0 };
    appendTo(this.#counters, tableId, counter);
    this.#size++;
    return counter;
  }
}
