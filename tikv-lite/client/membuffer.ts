/**
 * The write buffer of a transaction, in key order. It supports partial rollback to savepoints, which are called marks
 * here.
 *
 * An undo log holds the overwritten writes that a rollback to a mark needs. A key is recorded at most once after the
 * newest mark. When the caller declares that it needs only one mark, the older undo records are discarded. Undo records
 * count towards the size limit of the buffer. A rollback takes time proportional to the writes that it undoes.
 *
 * Once the buffer is large, further writes are stored off-heap (`packed-writes.ts`). The on-heap contents are kept for
 * rollbacks to an earlier mark.
 */

import { DiskError, type Key, type KeyRange, reportIfBug } from '../../base/index.ts';
import { endOf, type KeyTree, newKeyTree } from '../kv/key-tree.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import { PackedWrites } from './packed-writes.ts';
import { type Checkpoint, type PriorBufferedWrite, TransactionError, type WriteSpillOptions } from './storage.ts';

export interface BufferedWrite extends PriorBufferedWrite {
  /** The first write of the key was an insert: nothing committed may exist there. */
  readonly mustNotExist: boolean;
  /** The absolute position in the undo log at which the key was last recorded. */
  readonly recordedAt: number;
}

interface UndoRecord {
  readonly key: Key;
  readonly before: BufferedWrite | undefined;
}

/** The approximate overhead of a buffered write in addition to its key and value. */
const ENTRY_OVERHEAD_BYTES = 64;
const SMALL_SORT_MAX_KEYS = 16;
/** The buffer is packed from this many writes on, or from PACKING_THRESHOLD_BYTES. */
const PACKING_THRESHOLD_WRITES = 4096;
/** The number of keys expected to be new that one-phase commit accepts. They need few lookups. */
export const MAX_ONE_PHASE_INSERTS = 49_152;
const PACKING_THRESHOLD_BYTES = 16 << 20;
/** The memory limit for packed values if spill files are available. */
const MAX_UNSPILLED_VALUE_BYTES = 32 << 20;
/** Values are reserved in steps of this size. A smaller buffer would gain nothing by spilling. */
const RESERVATION_STEP_BYTES = 1 << 20;
/** The bytes written between two checks of the memory that packed writes use. */
const MEMORY_CHECK_INTERVAL_BYTES = 32 << 10;
/** Marks of packed writes are greater than all others. */
const PACKED_SAVEPOINT_BASE = 2 ** 40;

export class Membuffer {
  readonly #writes = new Map<Key, BufferedWrite>();
  /** The same writes in key order, built at the first scan. Most transactions never scan. */
  #tree: KeyTree<BufferedWrite> | undefined;
  #undo: UndoRecord[] = [];
  /** The number of records discarded from the start of the undo log. */
  #discardedUndoRecords = 0;
  /** The size of the replaced writes in the undo log. */
  #undoBytes = 0;
  /** Position in the undo log at the newest mark; -1 without marks. */
  #lastSavepointPosition = -1;
  #sizeBytes = 0;
  /** The length of the longest value ever written. */
  #longestValueBytes = 0;
  readonly #maxBytes: number;
  #packingThresholdWrites: number;
  readonly #spill: WriteSpillOptions | undefined;
  #packed: PackedWrites | undefined;
  /** Packed writes are known to fit up to this size. */
  #nextMemoryCheckBytes = 0;
  /** The size up to which the buffer need not ask for shared memory. */
  #reservedBytes = RESERVATION_STEP_BYTES;

  constructor(maxBytes: number, spill?: WriteSpillOptions, largeWrites = PACKING_THRESHOLD_WRITES) {
    this.#maxBytes = maxBytes;
    this.#packingThresholdWrites = largeWrites;
    this.#spill = spill;
  }

