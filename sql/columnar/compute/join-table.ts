/** The build side of a hash join: its rows, and an index from keys to rows. */

import { defined } from '../../../base/index.ts';
import type { MemoryTracker } from '../../../engine/index.ts';
import { Unsupported } from './form.ts';
import { KeyHash, widthOf } from './key-hash.ts';
import { boundsIn, type ColumnShape, type NumberColumn, NumericRowBuffer } from './number-rows.ts';
import type { ComputedRows } from './source.ts';
import { SpilledRows, type SpillTarget } from './spill/spilled-rows.ts';

/** Keys are indexed directly, without hashing, if their range is at most this many times the number of rows. */
const MAX_KEY_RANGE_PER_ROW = 8;
const SMALL_KEY_RANGE = 65_536;
/** Differences between keys must fit in 32 bits. */
const MAX_KEY_RANGE = 2 ** 31 - 1;
/**
 * The share of rows that may collide with another key. With more collisions than this, a hash spreads the keys better.
 */
const MAX_COLLISION_SHARE = 0.5;
/** Small tables get extra buckets, so that most probes without a match hit an empty bucket. */
const MIN_BUCKETS = 16_384;

/** The typical size of the index for each row. */
const INDEX_BYTES_PER_ROW = 12;
/** The probe side is read once for each part. With more parts, the ordinary operator's partitioning is faster. */
const MAX_SPILL_PASSES = 64;

/** A call of a loop cannot be interrupted, so it examines about this many pairs of rows at most. */
const MAX_ROW_PAIRS_PER_CALL = 1 << 20;

export interface JoinIndex {
  /** For each bucket, the index of its first row plus 1, or 0 if it is empty. */
  readonly heads: Int32Array;
  /** For each row, the index of the next row in its bucket plus 1. Undefined if no bucket has more than one row. */
  readonly next: Int32Array | undefined;
  /** Set if buckets are indexed by key instead of by hash. The bucket is (key − first) >> shift. */
  readonly first: number | undefined;
  readonly shift: number;
  /** Each bucket holds only one key, so probes need not compare keys. */
  readonly isExact: boolean;
}

const HASHED_INDEX_FIELDS = { first: undefined, shift: 0, isExact: false };

export class JoinTable extends NumericRowBuffer {
  /** The hash function for the keys. */
  readonly hash: KeyHash;
  readonly #keyColumnCount: number;
  /** A row had a NULL key and was not stored. */
  hasNull = false;
  index: JoinIndex | undefined;

  /** The rows that were written to the spill file, in parts that each fit into the table. */
  readonly parts: SpilledRows[] = [];
  readonly #spill: SpillTarget | undefined;

  /** The first `keys` columns form the key. Without `spill`, exceeding the memory quota throws error 1037. */
  constructor(shapes: readonly ColumnShape[], keys: number, memory: MemoryTracker, spill?: SpillTarget) {
    super(shapes, memory);
    this.#spill = spill;
    memory.consume(this.capacity * INDEX_BYTES_PER_ROW);
    this.#keyColumnCount = keys;
    this.hash = new KeyHash(shapes.slice(0, keys).map(widthOf));
  }

  override makeRoom(): void {
    const indexBytes = this.capacity * INDEX_BYTES_PER_ROW;
    if (this.parts.length > 0 || this.#spill?.isSpillDue(this.bytes + indexBytes) === true) {
      this.spillRows();
      return;
    }
    this.memory.consume(indexBytes);
    this.grow();
  }

