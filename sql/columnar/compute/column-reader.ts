/** How a generated loop reads one column of a replica, and the reader for values that have no other encoding. */

import { type ColumnInfo, type DateTime, type Datum, type TimeZone, timestampFromUtc } from '../../../engine/index.ts';
import { type ColumnChunk, valuesIn } from '../storage/column.ts';
import type { BlockView } from '../storage/table-view.ts';
import { NO_ID, type ValuePool } from './form.ts';
import type { KernelWriter } from './kernel.ts';
import type { ColumnShape } from './number-rows.ts';

/** Each block has a range of 2^16 ids, so an id shifted by this is the number of its block. */
export const ID_BITS = 16;
export const IDS_PER_BLOCK = 1 << ID_BITS;

/** The arrays of one column in one block. */
export interface BlockColumn {
  /** Blocks with the same loading are read by the same code. It contains no comma. */
  readonly loading: string;
  readonly values?: Int32Array | Float64Array | undefined;
  readonly nulls?: Uint8Array | undefined;
}

/** Declares the arrays of a `BlockColumn` in the loop, and returns their names. */
export interface ArrayVariableNames {
  values(): string;
  nulls(): string;
}

export interface ColumnReader {
  readonly shape: ColumnShape;
  inBlock(block: BlockView): BlockColumn;
  /** Returns code for the value in row `i`. The variable `base` is the block's number times IDS_PER_BLOCK. */
  load(writer: KernelWriter, loading: string, arrays: ArrayVariableNames): string;
}

export const CACHED_BLOCK_COUNT = 4;

/** Keeps what was read from the last few blocks. Keeping more would defeat the limit of the segment cache. */
export class RecentBlockCache<T> {
  readonly #read: (block: number) => T;
  readonly #cachedBlockNumbers = new Int32Array(CACHED_BLOCK_COUNT).fill(-1);
  readonly #cachedValues: T[] = [];
  #nextCacheSlot = 0;

  constructor(read: (block: number) => T) {
    this.#read = read;
  }

  get(block: number): T {
    for (let at = 0; at < CACHED_BLOCK_COUNT; at++)
      if (this.#cachedBlockNumbers[at] === block) return this.#cachedValues[at]!;
    const found = this.#read(block);
    this.#cachedBlockNumbers[this.#nextCacheSlot] = block;
    this.#cachedValues[this.#nextCacheSlot] = found;
    this.#nextCacheSlot = (this.#nextCacheSlot + 1) % CACHED_BLOCK_COUNT;
    return found;
  }
}

/** Returns a reader whose ids are row positions. A value is decoded only when it is asked for. */
export function valuesReader(column: ColumnInfo, blocks: readonly BlockView[], zone: TimeZone): ColumnReader {
  const missing = column.originDefault ?? null;
  const isLocal = column.type.name === 'timestamp';
  const parts = new RecentBlockCache((block) => blocks[block]!.part(column.id));
  const values: ValuePool = {
    size: Number.POSITIVE_INFINITY,
    hasManyBlocks: blocks.length > CACHED_BLOCK_COUNT,
    at: (id) => {
      const part = parts.get(id >>> ID_BITS);
      const row = id % IDS_PER_BLOCK;
      const value = part === undefined ? missing : valuesIn(part, undefined, row, row + 1)[0]!;
      return isLocal && value !== null ? timestampFromUtc(value as DateTime, zone) : value;
    },
  };
  return {
    shape: { form: { kind: 'id', values }, nullable: true, least: NO_ID, greatest: blocks.length * IDS_PER_BLOCK },
    inBlock: (block) => {
      const nulls = nullFlagsOf(block.part(column.id), block.length, missing);
      return { loading: nulls === undefined ? 'rows' : 'rows or null', nulls };
    },
    load: (_, loading, { nulls }) => (loading === 'rows' ? 'base + i' : `(${nulls()}[i] === 1 ? ${NO_ID} : base + i)`),
  };
}

function nullFlagsOf(part: ColumnChunk | undefined, length: number, missing: Datum): Uint8Array | undefined {
  if (part === undefined) return missing === null ? new Uint8Array(length).fill(1) : undefined;
  if (part.kind === 'wide' || part.kind === 'numbers') return part.nulls;
  const nulls = new Uint8Array(length);
  let hasAny = false;
  for (let row = 0; row < length; row++) {
    if (part.kind === 'values' ? part.values[row] !== null : part.codes[row]! >= 0) continue;
    nulls[row] = 1;
    hasAny = true;
  }
  return hasAny ? nulls : undefined;
}