  /** Raises the packing threshold: new keys are committed together, and packing them costs more than it saves. */
  expectNewKeys(): void {
    if (this.#packingThresholdWrites === PACKING_THRESHOLD_WRITES) this.#packingThresholdWrites = MAX_ONE_PHASE_INSERTS;
  }

  get size(): number {
    return this.#packed?.size ?? this.#writes.size;
  }

  /** All writes, once the buffer is packed. */
  get packed(): PackedWrites | undefined {
    return this.#packed;
  }

  /** The size of the keys and values without overhead. */
  get contentBytes(): number {
    return this.sizeBytes - ENTRY_OVERHEAD_BYTES * this.size;
  }

  get sizeBytes(): number {
    return this.#packed?.sizeBytes ?? this.#sizeBytes;
  }

  /** Returns a promise while pending spill writes use too much memory. */
  whenWritten(): Promise<void> | undefined {
    return this.#packed?.whenWritten();
  }

  /** Returns a key whose value is longer than `bytes`, if there is one. */
  keyOfValueAbove(bytes: number): Key | undefined {
    if (this.longestValue <= bytes) return undefined;
    if (this.#packed !== undefined) return this.#packed.keyOfValueAbove(bytes);
    for (const [key, { value }] of this.#writes) if (value !== null && value.length > bytes) return key;
    return undefined;
  }

  /** An upper bound on the size of the values, because it includes those that were overwritten. */
  get longestValue(): number {
    return Math.max(this.#longestValueBytes, this.#packed?.longestValue ?? 0);
  }

  get(key: Key): BufferedWrite | undefined {
    if (this.#packed !== undefined) return this.#packed.get(key);
    return this.#writes.size === 0 ? undefined : this.#writes.get(key);
  }

  /** Returns the key's previous write. A packed buffer returns it only if `order` is given. */
  write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): PriorBufferedWrite | undefined {
    if (this.#packed === undefined && this.#exceedsPackingThreshold(value)) this.#convertToPackedWrites();
    const wantedBytes = this.sizeBytes + this.#undoBytes + (value?.length ?? 0);
    if (wantedBytes > this.#reservedBytes) this.#reserveOrSpill(wantedBytes);
    if (this.#packed !== undefined) return this.#writePacked(this.#packed, key, value, order, isInsert);
    const before = this.get(key);
    const mustNotExist = before === undefined ? isInsert : before.mustNotExist;
    const replacedBytes = before === undefined ? 0 : entryBytes(key, before.value);
    let recordedAt = before?.recordedAt ?? -1;
    const isRecorded = this.#lastSavepointPosition >= 0 && recordedAt < this.#lastSavepointPosition;
    const sizeBytes = this.#sizeBytes + entryBytes(key, value) - replacedBytes;
    const undoBytes = this.#undoBytes + (isRecorded ? replacedBytes : 0);
    if (sizeBytes + undoBytes > this.#maxBytes)
      throw new TransactionError('too-large', `a transaction may buffer at most ${this.#maxBytes} bytes`);
    if (isRecorded) {
      recordedAt = this.#discardedUndoRecords + this.#undo.length;
      this.#undo.push({ key, before });
    }
    this.#sizeBytes = sizeBytes;
    this.#undoBytes = undoBytes;
    if (value !== null && value.length > this.#longestValueBytes) this.#longestValueBytes = value.length;
    this.#set(key, { value, mustNotExist, order, recordedAt });
    return before;
  }

  #reserveOrSpill(sizeBytes: number): void {
    const { mayKeep, valueBytes = MAX_UNSPILLED_VALUE_BYTES } = this.#spill ?? {};
    this.#reservedBytes = sizeBytes + RESERVATION_STEP_BYTES;
    if (
      mayKeep?.(this.#packed === undefined ? this.#reservedBytes : Math.min(this.#reservedBytes, valueBytes)) !== false
    )
      return;
    if (this.#packed === undefined) this.#convertToPackedWrites();
    this.#packed?.spillValues();
  }

  #exceedsPackingThreshold(next: Uint8Array | null): boolean {
    const bytes = this.#sizeBytes + this.#undoBytes + (next?.length ?? 0);
    return this.#writes.size >= this.#packingThresholdWrites || bytes >= PACKING_THRESHOLD_BYTES;
  }

  #convertToPackedWrites(): void {
    const packed = new PackedWrites(this.#spill?.files, this.#spill?.valueBytes ?? MAX_UNSPILLED_VALUE_BYTES);
    this.#writes.forEach(({ value, order, mustNotExist }, key) => {
      packed.write(key, value, order, mustNotExist);
    });
    this.#packed = packed;
  }

  #writePacked(
    packed: PackedWrites,
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): PriorBufferedWrite | undefined {
    const sizeBytes = packed.sizeBytes + entryBytes(key, value);
    if (sizeBytes > this.#nextMemoryCheckBytes) this.#checkMemoryLimit(packed, sizeBytes);
    try {
      return packed.write(key, value, order, isInsert);
    } catch (error) {
      if (error instanceof DiskError) throw new TransactionError('disk-full', error.message, key);
      throw error;
    }
  }

  #checkMemoryLimit(packed: PackedWrites, sizeBytes: number): void {
    const maxBytes = this.#spill?.memoryBytes ?? this.#maxBytes;
    const roomBytes = maxBytes - (this.#spill === undefined ? sizeBytes : packed.memoryBytes);
    if (roomBytes < 0)
      throw new TransactionError('too-large', `a transaction may keep at most ${maxBytes} bytes in memory`);
    this.#nextMemoryCheckBytes = sizeBytes + Math.min(roomBytes, MEMORY_CHECK_INTERVAL_BYTES);
  }

  /** The value that a mark created now would have. */
  get position(): number {
    if (this.#packed !== undefined) return PACKED_SAVEPOINT_BASE + this.#packed.position;
    return this.#discardedUndoRecords + this.#undo.length;
  }

  /** `isOnly` promises that the caller will not roll back to an older mark. */
  checkpoint(isOnly: boolean): Checkpoint {
    if (this.#packed !== undefined) return this.position as Checkpoint;
    this.#lastSavepointPosition = this.position;
    if (isOnly && this.#undo.length > 0) {
      this.#discardedUndoRecords = this.#lastSavepointPosition;
      this.#undo = [];
      this.#undoBytes = 0;
    }
    return this.#lastSavepointPosition as Checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    this.#nextMemoryCheckBytes = 0;
    if (checkpoint >= PACKED_SAVEPOINT_BASE) {
      this.#packed?.goBack(checkpoint - PACKED_SAVEPOINT_BASE);
      return;
    }
    this.#dropPacked();
    while (this.#discardedUndoRecords + this.#undo.length > checkpoint) {
      const { key, before } = this.#undo.pop()!;
      const after = this.#writes.get(key);
      if (after !== undefined) this.#sizeBytes -= entryBytes(key, after.value);
      if (before === undefined) {
        this.#writes.delete(key);
        this.#tree?.delete(key);
        continue;
      }
      const beforeBytes = entryBytes(key, before.value);
      this.#sizeBytes += beforeBytes;
      this.#undoBytes -= beforeBytes;
      this.#set(key, before);
    }
    this.#lastSavepointPosition = checkpoint;
  }

  keys(): IterableIterator<Key> {
    return this.#writes.keys();
  }

  /** Frees the packed writes, which will not be read again. */
  release(): void {
    if (this.#spill !== undefined) this.#dropPacked();
  }

  /** Visits all writes in key order. The buffer must not be packed. */
  forEach(visit: (key: Key, write: BufferedWrite) => void): void {
    if (this.#tree !== undefined) this.#tree.forEachPair(visit);
    else for (const key of sortedKeysOf(this.#writes)) visit(key, this.#writes.get(key) as BufferedWrite);
  }

  /** Returns a snapshot iterator over the writes of a range; it does not see later writes. */
  view(range: KeyRange, reverse: boolean): Iterator<readonly [Key, BufferedWrite]> {
    if (this.#packed !== undefined) return this.#packed.view(range, reverse);
    const frozen = (this.#tree ??= this.#buildTree()).clone();
    return reverse ? descending(frozen, range) : ascending(frozen, range);
  }

  /** Returns whether a key of the range was written. */
  touches(range: KeyRange): boolean {
    if (this.#packed !== undefined) return this.#packed.touches(range);
    this.#tree ??= this.#buildTree();
    const key = this.#tree.getPairOrNextHigher(range.start)?.[0];
    return key !== undefined && key < endOf(range);
  }

  #dropPacked(): void {
    void this.#packed?.close().catch(reportIfBug);
    this.#packed = undefined;
    this.#reservedBytes = RESERVATION_STEP_BYTES;
  }

  clear(): void {
    this.#dropPacked();
    this.#writes.clear();
    this.#tree = undefined;
    this.#undo = [];
    this.#discardedUndoRecords = 0;
    this.#undoBytes = 0;
    this.#lastSavepointPosition = -1;
    this.#sizeBytes = 0;
  }

  #set(key: Key, write: BufferedWrite): void {
    this.#writes.set(key, write);
    this.#tree?.set(key, write);
  }

  #buildTree(): KeyTree<BufferedWrite> {
    const tree = newKeyTree<BufferedWrite>();
    for (const [key, write] of this.#writes) tree.set(key, write);
    return tree;
  }
}

/** Sorts the keys. Row keys usually ascend with index keys between them, so only the index keys need real sorting. */
function sortedKeysOf(writes: ReadonlyMap<Key, unknown>): readonly Key[] {
  const keys = writes.keys();
  if (writes.size <= SMALL_SORT_MAX_KEYS) return sortFewKeys(keys);
  const rising: Key[] = [];
  const others: Key[] = [];
  let last = '' as Key;
  for (const key of keys) {
    if (key < last) others.push(key);
    else rising.push((last = key));
  }
  return others.length === 0 ? rising : others.concat(rising).sort();
}

/** Uses insertion sort, because `sort` has a higher fixed cost. */
function sortFewKeys(keys: Iterable<Key>): readonly Key[] {
  const sorted: Key[] = [];
  for (const key of keys) {
    let at = sorted.length;
    for (; at > 0 && sorted[at - 1]! > key; at--) sorted[at] = sorted[at - 1]!;
    sorted[at] = key;
  }
  return sorted;
}

function* ascending(tree: KeyTree<BufferedWrite>, range: KeyRange): Generator<readonly [Key, BufferedWrite]> {
  const end = endOf(range);
  for (const pair of tree.entries(range.start)) {
    if (pair[0] >= end) return;
    yield pair;
  }
}

function* descending(tree: KeyTree<BufferedWrite>, range: KeyRange): Generator<readonly [Key, BufferedWrite]> {
  for (const pair of tree.entriesReversed(endOf(range), undefined, true)) {
    if (pair[0] < range.start) return;
    yield pair;
  }
}

function entryBytes(key: Key, value: Uint8Array | null): number {
  return ENTRY_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
}
