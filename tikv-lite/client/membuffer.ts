/**
 * The buffered writes of a transaction, in key order, with marks to go back to.
 *
 * An undo log holds what a write replaced, but only where a mark asks for it: writing a key again after the newest mark
 * adds nothing, and a mark that is the only one lets go of what the others asked for. What it keeps of replaced writes
 * counts towards the limit. Going back costs as much as was written.
 *
 * What grows large goes on outside of the heap (`packed-writes.ts`). What was there until then stays as it was, for those
 * who go back to an earlier mark.
 */

import { DiskError, type Key, type KeyRange } from '../../base/index.ts';
import { endOf, type KeyTree, newKeyTree } from '../kv/key-tree.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import { PackedWrites } from './packed-writes.ts';
import { type Checkpoint, type EarlierWrite, type Spill, TransactionError } from './storage.ts';

export interface BufferedWrite extends EarlierWrite {
  /** The first write of the key was an insert: nothing committed may exist there. */
  readonly mustNotExist: boolean;
  /** Position in the undo log, counted from its first beginning, when the key was last recorded there. */
  readonly recordedAt: number;
}

interface Undo {
  readonly key: Key;
  readonly before: BufferedWrite | undefined;
}

/** Bytes of a buffered write beside its key and value, roughly. */
const ENTRY_BYTES = 64;
const FEW_WRITES = 16;
/** From so many writes, or bytes, on they are packed. */
const LARGE_WRITES = 4096;
/** Keys that a transaction expects to be new, and that one phase commits: there is little to look up for them. */
export const MAX_NEW_KEYS = 49_152;
const LARGE_BYTES = 16 << 20;
/** Of packed values in memory, where there are files for the others. */
const MAX_VALUES_BYTES = 32 << 20;
/** Written between two looks at what packed writes take of memory. */
const ADMITTED_BYTES = 32 << 10;
/** Marks of packed writes are greater than all others. */
const FIRST_PACKED_MARK = 2 ** 40;

export class Membuffer {
  readonly #writes = new Map<Key, BufferedWrite>();
  /** The same in key order, from the first scan on: most transactions end without one. */
  #tree: KeyTree<BufferedWrite> | undefined;
  #undo: Undo[] = [];
  /** Of those that the undo log has let go of. */
  #undoForgotten = 0;
  /** Of the writes that only the undo log still has. */
  #undoBytes = 0;
  /** Position in the undo log at the newest mark; -1 without marks. */
  #mark = -1;
  #sizeBytes = 0;
  /** Of all that were ever written. */
  #longestValue = 0;
  readonly #maxBytes: number;
  #largeWrites: number;
  readonly #spill: Spill | undefined;
  #packed: PackedWrites | undefined;
  /** Up to this size packed writes are known to have room. */
  #admittedBytes = 0;

  constructor(maxBytes: number, spill?: Spill, largeWrites = LARGE_WRITES) {
    this.#maxBytes = maxBytes;
    this.#largeWrites = largeWrites;
    this.#spill = spill;
  }

