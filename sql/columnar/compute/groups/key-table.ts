/**
 * The hash table of grouping, DISTINCT and wide join keys. It numbers keys in the order of their first appearance. A key
 * is a fixed number of 32-bit words, and the lookup is generated into the loop.
 */

import { memoized } from '../../../../base/index.ts';
import type { MemoryTracker } from '../../../../engine/index.ts';
import type { KernelWriter } from '../kernel.ts';

/** The number that a lookup gives for a key that is not in the table, if it may not add it. */
export const NOT_FOUND = 2 ** 30;
const INITIAL_CAPACITY = 256;
/** Small arrays grow fourfold, which saves copying. Above this they only double, which saves memory. */
const FAST_GROWTH_MAX_KEYS = 1 << 18;
const MAX_LOAD_FACTOR = 0.625;

/**
 * Open addressing with linear probing. A slot is a pair of a hash and a number plus 1, so a probe seldom reads a key
 * that does not match. The highest bits of the hash select the slot, which makes growing a sequential pass.
 */
export class HashSlots {
  slots: Int32Array = new Int32Array(0);
  /** The first slot for a hash is `(hash >>> shift) << 1`, and the next one is `(slot + 2) & mask`. */
  shift = 0;
  mask = 0;
  #maxEntries = 0;
  readonly #memory: MemoryTracker;

  constructor(memory: MemoryTracker) {
    this.#memory = memory;
    this.#resize(2 * INITIAL_CAPACITY);
  }

  /** Fills an empty slot. This may replace the array, and throws error 1037 if the memory quota is exceeded. */
  insert(slot: number, hash: number, number: number): void {
    this.slots[slot] = hash;
    this.slots[slot + 1] = number + 1;
    const size = this.slots.length / 2;
    if (--this.#maxEntries === 0) this.#resize(size * (size < FAST_GROWTH_MAX_KEYS ? 4 : 2));
  }

  #resize(size: number): void {
    const old = this.slots;
    this.#memory.consume(8 * size);
    const slots = new Int32Array(2 * size);
    const shift = Math.clz32(size) + 1;
    const mask = 2 * size - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from]! >>> shift) << 1;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from]!;
      slots[slot + 1] = old[from + 1]!;
    }
    this.#memory.release(old.byteLength);
    // Small tables are kept emptier, because a collision costs them more than a cache miss.
    const used = old.length === 0 ? 0 : maxEntriesOf(old.length / 2);
    this.#maxEntries = maxEntriesOf(size) - used;
    [this.slots, this.shift, this.mask] = [slots, shift, mask];
  }

  /** Frees the slots. No lookup may follow. */
  release(): void {
    this.#memory.release(this.slots.byteLength);
    this.slots = new Int32Array(0);
  }
}

function maxEntriesOf(size: number): number {
  return size * (size < FAST_GROWTH_MAX_KEYS ? MAX_LOAD_FACTOR / 2 : MAX_LOAD_FACTOR);
}

/** An array with `width` elements for each key of a table. The table replaces it when it grows. */
export interface KeyColumn<T extends Int32Array | Float64Array = Int32Array | Float64Array> {
  values: T;
  readonly width: number;
  readonly initial: number;
}

export class KeyTable {
  count = 0;
  /** For keys that are small numbers themselves, the number of each key plus 1. */
  #directIndex: Int32Array = new Int32Array(0);
  /** True while each such key is its own number, which saves the array. */
  #isIdentityMapping = true;
  #capacity = INITIAL_CAPACITY;
  #hash: HashSlots | undefined;
  readonly #columns: KeyColumn[] = [];
  readonly #memory: MemoryTracker;
  /** The variables in which each loop holds the columns. */
  readonly #columnVariableNames = new WeakMap<KernelWriter, Map<KeyColumn, string>>();
  #indexBytes = 0;
  /** The words of the keys. */
  readonly words: KeyColumn<Int32Array>;

  constructor(width: number, memory: MemoryTracker) {
    this.#memory = memory;
    this.words = this.addColumn(Int32Array, width);
  }

  addColumn<T extends Int32Array | Float64Array>(
    kind: new (length: number) => T,
    width = 1,
    initial = 0,
  ): KeyColumn<T> {
    const column: KeyColumn<T> = { values: new kind(0), width, initial };
    this.#resize(column, this.#capacity);
    this.#columns.push(column);
    return column;
  }

