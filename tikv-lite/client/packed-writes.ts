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
const BLOCK = 1 << BLOCK_BITS;
const IN_BLOCK = BLOCK - 1;
const BYTES_PER_ENTRY = 29;
/** The overhead of an entry, including that of its key. */
const ENTRY_BYTES = 64;
/** Values up to this length never spill: they belong to index entries, which are not read in insertion order. */
const SHORT_VALUE = 16;
const ORDERED_PER_SLICE = 4096;
const NO_ORDER = -1;

const DELETION = 1;
const MUST_NOT_EXIST = 2;
const IS_LOCK_ONLY = 4;
const IS_LOCKED = 8;

/** One block of entries as parallel arrays. Entry 0 is unused. */
class Entries {
  readonly key = new Int32Array(BLOCK);
  readonly valueAt = new Float64Array(BLOCK);
  readonly valueLength = new Int32Array(BLOCK);
  readonly order = new Float64Array(BLOCK);
  /** The entry of the same key that it replaced; 0 for none. */
  readonly older = new Int32Array(BLOCK);
  readonly flags = new Uint8Array(BLOCK);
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
  readonly #blocks = [new Entries()];
  #count = 1;
  #sizeBytes = 0;
  #longestValue = 0;
  /** The last short value and its address. Most index entries have the same value. */
  #short: Uint8Array | null = null;
  #shortAt = -1;

  constructor(files: TemporaryFiles | undefined, quotaBytes: number) {
    this.#values = new ByteArena(files, quotaBytes);
  }

  /** The number of keys with a write. */
  get size(): number {
    return this.#keys.count;
  }

  /** The size in memory, without spilled values. */
  get memoryBytes(): number {
    const values = this.#shortValues.memoryBytes + this.#values.memoryBytes;
    return this.#keys.memoryBytes + values + this.#blocks.length * BLOCK * BYTES_PER_ENTRY;
  }

  /** The size of all entries, including replaced and spilled ones. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get longestValue(): number {
    return this.#longestValue;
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
    this.#blocks[entry >> BLOCK_BITS]!.flags[entry & IN_BLOCK]! |= number === NO_KEY ? IS_LOCK_ONLY : IS_LOCKED;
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
    const valueAt = value === null || value === this.#short ? this.#shortAt : this.#keep(value);
    const entry = this.#count++;
    if (entry >> BLOCK_BITS === this.#blocks.length) this.#blocks.push(new Entries());
    const block = this.#blocks[entry >> BLOCK_BITS]!;
    const at = entry & IN_BLOCK;
    const number = this.#keys.add(key);
    const older = this.#keys.setTag(number, entry);
    const mustNotExist = older === 0 ? isInsert : (this.#flagsOf(older) & MUST_NOT_EXIST) !== 0;
    block.key[at] = number;
    block.valueAt[at] = valueAt;
    block.valueLength[at] = length;
    block.order[at] = order ?? NO_ORDER;
    block.older[at] = older;
    block.flags[at] = (value === null ? DELETION : 0) | (mustNotExist ? MUST_NOT_EXIST : 0);
    this.#sizeBytes += ENTRY_BYTES + key.length + length;
    return older === 0 || order === undefined ? undefined : this.writeOf(older);
  }

  /** Stores a value and returns its address. */
  #keep(value: Uint8Array): number {
    this.#longestValue = Math.max(this.#longestValue, value.length);
    if (value.length > SHORT_VALUE) return this.#values.append(value);
    this.#short = value;
    this.#shortAt = this.#shortValues.append(value);
    return this.#shortAt;
  }

  /** Drops everything written since the mark. */
  goBack(position: number): void {
    const keys = this.#keys;
    let keyCount = keys.count;
    while (this.#count > position) {
      const entry = --this.#count;
      const { key, older, valueLength } = this.#blocks[entry >> BLOCK_BITS]!;
      const at = entry & IN_BLOCK;
      this.#sizeBytes -= ENTRY_BYTES + keys.lengthOf(key[at]!) + valueLength[at]!;
      keys.setTag(key[at]!, older[at]!);
      if (older[at] === 0) keyCount--;
    }
    keys.cut(keyCount);
  }

  /** Returns a snapshot iterator in key order; it does not see later writes. */
  view(range: KeyRange, reverse: boolean): Iterator<readonly [Key, BufferedWrite]> {
    return this.#visible(this.#keys.inOrder(range, reverse), this.#count);
  }

  *#visible(numbers: MergedKeys, position: number): Generator<readonly [Key, BufferedWrite]> {
    const keys = this.#keys;
    for (let number = numbers.next(); number !== NO_KEY; number = numbers.next()) {
      let entry = number < keys.count ? keys.tagOf(number) : 0;
      while (entry >= position) entry = this.#blocks[entry >> BLOCK_BITS]!.older[entry & IN_BLOCK]!;
      if (entry !== 0) yield [keys.keyOf(number), this.writeOf(entry)];
    }
  }

  /** Returns the newest entry of each key, in key order. The transaction must not write any more. */
  async entriesInOrder(yieldPoint: YieldPoint): Promise<Int32Array> {
    const numbers = this.#keys.inOrder({ start: MIN_KEY }, false);
    const entries = new Int32Array(this.size);
    for (let at = 0; at < entries.length; at += ORDERED_PER_SLICE) {
      this.#fill(entries.subarray(at, at + ORDERED_PER_SLICE), numbers);
      await yieldPoint();
    }
    return entries;
  }

  #fill(entries: Int32Array, numbers: MergedKeys): void {
    const keys = this.#keys;
    for (let i = 0; i < entries.length; i++) entries[i] = keys.tagOf(numbers.next());
  }

  keyOf(entry: number): Key {
    return this.#keys.keyOf(this.#blocks[entry >> BLOCK_BITS]!.key[entry & IN_BLOCK]!);
  }

  writeOf(entry: number): PackedWrite {
    const block = this.#blocks[entry >> BLOCK_BITS]!;
    const at = entry & IN_BLOCK;
    const flags = block.flags[at]!;
    const order = block.order[at]!;
    return {
      value: flags & DELETION ? null : this.#valueAt(block.valueAt[at]!, block.valueLength[at]!),
      mustNotExist: (flags & MUST_NOT_EXIST) !== 0,
      order: order === NO_ORDER ? undefined : order,
      recordedAt: -1,
      isLocked: (flags & IS_LOCKED) !== 0,
      isLockOnly: (flags & IS_LOCK_ONLY) !== 0,
    };
  }

  #valueAt(address: number, length: number): Uint8Array {
    if (address === this.#shortAt && length === this.#short?.length) return this.#short;
    return (length > SHORT_VALUE ? this.#values : this.#shortValues).read(address, length);
  }

  valueLengthOf(entry: number): number {
    return this.#blocks[entry >> BLOCK_BITS]!.valueLength[entry & IN_BLOCK]!;
  }

  isLocked(entry: number): boolean {
    return (this.#flagsOf(entry) & IS_LOCKED) !== 0;
  }

  /** Returns whether the key was inserted and then deleted, which leaves only the check that it does not exist. */
  isInsertTakenBack(entry: number): boolean {
    return (this.#flagsOf(entry) & (DELETION | MUST_NOT_EXIST)) === (DELETION | MUST_NOT_EXIST);
  }

  #flagsOf(entry: number): number {
    return this.#blocks[entry >> BLOCK_BITS]!.flags[entry & IN_BLOCK]!;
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