  /** They are committed together, and packing them costs more than it saves. */
  expectNewKeys(): void {
    if (this.#largeWrites === LARGE_WRITES) this.#largeWrites = MAX_NEW_KEYS;
  }

  get size(): number {
    return this.#packed?.size ?? this.#writes.size;
  }

  /** All writes, once there are many. */
  get packed(): PackedWrites | undefined {
    return this.#packed;
  }

  /** Keys and values alone. */
  get contentBytes(): number {
    return this.sizeBytes - ENTRY_BYTES * this.size;
  }

  get sizeBytes(): number {
    return this.#packed?.sizeBytes ?? this.#sizeBytes;
  }

  /** A promise while what is on its way to the disk takes too much memory. */
  whenWritten(): Promise<void> | undefined {
    return this.#packed?.whenWritten();
  }

  /** One that holds a value of more than so many bytes. */
  keyOfValueAbove(bytes: number): Key | undefined {
    if (Math.max(this.#longestValue, this.#packed?.longestValue ?? 0) <= bytes) return undefined;
    if (this.#packed !== undefined) return this.#packed.keyOfValueAbove(bytes);
    for (const [key, { value }] of this.#writes) if (value !== null && value.length > bytes) return key;
    return undefined;
  }

  get(key: Key): BufferedWrite | undefined {
    if (this.#packed !== undefined) return this.#packed.get(key);
    return this.#writes.size === 0 ? undefined : this.#writes.get(key);
  }

  /** Answers what had been written there before; of a large transaction only to those who number their writes. */
  write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): EarlierWrite | undefined {
    if (this.#packed === undefined && this.#isLarge(value)) this.#pack();
    if (this.#packed !== undefined) return this.#writePacked(this.#packed, key, value, order, isInsert);
    const before = this.get(key);
    const mustNotExist = before === undefined ? isInsert : before.mustNotExist;
    const replacedBytes = before === undefined ? 0 : entryBytes(key, before.value);
    let recordedAt = before?.recordedAt ?? -1;
    const isRecorded = this.#mark >= 0 && recordedAt < this.#mark;
    const sizeBytes = this.#sizeBytes + entryBytes(key, value) - replacedBytes;
    const undoBytes = this.#undoBytes + (isRecorded ? replacedBytes : 0);
    if (sizeBytes + undoBytes > this.#maxBytes)
      throw new TransactionError('too-large', `a transaction may buffer ${this.#maxBytes} bytes`);
    if (isRecorded) {
      recordedAt = this.#undoForgotten + this.#undo.length;
      this.#undo.push({ key, before });
    }
    this.#sizeBytes = sizeBytes;
    this.#undoBytes = undoBytes;
    if (value !== null && value.length > this.#longestValue) this.#longestValue = value.length;
    this.#set(key, { value, mustNotExist, order, recordedAt });
    return before;
  }

  #isLarge(next: Uint8Array | null): boolean {
    const bytes = this.#sizeBytes + this.#undoBytes + (next?.length ?? 0);
    return this.#writes.size >= this.#largeWrites || bytes >= LARGE_BYTES;
  }

  #pack(): void {
    const packed = new PackedWrites(this.#spill?.files, MAX_VALUES_BYTES);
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
  ): EarlierWrite | undefined {
    const sizeBytes = packed.sizeBytes + entryBytes(key, value);
    if (sizeBytes > this.#admittedBytes) this.#admit(packed, sizeBytes);
    try {
      return packed.write(key, value, order, isInsert);
    } catch (error) {
      if (error instanceof DiskError) throw new TransactionError('disk-full', error.message, key);
      throw error;
    }
  }

  #admit(packed: PackedWrites, sizeBytes: number): void {
    const maxBytes = this.#spill?.memoryBytes ?? this.#maxBytes;
    const roomBytes = maxBytes - (this.#spill === undefined ? sizeBytes : packed.memoryBytes);
    if (roomBytes < 0) throw new TransactionError('too-large', `a transaction may keep ${maxBytes} bytes in memory`);
    this.#admittedBytes = sizeBytes + Math.min(roomBytes, ADMITTED_BYTES);
  }

  /** What a mark made now would be. */
  get position(): number {
    if (this.#packed !== undefined) return FIRST_PACKED_MARK + this.#packed.position;
    return this.#undoForgotten + this.#undo.length;
  }

  /** `isOnly`: nobody goes back to an older mark any more. */
  checkpoint(isOnly: boolean): Checkpoint {
    if (this.#packed !== undefined) return this.position as Checkpoint;
    this.#mark = this.position;
    if (isOnly && this.#undo.length > 0) {
      this.#undoForgotten = this.#mark;
      this.#undo = [];
      this.#undoBytes = 0;
    }
    return this.#mark as Checkpoint;
  }

  rollbackTo(checkpoint: Checkpoint): void {
    this.#admittedBytes = 0;
    if (checkpoint >= FIRST_PACKED_MARK) {
      this.#packed?.goBack(checkpoint - FIRST_PACKED_MARK);
      return;
    }
    this.#dropPacked();
    while (this.#undoForgotten + this.#undo.length > checkpoint) {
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
    this.#mark = checkpoint;
  }

  keys(): IterableIterator<Key> {
    return this.#writes.keys();
  }

  /** Nobody reads them any more. */
  release(): void {
    if (this.#spill !== undefined) this.#dropPacked();
  }

  /** All writes in key order, while there are few. */
  forEach(visit: (key: Key, write: BufferedWrite) => void): void {
    if (this.#tree !== undefined) this.#tree.forEachPair(visit);
    else for (const key of inOrder(this.#writes)) visit(key, this.#writes.get(key) as BufferedWrite);
  }

  /** The writes of a range as they are now; later ones do not show. */
  view(range: KeyRange, reverse: boolean): Iterator<readonly [Key, BufferedWrite]> {
    if (this.#packed !== undefined) return this.#packed.view(range, reverse);
    const frozen = (this.#tree ??= this.#buildTree()).clone();
    return reverse ? descending(frozen, range) : ascending(frozen, range);
  }

  #dropPacked(): void {
    void this.#packed?.close().catch(() => {});
    this.#packed = undefined;
  }

  clear(): void {
    this.#dropPacked();
    this.#writes.clear();
    this.#tree = undefined;
    this.#undo = [];
    this.#undoForgotten = 0;
    this.#undoBytes = 0;
    this.#mark = -1;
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

/** Rows mostly come in order, with their entries of indexes between them: only these are compared with each other. */
function inOrder(writes: ReadonlyMap<Key, unknown>): readonly Key[] {
  const keys = writes.keys();
  if (writes.size <= FEW_WRITES) return fewInOrder(keys);
  const rising: Key[] = [];
  const others: Key[] = [];
  let last = '' as Key;
  for (const key of keys) {
    if (key < last) others.push(key);
    else rising.push((last = key));
  }
  return others.length === 0 ? rising : others.concat(rising).sort();
}

/** `sort` takes longer to begin. */
function fewInOrder(keys: Iterable<Key>): readonly Key[] {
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
  return ENTRY_BYTES + key.length + (value?.length ?? 0);
}