  /** Moves the rows to a new part. */
  spillRows(): void {
    if (this.count === 0) return;
    if (this.parts.length === MAX_SPILL_PASSES)
      throw new Unsupported('the memory quota was exceeded many times by a join');
    const part = new SpilledRows(this.shapes, defined(this.#spill, 'the table may spill').spillFile);
    part.append(this);
    this.parts.push(part);
    this.count = 0;
  }

  /** Replaces the rows by those of a part. */
  replaceRows(blocks: Iterable<ComputedRows>): void {
    this.count = 0;
    this.index = undefined;
    for (const { columns, count } of blocks) {
      for (const [c, column] of columns.entries()) this.columns[c]!.set(column, this.count);
      this.count += count;
    }
  }

  /** Builds the index. Call it after all rows have been added. */
  finish(): JoinIndex {
    this.index ??= this.#buildDirectIndex() ?? this.#buildHashIndex();
    return this.index;
  }

  /** Returns the number of probes that examine about `pairs` rows together. */
  probesPerCall(pairs = MAX_ROW_PAIRS_PER_CALL): number {
    const { next } = this.finish();
    if (next === undefined) return pairs;
    let buckets = 0;
    for (let row = 0; row < next.length; row++) if (next[row] === 0) buckets++;
    return Math.max(1, Math.floor((pairs * buckets) / this.count));
  }

  #buildDirectIndex(): JoinIndex | undefined {
    const [keys] = this.columns;
    const [shape] = this.shapes;
    if (this.#keyColumnCount !== 1 || keys === undefined || shape === undefined || shape.form.kind === 'real')
      return undefined;
    const { least, greatest } = boundsIn(keys, this.count);
    const range = this.count === 0 ? 1 : greatest - least + 1;
    // If all keys are NULL, there is no range.
    if (!(range >= 1)) return undefined;
    const first = this.count === 0 ? 0 : least;
    if (range <= Math.max(SMALL_KEY_RANGE, this.count * MAX_KEY_RANGE_PER_ROW)) {
      const chains = linkBucketChains(new Int32Array(range), bucketsOfKeys(keys, this.count, first, 0), -1);
      return { ...chains, first, shift: 0, isExact: true };
    }
    return range <= MAX_KEY_RANGE ? this.#buildHighBitsIndex(keys, first, range) : undefined;
  }

  /**
   * Indexes sparse but evenly spread keys by their high bits, so that neighbouring keys share a bucket. Probes in key
   * order then read memory sequentially, whereas a hash would cause random access.
   */
  #buildHighBitsIndex(keys: NumberColumn, first: number, range: number): JoinIndex | undefined {
    let shift = 1;
    while (range / 2 ** shift > Math.max(MIN_BUCKETS, this.count * MAX_KEY_RANGE_PER_ROW)) shift++;
    const heads = new Int32Array(Math.floor(range / 2 ** shift) + 1);
    const chains = linkBucketChains(heads, bucketsOfKeys(keys, this.count, first, shift), -1);
    const { next } = chains;
    let collisions = 0;
    if (next !== undefined) {
      for (let row = 0; row < this.count; row++)
        if (next[row] !== 0 && keys[next[row]! - 1] !== keys[row]) collisions++;
    }
    return collisions > this.count * MAX_COLLISION_SHARE ? undefined : { ...chains, first, shift, isExact: false };
  }

  #buildHashIndex(): JoinIndex {
    let size = MIN_BUCKETS;
    while (size < this.count * 2) size *= 2;
    return {
      ...linkBucketChains(new Int32Array(size), this.hash.hashRows(this.columns, this.count, this.memory), size - 1),
      ...HASHED_INDEX_FIELDS,
    };
  }
}

/** A NULL key gets −1, which is no bucket. */
function bucketsOfKeys(keys: NumberColumn, count: number, first: number, shift: number): Int32Array {
  const offsets = new Int32Array(count);
  for (let row = 0; row < count; row++) offsets[row] = keys[row]! >= first ? (keys[row]! - first) >> shift : -1;
  return offsets;
}

/** Links the rows of each bucket in row order. A row's bucket is `buckets[row] & mask`. That array becomes `next`. */
function linkBucketChains(heads: Int32Array, buckets: Int32Array, mask: number): Pick<JoinIndex, 'heads' | 'next'> {
  let linked = 0;
  for (let row = buckets.length - 1; row >= 0; row--) {
    const bucket = buckets[row]! & mask;
    const head = bucket < 0 ? 0 : heads[bucket]!;
    buckets[row] = head;
    if (bucket >= 0) heads[bucket] = row + 1;
    linked |= head;
  }
  return { heads, next: linked === 0 ? undefined : buckets };
}
