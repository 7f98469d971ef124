/**
 * Assigns numbers to non-numeric values, so that compiled columnar queries can compare them as numbers. Values that are
 * equal under their type's comparison, such as 'a' and 'A' in a case-insensitive collation, get the same number (their
 * equivalence class).
 */

import {
  type Datum,
  datumBytes,
  type FieldType,
  type GroupKey,
  groupKeyOf,
  type MemoryTracker,
} from '../../../engine/index.ts';
import { IDS_PER_BLOCK } from './column-reader.ts';
import { NO_ID, Unsupported, type ValuePool } from './form.ts';
import { HashSlots, NOT_FOUND } from './groups/key-table.ts';
import { TextHasher, type TextOrder, textOrderOf } from './text/text-order.ts';
import { haveSameBytes, type StringChunk, TextCursor, TextList } from './text/text-pool.ts';

/** Returns whether the type needs classes. Values of the other types are compared as numbers if they fit in one. */
export function needsEquivalenceClasses({ class: typeClass }: FieldType): boolean {
  return !['int', 'real', 'decimal', 'datetime', 'time', 'enum', 'set'].includes(typeClass);
}

/**
 * What a lookup returns. `class` adds a class if necessary, and `known class` returns NOT_FOUND instead. `copy` returns
 * the id of the value's own copy among the classes, which only strings have.
 */
export type ClassLookupMode = 'class' | 'known class' | 'copy';

export interface EquivalenceClasses {
  classCacheFor(pool: ValuePool, lookup: ClassLookupMode): ClassCache;
  /** Returns the lookup for values that are encoded as numbers. */
  numberClassifier(box: (number: number) => Datum, lookup: ClassLookupMode): (number: number) => number;
}

export function newEquivalenceClasses(type: FieldType, memory: MemoryTracker): EquivalenceClasses {
  return type.class === 'string' || type.class === 'bytes'
    ? new TextClasses(type, memory)
    : new GenericEquivalenceClasses(type, memory);
}

/** A block's dictionary has at most this many entries. */
const CACHED_IDS = 1 << 16;
const MAX_CACHED_IDS = 1 << 18;

/** A direct-mapped cache from ids to classes, so that each dictionary entry is looked up once. */
export class ClassCache {
  /** Pairs of an id plus 2 and its class. */
  readonly #idClassPairs: Int32Array;
  readonly #mask: number;
  readonly #findClass: (id: number) => number;

  constructor({ size }: ValuePool, find: (id: number) => number) {
    const cached = size < MAX_CACHED_IDS ? 2 ** Math.ceil(Math.log2(size + 1)) : CACHED_IDS;
    this.#idClassPairs = new Int32Array(2 * cached);
    this.#mask = cached - 1;
    this.#findClass = find;
  }

  /** NO_ID maps to NO_ID. */
  of(id: number): number {
    const at = (id & this.#mask) << 1;
    if (this.#idClassPairs[at] !== id + 2) {
      this.#idClassPairs[at + 1] = id < 0 ? NO_ID : this.#findClass(id);
      this.#idClassPairs[at] = id + 2;
    }
    return this.#idClassPairs[at + 1]!;
  }
}

const MAP_ENTRY_BYTES = 48;
/** A Map cannot have more entries. */
const MAX_EQUIVALENCE_CLASSES = 16_000_000;

/** With more strings than this, the table no longer fits into the processor's cache, and lookups are prefetched. */
const PREFETCH_MIN_STRINGS = 16_384;
const PREFETCH_BATCH_SIZE = 64;
/** Prefetching does not pay if a filter leaves fewer than one of this many entries. */
const MAX_PREFETCH_STRIDE = 4;

/** A hash table of copied strings. The class of a string is the id of the first equal one. */
export class TextClasses extends TextList implements EquivalenceClasses {
  readonly #order: TextOrder;
  readonly #index: HashSlots;
  readonly #prefetched = new Int32Array(PREFETCH_BATCH_SIZE);
  /** The classes of the strings that equal an earlier one, but have other bytes. */
  readonly #classesOfVariantSpellings = new Map<number, number>();

  constructor(type: FieldType, memory: MemoryTracker) {
    super(type.class === 'bytes', memory);
    this.#order = textOrderOf(type);
    this.#index = new HashSlots(memory);
  }

  /** Returns the id of the run's first string, and copies it if it is new. */
  copyOf(run: StringChunk): number {
    return this.#findClass(run, 0, this.#order.hash(run, 0), 'copy');
  }

  classOf(copy: number): number {
    return this.#classesOfVariantSpellings.size === 0 ? copy : (this.#classesOfVariantSpellings.get(copy) ?? copy);
  }

