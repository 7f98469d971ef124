/**
 * The buffered writes of a large transaction, outside of the heap: every write is an entry in columns, found by the hash of
 * its key, with a link to the one that it replaced. So going back to a mark is dropping the newest entries, and a view of
 * earlier is made by passing over them. Long values go to a temporary file beyond a quota.
 *
 * Keys are put in order as they come, a run at a time; whoever wants them all in order merges the runs.
 */

import { type Key, type KeyRange, MIN_KEY, readBinary, type TemporaryFiles, writeBinary } from '../../base/index.ts';
import { Probe } from '../kv/cache/probe.ts';
import { ABOVE_ALL_KEYS, endOf, type KeyTree, newKeyTree } from '../kv/key-tree.ts';
import { ByteArena } from './byte-arena.ts';
import type { BufferedWrite } from './membuffer.ts';
import { type Keyed, keysOfRun, merged } from './merged-runs.ts';
import type { StatementOrder } from './storage.ts';

const BLOCK = 1 << 14;
/** Keys of a run: putting them in order takes a millisecond. */
const RUN_KEYS = 4096;
/** Shorter values stay beside their keys. */
const SHORT_VALUE = 16;
const TABLES = 256;
const FIRST_SLOTS = 256;

const DELETION = 1;
const MUST_NOT_EXIST = 2;
const HAS_ORDER = 4;
const IS_SHORT = 8;
const IS_LOCK_ONLY = 16;
/** There is a newer entry of its key. */
const IS_REPLACED = 32;
const IS_LOCKED = 64;

/** Columns of so many entries. Entry 0 does not exist. */
class Entries {
  readonly keyAt = new Float64Array(BLOCK);
  readonly keyLength = new Uint32Array(BLOCK);
  readonly hash = new Uint32Array(BLOCK);
  readonly valueAt = new Float64Array(BLOCK);
  readonly valueLength = new Uint32Array(BLOCK);
  readonly order = new Float64Array(BLOCK);
  /** The entry of the same key that it replaced; 0 for none. */
  readonly older = new Uint32Array(BLOCK);
  readonly flags = new Uint8Array(BLOCK);
}

/** Newest entries by hash; one of many, so that none is large when it grows. */
interface Table {
  slots: Uint32Array;
  used: number;
}

export class PackedWrites {
  readonly #keys = new ByteArena();
  readonly #values: ByteArena;
  readonly #blocks: Entries[] = [];
  readonly #tables: Table[] = Array.from({ length: TABLES }, () => ({ slots: new Uint32Array(FIRST_SLOTS), used: 0 }));
  #count = 1;
  #size = 0;
  #sizeBytes = 0;
  #longestValue = 0;
  /** Every key once, by its first entry. */
  #runs: Uint32Array[] = [];
  /** Not in a run yet; in key order, too, from the first scan on. */
  #recent = new Map<Key, number>();
  #recentTree: KeyTree<number> | undefined;

  constructor(files: TemporaryFiles | undefined, quotaBytes: number) {
    this.#values = new ByteArena(files, quotaBytes);
  }

  /** Keys with a write. */
  get size(): number {
    return this.#size;
  }

  /** Outside of files. */
  get memoryBytes(): number {
    return this.#keys.memoryBytes + this.#values.memoryBytes + this.#blocks.length * BLOCK * BYTES_PER_ENTRY;
  }

