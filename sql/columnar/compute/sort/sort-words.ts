/** Normalized sort keys. A key becomes a few unsigned 32-bit words that sort as its values do, with NULL first. */

import type { FieldType, MemoryTracker } from '../../../../engine/index.ts';
import type { Form } from '../form.ts';
import { boundsIn, type NumberColumn } from '../number-rows.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { ranksIn } from './id-order.ts';

export interface SortKey {
  readonly type: FieldType;
  readonly descending: boolean;
}

export interface SortColumn extends SortKey {
  readonly form: Form;
  readonly values: NumberColumn;
}

/** Returns one word of a key for each of the given rows. Words of different calls are not comparable. */
export type SortKeyWordReader = (rows: Int32Array) => Uint32Array;

const UINT32_RANGE = 2 ** 32;

/** Returns true only if the first `count` values are numbers in the key's order. */
export function isInOrder({ form, values, descending }: SortColumn, count: number): boolean {
  const sign = descending ? -1 : 1;
  if (form.kind !== 'id') {
    for (let row = 1; row < count; row++) if (!(sign * values[row - 1]! <= sign * values[row]!)) return false;
    return true;
  }
  const wide = form.values;
  if (!(wide instanceof WidePool) || values[0]! < 0) return false;
  for (let row = 1; row < count; row++) {
    if (values[row]! < 0 || sign * wide.compare(values[row - 1]!, values[row]!) > 0) return false;
  }
  return true;
}

/** Turns the words of an ascending key into those of a descending one. */
export function invertBits(words: Uint32Array): Uint32Array {
  for (let i = 0; i < words.length; i++) words[i] = ~words[i]!;
  return words;
}

/** Returns the readers of a key's words in ascending order, the most significant first. A key with one value has none. */
export function ascendingKeyReaders(
  { form, values, type }: SortColumn,
  count: number,
  memory: MemoryTracker,
): readonly SortKeyWordReader[] {
  if (form.kind === 'id') {
    if (form.values instanceof WidePool) return wideNumberKeyReaders(form.values, values, count);
    return [
      (rows) => {
        const ranks = ranksIn(form.values, idsAt(values, rows), type, memory);
        const words = new Uint32Array(rows.length);
        for (let i = 0; i < words.length; i++) words[i] = ranks[i]! + 1;
        return words;
      },
    ];
  }
  const { least, greatest, hasNull } = boundsIn(values, count);
  if (!(greatest > least) && !(hasNull && greatest === least)) return [];
  const range = greatest - least + 2;
  if (form.kind === 'real' || !Number.isSafeInteger(range)) {
    return [(rows) => normalizeDoubleKeys(values, rows, true), (rows) => normalizeDoubleKeys(values, rows, false)];
  }
  if (range <= UINT32_RANGE) return [(rows) => offsetWords(values, rows, least, 1)];
  const unit = 2 ** Math.ceil(Math.log2(range / UINT32_RANGE) + 1e-9);
  // The second word overlaps the first, which does not matter among rows whose first words are equal.
  return [(rows) => offsetWords(values, rows, least, 1 / unit), (rows) => offsetWords(values, rows, least, 1)];
}

function idsAt(ids: NumberColumn, rows: Int32Array): Int32Array {
  const found = new Int32Array(rows.length);
  for (let i = 0; i < rows.length; i++) found[i] = ids[rows[i]!]!;
  return found;
}

function wideNumberKeyReaders(wide: WidePool, ids: NumberColumn, count: number): readonly SortKeyWordReader[] {
  const limbs = Array.from(
    { length: wide.limbCount },
    (_, n): SortKeyWordReader =>
      (rows) => {
        const words = new Uint32Array(wide.limbsAt(idsAt(ids, rows), wide.limbCount - 1 - n).buffer);
        if (n === 0 && !wide.isUnsigned) for (let i = 0; i < words.length; i++) words[i]! ^= 1 << 31;
        return words;
      },
  );
  const presence: SortKeyWordReader = (rows) => Uint32Array.from(idsAt(ids, rows), (id) => (id < 0 ? 0 : 1));
  return boundsIn(ids, count).least < 0 ? [presence, ...limbs] : limbs;
}

/** The store truncates each number to its low 32 bits, and turns NaN into 0. */
function offsetWords(values: NumberColumn, rows: Int32Array, least: number, factor: number): Uint32Array {
  const words = new Uint32Array(rows.length);
  for (let i = 0; i < rows.length; i++) words[i] = (values[rows[i]!]! - least + 1) * factor;
  return words;
}

const scratchDoubleView = new DataView(new ArrayBuffer(8));

/** Doubles sort as their bits do, once the sign bit of positive ones and all bits of negative ones are flipped. */
function normalizeDoubleKeys(values: NumberColumn, rows: Int32Array, isHigh: boolean): Uint32Array {
  const words = new Uint32Array(rows.length);
  const [offset, sign] = isHigh ? [0, 1 << 31] : [4, 0];
  for (let i = 0; i < rows.length; i++) {
    // Adding 0 turns −0 into +0.
    const value = values[rows[i]!]! + 0;
    if (Number.isNaN(value)) continue;
    scratchDoubleView.setFloat64(0, value);
    words[i] = scratchDoubleView.getInt32(offset) ^ (value < 0 ? -1 : sign);
  }
  return words;
}