  #resize(column: KeyColumn, capacity: number): void {
    const old = column.values;
    const length = capacity * column.width;
    this.#memory.consume(length * old.BYTES_PER_ELEMENT);
    column.values = old instanceof Int32Array ? new Int32Array(length) : new Float64Array(length);
    column.values.set(old);
    if (column.initial !== 0) column.values.fill(column.initial, old.length);
    this.#memory.release(old.byteLength);
  }

  /** Returns the number for a new key. This may replace the arrays, and throws error 1037 above the memory quota. */
  add(): number {
    if (this.count === this.#capacity) {
      const capacity = this.#capacity * (this.#capacity < FAST_GROWTH_MAX_KEYS ? 4 : 2);
      for (const column of this.#columns) this.#resize(column, capacity);
      this.#capacity = capacity;
    }
    return this.count++;
  }

  /** Returns the number of a key of one word that is at least −1, or −1 if the key is new. */
  findDense(word: number): number {
    if (this.#isIdentityMapping) return word < this.count ? word : -1;
    return word + 1 < this.#directIndex.length ? this.#directIndex[word + 1]! - 1 : -1;
  }

  addDense(word: number): number {
    if (this.#isIdentityMapping) {
      if (word === this.count) return this.add();
      this.#isIdentityMapping = false;
      this.#directIndex = this.directIndex(this.count + 1).map((_, at) => at);
    }
    if (word + 1 >= this.#directIndex.length) {
      const old = this.#directIndex;
      this.#directIndex = this.directIndex(Math.max(INITIAL_CAPACITY, 2 * (word + 1)));
      this.#directIndex.set(old);
      this.#memory.release(old.byteLength);
      this.#indexBytes -= old.byteLength;
    }
    this.#directIndex[word + 1] = this.count + 1;
    return this.add();
  }

  /** Returns an empty array that is charged until `releaseIndex`. */
  directIndex(size: number): Int32Array {
    this.#memory.consume(4 * size);
    this.#indexBytes += 4 * size;
    return new Int32Array(size);
  }

  /** Frees what only lookups need. */
  releaseIndex(): void {
    this.#hash?.release();
    this.#memory.release(this.#indexBytes);
    this.#indexBytes = 0;
    this.#directIndex = new Int32Array(0);
  }

  release(): void {
    this.releaseIndex();
    for (const column of this.#columns.splice(0)) this.#memory.release(column.values.byteLength);
  }

  /** Returns the variable that holds a column's array. It must be declared before the code that adds keys is generated. */
  arrayVariable(writer: KernelWriter, column: KeyColumn): string {
    const names = memoized(this.#columnVariableNames, writer, () => new Map<KeyColumn, string>());
    return memoized(names, column, () => {
      const name = writer.name();
      writer.addPrologueLine(`let ${name} = ${writer.constant(column, 'column', () => column)}.values;`);
      return name;
    });
  }

  /** Returns the statements that add a key by `call`, store its words, and put its number into the variable `number`. */
  addKeyCode(writer: KernelWriter, number: string, words: readonly string[], call = 'add()'): string {
    const keys = this.arrayVariable(writer, this.words);
    const reloads = [...this.#columnVariableNames.get(writer)!].map(
      ([column, name]) => `${name} = ${writer.constant(column, 'column', () => column)}.values;`,
    );
    const stores = words.map((word, k) => `${keys}[${number} * ${words.length} + ${k}] = ${word};`);
    const table = writer.constant(this, 'table', () => this);
    return `${number} = ${table}.${call}; if (${number} * ${words.length} === ${keys}.length) { ${reloads.join(' ')} } ${stores.join(' ')}`;
  }

  /**
   * Returns the statements that put the number of a key into the variable `number`. `words` are variables with 32-bit
   * integers. For a new key they run `whenNew`, and if that is undefined they give NOT_FOUND instead of adding it.
   */
  lookup(writer: KernelWriter, number: string, words: readonly string[], whenNew: string | undefined): string {
    this.#hash ??= new HashSlots(this.#memory);
    const index = writer.constant(this, 'slots', () => this.#hash);
    const keys = this.arrayVariable(writer, this.words);
    const [hash, slot, slots, shift, mask, lastNumber] = Array.from({ length: 6 }, () => writer.name());
    const last = words.map(() => writer.name());
    const load = `${slots} = ${index}.slots, ${shift} = ${index}.shift | 0, ${mask} = ${index}.mask | 0`;
    writer.addPrologueLine(`let ${load}, ${lastNumber} = -1, ${last.map((name) => `${name} = 0`).join(', ')};`);
    // The hash of one word is a permutation, so equal hashes mean equal keys.
    const isSame =
      words.length === 1 ? [] : words.map((word, k) => `${keys}[${number} * ${words.length} + ${k}] === ${word}`);
    const missing =
      whenNew === undefined
        ? `${number} = ${NOT_FOUND};`
        : `${this.addKeyCode(writer, number, words)} ${index}.insert(${slot}, ${hash}, ${number}); ${load}; ${whenNew}`;
    return [
      // Rows with the same key are often consecutive.
      `if (${last.map((name, k) => `${name} === ${words[k]}`).join(' && ')} && ${lastNumber} >= 0) ${number} = ${lastNumber}; else {`,
      hashCode(hash!, words),
      `for (let ${slot} = (${hash} >>> ${shift}) << 1; ; ${slot} = (${slot} + 2) & ${mask}) {`,
      `${number} = ${slots}[${slot} + 1] - 1;`,
      `if (${number} < 0) { ${missing} break; }`,
      `if (${[`${slots}[${slot}] === ${hash}`, ...isSame].join(' && ')}) break; }`,
      `${last.map((name, k) => `${name} = ${words[k]};`).join(' ')} ${lastNumber} = ${number}; }`,
    ].join('\n');
  }
}

/** Returns statements that declare the variable `hash` with the hash of the words. */
function hashCode(hash: string, words: readonly string[]): string {
  const rounds = words.map(
    (word) => `${hash} = Math.imul(${hash} ^ ${word}, 0x85ebca6b | 0); ${hash} ^= ${hash} >>> 15;`,
  );
  return `let ${hash} = 0; ${rounds.join(' ')} ${hash} = Math.imul(${hash}, 0x9e3779b1 | 0);`;
}
