/** Conversions between values and Arrow columns, for the exchange between nodes. */

import type { Field } from 'apache-arrow';

export type Arrow = typeof import('apache-arrow');
export type Column = readonly [field: Field, data: ReturnType<Arrow['makeData']>];

/** Returns an Arrow validity bitmap, in which bit i is set if row i is not NULL. */
export function bitmapOf(
  length: number,
  isNull: (row: number) => boolean,
): { nullCount: number; nullBitmap: Uint8Array } {
  const nullBitmap = new Uint8Array(Math.ceil(length / 64) * 8);
  let nullCount = 0;
  for (let row = 0; row < length; row++) {
    if (isNull(row)) nullCount++;
    else nullBitmap[row >> 3]! |= 1 << (row & 7);
  }
  return { nullCount, nullBitmap };
}

/** Converts a validity bitmap to NULL flags. Returns undefined if there are no NULLs. */
export function nullsOf(bitmap: Uint8Array, nullCount: number, length: number): Uint8Array | undefined {
  if (nullCount === 0) return undefined;
  const nulls = new Uint8Array(length);
  for (let row = 0; row < length; row++) nulls[row] = (bitmap[row >> 3]! >> (row & 7)) & 1 ? 0 : 1;
  return nulls;
}

export function textsData(arrow: Arrow, texts: readonly string[]): ReturnType<Arrow['makeData']> {
  const bytes = texts.map((text) => Buffer.from(text, 'utf8'));
  const { valueOffsets, data } = joined(bytes);
  return arrow.makeData({ type: new arrow.Utf8(), length: texts.length, nullCount: 0, valueOffsets, data } as never);
}

export function joined(values: readonly (Buffer | null)[]): { valueOffsets: Int32Array; data: Uint8Array } {
  const valueOffsets = new Int32Array(values.length + 1);
  for (const [i, value] of values.entries()) valueOffsets[i + 1] = valueOffsets[i]! + (value?.length ?? 0);
  return { valueOffsets, data: Buffer.concat(values.filter((value) => value !== null)) };
}

export function bytesColumn(
  arrow: Arrow,
  name: string,
  values: readonly (Buffer | null)[],
  meta: Map<string, string>,
): Column {
  const type = new arrow.Binary();
  const bitmap = bitmapOf(values.length, (row) => values[row] === null);
  const data = arrow.makeData({ type, length: values.length, ...joined(values), ...bitmap } as never);
  return [new arrow.Field(name, type, true, meta), data];
}

export interface ArrowData {
  readonly values: Int32Array | Float64Array | Uint8Array;
  readonly valueOffsets: Int32Array;
  readonly nullBitmap: Uint8Array;
  readonly nullCount: number;
  readonly dictionary?: { toArray(): readonly string[]; get(index: number): string; readonly length: number };
}

export function valuesIn(data: ArrowData, length: number): (Uint8Array | null)[] {
  const nulls = nullsOf(data.nullBitmap, data.nullCount, length);
  return Array.from({ length }, (_, row) =>
    nulls?.[row] === 1
      ? null
      : (data.values as Uint8Array).subarray(data.valueOffsets[row], data.valueOffsets[row + 1]),
  );
}
