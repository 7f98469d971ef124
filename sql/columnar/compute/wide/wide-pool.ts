/** Lists of exact numbers that may exceed 2^53, whose 32-bit limbs can be read without creating a bigint. */

import type { ColumnInfo, Datum, MemoryTracker } from '../../../../engine/index.ts';
import type { ColumnChunk } from '../../storage/column.ts';
import { limbCountOf, readLimbs, writeLimbs } from '../../storage/limbs.ts';
import {
  fromInteger,
  hasUnsignedLimbs,
  type NumberEncoding,
  numberEncodingOf,
  toInteger,
} from '../../storage/number-form.ts';
import type { BlockView } from '../../storage/table-view.ts';
import { CACHED_BLOCK_COUNT, type ColumnReader, ID_BITS, IDS_PER_BLOCK, RecentBlockCache } from '../column-reader.ts';
import { NO_ID, type ValuePool } from '../form.ts';
import type { KernelWriter } from '../kernel.ts';

/** The limbs are in two's complement, least significant first. */
export interface WideNumberLayout {
  readonly form: NumberEncoding;
  readonly limbCount: number;
  /** True if the last limb has no sign. */
  readonly isUnsigned: boolean;
}

export abstract class WidePool implements ValuePool, WideNumberLayout {
  readonly size = Number.POSITIVE_INFINITY;
  readonly form: NumberEncoding;
  readonly limbCount: number;
  readonly isUnsigned: boolean;
  /** The bounds of the last limb. */
  topLeast: number;
  topGreatest: number;
  readonly #toValue: (integer: number | bigint) => Datum;
  readonly #limbs: Int32Array;
  readonly #loadedLimbVariables = new WeakMap<KernelWriter, Map<string, readonly string[]>>();

  constructor({ form, limbCount, isUnsigned }: WideNumberLayout) {
    this.form = form;
    this.limbCount = limbCount;
    this.isUnsigned = isUnsigned;
    this.topLeast = isUnsigned ? 0 : -(2 ** 31);
    this.topGreatest = this.topLeast + 2 ** 32 - 1;
    this.#toValue = fromInteger(form);
    this.#limbs = new Int32Array(limbCount);
  }

  /** Returns limb `k` as a signed 32-bit integer. The result for NO_ID is 0. */
  abstract limb(id: number, k: number): number;

  /** Returns limb `k` of each of the ids. Reading many at once lets their cache misses overlap. */
  limbsAt(ids: Int32Array | Float64Array, k: number): Int32Array {
    const found = new Int32Array(ids.length);
    for (let i = 0; i < found.length; i++) found[i] = this.limb(ids[i]!, k);
    return found;
  }

  at(id: number): Datum {
    for (let k = 0; k < this.limbCount; k++) this.#limbs[k] = this.limb(id, k);
    return this.#toValue(readLimbs(this, this.#limbs, 0, 1));
  }

  /** Returns a negative number, zero or a positive number. */
  compare(one: number, other: number): number {
    for (let k = this.limbCount - 1; k >= 0; k--) {
      const a = this.limb(one, k);
      const b = this.limb(other, k);
      if (a !== b) return k === this.limbCount - 1 && !this.isUnsigned ? a - b : (a >>> 0) - (b >>> 0);
    }
    return 0;
  }

  /** Records that the loop has the limbs of the id in the variable `id` at hand, and need not look them up. */
  recordLoadedLimbs(writer: KernelWriter, id: string, limbs: readonly string[]): void {
    this.#loadedLimbVariables.set(writer, (this.#loadedLimbVariables.get(writer) ?? new Map()).set(id, limbs));
  }

  /** Returns code for each limb of an id. The lowest 32 bits of each result count. */
  limbsOf(writer: KernelWriter, id: string): readonly string[] {
    const loaded = this.#loadedLimbVariables.get(writer)?.get(id);
    if (loaded !== undefined) return loaded;
    const values = writer.constant(this, 'limbs', () => this);
    return Array.from({ length: this.limbCount }, (_, k) => `${values}.limb(${id}, ${k})`);
  }
}

const INITIAL_CAPACITY = 256;

/** A growing list of wide numbers. */
export class WideNumberList extends WidePool {
  /** The limbs of each value are adjacent. Adding a value may replace the array. */
  limbs: Int32Array = new Int32Array(0);
  count = 0;
  readonly #memory: MemoryTracker;

  constructor(shape: WideNumberLayout, memory: MemoryTracker) {
    super(shape);
    this.#memory = memory;
  }

  limb(id: number, k: number): number {
    return id < 0 ? 0 : this.limbs[id * this.limbCount + k]!;
  }

  override limbsAt(ids: Int32Array | Float64Array, k: number): Int32Array {
    const { limbs, limbCount } = this;
    const found = new Int32Array(ids.length);
    for (let i = 0; i < found.length; i++) if (ids[i]! >= 0) found[i] = limbs[ids[i]! * limbCount + k]!;
    return found;
  }

  /** Returns the id for one more value, whose limbs the caller writes. Throws error 1037 above the memory quota. */
  add(): number {
    if (this.count * this.limbCount === this.limbs.length) {
      const length = Math.max(INITIAL_CAPACITY * this.limbCount, 2 * this.limbs.length);
      this.#memory.consume(4 * (length - this.limbs.length));
      const limbs = new Int32Array(length);
      limbs.set(this.limbs);
      this.limbs = limbs;
    }
    return this.count++;
  }
}