  classCacheFor(pool: ValuePool, lookup: ClassLookupMode): ClassCache {
    const [cursor, hasher] = [new TextCursor(pool), new TextHasher(this.#order)];
    let [last, fetched] = [0, 0];
    return new ClassCache(pool, (id) => {
      const run = cursor.seek(id);
      // A scan meets the entries of a dictionary in ascending order, apart from those that it has met before.
      const isNext = id > last && id <= last + MAX_PREFETCH_STRIDE;
      if (isNext && (id >= fetched || id < fetched - PREFETCH_BATCH_SIZE) && run.stored !== undefined) {
        if (this.count > PREFETCH_MIN_STRINGS) this.#prefetch(run, cursor.entry, hasher);
        fetched = id + PREFETCH_BATCH_SIZE;
      }
      last = id;
      return this.#findClass(run, cursor.entry, hasher.hash(run, cursor.entry), lookup);
    });
  }

  /**
   * Reads the memory that the lookups of the next entries will need (group prefetching). A lookup has three cache misses,
   * each of which waits for the one before it. In these passes, the misses of different entries overlap.
   */
  #prefetch(run: StringChunk, from: number, hasher: TextHasher): void {
    const { slots, shift, mask } = this.#index;
    const count = Math.min(PREFETCH_BATCH_SIZE, run.count - from);
    const found = this.#prefetched;
    let sum = 0;
    for (let i = 0; i < count; i++) found[i] = hasher.hash(run, from + i);
    for (let i = 0; i < count; i++) sum |= slots[(found[i]! >>> shift) << 1]!;
    let hits = 0;
    for (let i = 0; i < count; i++) {
      const hash = found[i]!;
      let slot = (hash >>> shift) << 1;
      while (slots[slot + 1] !== 0 && slots[slot] !== hash) slot = (slot + 2) & mask;
      if (slots[slot + 1] !== 0) found[hits++] = slots[slot + 1]! - 1;
    }
    for (let i = 0; i < hits; i++) sum |= this.chunkOf(found[i]!).ends[found[i]! % IDS_PER_BLOCK]!;
    for (let i = 0; i < hits; i++) {
      const { bytes, ends, first } = this.chunkOf(found[i]!);
      const start = ends[found[i]! - first]!;
      const end = ends[found[i]! - first + 1]!;
      if (end > start) sum |= bytes[start]! | bytes[end - 1]!;
    }
    // The sum is stored so that the reads are not optimized away.
    found[0] = sum;
  }

  /** A string is a number only in a column that has nothing but NULL. */
  numberClassifier(): (number: number) => number {
    return () => NO_ID;
  }

  #findClass(run: StringChunk, entry: number, hash: number, lookup: ClassLookupMode): number {
    const { slots, shift, mask } = this.#index;
    let equal = NO_ID;
    let slot = (hash >>> shift) << 1;
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      if (slots[slot] !== hash) continue;
      const copy = slots[slot + 1]! - 1;
      const own = this.chunkOf(copy);
      if (haveSameBytes(run, entry, own, copy - own.first)) return lookup === 'copy' ? copy : this.classOf(copy);
      if (equal === NO_ID && this.#order.areEqual(run, entry, own, copy - own.first)) equal = this.classOf(copy);
      if (equal !== NO_ID && lookup !== 'copy') return equal;
    }
    if (lookup === 'known class') return NOT_FOUND;
    const copy = this.append(run, entry);
    this.#index.insert(slot, hash, copy);
    if (equal !== NO_ID) {
      if (this.#classesOfVariantSpellings.size === MAX_EQUIVALENCE_CLASSES)
        throw new Unsupported('too many different keys');
      this.memory.consume(MAP_ENTRY_BYTES);
      this.#classesOfVariantSpellings.set(copy, equal);
    }
    return copy;
  }

  /** Frees the hash table. The copies remain. */
  releaseIndex(): void {
    this.#index.release();
  }
}

/** The classes of JSON documents, and of numbers that have no common encoding. */
class GenericEquivalenceClasses implements EquivalenceClasses {
  readonly #keyOf: ReturnType<typeof groupKeyOf>;
  readonly #classes = new Map<GroupKey, number>();
  readonly #memory: MemoryTracker;

  constructor(type: FieldType, memory: MemoryTracker) {
    this.#keyOf = groupKeyOf(type);
    this.#memory = memory;
  }

  classCacheFor(pool: ValuePool, lookup: ClassLookupMode): ClassCache {
    return new ClassCache(
      pool,
      this.numberClassifier((id) => pool.at(id), lookup),
    );
  }

  numberClassifier(box: (number: number) => Datum, lookup: ClassLookupMode): (number: number) => number {
    return (number) => {
      const key = this.#keyOf(box(number));
      const known = this.#classes.get(key);
      if (known !== undefined || lookup === 'known class') return known ?? NOT_FOUND;
      const added = this.#classes.size;
      if (added >= MAX_EQUIVALENCE_CLASSES) throw new Unsupported('too many different keys');
      this.#memory.consume(MAP_ENTRY_BYTES + datumBytes(key));
      this.#classes.set(key, added);
      return added;
    };
  }
}
