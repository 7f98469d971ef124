/** How a generated loop reads one column of a replica, and the reader for values that have no other encoding. */

import { type ColumnInfo, type DateTime, type Datum, type TimeZone, timestampFromUtc } from '../../../engine/index.ts';
import { type ColumnPart, valuesIn } from '../storage/column.ts';
import type { BlockView } from '../storage/table-view.ts';
import { NO_ID, type ValuePool } from './form.ts';
import type { KernelWriter } from './kernel.ts';
import type { ColumnShape } from './number-rows.ts';

/** Each block has a range of 2^16 ids, so an id shifted by this is the number of its block. */
export const ID_BITS = 16;
export const BLOCK_IDS = 1 << ID_BITS;

/** The arrays of one column in one block. */
export interface BlockColumn {
  /** Blocks with the same loading are read by the same code. It contains no comma. */
  readonly loading: string;
  readonly values?: Int32Array | Float64Array | undefined;
  readonly nulls?: Uint8Array | undefined;
}

/** Declares the arrays of a `BlockColumn` in the loop, and returns their names. */
export interface ArrayNames {
  values(): string;
  nulls(): string;
}

export interface ColumnReader {
  readonly shape: ColumnShape;
  inBlock(block: BlockView): BlockColumn;
  /** Returns code for the value in row `i`. The variable `base` is the block's number times BLOCK_IDS. */
  load(writer: KernelWriter, loading: string, arrays: ArrayNames): string;
}

export const RECENT_BLOCKS = 4;

/** Keeps what was read from the last few blocks. Keeping more would defeat the limit of the segment cache. */
export class RecentBlocks<T> {
  readonly #read: (block: number) => T;
  readonly #blocks = new Int32Array(RECENT_BLOCKS).fill(-1);
  readonly #found: T[] = [];
  #next = 0;

  constructor(read: (block: number) => T) {
    this.#read = read;
  }

  get(block: number): T {
    for (let at = 0; at < RECENT_BLOCKS; at++) if (this.#blocks[at] === block) return this.#found[at]!;
    const found = this.#read(block);
    this.#blocks[this.#next] = block;
    this.#found[this.#next] = found;
    this.#next = (this.#next + 1) % RECENT_BLOCKS;
    return found;
  }
}

/** Returns a reader whose ids are row positions. A value is decoded only when it is asked for. */
export function valuesReader(column: ColumnInfo, blocks: readonly BlockView[], zone: TimeZone): ColumnReader {
  const missing = column.originDefault ?? null;
  const isLocal = column.type.name === 'timestamp';
  const parts = new RecentBlocks((block) => blocks[block]!.part(column.id));
  const values: ValuePool = {
    size: Number.POSITIVE_INFINITY,
    hasManyBlocks: blocks.length > RECENT_BLOCKS,
    at: (id) => {
      const part = parts.get(id >>> ID_BITS);
      const row = id % BLOCK_IDS;
      const value = part === undefined ? missing : valuesIn(part, undefined, row, row + 1)[0]!;
      return isLocal && value !== null ? timestampFromUtc(value as DateTime, zone) : value;
    },
  };
  return {
    shape: { form: { kind: 'id', values }, nullable: true, least: NO_ID, greatest: blocks.length * BLOCK_IDS },
    inBlock: (block) => {
      const nulls = nullsIn(block.part(column.id), block.length, missing);
      return { loading: nulls === undefined ? 'rows' : 'rows or null', nulls };
    },
    load: (_, loading, { nulls }) => (loading === 'rows' ? 'base + i' : `(${nulls()}[i] === 1 ? ${NO_ID} : base + i)`),
  };
}

function nullsIn(part: ColumnPart | undefined, length: number, missing: Datum): Uint8Array | undefined {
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