/** A column in which some block has wide values. An id is the position of a row. */
class WideNumberColumn extends WidePool {
  readonly hasManyBlocks: boolean;
  readonly #parts: RecentBlockCache<ColumnChunk | undefined>;
  /** The last block that was read and stores all limbs. */
  #lastBlock = -1;
  #lastLimbs: Int32Array = new Int32Array(0);
  #lastStride = 0;
  /** The limbs of the default value, for blocks that are older than the column. */
  readonly missing: Int32Array;

  constructor(shape: WideNumberLayout, column: ColumnInfo, blocks: readonly BlockView[], missing: number | bigint) {
    super(shape);
    this.hasManyBlocks = blocks.length > CACHED_BLOCK_COUNT;
    this.#parts = new RecentBlockCache((block) => blocks[block]!.part(column.id));
    this.missing = new Int32Array(shape.limbCount);
    writeLimbs(missing, shape.limbCount, this.missing, 0, 1);
  }

  limb(id: number, k: number): number {
    if (id < 0) return 0;
    const row = id & (IDS_PER_BLOCK - 1);
    if (id >>> ID_BITS === this.#lastBlock) return this.#lastLimbs[k * this.#lastStride + row]!;
    const part = this.#parts.get(id >>> ID_BITS);
    if (part?.kind === 'numbers') return Math.floor(part.values[row]! / 2 ** (32 * k)) | 0;
    if (part?.kind !== 'wide') return this.missing[k]!;
    const stride = part.limbs.length / part.limbCount;
    if (part.limbCount === this.limbCount) {
      this.#lastBlock = id >>> ID_BITS;
      this.#lastLimbs = part.limbs;
      this.#lastStride = stride | 0;
    }
    return k < part.limbCount ? part.limbs[k * stride + row]! : part.limbs[(part.limbCount - 1) * stride + row]! >> 31;
  }
}

/** Returns undefined unless every block that has the column stores it as numbers or as limbs. */
export function wideNumberReader(column: ColumnInfo, blocks: readonly BlockView[]): ColumnReader | undefined {
  const form = numberEncodingOf(column.type);
  const all = blocks.map((block) => block.summary(column.id));
  const parts = all.filter((part) => part?.kind === 'numbers' || part?.kind === 'wide');
  if (form === undefined || parts.length < all.filter((part) => part !== undefined).length) return undefined;
  const value = parts.length < all.length ? (column.originDefault ?? null) : null;
  const missing = value === null ? 0 : toInteger(form, value);
  if (missing === undefined) return undefined;
  const isUnsigned = hasUnsignedLimbs(column.type);
  const counts = parts.map((part) => (part.kind === 'wide' ? part.limbCount : 2));
  const limbCount = form.kind === 'int' ? 2 : Math.max(limbCountOf(missing), ...counts);
  const values = new WideNumberColumn({ form, limbCount, isUnsigned }, column, blocks, missing);
  // The bounds are rounded, and a NULL is stored as 0.
  const unit = 2 ** (32 * (limbCount - 1));
  const least = Math.min(0, Number(missing), ...parts.map((part) => part.least));
  const greatest = Math.max(0, Number(missing), ...parts.map((part) => part.greatest));
  values.topLeast = Math.max(values.topLeast, least === 0 ? 0 : Math.floor(least / unit) - 1);
  values.topGreatest = Math.min(values.topGreatest, Math.floor(greatest / unit) + 1);
  const nullable = (parts.length < all.length && value === null) || parts.some(({ hasNulls }) => hasNulls);
  return {
    shape: { form: { kind: 'id', values }, nullable, least: NO_ID, greatest: blocks.length * IDS_PER_BLOCK },
    inBlock: (block) => {
      const part = block.part(column.id);
      if (part?.kind !== 'numbers' && part?.kind !== 'wide') return { loading: 'missing' };
      const { nulls } = part;
      const suffix = nulls === undefined ? '' : ' or null';
      if (part.kind === 'wide') return { loading: `${part.limbCount} limbs${suffix}`, values: part.limbs, nulls };
      return { loading: `${part.values.constructor.name}${suffix}`, values: part.values, nulls };
    },
    load: (writer, loading, arrays) => {
      if (loading === 'missing') return value === null ? `${NO_ID}` : 'base + i';
      const row = '(base + i) | 0';
      const id = writer.bind(loading.endsWith('null') ? `${arrays.nulls()}[i] === 1 ? ${NO_ID} : ${row}` : row);
      values.recordLoadedLimbs(
        writer,
        id,
        limbsInBlock(writer, arrays.values(), Number.parseInt(loading, 10), limbCount),
      );
      return id;
    },
  };
}

/** `stored` is the number of limbs in the block, or NaN if it has plain numbers. */
function limbsInBlock(writer: KernelWriter, array: string, stored: number, count: number): readonly string[] {
  if (Number.isNaN(stored)) {
    return Array.from({ length: count }, (_, k) => `Math.floor(${array}[i] / ${2 ** (32 * k)})`);
  }
  const limbs = Array.from({ length: stored }, (_, k) => {
    const name = `${array}_${k}`;
    writer.addPrologueLineOnce(name, `const ${name} = ${array}.subarray(${k} * ${array}.length / ${stored});`);
    return `${name}[i]`;
  });
  return Array.from({ length: count }, (_, k) => limbs[k] ?? `(${limbs.at(-1)} >> 31)`);
}