  /** Of all that can still be gone back to, wherever it is. */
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
    const entry = this.#newest(key, hashOf(key));
    return entry === 0 ? undefined : this.#write(entry);
  }

  /** Notes that the key is locked; false when it has no write. Of a transaction that writes no more. */
  noteLocked(key: Key): boolean {
    const entry = this.#newest(key, hashOf(key));
    if (entry !== 0) this.#blocks[entry >>> 14]!.flags[entry & (BLOCK - 1)]! |= IS_LOCKED;
    return entry !== 0;
  }

  isLocked(entry: number): boolean {
    return (this.#blocks[entry >>> 14]!.flags[entry & (BLOCK - 1)]! & IS_LOCKED) !== 0;
  }

  /** One that holds a value of more than so many bytes. */
  keyOfValueAbove(bytes: number): Key | undefined {
    for (let entry = 1; entry < this.#count; entry++) {
      if (this.#blocks[entry >>> 14]!.valueLength[entry & (BLOCK - 1)]! <= bytes) continue;
      const key = this.keyOf(entry);
      if (this.#newest(key, this.#hashAt(entry)) === entry) return key;
    }
    return undefined;
  }

  set(key: Key, write: Omit<BufferedWrite, 'recordedAt'>): void {
    const hash = hashOf(key);
    this.#set(key, hash, write, this.#newest(key, hash));
  }

  /** The next write of a key, whose first one tells whether it was an insert. Answers the one before if it has a number. */
  write(
    key: Key,
    value: Uint8Array | null,
    order: StatementOrder | undefined,
    isInsert: boolean,
  ): BufferedWrite | undefined {
    const hash = hashOf(key);
    const older = this.#newest(key, hash);
    const before = older === 0 || order === undefined ? undefined : this.#write(older);
    const mustNotExist =
      older === 0 ? isInsert : (this.#blocks[older >>> 14]!.flags[older & (BLOCK - 1)]! & MUST_NOT_EXIST) !== 0;
    this.#set(key, hash, { value, mustNotExist, order }, older);
    return before;
  }

  #set(key: Key, hash: number, write: Omit<BufferedWrite, 'recordedAt'>, older: number): void {
    const entry = this.#append(key, hash, write, older);
    this.#point(hash, older, entry);
    if (older !== 0) return;
    this.#size++;
    this.#recent.set(key, entry);
    this.#recentTree?.set(key, entry);
    if (this.#recent.size >= RUN_KEYS) this.#closeRun();
  }

  /** Drops everything written since the mark. */
  goBack(position: number): void {
    while (this.#count > position) {
      const entry = --this.#count;
      const { block, at } = this.#at(entry);
      const older = block.older[at]!;
      this.#sizeBytes -= ENTRY_BYTES + block.keyLength[at]! + block.valueLength[at]!;
      this.#point(block.hash[at]!, entry, older);
      if (older === 0) this.#size--;
      else this.#blocks[older >>> 14]!.flags[older & (BLOCK - 1)]! &= ~IS_REPLACED;
    }
    // Their keys may come again, with entries of the same numbers.
    for (const [key, entry] of this.#recent) if (entry >= position) this.#recent.delete(key);
    this.#recentTree = undefined;
    this.#runs = this.#runs.map((run) => run.filter((entry) => entry < position)).filter((run) => run.length > 0);
  }

  /** In key order, as they are now; later ones do not show. */
  view(range: KeyRange, reverse: boolean): Iterator<readonly [Key, BufferedWrite]> {
    return this.#visible(this.#inOrder(range.start, endOf(range), reverse), this.#count);
  }

  /** The newest entries in the order of their keys. */
  *entriesInOrder(): Generator<number> {
    if (this.#recent.size > 0) this.#closeRun();
    for (const { key, entry } of this.#inOrder(MIN_KEY, ABOVE_ALL_KEYS, false)) {
      const { block, at } = this.#at(entry);
      const newest = block.flags[at]! & IS_REPLACED ? this.#newest(key, block.hash[at]!) : entry;
      if (newest !== 0) yield newest;
    }
  }

  *#visible(keys: Iterable<Keyed>, position: number): Generator<readonly [Key, BufferedWrite]> {
    for (const { key, entry } of keys) {
      const visible = this.#before(position, this.#newest(key, this.#hashAt(entry)));
      if (visible !== 0) yield [key, this.#write(visible)];
    }
  }

  #inOrder(start: Key, end: Key, reverse: boolean): Iterable<Keyed> {
    const keyOf = (entry: number): Key => this.keyOf(entry);
    const sources: Iterator<Keyed>[] = this.#runs.map((run) => keysOfRun(run, start, end, reverse, keyOf));
    if (this.#recent.size > 0) sources.push(this.#recentKeys(start, end, reverse));
    return merged(sources, reverse);
  }

  #recentKeys(start: Key, end: Key, reverse: boolean): Iterator<Keyed> {
    let tree = this.#recentTree;
    if (tree === undefined) {
      tree = newKeyTree<number>();
      for (const [key, entry] of this.#recent) tree.set(key, entry);
      this.#recentTree = tree;
    }
    return keysOfTree(tree.clone(), start, end, reverse);
  }

  keyOf(entry: number): Key {
    const { block, at } = this.#at(entry);
    const place = this.#keys.bytesAt(block.keyAt[at]!);
    return readBinary(place.bytes, place.at, place.at + block.keyLength[at]!) as Key;
  }

  writeOf(entry: number): BufferedWrite {
    return this.#write(entry);
  }

  valueLengthOf(entry: number): number {
    return this.#blocks[entry >>> 14]!.valueLength[entry & (BLOCK - 1)]!;
  }

  /** Nothing comes of it, but that the key must not exist. */
  isInsertTakenBack(entry: number): boolean {
    const flags = this.#blocks[entry >>> 14]!.flags[entry & (BLOCK - 1)]!;
    return (flags & (DELETION | MUST_NOT_EXIST)) === (DELETION | MUST_NOT_EXIST);
  }

  whenWritten(): Promise<void> | undefined {
    return this.#values.whenWritten();
  }

  async close(): Promise<void> {
    this.#blocks.length = 0;
    this.#runs = [];
    this.#recent.clear();
    await this.#keys.close();
    await this.#values.close();
  }

  #closeRun(): void {
    const keys = [...this.#recent.keys()].sort();
    this.#runs.push(new Uint32Array(keys.map((key) => this.#recent.get(key)!)));
    this.#recent = new Map();
    this.#recentTree = undefined;
  }

  #append(key: Key, hash: number, write: Omit<BufferedWrite, 'recordedAt'>, older: number): number {
    const entry = this.#count++;
    if (entry >>> 14 >= this.#blocks.length) this.#blocks.push(new Entries());
    const { block, at } = this.#at(entry);
    const { value, order } = write;
    const isShort = value !== null && value.length <= SHORT_VALUE;
    let flags = (value === null ? DELETION : 0) | (write.mustNotExist ? MUST_NOT_EXIST : 0);
    if (order !== undefined) flags |= HAS_ORDER;
    if (isShort) flags |= IS_SHORT;
    if (write.isLockOnly === true) flags |= IS_LOCK_ONLY;
    block.flags[at] = flags;
    block.order[at] = order ?? 0;
    block.hash[at] = hash;
    block.older[at] = older;
    block.keyLength[at] = key.length;
    block.valueLength[at] = value?.length ?? 0;
    this.#sizeBytes += ENTRY_BYTES + key.length + (value?.length ?? 0);
    const known = older === 0 ? undefined : this.#at(older);
    if (known === undefined) {
      const place = this.#keys.reserve(key.length);
      writeBinary(place.bytes, place.at, key);
      block.keyAt[at] = place.address;
    } else {
      block.keyAt[at] = known.block.keyAt[known.at]!;
      known.block.flags[known.at]! |= IS_REPLACED;
    }
    if (value !== null) {
      block.valueAt[at] = (isShort ? this.#keys : this.#values).append(value);
      if (value.length > this.#longestValue) this.#longestValue = value.length;
    }
    return entry;
  }

  #write(entry: number): BufferedWrite {
    const { block, at } = this.#at(entry);
    const flags = block.flags[at]!;
    const arena = flags & IS_SHORT ? this.#keys : this.#values;
    return {
      value: flags & DELETION ? null : arena.read(block.valueAt[at]!, block.valueLength[at]!),
      mustNotExist: (flags & MUST_NOT_EXIST) !== 0,
      order: flags & HAS_ORDER ? block.order[at]! : undefined,
      recordedAt: -1,
      isLockOnly: (flags & IS_LOCK_ONLY) !== 0,
    };
  }

  #at(entry: number): { readonly block: Entries; readonly at: number } {
    return { block: this.#blocks[entry >>> 14]!, at: entry & (BLOCK - 1) };
  }

  #hashAt(entry: number): number {
    return this.#blocks[entry >>> 14]!.hash[entry & (BLOCK - 1)]!;
  }

  #before(position: number, entry: number): number {
    let visible = entry;
    while (visible >= position) visible = this.#blocks[visible >>> 14]!.older[visible & (BLOCK - 1)]!;
    return visible;
  }

  #newest(key: Key, hash: number): number {
    const { slots } = this.#tables[hash & (TABLES - 1)]!;
    const mask = slots.length - 1;
    for (let slot = (hash >>> 8) & mask; ; slot = (slot + 1) & mask) {
      const entry = slots[slot]!;
      if (entry === 0) return 0;
      if (entry !== GONE && this.#hashAt(entry) === hash && this.#hasKey(entry, key)) return entry;
    }
  }

  #hasKey(entry: number, key: Key): boolean {
    const { block, at } = this.#at(entry);
    const { length } = key;
    if (block.keyLength[at] !== length) return false;
    const place = this.#keys.bytesAt(block.keyAt[at]!);
    for (let i = length - 1; i >= 0; i--) if (place.bytes[place.at + i] !== key.charCodeAt(i)) return false;
    return true;
  }

  /** `entry` takes the place of `before`; 0 stands for none. */
  #point(hash: number, before: number, entry: number): void {
    const table = this.#tables[hash & (TABLES - 1)]!;
    if (before === 0 && (table.used + 1) * 2 > table.slots.length) this.#grow(table);
    const { slots } = table;
    const mask = slots.length - 1;
    let slot = (hash >>> 8) & mask;
    while (slots[slot] !== before) slot = (slot + 1) & mask;
    if (before === 0) table.used++;
    slots[slot] = entry === 0 ? GONE : entry;
  }

  #grow(table: Table): void {
    const live: number[] = [];
    for (const entry of table.slots) if (entry !== 0 && entry !== GONE) live.push(entry);
    const slots = new Uint32Array(Math.max(FIRST_SLOTS, 2 ** Math.ceil(Math.log2((live.length + 1) * 4))));
    const mask = slots.length - 1;
    for (const entry of live) {
      let slot = (this.#hashAt(entry) >>> 8) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = entry;
    }
    table.slots = slots;
    table.used = live.length;
  }
}

/** In a slot: something was here, look on. */
const GONE = 0x7fff_ffff;
const BYTES_PER_ENTRY = 45;
/** With its place in a table and in the order. */
const ENTRY_BYTES = 64;

const probe = new Probe();

/** With a last stir: keys of a table differ in few bits. Thirty of them are a small integer to every V8. */
function hashOf(key: Key): number {
  let hash = probe.set(key).hash();
  for (let i = probe.length; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b_3c6d);
  return (hash ^ (hash >>> 13)) & 0x3fff_ffff;
}

function* keysOfTree(tree: KeyTree<number>, start: Key, end: Key, reverse: boolean): Generator<Keyed> {
  for (const [key, entry] of reverse ? tree.entriesReversed(end, undefined, true) : tree.entries(start)) {
    if (reverse ? key < start : key >= end) return;
    yield { key, entry };
  }
}
