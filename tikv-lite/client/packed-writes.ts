/**
 * The off-heap write buffer of a large transaction. Each write is an entry in parallel arrays, and links to the
 * previous entry for the same key. The key set (`packed-keys.ts`) maps each key to its newest entry.
 *
 * A rollback to a savepoint drops the entries added since then, and a snapshot of the buffer ignores the entries added
 * after it was taken. Above a memory quota, long values spill to a temporary file.
 */

import { type Key, type KeyRange, MIN_KEY, type TemporaryFiles, type YieldPoint } from '../../base/index.ts';
import type { StatementOrder } from '../mvcc/statement-order.ts';
import { ByteArena } from './byte-arena.ts';
import type { BufferedWrite } from './membuffer.ts';
import { type MergedKeys, NO_KEY } from './merged-keys.ts';
import { PackedKeys } from './packed-keys.ts';

const BLOCK_BITS = 12;
const ENTRIES_PER_BLOCK = 1 << BLOCK_BITS;
const BLOCK_OFFSET_MASK = ENTRIES_PER_BLOCK - 1;
const BYTES_PER_ENTRY = 29;
/** The overhead of an entry, including that of its key. */
const ENTRY_BYTES = 64;
/** Values up to this length never spill: they belong to index entries, which are not read in insertion order. */
const MAX_SHORT_VALUE_BYTES = 16;
const SORTED_ENTRIES_PER_YIELD = 4096;
const NO_STATEMENT_ORDER = -1;

const IS_DELETION = 1;
const MUST_NOT_EXIST = 2;
const IS_LOCK_ONLY = 4;
const IS_LOCKED = 8;

/** One block of entries as parallel arrays. Entry 0 is unused. */
class EntryBlock {
  readonly key = new Int32Array(ENTRIES_PER_BLOCK);
  readonly valueAt = new Float64Array(ENTRIES_PER_BLOCK);
  readonly valueLength = new Int32Array(ENTRIES_PER_BLOCK);
  readonly order = new Float64Array(ENTRIES_PER_BLOCK);
  /** The entry of the same key that it replaced; 0 for none. */
  readonly older = new Int32Array(ENTRIES_PER_BLOCK);
  readonly flags = new Uint8Array(ENTRIES_PER_BLOCK);
}

export interface PackedWrite extends BufferedWrite {
  /** Set by `noteLocked`. */
  readonly isLocked: boolean;
  /** The key is locked and has no write. */
  readonly isLockOnly: boolean;
}

export class PackedWrites {
  readonly #keys = new PackedKeys();
  readonly #shortValues = new ByteArena();
  readonly #values: ByteArena;
  readonly #blocks = [new EntryBlock()];
  #count = 1;
  #sizeBytes = 0;
  #longestValueBytes = 0;
  /** The last short value and its address. Most index entries have the same value. */
  #lastShortValue: Uint8Array | null = null;
  #lastShortValueAddress = -1;

  constructor(files: TemporaryFiles | undefined, quotaBytes: number) {
    this.#values = new ByteArena(files, quotaBytes);
  }

  /** Keeps only the newest values in memory from now on. */
  spillValues(): void {
    this.#values.quotaBytes = 0;
  }

  /** The number of keys with a write. */
  get size(): number {
    return this.#keys.count;
  }

  /** The size in memory, without spilled values. */
  get memoryBytes(): number {
    const values = this.#shortValues.memoryBytes + this.#values.memoryBytes;
    return this.#keys.memoryBytes + values + this.#blocks.length * ENTRIES_PER_BLOCK * BYTES_PER_ENTRY;
  }

  /** The size of all entries, including replaced and spilled ones. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get longestValue(): number {
    return this.#longestValueBytes;
  }

  /** A mark: everything written so far is older. */
  get position(): number {
    return this.#count;
  }

