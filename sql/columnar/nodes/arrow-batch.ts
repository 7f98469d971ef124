/**
 * The wire format of rows between columnar nodes: an Arrow IPC stream with one record batch. A column uses a native
 * Arrow type if all its values fit, and Shoal's own binary encoding otherwise. The encoding is lossless.
 */

import { type Batch, DateTime, type Datum, Decimal, type FieldType } from '../../../engine/index.ts';
import { pack, unpack } from '../../offload/packing.ts';
import {
  type Arrow,
  type ArrowData,
  bitmapOf,
  bytesColumn,
  type Column,
  joined,
  nullsOf,
  valuesIn,
} from './arrow-data.ts';

export type { Arrow };

type Form = 'numbers' | 'decimals' | 'moments' | 'texts' | 'bytes' | 'values';

const MICROS_PER_DAY = 86_400_000_000n;

function formOfValue(value: Exclude<Datum, null>): Form {
  switch (typeof value) {
    case 'number':
      return 'numbers';
    case 'string':
      return 'texts';
    case 'object':
      if (value instanceof Decimal) return typeof value.coefficient === 'number' ? 'decimals' : 'values';
      if (value instanceof DateTime) return value.repeatSeconds === 0 ? 'moments' : 'values';
      return value instanceof Uint8Array ? 'bytes' : 'values';
    default:
      return 'values';
  }
}

/** Returns the encoding that fits all values of a column, and the common scale of its decimals. */
function formOf(values: readonly Datum[]): { readonly form: Form; readonly scale: number } {
  let form: Form | undefined;
  let scale = 0;
  for (const value of values) {
    if (value === null) continue;
    const next = formOfValue(value);
    if (form === undefined) {
      form = next;
      scale = value instanceof Decimal ? value.scale : 0;
    }
    if (next !== form || (value instanceof Decimal && value.scale !== scale)) return { form: 'values', scale: 0 };
  }
  return { form: form ?? 'numbers', scale };
}

export function encodeBatch(arrow: Arrow, { length, columns }: Batch): Uint8Array {
  const all = columns.map(({ values }, at) => columnOf(arrow, String(at), values));
  const schema = new arrow.Schema(all.map(([field]) => field));
  const type = new arrow.Struct(schema.fields);
  const data = arrow.makeData({ type, length, nullCount: 0, children: all.map(([, part]) => part) } as never);
  return arrow.tableToIPC(new arrow.Table(schema, [new arrow.RecordBatch(schema, data as never)]), 'stream');
}

function columnOf(arrow: Arrow, name: string, values: readonly Datum[]): Column {
  const { form, scale } = formOf(values);
  const { length } = values;
  const meta = new Map([
    ['form', form],
    ['scale', String(scale)],
  ]);
  const nulls = bitmapOf(length, (row) => values[row] === null);
  const numbers = (
    type: InstanceType<Arrow['Float64'] | Arrow['Int64']>,
    data: Float64Array | BigInt64Array,
  ): Column => [new arrow.Field(name, type, true, meta), arrow.makeData({ type, length, data, ...nulls } as never)];
  switch (form) {
    case 'numbers':
      return numbers(new arrow.Float64(), Float64Array.from(values as readonly (number | null)[], Number));
    case 'decimals': {
      const coefficients = (values as readonly (Decimal | null)[]).map((value) => Number(value?.coefficient ?? 0));
      return numbers(new arrow.Float64(), Float64Array.from(coefficients));
    }
    case 'moments': {
      const moments = (values as readonly (DateTime | null)[]).map((value) =>
        value === null ? 0n : BigInt(value.date) * MICROS_PER_DAY + BigInt(value.micros),
      );
      return numbers(new arrow.Int64(), BigInt64Array.from(moments));
    }
    case 'texts': {
      const type = new arrow.Utf8();
      const texts = (values as readonly (string | null)[]).map((text) => (text === null ? null : Buffer.from(text)));
      const data = arrow.makeData({ type, length, ...joined(texts), ...nulls } as never);
      return [new arrow.Field(name, type, true, meta), data];
    }
    case 'bytes': {
      const bytes = (values as readonly (Uint8Array | null)[]).map((value) => value && Buffer.from(value));
      return bytesColumn(arrow, name, bytes, meta);
    }
    case 'values':
      return bytesColumn(
        arrow,
        name,
        values.map((value) => (value === null ? null : pack(value))),
        meta,
      );
  }
}

/** Decodes the output of `encodeBatch`. */
export function decodeBatch(arrow: Arrow, bytes: Uint8Array, types: readonly FieldType[]): Batch {
  // Arrow reads numbers in place, which requires 8-byte alignment.
  const table = arrow.tableFromIPC(bytes.byteOffset % 8 === 0 ? bytes : new Uint8Array(bytes));
  const [batch] = table.batches;
  if (batch === undefined) throw new Error('the Arrow stream contains no record batch');
  const length = batch.numRows;
  const columns = types.map((type, at) => {
    const metadata = table.schema.fields[at]!.metadata;
    const data = batch.data.children[at] as unknown as ArrowData;
    return { kind: 'plain', type, values: readColumn(data, length, metadata) } as const;
  });
  return { length, columns };
}

function readColumn(data: ArrowData, length: number, metadata: ReadonlyMap<string, string>): Datum[] {
  const form = metadata.get('form') as Form;
  if (form === 'bytes') return valuesIn(data, length);
  if (form === 'values') return valuesIn(data, length).map((bytes) => (bytes === null ? null : unpack<Datum>(bytes)));
  if (form === 'texts') {
    return valuesIn(data, length).map((bytes) =>
      bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8'),
    );
  }
  const nulls = nullsOf(data.nullBitmap, data.nullCount, length);
  const valueAt = numberReader(form, data, Number(metadata.get('scale')));
  const values = new Array<Datum>(length);
  for (let row = 0; row < length; row++) values[row] = nulls?.[row] === 1 ? null : valueAt(row);
  return values;
}

function numberReader(
  form: 'numbers' | 'decimals' | 'moments',
  data: ArrowData,
  scale: number,
): (row: number) => Datum {
  if (form === 'moments') {
    const moments = data.values as unknown as BigInt64Array;
    return (row) => new DateTime(Number(moments[row]! / MICROS_PER_DAY), Number(moments[row]! % MICROS_PER_DAY));
  }
  const numbers = data.values as Float64Array;
  return form === 'numbers' ? (row) => numbers[row]! : (row) => new Decimal(numbers[row]!, scale);
}
