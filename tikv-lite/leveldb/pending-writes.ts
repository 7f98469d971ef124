/**
 * An in-memory overlay of the writes that were accepted but have not reached LevelDB yet, with one value per key.
 *
 * A point lookup uses a hash table. Key order is computed only when a scan needs it. A few keys are simply sorted. For
 * many keys, a tree is built at the first scan that may overlap them, and is maintained from then on. Large batches
 * that are already in key order need neither (`ascending-writes.ts`).
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { endOf, type KeyTree, newKeyTree, rangeContains } from '../kv/key-tree.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { livePair, mergePending, type PendingPair, TOMBSTONE } from '../kv/merge-scan.ts';
import { keyByKey, type SortedBatch } from '../kv/sorted-batch.ts';
import { AscendingWrites, ascendingCount, lastKeyOf, pendingValue } from './ascending-writes.ts';
import { KeySpans } from './key-spans.ts';

const OVERHEAD_BYTES_PER_KEY = 64;
const SMALL_KEY_COUNT = 512;
const MIN_RISING = 128;
/** The limit on scattered keys, each of which is compared with a later ascending batch. */
const MAX_BESIDE_RISING = 16;

export class PendingWrites {
  readonly #values = new Map<Key, Uint8Array>();
  /** Ascending writes. For the same key, `#values` is newer. */
  #rising: AscendingWrites | undefined;
  #tree: KeyTree<Uint8Array> | undefined;
  /** Built at the first scan with many keys. */
  #spans: KeySpans | undefined;
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get rising(): readonly WriteOperation[] {
    return this.#rising?.operations ?? [];
  }

  /** All other writes, which are newer. */
  get scattered(): ReadonlyMap<Key, Uint8Array> {
    return this.#values;
  }

  /** Returns TOMBSTONE for a deletion, or undefined if the key has no pending write. */
  get(key: Key): Uint8Array | undefined {
    return (this.#values.size === 0 ? undefined : this.#values.get(key)) ?? this.#rising?.get(key);
  }

  add(operations: readonly WriteOperation[]): void {
    for (let i = this.#addFirstRising(operations); i < operations.length; i++) {
      const operation = operations[i]!;
      if (operation.kind !== 'run') this.#set(operation.key, pendingValue(operation));
      else if (!this.#addRising([operation])) this.add(operation.puts());
    }
  }

  /** Returns the number of leading operations that it consumed. */
  #addFirstRising(operations: readonly WriteOperation[]): number {
    if (operations.length < MIN_RISING || this.#values.size > MAX_BESIDE_RISING) return 0;
    const count = ascendingCount(operations);
    return count >= MIN_RISING && this.#addRising(operations.slice(0, count)) ? count : 0;
  }

  /** Returns false if the operations overlap older writes. */
  #addRising(operations: WriteOperation[]): boolean {
    const first = operations[0]!.key;
    const last = lastKeyOf(operations.at(-1)!);
    if (this.#rising !== undefined && first <= this.#rising.lastKey) return false;
    for (const key of this.#values.keys()) if (key >= first && key <= last) return false;
    for (const operation of operations)
      this.#sizeBytes +=
        operation.kind === 'run' ? sizeOfRun(operation) : sizeOf(operation.key, pendingValue(operation));
    if (this.#rising === undefined) this.#rising = new AscendingWrites(operations);
    else for (const operation of operations) this.#rising.operations.push(operation);
    return true;
  }

  /** Adds older writes without replacing existing keys. */
  addOlder(older: PendingWrites): void {
    for (const [key, value] of older.#values) if (this.get(key) === undefined) this.#set(key, value);
    for (const operation of keyByKey(older.rising))
      if (this.get(operation.key) === undefined) this.#set(operation.key, pendingValue(operation));
  }

  addNewer(newer: PendingWrites): void {
    for (const [key, value] of newer.entries()) this.#set(key, value);
  }

  removeRange(range: KeyRange): void {
    if (this.collect(range, 1, false).length === 0) return;
    const kept = [...this.entries()].filter(([key]) => !rangeContains(range, key));
    this.#values.clear();
    this.#rising = undefined;
    this.#tree = undefined;
    this.#spans = undefined;
    this.#sizeBytes = 0;
    for (const [key, value] of kept) this.#set(key, value);
  }

  /** If a key occurs twice, the second value is the current one. */
  entries(): IterableIterator<[Key, Uint8Array]> {
    return this.#rising === undefined ? this.#values.entries() : this.#allEntries(this.#rising);
  }

  *#allEntries({ operations }: AscendingWrites): IterableIterator<[Key, Uint8Array]> {
    for (const operation of keyByKey(operations)) yield [operation.key, pendingValue(operation)];
    yield* this.#values;
  }

  copy(): PendingWrites {
    const copy = new PendingWrites();
    copy.addOlder(this);
    return copy;
  }

  /**
   * Returns the writes in `range` in scan order, up to and including the `putLimit`-th put, which is all that a merged
   * page of that size needs.
   */
  collect(range: KeyRange, putLimit: number, reverse: boolean): PendingPair[] {
    const newer = this.#collectValues(range, putLimit, reverse);
    if (this.#rising === undefined) return newer;
    const older = this.#rising.collect(range, putLimit + newer.length, reverse);
    const merged = mergePending(newer, older, reverse);
    const last = livePair(merged, putLimit);
    return last < 0 ? merged : merged.slice(0, last + 1);
  }

  #collectValues(range: KeyRange, putLimit: number, reverse: boolean): PendingPair[] {
    if (this.#tree !== undefined) return this.#collectFromTree(range, putLimit, reverse);
    if (this.#values.size > SMALL_KEY_COUNT) {
      this.#spans ??= new KeySpans(this.#values.keys());
      return this.#spans.meets(range) ? this.#collectFromTree(range, putLimit, reverse) : [];
    }
    const found: PendingPair[] = [];
    for (const [key, value] of this.#values) if (rangeContains(range, key)) found.push({ key, value });
    found.sort((a, b) => (a.key < b.key === reverse ? 1 : -1));
    return found;
  }

  #collectFromTree(range: KeyRange, putLimit: number, reverse: boolean): PendingPair[] {
    const tree = (this.#tree ??= this.#buildTree());
    const found: PendingPair[] = [];
    const end = endOf(range);
    let puts = 0;
    const entries = reverse ? tree.entriesReversed(end, undefined, true) : tree.entries(range.start);
    for (const [key, value] of entries) {
      if (reverse ? key < range.start : key >= end) break;
      found.push({ key, value });
      if (value !== TOMBSTONE && ++puts >= putLimit) break;
    }
    return found;
  }

  #buildTree(): KeyTree<Uint8Array> {
    const tree = newKeyTree<Uint8Array>();
    for (const [key, value] of this.#values) tree.set(key, value);
    return tree;
  }

  #set(key: Key, value: Uint8Array): void {
    const before = this.#values.get(key);
    this.#sizeBytes += before === undefined ? sizeOf(key, value) : value.length - before.length;
    this.#values.set(key, value);
    if (this.#tree !== undefined) this.#tree.set(key, value);
    else this.#spans?.add(key);
  }
}

function sizeOfRun({ sizeBytes, count }: SortedBatch): number {
  return sizeBytes + count * OVERHEAD_BYTES_PER_KEY;
}

function sizeOf(key: Key, value: Uint8Array): number {
  return key.length + value.length + OVERHEAD_BYTES_PER_KEY;
}