  get(key: Key): BufferedWrite | undefined {
    const number = this.#keys.find(key);
    return number === NO_KEY ? undefined : this.writeOf(this.#keys.tagOf(number));
  }

  /** Marks a key as locked, adding an entry if it has no write. The transaction must not write any more. */
  noteLocked(key: Key): void {
    const number = this.#keys.find(key);
    if (number === NO_KEY) this.write(key, null, undefined, false);
    const entry = number === NO_KEY ? this.#count - 1 : this.#keys.tagOf(number);
    this.#blocks[entry >> BLOCK_BITS]!.flags[entry & BLOCK_OFFSET_MASK]! |=
      number === NO_KEY ? IS_LOCK_ONLY : IS_LOCKED;
  }

  /** Returns a key whose value is longer than `bytes`, if there is one. */
  keyOfValueAbove(bytes: number): Key | undefined {
    const keys = this.#keys;
    for (let number = 0; number < keys.count; number++)
      if (this.valueLengthOf(keys.tagOf(number)) > bytes) return keys.keyOf(number);
    return undefined;
  }

  /**
   * Adds a write. Only the first write of a key determines whether it is an insert. Returns the previous write if
   * `order` is given. If it throws DiskError, nothing was written.
   */
  write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): BufferedWrite | undefined {
    const length = value === null ? 0 : value.length;
    const valueAt =
      value === null || value === this.#lastShortValue ? this.#lastShortValueAddress : this.#storeValue(value);
    const entry = this.#count++;
    if (entry >> BLOCK_BITS === this.#blocks.length) this.#blocks.push(new EntryBlock());
    const block = this.#blocks[entry >> BLOCK_BITS]!;
    const at = entry & BLOCK_OFFSET_MASK;
    const number = this.#keys.add(key);
    const older = this.#keys.setTag(number, entry);
    const mustNotExist = older === 0 ? isInsert : (this.#flagsOf(older) & MUST_NOT_EXIST) !== 0;
    block.key[at] = number;
    block.valueAt[at] = valueAt;
    block.valueLength[at] = length;
    block.order[at] = order ?? NO_STATEMENT_ORDER;
    block.older[at] = older;
    block.flags[at] = (value === null ? IS_DELETION : 0) | (mustNotExist ? MUST_NOT_EXIST : 0);
    this.#sizeBytes += ENTRY_BYTES + key.length + length;
    return older === 0 || order === undefined ? undefined : this.writeOf(older);
  }

  /** Stores a value and returns its address. */
  #storeValue(value: Uint8Array): number {
    this.#longestValueBytes = Math.max(this.#longestValueBytes, value.length);
    if (value.length > MAX_SHORT_VALUE_BYTES) return this.#values.append(value);
    this.#lastShortValue = value;
    this.#lastShortValueAddress = this.#shortValues.append(value);
    return this.#lastShortValueAddress;
  }

  /** Drops everything written since the mark. */
  goBack(position: number): void {
    const keys = this.#keys;
    let keyCount = keys.count;
    while (this.#count > position) {
      const entry = --this.#count;
      const { key, older, valueLength } = this.#blocks[entry >> BLOCK_BITS]!;
      const at = entry & BLOCK_OFFSET_MASK;
      this.#sizeBytes -= ENTRY_BYTES + keys.lengthOf(key[at]!) + valueLength[at]!;
      keys.setTag(key[at]!, older[at]!);
      if (older[at] === 0) keyCount--;
    }
    keys.truncate(keyCount);
  }

  touches(range: KeyRange): boolean {
    return this.#keys.hasKeyIn(range);
  }

  /** Returns a snapshot iterator in key order; it does not see later writes. */
  view(range: KeyRange, reverse: boolean): Iterator<readonly [Key, BufferedWrite]> {
    return this.#writesVisibleAt(this.#keys.inOrder(range, reverse), this.#count);
  }

  *#writesVisibleAt(numbers: MergedKeys, position: number): Generator<readonly [Key, BufferedWrite]> {
    const keys = this.#keys;
    for (let number = numbers.next(); number !== NO_KEY; number = numbers.next()) {
      let entry = number < keys.count ? keys.tagOf(number) : 0;
      while (entry >= position) entry = this.#blocks[entry >> BLOCK_BITS]!.older[entry & BLOCK_OFFSET_MASK]!;
      if (entry !== 0) yield [keys.keyOf(number), this.writeOf(entry)];
    }
  }

  /** Returns the newest entry of each key, in key order. The transaction must not write any more. */
  async entriesInOrder(yieldPoint: YieldPoint): Promise<Int32Array> {
    const numbers = this.#keys.inOrder({ start: MIN_KEY }, false);
    const entries = new Int32Array(this.size);
    for (let at = 0; at < entries.length; at += SORTED_ENTRIES_PER_YIELD) {
      this.#fillSortedEntries(entries.subarray(at, at + SORTED_ENTRIES_PER_YIELD), numbers);
      await yieldPoint();
    }
    return entries;
  }

  #fillSortedEntries(entries: Int32Array, numbers: MergedKeys): void {
    const keys = this.#keys;
    for (let i = 0; i < entries.length; i++) entries[i] = keys.tagOf(numbers.next());
  }

  keyOf(entry: number): Key {
    return this.#keys.keyOf(this.#blocks[entry >> BLOCK_BITS]!.key[entry & BLOCK_OFFSET_MASK]!);
  }

  writeOf(entry: number): PackedWrite {
    const block = this.#blocks[entry >> BLOCK_BITS]!;
    const at = entry & BLOCK_OFFSET_MASK;
    const flags = block.flags[at]!;
    const order = block.order[at]!;
    return {
      value: flags & IS_DELETION ? null : this.#valueAt(block.valueAt[at]!, block.valueLength[at]!),
      mustNotExist: (flags & MUST_NOT_EXIST) !== 0,
      order: order === NO_STATEMENT_ORDER ? undefined : order,
      recordedAt: -1,
      isLocked: (flags & IS_LOCKED) !== 0,
      isLockOnly: (flags & IS_LOCK_ONLY) !== 0,
    };
  }

  #valueAt(address: number, length: number): Uint8Array {
    if (address === this.#lastShortValueAddress && length === this.#lastShortValue?.length) return this.#lastShortValue;
    return (length > MAX_SHORT_VALUE_BYTES ? this.#values : this.#shortValues).read(address, length);
  }

  valueLengthOf(entry: number): number {
    return this.#blocks[entry >> BLOCK_BITS]!.valueLength[entry & BLOCK_OFFSET_MASK]!;
  }

  isLocked(entry: number): boolean {
    return (this.#flagsOf(entry) & IS_LOCKED) !== 0;
  }

  /** Returns whether the key was inserted and then deleted, which leaves only the check that it does not exist. */
  isInsertedThenDeleted(entry: number): boolean {
    return (this.#flagsOf(entry) & (IS_DELETION | MUST_NOT_EXIST)) === (IS_DELETION | MUST_NOT_EXIST);
  }

  #flagsOf(entry: number): number {
    return this.#blocks[entry >> BLOCK_BITS]!.flags[entry & BLOCK_OFFSET_MASK]!;
  }

  whenWritten(): Promise<void> | undefined {
    return this.#values.whenWritten();
  }

  async close(): Promise<void> {
    this.#blocks.length = 0;
    await this.#shortValues.close();
    await this.#values.close();
  }
}
