/** Rows on their way to another thread. Numbers travel in typed arrays, which are moved instead of copied. */

import type { Batch, Datum, FieldType, MemoryTracker, Operator } from '../../../engine/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import { fromNumber, numberFormOf, toNumber } from '../storage/number-form.ts';

/** A typed array has NaN for NULL. Values that are neither such numbers nor strings are packed. */
type SentColumn = Float64Array | Datum[] | Uint8Array;

export interface SentBatch {
  readonly length: number;
  readonly columns: readonly SentColumn[];
}

const STRING_BYTES = 32;

function asNumbers(values: readonly Datum[], length: number, type: FieldType): Float64Array | undefined {
  const form = numberFormOf(type);
  if (form === undefined) return undefined;
  const numbers = new Float64Array(length);
  for (let row = 0; row < length; row++) {
    const value = values[row]!;
    const number = value === null ? Number.NaN : toNumber(form, value);
    if (number === undefined) return undefined;
    numbers[row] = number;
  }
  return numbers;
}

function encodeColumn(values: Datum[], length: number, type: FieldType): SentColumn {
  const areCloneable = (): boolean => values.every((value) => value === null || typeof value !== 'object');
  return asNumbers(values, length, type) ?? (areCloneable() ? values : pack(values));
}

function decodeColumn(column: SentColumn, type: FieldType): Datum[] {
  if (column instanceof Uint8Array) return unpack<Datum[]>(column);
  if (!(column instanceof Float64Array)) return column;
  const toValue = fromNumber(numberFormOf(type)!);
  const values = new Array<Datum>(column.length);
  for (let row = 0; row < values.length; row++) values[row] = Number.isNaN(column[row]) ? null : toValue(column[row]!);
  return values;
}

export function bytesOf({ columns }: SentBatch): number {
  let bytes = 0;
  for (const column of columns) {
    if (ArrayBuffer.isView(column)) bytes += column.byteLength;
    else for (const value of column) bytes += STRING_BYTES + (typeof value === 'string' ? 2 * value.length : 0);
  }
  return bytes;
}

/** Runs the operator and encodes all its rows. Throws error 1037 if they exceed the memory quota. */
export async function collectRows(source: Operator, memory: MemoryTracker): Promise<SentBatch[]> {
  const batches: SentBatch[] = [];
  try {
    await source.open();
    for (let batch = await source.next(); batch !== null; batch = await source.next()) {
      const { length } = batch;
      const columns = batch.columns.map(({ values }, at) => encodeColumn(values, length, source.output[at]!));
      batches.push({ length, columns });
      memory.consume(bytesOf(batches.at(-1)!));
    }
    return batches;
  } finally {
    await source.close();
  }
}

/** Returns the buffers that can be moved to the receiving thread. */
export function buffersOf(batches: readonly SentBatch[]): ArrayBuffer[] {
  return batches.flatMap(({ columns }) =>
    columns.flatMap((column) => (column instanceof Float64Array ? [column.buffer as ArrayBuffer] : [])),
  );
}

/** The operator that returns received rows. */
export class SentRows implements Operator {
  readonly output: readonly FieldType[];
  readonly #batches: readonly SentBatch[];
  #next = 0;

  constructor(output: readonly FieldType[], batches: readonly SentBatch[]) {
    this.output = output;
    this.#batches = batches;
  }

  open(): void {
    this.#next = 0;
  }

  next(): Batch | null {
    const batch = this.#batches[this.#next++];
    if (batch === undefined) return null;
    const columns = this.output.map(
      (type, at) => ({ kind: 'plain', type, values: decodeColumn(batch.columns[at]!, type) }) as const,
    );
    return { length: batch.length, columns };
  }

  close(): void {
    this.#next = this.#batches.length;
  }
}
