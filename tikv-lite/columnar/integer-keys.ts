/** Row keys for tables with an integer handle, stored as two 32-bit halves. */

import { canonicalInt, type Datum, HANDLE_START, type PackedRows } from '../../engine/index.ts';
import { ensureCapacity } from './array-growth.ts';
import { BLOCK_BITS, BLOCK_ROWS } from './limits.ts';
import { mixed, RowKeys } from './row-keys.ts';
import type { SavedKeys } from './saved-table.ts';

const FIRST_ROWS = 1024;
/** The key encoding sets this bit for non-negative integers. */
const SIGN_BIT = 0x8000_0000;
const PLACE = BLOCK_ROWS - 1;

function hashOf(high: number, low: number): number {
  return mixed(low ^ Math.imul(high, 0x9e3779b1));
}

export class IntegerKeys extends RowKeys {
  /** For each block, the halves of the handles in their key encoding. */
  readonly #highs: Int32Array[] = [];
  readonly #lows: Int32Array[] = [];

  append(first: number, { bytes, places, count }: PackedRows): void {
    const from = first & PLACE;
    const [highs, lows] = this.#room(first, count);
    for (let i = 0; i < count; i++) {
      const start = places[4 * i]! + HANDLE_START;
      highs[from + i] = bytes.readInt32BE(start);
      lows[from + i] = bytes.readInt32BE(start + 4);
    }
  }

  #room(first: number, count: number): readonly [Int32Array, Int32Array] {
    const block = first >>> BLOCK_BITS;
    const length = (first & PLACE) + count;
    const highs = ensureCapacity(this.#highs[block] ?? new Int32Array(FIRST_ROWS), length);
    const lows = ensureCapacity(this.#lows[block] ?? new Int32Array(FIRST_ROWS), length);
    this.#highs[block] = highs;
    this.#lows[block] = lows;
    return [highs, lows];
  }

  #high(row: number): number {
    return this.#highs[row >>> BLOCK_BITS]![row & PLACE]!;
  }

  #low(row: number): number {
    return this.#lows[row >>> BLOCK_BITS]![row & PLACE]!;
  }

  protected hashOfRow(row: number): number {
    return hashOf(this.#high(row), this.#low(row));
  }

  protected hashAt({ bytes, places }: PackedRows, at: number): number {
    const start = places[4 * at]! + HANDLE_START;
    return hashOf(bytes.readInt32BE(start), bytes.readInt32BE(start + 4));
  }

  protected hasKeyAt(row: number, { bytes, places }: PackedRows, at: number): boolean {
    const start = places[4 * at]! + HANDLE_START;
    return this.#low(row) === bytes.readInt32BE(start + 4) && this.#high(row) === bytes.readInt32BE(start);
  }

  protected haveOneKey(row: number, other: number): boolean {
    return this.#low(row) === this.#low(other) && this.#high(row) === this.#high(other);
  }

  protected copy(row: number, to: number): void {
    const [highs, lows] = this.#room(to, 1);
    highs[to & PLACE] = this.#high(row);
    lows[to & PLACE] = this.#low(row);
  }

  drop(block: number): void {
    delete this.#highs[block];
    delete this.#lows[block];
  }

  handlesOf(block: number): (place: number) => Datum {
    const [highs, lows] = [this.#highs[block]!, this.#lows[block]!];
    return (place) => canonicalInt((BigInt(highs[place]! ^ SIGN_BIT) << 32n) | BigInt(lows[place]! >>> 0));
  }

  save(block: number): SavedKeys {
    return { highs: this.#highs[block]!, lows: this.#lows[block]! };
  }

  restore(block: number, keys: SavedKeys): void {
    if (!('highs' in keys)) throw new Error('the table has integer handles, but the saved replica does not');
    this.#highs[block] = keys.highs;
    this.#lows[block] = keys.lows;
  }
}
