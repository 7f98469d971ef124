/** What the writer and the readers of the model test share. Commit n writes keys that follow from the seed and from n. */

import { type Key, keyOf, SeededRandom } from '../../../base/index.ts';
import type { LogMemory } from '../../../tikv-lite/threads/index.ts';

const ROWS = 300;
/** A reader indexes the writes to each table separately. */
export const TABLES = 3;
/** Every commit writes this key, so a scan says which commits it must contain. */
export const LAST_COMMIT = keyOf('z');
export const CELLS = { acknowledged: 0, clock: 1, checkedScans: 2, checkedLocks: 3, refusals: 4, count: 5 };

export interface ReaderData {
  readonly seed: number;
  readonly memory: LogMemory;
  readonly cells: Int32Array;
}

export function tablePrefix(table: number): Key {
  return keyOf(`table ${table} row`);
}

export function rowKey(row: number): Key {
  return keyOf(`${tablePrefix(row % TABLES)} ${String(row % ROWS).padStart(4, '0')}`);
}

/** Returns the keys of a commit, each with the length of its padding, or undefined for a deletion. */
export function changesOf(seed: number, commit: number): Map<Key, number | undefined> {
  const random = new SeededRandom(seed + commit);
  const changes = new Map<Key, number | undefined>([[LAST_COMMIT, 0]]);
  for (let left = random.below(50) === 0 ? 100 : 1 + random.below(6); left > 0; left--) {
    const padding = random.below(2000) === 0 ? 70_000 : random.below(200);
    changes.set(rowKey(random.below(ROWS)), random.below(6) === 0 ? undefined : padding);
  }
  return changes;
}

export function encodeValue(commit: number, commitTs: number, padding: number): Buffer {
  const value = Buffer.alloc(8 + padding, commit);
  value.writeInt32LE(commit, 0);
  value.writeInt32LE(commitTs, 4);
  return value;
}

export function decodeValue(bytes: Uint8Array) {
  const value = Buffer.from(bytes);
  return { commit: value.readInt32LE(0), commitTs: value.readInt32LE(4) };
}

/** Blocks the thread, as a garbage collection or the scheduler would. */
export function stall(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
